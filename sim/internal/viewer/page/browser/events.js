// What happened, in words: the story, and the records of the event at the cursor.

// Story is the lines of the story. Of the long list only what is in sight is there.
class Story {
  static height = 24; // of a line, in pixels

  constructor(list, choose) {
    this.list = list;
    this.choose = choose;
    this.rows = list.appendChild(document.createElement("ol"));
    list.addEventListener("scroll", () => this.draw());
    this.rows.addEventListener("click", event => {
      const row = event.target.closest("li");
      if (row) choose(this.shown[row.value - 1]);
    });
  }

  // tell takes the lines of a run.
  tell(lines) {
    this.lines = lines;
    this.filter($("filter").value);
  }

  // show has other lines, which are drawn when the cursor is.
  show(lines) {
    this.shown = lines;
    this.current = null;
    this.rows.style.height = lines.length * Story.height + "px";
  }

  filter(words) {
    const parts = words.toLowerCase().split(/\s+/).filter(Boolean);
    this.show(this.lines.filter(line => {
      const text = (line.who + " " + line.what).toLowerCase();
      return parts.every(part => text.includes(part));
    }));
  }

  // goTo marks the last line that is told by an event, and brings it into sight.
  goTo(event) {
    const current = before(this.shown, line => line.event <= event) - 1;
    if (current === this.current) return;
    this.current = current;
    const top = Math.max(0, current) * Story.height, height = this.list.clientHeight;
    if (top < this.list.scrollTop || top > this.list.scrollTop + height - 2 * Story.height) {
      this.list.scrollTop = top - Story.height * Math.floor(height / 2 / Story.height); // whole lines
    }
    this.draw();
  }

  // step goes on to a line beside the present one.
  step(by) {
    const line = this.shown[this.current + by];
    if (line) this.choose(line);
  }

  // first returns the first line that is told by an event, if there is one.
  first(event) {
    const line = this.lines[before(this.lines, line => line.event < event)];
    return line?.event === event ? line : undefined;
  }

  draw() {
    const { scrollTop, clientHeight } = this.list, beyond = 5; // rows more than are in sight
    const first = Math.max(0, Math.floor(scrollTop / Story.height) - beyond);
    const last = first + Math.ceil(clientHeight / Story.height) + 2 * beyond;
    const rows = this.shown.slice(first, last).map((line, i) => this.row(line, first + i));
    this.rows.innerHTML = rows.join("");
  }

  row(line, i) {
    const here = i === this.current ? ' aria-current="true"' : "", wrong = line.wrong ? "wrong" : "";
    const at = `value="${i + 1}" style="top:${i * Story.height}px"`;
    return `<li ${at}${here} class="${wrong}" title="${escaped(line.what)}">` +
      `<time>${momentInWords(line.at_ns / 1e6)}</time><b>${escaped(line.who)}</b> ${escaped(line.what)}</li>`;
  }
}

// sentence tells a record: what it is, between whom, and the fields that it has.
function sentence(run, record) {
  const r = { ...record.sent, ...record };
  const of = r.client ? `c${r.client}'s request ${r.operation}` : "";
  const who = r.peer && r.message ? `${r.server} → ${r.peer}` : r.server || "";
  const entry = r.kind === "committed" && run.servers.all.get(r.server).entry(r.index);
  const ofTerm = r.entry_term || entry && entry.entry_term;
  const where = r.message ? "after " + r.index : (entry ? "through " : "") + `${run.words.Entry} ${r.index}`;
  const fields = [
    r.message && run.own(r.message), of,
    r.index && where + (ofTerm ? ` of ${run.words.Term} ${ofTerm}` : ""), r.term && `in ${run.words.Term} ${r.term}`,
    r.count && r.message === "AppendEntries" && `${r.count} ${r.count === 1 ? run.words.Entry : run.words.Entries}`,
    r.message?.endsWith("Response") && (r.success ? "yes" : "no"),
    run.commands.get(r.digest), run.outcomes[r.outcome], r.peer && !r.message && "with " + r.peer,
    r.text?.replace(/^, /, ""),
  ];
  const isSaid = r.kind === "printed" && origin || r.kind === "finished" && r.server; // by the text alone
  return { who, kind: isSaid ? "" : r.kind.replaceAll("_", " "), what: fields.filter(Boolean).join(", ") };
}

function writeEvent(run, list, records) {
  list.innerHTML = records.slice(0, 60).map(record => {
    const { who, kind, what } = sentence(run, record);
    return `<li><b>${who}</b> <i>${kind}</i> ${escaped(what)}</li>`;
  }).join("");
}
