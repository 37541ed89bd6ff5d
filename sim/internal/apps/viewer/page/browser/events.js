// Text views: the timeline and the records of the current event.

// Story is the timeline. It can have many thousands of lines, so only the visible ones are in the document. Lines wrap
// and differ in height; the list therefore scrolls by whole lines, and the scroll position selects the first one.
class Story {
  static pitch = 24; // pixels of scrolling per line, and the minimum height of a line
  static context = 4; // lines shown before the current one after a jump

  constructor(list, page) {
    this.list = list;
    this.page = page;
    this.chosen = null; // the line that the user has selected, while the cursor is at its event
    this.track = list.appendChild(document.createElement("div"));
    this.rows = this.track.appendChild(document.createElement("ol"));
    list.addEventListener("scroll", () => this.draw());
    this.rows.addEventListener("click", event => {
      const row = event.target.closest("li");
      if (row) this.choose(this.shown[row.value - 1]);
    });
  }

  // tell sets the lines of the timeline. The timeline of a failing run ends at the line marked as cut, until the user
  // filters it or goes to a later event.
  tell(lines) {
    const cut = lines.findIndex(line => line.cut);
    this.lines = lines.filter(line => !line.cut);
    this.brief = cut < 0 ? null : lines.slice(0, cut + 1);
    if (!lines.includes(this.chosen)) this.chosen = null;
    this.filter($("filter").value);
  }

  // show sets the filtered lines for the next redraw.
  show(lines) {
    this.shown = lines;
    this.current = null;
    this.width = null; // goTo measures the lines
  }

  filter(query) {
    const matches = matcherOf(query);
    this.isFiltered = query.trim() !== "";
    if (this.isFiltered) this.show(this.lines.filter(line => matches(line.who + " " + line.what)));
    else this.show(this.brief || this.lines);
    const { length } = this.shown;
    const { continues, begin } = this.page.run;
    const where = continues || begin ? " in this part of the run" : "";
    $("matches").textContent = this.isFiltered ? `${length} ${length === 1 ? "match" : "matches"}${where}` : "";
  }

  // choose moves the cursor to a line, which may be one of several of its event.
  choose(line) {
    this.chosen = line.cut ? null : line;
    this.page.goToEvent(line.event);
  }

  // indexAt returns the index of the chosen line, or else of the last line at or before an event.
  indexAt(event) {
    const last = before(this.shown, line => line.event <= event) - 1;
    const chosen = this.chosen?.event === event ? this.shown.lastIndexOf(this.chosen, last) : -1;
    return chosen < 0 ? last : chosen;
  }

  // goTo highlights and scrolls to the line of an event.
  goTo(event) {
    if (this.brief && event >= this.brief.at(-1).event) this.tell(this.lines);
    if (this.chosen?.event !== event) this.chosen = null;
    const current = this.indexAt(event), { list } = this;
    if (current === this.current && list.offsetWidth === this.width) return;
    const top = this.top;
    if (list.offsetWidth !== this.width) this.measure();
    this.current = current;
    const wanted = Math.max(0, current), isVisible = first => wanted >= first && wanted < first + this.render(first);
    let first = Math.min(top, this.lastTop);
    if (!isVisible(first)) {
      first = Math.min(Math.max(0, wanted - Story.context), this.lastTop);
      while (!isVisible(first) && first < wanted) first++;
    }
    list.scrollTop = first * Story.pitch;
  }

  // top is the index of the first visible line.
  get top() { return Math.round(this.list.scrollTop / Story.pitch); }

  // measure sets the scroll range so that it ends with the last line in view.
  measure() {
    const { length } = this.shown;
    this.width = this.list.offsetWidth;
    this.lastTop = Math.max(0, length - this.capacity);
    while (this.lastTop + this.render(this.lastTop) < length) this.lastTop++;
    this.track.style.height = this.lastTop * Story.pitch + this.list.clientHeight + "px";
  }

  get capacity() { return Math.max(1, Math.floor(this.list.clientHeight / Story.pitch)); }

  // step moves to the next or previous line.
  step(by) {
    const line = this.shown[this.indexAt(this.page.event) + by];
    if (line) this.choose(line);
  }

  // find moves to the next or previous match, and wraps around.
  find(by) {
    if (!this.isFiltered) return this.step(by);
    const { shown, page: { event } } = this, at = this.indexAt(event), isAtMatch = shown[at]?.event === event;
    if (shown.length) this.choose(shown.at((by < 0 && !isAtMatch ? at : at + by) % shown.length));
  }

  // first returns the first line of an event, if any.
  first(event) {
    const line = this.lines[before(this.lines, line => line.event < event)];
    return line?.event === event ? line : undefined;
  }

  draw() { this.render(this.top); }

  // render shows as many whole lines as fit, starting at the given index, and returns their number.
  render(first) {
    const { rows } = this;
    const lines = this.shown.slice(first, first + this.capacity);
    rows.innerHTML = lines.map((line, i) => this.row(line, first + i)).join("");
    const bottom = rows.getBoundingClientRect().top + this.list.clientHeight + 0.5;
    const overflowing = [...rows.children].slice(1).filter(row => row.getBoundingClientRect().bottom > bottom);
    for (const row of overflowing) row.remove();
    return rows.children.length;
  }

  row(line, i) {
    const here = i === this.current ? ' aria-current="true"' : "", wrong = line.wrong ? "wrong" : "";
    return `<li value="${i + 1}"${here} class="${wrong}" title="${escaped(line.what)}">` +
      `<time>${momentInWords(line.at_ns / 1e6)}</time>` +
      `<span><b>${escaped(line.who)}</b> ${escaped(line.what)}</span></li>`;
  }
}

// timerNames is indexed by raft.Timer.
const timerNames = ["", "election", "heartbeat", "minimum election", "lease", "leadership transfer"];

// phrasesOf returns the phrases used to describe a record. A phrase is "" if the record lacks that field.
function phrasesOf(run, r) {
  const { Entry, Term } = run.words;
  const entryTerm = r.entry_term || r.kind === "committed" && run.servers.all.get(r.server).entry(r.index)?.entry_term;
  const entry = r.index ? `${Entry} ${r.index}` + (entryTerm ? ` (${Term} ${entryTerm})` : "") : "";
  const term = r.term ? `${Term} ${r.term}` : "";
  return {
    entry, term, through: entry && "through " + entry, inTerm: term && "in " + term,
    request: r.client ? `request ${r.operation} of c${r.client}` : "",
    command: run.commands.get(r.digest), outcome: run.outcomes[r.outcome],
    vote: r.peer && `${run.words.VoteFor} ${r.peer}`,
  };
}

// describeMessage returns the type and the fields of a message.
function describeMessage(run, r, { entry, term, through }) {
  const { Entry, Entries } = run.words;
  const lastEntry = [entry && "last " + entry], vote = [r.success ? "granted" : "rejected"];
  const count = r.count ? `${r.count} ${r.count === 1 ? Entry : Entries}` : "heartbeat";
  const fields = {
    RequestVote: lastEntry, PreVote: lastEntry, RequestVoteResponse: vote, PreVoteResponse: vote,
    AppendEntries: [r.count && entry ? `${count} after ${entry}` : count],
    AppendEntriesResponse: [r.success ? `accepted ${through}`.trim() : "rejected" + (entry && " at " + entry)],
    InstallSnapshot: [through], InstallSnapshotResponse: [through, r.success ? "complete" : "incomplete"],
    ReadIndexResponse: ["read index " + (r.commit || 0)],
  };
  return [run.own(r.message), term, ...fields[r.message] || []];
}

// recordForms maps a kind of record to its verb and details. Each function gets the phrases, the record, and the run.
// A kind that is not listed is shown by its name.
const recordForms = {
  restarted: p => ["restarted", p.inTerm, p.vote, p.entry && "last " + p.entry],
  recovered: p => ["read from disk", p.entry, p.command],
  timer_fired: (p, r) => [`${timerNames[r.number] ?? ""} timer expired`.trim(), p.inTerm],
  became_follower: (p, r) => ["became follower", [r.peer && "of " + r.peer, p.inTerm].filter(Boolean).join(" "),
    r.count && "releasing " + counted(r.count, "request")],
  became_pre_candidate: p => ["started a pre-vote", p.inTerm],
  became_candidate: (p, r, run) => ["became " + run.own("candidate"), p.inTerm],
  became_leader: p => ["became leader", p.inTerm],
  learned_leader: (p, r) => ["learned", `that ${r.peer} is leader ${p.inTerm}`],
  truncated: p => ["truncated its log", p.entry ? "after " + p.entry : "completely"],
  appended: (p, r) => ["appended", p.entry, p.command || r.entry],
  accepted: (p, r) => ["accepted", `a value for slot ${r.index} ${p.inTerm}`, p.command],
  committed: (p, r, { words }) => [`advanced its ${words.Commit} index`, "to " + p.entry],
  applied: (p, r) => ["applied", p.entry, p.command || r.entry, skipReason(r)],
  written: (p, r, { words }) => ["wrote to disk", p.term, p.vote,
    r.count > 1 ? `${words.Entries} ${r.index}-${r.index + r.count - 1}` : p.entry],
  persisted: p => ["synced its disk", p.through],
  invoked: (p, r) => ["was sent", p.request, p.command, lateness(r)],
  retried: (p, r) => ["was sent", p.request, `attempt ${r.number}`],
  proposed: p => ["proposed", `${p.request} as ${p.entry}`, p.command],
  taken_to_read: p => ["started a read", "for " + p.request, p.command],
  refused: (p, r) => ["rejected", p.request, r.peer && "redirecting to " + r.peer],
  answered: p => ["responded", "to " + p.request, p.outcome],
  missed: p => ["lost", `${p.request} or its response`],
  returned: (p, r) => ["finished", `request ${r.operation}`, p.command, p.outcome],
  transfer_asked: (p, r) => [r.success ? "started" : "rejected",
    "a leadership transfer" + (r.peer ? " to " + r.peer : "")],
  change_asked: (p, r) => [r.success ? "accepted" : "rejected", "a membership change",
    r.voters && "voters " + r.voters],
  snapshot_taken: p => ["took a snapshot", p.through],
  snapshot_installed: (p, r) => ["installed a snapshot", p.through, r.peer && "from " + r.peer],
  snapshot_recovered: p => ["read a snapshot from disk", p.through],
  snapshot_written: p => ["wrote a snapshot to disk", p.through],
  compacted: p => ["compacted its log", p.through],
  retired: () => ["was shut down permanently"],
  damaged: () => ["disk corrupted"],
  log_lost: p => ["lost part of its log", p.entry && "which ended at " + p.entry],
  log_regained: p => ["recovered its lost entries", p.through],
  distrusted: () => ["cannot restart from its disk"],
  blocked: (p, r) => r.servers ? ["cannot reach", r.servers] : ["can reach", "all servers again"],
  unreachable: (p, r) => ["learned", `that ${r.peer} is down`],
  stalled: () => ["thread stalled"],
  groups_led: () => ["all other Raft groups have a leader again"],
  fault_began: () => ["fault injected:"],
  fault_ended: () => ["fault ended:"],
  healed: (p, r) => [r.ending ? "figures stop; recovery phase began:" : "recovery phase began:"],
  panicked: (p, r) => r.key ? ["failed the assertion", r.key] : ["panicked"],
  printed: () => [origin ? "" : "printed"],
  finished: (p, r) => [!r.server ? origin ? "" : "run ended:" : r.text ? "" : "has no further log lines"],
};

// lateness says how long the request of an "invoked" record had waited. It returns "" if it had not.
function lateness(r) { return r.waited_ns ? roundedDuration(time({ at_ns: r.waited_ns })) + " after it was due" : ""; }

// sentence describes a record as {who, kind, what}: the server or link, the verb, and the details.
function sentence(run, record) {
  const r = { ...record.sent, ...record }, phrases = phrasesOf(run, r);
  const name = r.kind === "held" ? "waiting for disk sync" : r.kind.replaceAll("_", " ");
  const form = run.presenter.forms[r.kind];
  const opaque = isOpaque(run, r);
  const [kind, ...details] = r.message ? [name, ...describeMessage(run, r, phrases)]
    : opaque ? [name, run.presenter.messageName(r), bytesOf(r)] : form?.(phrases, r, run) || [name];
  const server = r.verb ? "" : r.server || ""; // the text of a fault names its targets
  const who = r.kind === "returned" ? "c" + r.client : r.peer && (r.message || opaque) ? `${server} → ${r.peer}` : server;
  const fields = details.filter(Boolean).join(", "), text = r.kind === "applied" && !r.client ? "" : r.text?.replace(/^, /, "").trim();
  return { who, kind, what: [fields, text].filter(Boolean).join(r.kind.startsWith("became") ? ", " : ": ") };
}

// mergeBlocked combines the records of servers that cannot reach the same peers, such as one side of a partition.
function mergeBlocked(records) {
  const merged = new Map();
  return records.flatMap(record => {
    if (record.kind !== "blocked") return [record];
    const first = merged.get(record.servers);
    if (first) first.server += " " + record.server;
    else merged.set(record.servers, { ...record });
    return first ? [] : [merged.get(record.servers)];
  });
}

function writeEvent(run, list, records) {
  const all = mergeBlocked(records), shown = all.slice(0, 60), more = all.length - shown.length;
  list.innerHTML = shown.map(record => {
    const { who, kind, what } = sentence(run, record);
    return `<li data-kind="${record.kind}"><b>${escaped(who)}</b> <i>${kind}</i> ${escaped(what)}</li>`;
  }).join("") + (more ? `<li><i>and ${counted(more, "more record")}</i></li>` : "");
}
