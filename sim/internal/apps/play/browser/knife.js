// The cluster at the cursor with its links, through which a stroke can be drawn: it cuts them.

class LinkedRing extends Ring {
  static most = 9; // servers whose links can be told apart

  constructor(run, root) {
    super(run, root);
    const { names } = run;
    if (names.length > LinkedRing.most) return;
    this.links = names.flatMap((a, i) => names.slice(i + 1).map(b => [a, b]));
    this.lines.append(...this.links.map(([a, b]) => {
      const [[x1, y1], [x2, y2]] = [this.places.get(a), this.places.get(b)];
      return svg("line", { x1, y1, x2, y2 });
    }));
  }

  draw(servers, moment) {
    super.draw(servers, moment);
    const now = moment + 0.1; // a fault that was added here is written to a tenth of a millisecond
    const inForce = this.run.faults.all.filter(({ from, to }) => from <= now && to > moment);
    (this.links || []).forEach(([a, b], i) =>
      this.lines.children[i].classList.toggle("broken", inForce.some(fault => parts(fault, a, b))));
  }

  // crossed returns the links that a stroke crosses, and marks them.
  crossed(from, to) {
    return (this.links || []).filter(([a, b], i) => {
      const cuts = cross(from, to, this.places.get(a), this.places.get(b));
      this.lines.children[i].classList.toggle("cut", cuts);
      return cuts;
    });
  }
}

// parts reports whether a fault lets nothing through between two servers, in one direction at least.
function parts({ verb, servers, groups = [] }, a, b) {
  const together = groups.some(group => group.includes(a) && group.includes(b));
  if (verb === "isolate") return servers.includes(a) || servers.includes(b);
  if (verb === "cut") return together;
  return verb === "partition" && groups.length > 0 && !together;
}

// cross reports whether the line from a to b crosses that from c to d.
function cross(a, b, c, d) {
  const side = ([x1, y1], [x2, y2], [x, y]) => Math.sign((x2 - x1) * (y - y1) - (y2 - y1) * (x - x1));
  return side(a, b, c) * side(a, b, d) < 0 && side(c, d, a) * side(c, d, b) < 0;
}

// listenToRing has a stroke cut links, and a click on a server ask what is to become of it.
function listenToRing(page) {
  const root = $("ring");
  let from = null, stroke = null;
  const place = event => {
    const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(root.getScreenCTM().inverse());
    return [x, y];
  };
  root.addEventListener("pointerdown", event => {
    if (!page.shown) return;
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
