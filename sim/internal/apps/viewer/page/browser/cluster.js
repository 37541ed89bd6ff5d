// The cluster at the cursor: a ring of servers and the messages in flight.

const svg = (name, attributes, ...children) => {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
};

class Ring {
  static flying = 300; // maximum messages shown

  constructor(run, root) {
    Object.assign(this, { run, root });
    this.layOut(run.names);
  }

  // layOut replaces the ring with one for the given servers.
  layOut(names) {
    const { run, root } = this;
    this.names = names.join();
    const count = names.length, center = count <= 5 ? 176 : 200; // a smaller ring has larger text
    root.setAttribute("viewBox", `0 0 ${2 * center} ${2 * center}`);
    this.radius = Math.max(7, Math.min(34, 2.2 * 140 / count));
    this.places = new Map(names.map((name, i) => {
      const angle = (i / count - 0.25) * 2 * Math.PI, away = center - 20 - this.radius;
      return [name, [center + away * Math.cos(angle), center + away * Math.sin(angle)]];
    }));
    this.links = new Links(run, this.places, this.radius);
    this.flights = svg("g", {});
    this.servers = new Map([...this.places].map(([name, at]) => [name, this.server(name, at)]));
    this.label = svg("title", {});
    const { shading, lines, marks } = this.links, groups = [...this.servers.values()].map(s => s.group);
    root.replaceChildren(this.label, shading, lines, marks, this.flights, ...groups);
    this.dots = [];
  }

  server(name, [x, y]) {
    const circle = svg("circle", { r: this.radius }), size = this.radius;
    const letters = Math.min(14, size, 3.6 * size / name.length), named = svg("text", {
      class: "name", y: size > 20 ? -7 : letters / 3, style: `font-size: ${letters}px`,
    }, name);
    const term = svg("text", { y: 8 }), log = svg("text", { y: 21, class: "of-logs" });
    const vote = svg("text", { y: size + 21, class: "gave" });
    const timer = svg("circle", {
      class: "timer", r: size * 1.14, "stroke-width": size * 0.16, pathLength: 1, transform: "rotate(-90)",
    });
    const group = svg("g", { transform: `translate(${x} ${y})` }, circle, timer, named);
    if (size > 20) group.append(term, log, vote);
    return { group, term, log, vote, timer };
  }

  draw(all, event, moment) {
    const servers = [...all].filter(s => s.exists), names = servers.map(s => s.name);
    if (names.join() !== this.names) this.layOut(names);
    const { words } = this.run, texts = [];
    for (const server of servers) {
      const { group, term, log, vote, timer } = this.servers.get(server.name);
      const { seat } = server, isUp = server.life === "running";
      const hasTerm = isUp || server.term > 0 && server.life !== "?"; // the term is unknown after a real log ends
      group.setAttribute("class", "server " + server.look + (seat ? " nonvoter" : ""));
      term.textContent = hasTerm ? `${words.Term} ${server.term || (words.Origin ? "?" : 0)}` : server.life;
      log.textContent = server.end ? `${server.commit}/${server.end}` : "";
      if (words.Level) log.textContent = server.applied || "";
      const isLong = log.textContent.length > 7; // too wide for the circle, so it goes below, and the vote moves down
      log.setAttribute("y", isLong ? this.radius + 17 : 21);
      log.classList.toggle("gave", isLong);
      vote.setAttribute("y", this.radius + (isLong ? 29 : 21));
      if (words.Level && server.look === "running") term.textContent = "";
      const voted = server.vote ? `${words.VoteFor} ${server.vote}` : "";
      vote.textContent = [!isUp && hasTerm && server.life, seat, voted].filter(Boolean).join(", ");
      const countdown = $("timers").checked && this.run.timers.running(server, event, moment);
      timer.setAttribute("stroke-dasharray", `${countdown ? fractionLeft(countdown, moment) : 0} 2`);
      const inTerm = words.Level && !server.term ? "" : ` in ${words.Term} ${server.term} ${voted}`;
      texts.push(`${server.name} ${this.run.own(server.look)}${seat && ` (${seat})`}${inTerm}`);
    }
    this.label.textContent = texts.join(", ");
    $("members").textContent = this.run.showsMembers ? configurations(servers) : "";
    this.links.draw(servers, moment);
    this.drawFlights(moment);
  }

  drawFlights(moment) {
    let used = 0;
    this.run.messages.during(moment, moment, message => {
      if (message.from > moment || message.to <= moment || used === Ring.flying) return;
      const part = (moment - message.from) / (message.to - message.from);
      const ends = [message.record.server, message.record.peer].map(name => this.places.get(name));
      if (!ends.every(Boolean)) return;
      const [[x, y], [x2, y2]] = ends;
      const dot = this.dots[used] ||= this.flights.appendChild(svg("circle", {}));
      dot.setAttribute("class", "message " + message.type);
      dot.setAttribute("r", message.type === "heartbeat" ? 3 : 5.5);
      dot.setAttribute("cx", x + (x2 - x) * part);
      dot.setAttribute("cy", y + (y2 - y) * part);
      used++;
    });
    while (this.dots.length > used) this.dots.pop().remove();
  }
}

// configurations returns a line for each configuration that a server with memory uses.
function configurations(servers) {
  const groups = Map.groupBy(servers.filter(s => s.life !== "down"), s => s.configuration);
  return [...groups].map(([text, group]) => `Configuration on ${group.map(s => s.name).join(" ")}: ${text}`).join("\n");
}

// Logs shows each server's log at the cursor.
class Logs {
  constructor(run, table) {
    this.run = run;
    this.table = table;
    this.columns = new Columns(table);
  }

  draw(servers, event) {
    const all = [...servers].filter(s => s.exists);
    const [leader] = all.filter(s => s.role === "leader").sort((a, b) => b.term - a.term);
    const progress = all.map(s => leader && this.run.progress.at(leader.name, s.name, event));
    const hasProgress = progress.some(Boolean);
    const last = Math.max(1, ...all.map(s => s.end), hasProgress ? leader.end + 1 : 0);
    const indexes = this.columns.visible(Math.min(...all.map(s => s.start)) + 1, last), [first] = indexes;
    const key = JSON.stringify([indexes[0], indexes.length, progress]) +
      all.map(s => [s.name, s.look, s.commit, s.applied, s.base, s.start, s.last, s.log.at(-1)?.entry_term,
        ...[...s.accepted].map(([slot, { term }]) => [slot, term])]);
    if (key === this.key) return;
    this.key = key;
    const head = [this.run.words.Entry, ...indexes].map(text => `<th scope="col">${text}</th>`).join("");
    const rows = together(all.map((server, i) => ({
      names: [server.name], look: server.look, cells: this.cells(server, indexes), ...progress[i],
    })));
    this.table.innerHTML = `<tr>${head}</tr>` + rows.map(row).join("");
    rows.forEach(({ match, next }, i) => {
      const cells = this.table.rows[i + 1].querySelectorAll("td:not(.behind)");
      cells[match - first]?.setAttribute("data-match", match);
      cells[next - first]?.setAttribute("data-next", next);
    });
    $("indexes").textContent = hasProgress ? `● matchIndex and ▲ nextIndex on the leader, ${leader.name}` : "";
  }

  cells(server, indexes) {
    const behind = server.end < indexes[0] && server.end;
    if (!behind) return indexes.map(index => this.cell(server, index)).join("");
    return `<td class="behind" colspan="${indexes.length}">log ends at ${this.run.words.Entry} ${server.end}</td>`;
  }

  cell(server, index) {
    if (index <= server.base) return `<td class="snapshot" title="compacted into a snapshot">·</td>`;
    if (index <= server.start) return `<td class="snapshot" title="appended before the first event shown">…</td>`;
    const entry = server.entry(index);
    if (!entry) return this.acceptance(server.accepted.get(index));
    const state = index <= server.applied ? "applied" : index <= server.commit ? "committed" : "open";
    const what = this.run.commands.get(entry.digest) || [entry.entry, votersIn(entry)].filter(Boolean).join(": ");
    const { Entry, Term, Committed } = this.run.words;
    const status = { applied: "applied", committed: Committed, open: `not known to be ${Committed}` }[state];
    const skipped = state === "applied" && this.run.skipped.get(index);
    const words = `${Entry} ${index}, ${Term} ${entry.entry_term}, ${status}: ${what}` +
      (skipped ? `; ${skipReason(skipped)}` : "");
    const decided = state !== "open" && this.run.decided[index]; // unset if committed before the first record
    const clashes = decided && decided.term !== entry.entry_term;
    const looks = `entry ${state} term${entry.entry_term % 8} ${clashes ? "clash" : ""} ${skipped ? "skipped" : ""}`;
    return `<td class="${looks}" title="${escaped(words)}">` +
      `<b>${entry.entry_term}</b>${commandLines(this.run, entry)}</td>`;
  }

  // acceptance returns the cell for a Paxos value that is accepted but not known to be chosen.
  acceptance(value) {
    if (!value) return "<td></td>";
    const what = this.run.commands.get(value.digest) || value.entry;
    const words = `slot ${value.index}, accepted in ballot ${value.term}: ${what}`;
    return `<td class="entry open term${value.term % 8}" title="${escaped(words)}">` +
      `<b>${value.term}</b>${commandLines(this.run, value)}</td>`;
  }
}

// together merges identical rows in large clusters.
function together(rows) {
  if (rows.length <= 12) return rows;
  const alike = new Map();
  for (const row of rows) {
    const key = [row.cells, row.match, row.next, ["down", "paused"].includes(row.look)].join();
    if (alike.has(key)) alike.get(key).names.push(...row.names);
    else alike.set(key, row);
  }
  return [...alike.values()];
}

function row({ names: [first, ...others], look, cells, match, next }) {
  const more = others.length ? ` +${others.length}` : "";
  const progress = next ? `<br><small>●${match}</small><small>▲${next}</small>` : "";
  const head = `<th scope="row" title="${[first, ...others].join(" ")}">${first}${more}${progress}</th>`;
  return `<tr class="${look}">${head}${cells}</tr>`;
}

const votersIn = ({ entry, text }) => entry === "configuration" ? text : undefined;

const escaped = text => text.replace(/[&<>"]/g, c => `&#${c.charCodeAt(0)};`);

// commandLines returns the lines of a log cell, as HTML: the operation and the key. An entry from before the first
// record has only a description, such as "append x=a".
function commandLines(run, record) {
  const { digest, entry } = record;
  const { action, key = votersIn(record)?.replace("voters ", "") } = run.invoked.get(digest) || {};
  const described = (run.actions[action] || entry.replace(/^configuration$/, "config")).split(/[ =]/);
  return [described[0], key ?? described[1]].filter(Boolean).map(line => `<small>${escaped(line)}</small>`).join("");
}
