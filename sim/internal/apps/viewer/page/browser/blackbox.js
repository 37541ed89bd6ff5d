// Views of black boxes, which show only their messages' names, their files, the commands that they apply, and perhaps
// their roles. run.words.Level is set for such a run.

// blackBoxChanges replaces changes for black boxes. A server's log holds the "applied" records since its last start or
// restored snapshot, and its role is "running" until it reports one.
const blackBoxChanges = {
  ...changes,
  started: s => { s.life = s.role = "running"; },
  crashed: s => { s.life = "down"; s.restore(0); s.term = 0; },
  restarted: s => { s.life = s.role = "running"; },
  snapshot_recovered: (s, r) => { s.restore(r.index || 0); },
  snapshot_installed: (s, r) => { s.restore(r.index || 0); },
  became_candidate: (s, r) => { s.become("candidate", r); },
  applied: (s, r) => { s.applied = r.index; s.log.push(r); },
};

Server.prototype.restore = function (index) {
  this.start = this.applied = index;
  this.log = [];
};

// MessageKinds assigns colors to messages by name. Names that differ only in their numbers are one kind. The first
// kinds get a color each, and all others share the last.
class MessageKinds {
  static colors = ["vote", "snapshot", "append", "answer", "commit", "other"];

  constructor() { this.all = new Map(); }

  colorOf(name = "message") {
    const kind = name.replace(/\d+/g, "N"), { colors } = MessageKinds;
    if (!this.all.has(kind)) this.all.set(kind, colors[Math.min(this.all.size, colors.length - 1)]);
    return this.all.get(kind);
  }

  get legend() {
    const { length } = MessageKinds.colors;
    return [...this.all].slice(0, length).map(([kind, color], i) =>
      `<i class="${color}">${escaped(kind)}${i === length - 1 && this.all.size > length ? " and others" : ""}</i>`).join(" ");
  }
}

// AppliedCommands replaces Logs. It shows the commands that each server has applied at the cursor.
class AppliedCommands {
  constructor(run, table) {
    this.run = run;
    this.table = table;
    this.columns = new Columns(table);
    this.first = new Map(); // the first "applied" record by index
    for (const r of run.records) if (r.kind === "applied" && !this.first.has(r.index)) this.first.set(r.index, r);
  }

  draw(servers) {
    const all = [...servers].filter(s => s.life !== "absent");
    const last = Math.max(1, ...all.map(s => s.applied));
    const indexes = this.columns.visible(Math.min(...all.map(s => s.start)) + 1, last);
    const head = ["index", ...indexes].map(text => `<th scope="col">${text}</th>`).join("");
    const rows = all.map(server => ({ names: [server.name], look: server.look, cells: this.cells(server, indexes) }));
    const html = `<tr>${head}</tr>` + together(rows).map(row).join("");
    if (html !== this.html) this.table.innerHTML = this.html = html;
  }

  cells(server, indexes) {
    if (server.applied && server.applied < indexes[0]) {
      return `<td class="behind" colspan="${indexes.length}">applied through index ${server.applied}</td>`;
    }
    const isVisible = r => r.index >= indexes[0] && r.index <= indexes.at(-1);
    const applied = new Map(server.log.filter(isVisible).map(r => [r.index, r]));
    return indexes.map(index => {
      if (applied.has(index)) return this.cell(applied.get(index));
      if (index > server.applied) return "<td></td>";
      const why = index <= server.start ? "in a snapshot, or applied before the first event shown" : "skipped";
      return `<td class="snapshot" title="${why}">${index <= server.start ? "·" : "–"}</td>`;
    }).join("");
  }

  cell(r) {
    const request = this.run.requestOf(r), clashes = this.first.get(r.index).number !== r.number;
    const lines = commandLines(this.run, { digest: request?.digest, entry: r.number && !r.client ? "probe" : "" });
    const skipped = skipReason(r);
    const title = escaped(`index ${r.index}: ${commandOf(this.run, r)}${skipped && "; " + skipped}`);
    return `<td class="entry applied term0 ${clashes ? "clash" : ""} ${skipped && "skipped"}" title="${title}">` +
      `<b>${r.number ? "#" + r.number : "?"}</b>${lines}</td>`;
  }
}

// commandOf describes the command in a "submitted" or "applied" record.
function commandOf(run, r) {
  if (!r.number) return `the unknown command "${r.value}"`;
  if (!r.client) return `a liveness probe (#${r.number})`;
  return `c${r.client}'s ${run.commands.get(run.requestOf(r)?.digest) || "request " + r.operation} (#${r.number})`;
}

const bytesOf = r => counted(r.count || 0, "byte");
const restored = (p, r) => r.text ? ["tried to restore a snapshot", "from " + bytesOf(r)] : ["restored a snapshot", p.through];

// blackBoxForms overrides recordForms.
const blackBoxForms = {
  crashed: (p, r) => ["crashed", r.count && "losing " + counted(r.count, "unsynced write")],
  restarted: (p, r) => ["restarted", `with ${bytesOf(r)} on disk`],
  written: (p, r) => r.success ? ["replaced", `"${r.key ?? ""}" with ${bytesOf(r)}`]
    : ["appended", `${bytesOf(r)} to "${r.key ?? ""}"`],
  submitted: (p, r, run) => ["received", commandOf(run, r)],
  applied: (p, r, run) => ["applied", `${commandOf(run, r)} at index ${r.index}`],
  snapshot_installed: restored,
  snapshot_recovered: restored,
};

// isOpaque reports whether a record describes a message of a black box.
const isOpaque = (run, r) => run.words.Level && ["sent", "lost", "delivered", "retransmitted"].includes(r.kind);

class BlackBoxPresenter extends Presenter {
  forms = { ...recordForms, ...blackBoxForms };

  sampleSearch({ names }) { return `${names[2] || "n1"} applies`; }
  messageName(r) { return r.key || "message"; }
}

// fitPage shows the parts of the page that apply to the level of the run, and hides the others.
function fitPage(run) {
  const { Level } = run.words;
  document.body.classList.toggle("black-box", !!Level);
  document.body.classList.toggle("no-roles", Level === "black_box");
  document.body.dataset.layout = run.presenter.layout;
  $("kinds").innerHTML = run.presenter.kinds.legend;
  document.querySelector("section.logs").ariaLabel = `${Level ? "Applied commands" : "Raft logs"} at the cursor`;
}
