// LinkedRing is a Ring in which dragging across links cuts them.

class LinkedRing extends Ring {
  // crossed highlights and returns the links that a drag crosses.
  crossed(from, to) {
    return this.links.pairs.filter(([a, b], i) => {
      const cuts = cross(from, to, this.places.get(a), this.places.get(b));
      this.links.lines.children[i].classList.toggle("cut", cuts);
      return cuts;
    });
  }
}

// cross reports whether segments ab and cd intersect.
function cross(a, b, c, d) {
  const side = ([x1, y1], [x2, y2], [x, y]) => Math.sign((x2 - x1) * (y - y1) - (y2 - y1) * (x - x1));
  return side(a, b, c) * side(a, b, d) < 0 && side(c, d, a) * side(c, d, b) < 0;
}

// listenToRing cuts links on a drag and opens a server's menu on a click.
function listenToRing(page) {
  const root = $("ring");
  let from = null, stroke = null;
  const place = event => {
    const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(root.getScreenCTM().inverse());
    return [x, y];
  };
  root.addEventListener("pointerdown", event => {
    if (!page.canAct) return;
    from = place(event);
    root.setPointerCapture(event.pointerId);
    stroke = root.appendChild(svg("line", { class: "stroke", x1: from[0], y1: from[1], x2: from[0], y2: from[1] }));
  });
  root.addEventListener("pointermove", event => {
    if (!from) return;
    const to = place(event);
    stroke.setAttribute("x2", to[0]);
    stroke.setAttribute("y2", to[1]);
    page.ring.crossed(from, to);
  });
  root.addEventListener("pointerup", event => {
    if (!from) return;
    const to = place(event), links = page.ring.crossed(from, to), length = Math.hypot(to[0] - from[0], to[1] - from[1]);
    const near = [...page.ring.places].find(([, at]) => Math.hypot(at[0] - to[0], at[1] - to[1]) <= page.ring.radius);
    end();
    if (links.length) page.cut(links);
    else if (near && length < page.ring.radius) page.askAbout(near[0], event.clientX, event.clientY);
  });
  const end = () => {
    stroke?.remove();
    page.ring.crossed([0, 0], [0, 0]);
    from = stroke = null;
  };
  root.addEventListener("pointercancel", end);
}
