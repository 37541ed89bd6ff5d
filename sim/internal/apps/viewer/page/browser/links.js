// Links draws the blocked links and the partitions in the ring.

class Links {
  static most = 9; // with more servers, only the blocked links within a group are drawn
  static listed = 4; // maximum blocked links named in the caption
  static marked = 200; // maximum blocked links drawn in a large cluster

  constructor(run, places, radius) {
    Object.assign(this, { run, places, radius });
    const names = [...places.keys()];
    this.pairs = names.length > Links.most ? [] : pairsOf(names);
    this.shading = svg("g", { class: "groups" });
    this.lines = svg("g", { class: "links" }, ...this.pairs.map(pair => this.line(pair)));
    this.marks = svg("g", { class: "links" });
  }

  line([a, b], attributes = {}) {
    const [[x1, y1], [x2, y2]] = [this.places.get(a), this.places.get(b)];
    return svg("line", { x1, y1, x2, y2, "data-link": `${a} ${b}`, ...attributes });
  }

  // blockedAt returns the unreachable peers of each server. For real logs it derives them from the faults.
  blockedAt(servers, moment) {
    if (!this.run.words.Origin) return servers.map(server => server.blocked);
    const active = this.run.faults.all.filter(({ from, to }) => from <= moment && to > moment);
    const isCut = (a, b) => a !== b && active.some(({ verb, servers, groups = [] }) => verb === "isolate"
      ? servers.includes(a) || servers.includes(b) : groups.some(group => group.includes(a) && group.includes(b)));
    return servers.map(({ name }) => this.run.names.filter(other => isCut(name, other)));
  }

  draw(servers, moment) {
    const names = servers.map(s => s.name), lists = this.blockedAt(servers, moment);
    const partitions = this.run.faults.all.filter(({ verb, clients, from, to_ns: to }) =>
      verb === "partition" && clients && from <= moment && (to < 0 || to / 1e6 > moment));
    const key = [names, ...lists, partitions.map(fault => fault.event)].join(";");
    if (key === this.key) return;
    this.key = key;
    const blocked = new Map(names.map((name, i) => [name, new Set(lists[i])]));
    const blocks = (a, b) => blocked.get(a).has(b), isBroken = ([a, b]) => blocks(a, b) || blocks(b, a);
    this.pairs.forEach((pair, i) => this.lines.children[i].setAttribute("class", isBroken(pair) ? "broken" : ""));
    const groups = components(names, (a, b) => !blocks(a, b) || !blocks(b, a));
    const within = groups.flatMap(pairsOf).filter(isBroken).map(([a, b]) =>
      blocks(a, b) ? { ends: [a, b], isOneWay: !blocks(b, a) } : { ends: [b, a], isOneWay: true });
    this.shading.replaceChildren(...groups.length > 1 ? groups.map((group, i) => this.shade(group, i)) : []);
    this.marks.replaceChildren(...within.slice(0, Links.marked).flatMap(({ ends, isOneWay }) => [
      ...this.pairs.length ? [] : [this.line(ends, { class: "broken" })], ...isOneWay ? [this.arrow(ends)] : [],
    ]));
    $("partition").textContent = this.caption(withClients(groups, partitions), within);
  }

  // shade returns the background of one side of a partition.
  shade(group, i) {
    const points = group.map(name => this.places.get(name).join(" "));
    const d = this.pairs.length ? `M${points.join("L")}Z` : points.map(point => `M${point}Z`).join("");
    const width = 2 * this.radius + Math.min(16, this.radius);
    return svg("path", { d, class: "term" + (i % 7 + 1), "stroke-width": width, "data-servers": group.join(" ") });
  }

  // arrow returns an arrowhead that points in the blocked direction of a link.
  arrow([from, to]) {
    const [[x1, y1], [x2, y2]] = [this.places.get(from), this.places.get(to)];
    const angle = Math.atan2(y2 - y1, x2 - x1) * 180 / Math.PI;
    const transform = `translate(${(x1 + x2) / 2} ${(y1 + y2) / 2}) rotate(${angle})`;
    return svg("path", { d: "M-8 -7L8 0L-8 7Z", transform, "data-link": `${from} ${to}` });
  }

  caption(groups, within) {
    const sides = this.pairs.length ? groups.map(group => group.join(" ")).join(" | ") : `${groups.length} groups`;
    const links = within.length > Links.listed ? `${within.length} links`
      : within.map(({ ends, isOneWay }) => ends.join(isOneWay ? " → " : " ↔ ")).join(", ");
    return [groups.length > 1 && `Partition: ${sides}`, links && `Blocked: ${links}`].filter(Boolean).join(". ");
  }
}

// withClients adds each client that the partitions name to the groups that it can reach, or else to a separate group.
function withClients(groups, partitions) {
  const clients = [...new Set(partitions.flatMap(fault => fault.clients))];
  const reaches = (client, group) => group.some(server => partitions.every(fault =>
    !fault.clients.includes(client) || fault.groups.some(side => side.includes(client) && side.includes(server))));
  const isolated = clients.filter(client => !groups.some(group => reaches(client, group)));
  const sides = groups.map(group => [...group, ...clients.filter(client => reaches(client, group))]);
  return isolated.length ? [...sides, isolated] : sides;
}

const pairsOf = names => names.flatMap((a, i) => names.slice(i + 1).map(b => [a, b]));

// components returns the connected components of a graph, each in the order of names.
function components(names, isConnected) {
  const groups = [];
  for (let rest = names; rest.length;) {
    const group = new Set([rest[0]]);
    for (const a of group) for (const b of rest) if (isConnected(a, b)) group.add(b);
    groups.push(rest.filter(name => group.has(name)));
    rest = rest.filter(name => !group.has(name));
  }
  return groups;
}
