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
    this.anomaly = anomaly; // the requests that conflict with a wrong read
    this.stores = stores; // frozen.Store, by server
    this.shortReads = new Set(shortReads); // indexes in run.records
  }

  views(run, page) {
    if ($("explanation")) document.querySelector("main").prepend($("explanation")); // beside the other evidence
    return [new KeyHistory(run, page), new Output(run, $("output"))];
  }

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
const isRequest = ({ record }, { Client, Number }) => (record.client || 0) === Client && record.operation === Number;

// KeyHistory shows the requests for one key near the cursor, with a row for each client. As in Porcupine, the
// horizontal axis gives the order of invocations and responses, and not their times.
class KeyHistory {
  static nearby = 7; // the number of requests shown besides those of the anomaly
  static roles = {
    Read: "wrong read", Source: "older write", First: "first read", Newer: "newer state", Later: "later read",
  };

  constructor(run, page) {
    this.run = run;
    this.byKey = new Map();
    for (const request of run.requests.all) {
      request.role = Object.keys(KeyHistory.roles).find(role => isRequest(request, run.presenter.anomaly[role]));
      const key = request.record.key ?? "";
      if (!this.byKey.has(key)) this.byKey.set(key, []);
      this.byKey.get(key).push(request);
    }
    const keys = [...this.byKey.keys()].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
    document.body.classList.toggle("no-requests", keys.length === 0); // as with only a workload
    $("key").replaceChildren(...keys.map(key => new Option(key)));
    $("key").value = this.firstKey();
    $("key").onchange = () => page.changed();
    $("history").onclick = ({ target }) => {
      const bar = target.closest("button");
      if (bar) page.goToEvent(Number(bar.dataset.event));
    };
  }

  // firstKey returns the key of the wrong read, or else that of the last request before the violation.
  firstKey() {
    const { all } = this.run.requests, event = this.run.result.violation?.event;
    const request = all.find(r => r.wrong) || all.findLast(r => r.record.event <= event) || all.find(r => r.client);
    return request?.record.key ?? "";
  }

  draw(event) {
    const key = $("key").value, all = this.byKey.get(key) || [];
    if (this.drawn === key + "/" + event) return;
    this.drawn = key + "/" + event;
    const next = before(all, r => r.record.event <= event);
    const first = Math.max(0, Math.min(next + 2, all.length) - KeyHistory.nearby);
    const shown = all.filter((r, i) => r.role || i >= first && i < first + KeyHistory.nearby);
    $("shown").textContent = `${shown.length} of ${all.length}, in the order of their invocations and responses`;
    this.drawBars(shown, event);
    $("conflict").innerHTML = all.filter(r => r.role).map(r =>
      `<li data-role="${r.role}"><b>${KeyHistory.roles[r.role]}</b> ${escaped(this.sentence(r))} ` +
      `<code>${escaped(r.response ?? "")}</code></li>`).join("");
  }

  // drawBars gives each invocation and response a grid line. The grid widens its columns to fit the labels.
  drawBars(shown, event) {
    const begin = r => r.record.event - 0.25, end = r => (r.last?.event ?? Infinity) + 0.25, cursor = event + 0.5;
    const points = [...new Set([cursor, ...shown.map(begin), ...shown.map(end)])].sort((a, b) => a - b);
    const line = point => points.indexOf(point) + 2;
    const clients = [...new Set(shown.toSorted((a, b) => (a.client || 0) - (b.client || 0)).map(r => r.who))];
    const names = clients.map((who, i) => `<b style="grid-row: ${i + 1}">${who}</b>`);
    const bars = shown.map(r =>
      `<button style="grid-row: ${clients.indexOf(r.who) + 1}; grid-column: ${line(begin(r))} / ${line(end(r))}" ` +
      `data-look="${lookOf(r)}" data-event="${(r.last ?? r.record).event}" ${r.role ? `data-role="${r.role}"` : ""} ` +
      `title="${escaped(`${this.sentence(r)} ${r.response ?? ""}`)}">${escaped(this.label(r))}` +
      `<small>${r.record.server}: ${escaped(this.result(r))}</small></button>`);
    const rule = `<i style="grid-row: 1 / ${Math.max(1, clients.length) + 1}; grid-column: ${line(cursor)}"></i>`;
    $("history").style.gridTemplateColumns = `max-content repeat(${points.length}, auto)`;
    $("history").innerHTML = [...names, ...bars, rule].join("");
  }

  label({ record }) { return `${this.run.actions[record.action]} ${withoutPadding(record.value ?? "")}`.trim(); }
  result(request) { return withoutPadding(request.answer || this.run.outcomes[request.outcome]); }

  sentence(r) {
    return `${inWords(r.from)} ${r.who} ${this.label(r)} to ${r.record.server}: ${this.result(r)}`;
  }
}

const withoutPadding = value => value.replace(/^(c\d+-\d+)\.+…?$/, "$1");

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
