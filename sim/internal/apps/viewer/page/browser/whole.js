// Views of whole servers, which show only their responses and their output.

// presenterOf returns the presenter for the run that metadata describes.
function presenterOf(metadata) {
  if (metadata.words.OwnStore) return new WholePresenter(metadata);
  return metadata.words.Level ? new BlackBoxPresenter(metadata) : new Presenter(metadata);
}

class WholePresenter extends BlackBoxPresenter {
  layout = "whole";
  forms = { ...recordForms, ...blackBoxForms, ...wholeForms };
  kinds = segmentKinds;
  Requests = WholeRequests;

  constructor({ actions, anomaly, stores, shortReads }) {
    super({ actions: { ...actions, write: actions.put, clear: actions.delete } });
    this.anomaly = anomaly;
    this.stores = stores; // frozen.Store, by server
    this.shortReads = new Set(shortReads); // indexes in run.records
  }

  views(run) {
    if ($("explanation")) document.querySelector("main").prepend($("explanation")); // beside the other evidence
    return [new Output(run, $("output"))];
  }

  showsHistory() { return true; }
  sampleSearch({ names }) { return `${names[2] || "n1"} crashes`; }
  effectOf(request) { return request.response || "no response"; }
  messageName(r) { return r.key === "data" ? "" : super.messageName(r); } // only control segments have names
}

// segmentKinds replaces MessageKinds for whole servers, whose messages are TCP segments with unknown contents.
const segmentKinds = {
  colorOf: name => name === "data" ? "append" : "other",
  legend: `<i class="append">bytes that a server wrote</i> <i class="other">TCP control (SYN, FIN, RST)</i>`,
};

// wholeForms overrides blackBoxForms for whole servers.
const wholeForms = {
  crashed: (p, r) => [r.text ? "exited" : "crashed"],
  written: (p, r) => ["changed", `"${r.key ?? ""}"`, r.count && bytesOf(r)],
  submitted: (p, r) => ["received", r.client ? p.request : "a probe"],
  answered: (p, r) => ["responded", "to " + (r.client ? p.request : "a probe"), p.outcome],
};

class WholeRequests extends Requests {
  take(r) {
    if (r.client) super.take(r);
    else this.takeProbe(r);
  }

  // takeProbe collects the requests of the operator of whole servers, who sends one at a time.
  takeProbe(r) {
    const open = this.probe?.outcome === "pending" ? this.probe : null;
    if (r.kind === "submitted") {
      if (open) this.answer(open, { ...r, outcome: "unknown", value: "" });
      this.probe = this.ask(r);
    } else if (r.kind === "answered" && open?.record.operation === r.operation) {
      this.answer(open, r);
      open.response = r.text;
    }
  }

  isWrong(request) { return isRequest(request, this.run.presenter.anomaly.Read); }
}

// isRequest reports whether a request has the ID that an anomaly gives.
const isRequest = ({ record }, { Client, Number } = {}) =>
  (record.client || 0) === Client && record.operation === Number;

// Output shows the last lines that each server has printed at the cursor, and what has happened to its machine.
class Output {
  static linesMax = 200;

  constructor(run, section) {
    this.run = run;
    this.lines = new Map(run.names.map(name => [name, []]));
    const { stores, shortReads } = run.presenter;
    for (const [i, r] of run.records.entries()) {
      if (shortReads.has(i)) continue; // it would displace the server's own lines
      if (["printed", "crashed", "restarted", "paused", "resumed"].includes(r.kind)) this.lines.get(r.server)?.push(r);
    }
    const title = name => stores[name]?.IsWorkload ? `${name} (workload)` : name;
    section.innerHTML = run.names.map(name =>
      `<div data-server="${name}"><h2>${title(name)} <span></span></h2>` +
      `<pre tabindex="0"></pre></div>`).join("");
    this.boxes = new Map([...section.children].map(box => [box.dataset.server, box]));
  }

  draw(event) {
    for (const server of this.run.servers) {
      const box = this.boxes.get(server.name), lines = this.lines.get(server.name), pre = box.querySelector("pre");
      const count = before(lines, r => r.event <= event);
      box.querySelector("span").textContent = server.life;
      if (box.dataset.count === String(count)) continue;
      box.dataset.count = count;
      pre.innerHTML = lines.slice(Math.max(0, count - Output.linesMax), count).map(r => this.line(r)).join("\n");
      pre.scrollTop = pre.scrollHeight;
    }
  }

  line(r) {
    const { kind, what } = sentence(this.run, r), isOutput = r.kind === "printed" && !r.success;
    const text = escaped(r.kind === "printed" ? r.text ?? "" : `${kind} ${what}`.trim());
    return `<time>${inWords(time(r), 1, 1000)}</time> ` + (isOutput ? text : `<span class="machine">${text}</span>`);
  }
}
