// The history of the clients' requests.

// rowsByClient gives each client its own row, and further ones for requests that overlap. It returns the client of each
// row, and the row of each request. The requests must be sorted by begin.
function rowsByClient(requests, begin, end) {
  const names = [], ends = [], rows = new Map();
  let first = 0; // the first row of the current client
  for (const request of requests.toSorted((a, b) => (a.client || 0) - (b.client || 0))) {
    if (names[first] !== request.who) first = names.length;
    let row = first;
    while (ends[row] > begin(request)) row++;
    [names[row], ends[row]] = [request.who, end(request)];
    rows.set(request, row);
  }
  return { names, rows };
}

// KeyHistory shows the requests for one key near the cursor, with a row for each client. As in Porcupine, the
// horizontal axis gives the order of invocations and responses, and not their times. For a small run, it shows
// all requests.
class KeyHistory {
  static nearby = 7; // the number of requests shown besides those of the anomaly
  static roles = {
    Read: "wrong read", Source: "older write", First: "first read", Newer: "newer state", Later: "later read",
  };

  static requestsOf(run) { return run.requests.all.filter(r => r.record.action !== "open session"); }

  // isSmall reports whether a run has requests, and all of them fit on a screen.
  static isSmall(run) {
    const all = KeyHistory.requestsOf(run);
    return all.length > 0 && all.length <= 20 && rowsByClient(all, r => r.from, r => r.to).names.length <= 5;
  }

  constructor(run, page) {
    this.run = run;
    this.isSmall = KeyHistory.isSmall(run) && run.presenter.layout === "cluster";
    document.querySelector(".history").hidden = false;
    $("key").parentElement.hidden = this.isSmall;
    this.byKey = new Map();
    for (const request of KeyHistory.requestsOf(run)) {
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
    const key = $("key").value, all = this.isSmall ? KeyHistory.requestsOf(this.run) : this.byKey.get(key) || [];
    if (this.drawn === key + "/" + event) return;
    this.drawn = key + "/" + event;
    const next = before(all, r => r.record.event <= event);
    const first = Math.max(0, Math.min(next + 2, all.length) - KeyHistory.nearby);
    const focused = this.bars?.get(document.activeElement);
    const shown = this.isSmall ? all
      : all.filter((r, i) => r.role || r.wrong || r === focused || i >= first && i < first + KeyHistory.nearby);
    $("shown").textContent = `${shown.length} of ${all.length}, in the order of their invocations and responses`;
    this.drawBars(shown, event);
    const buttons = [...$("history").querySelectorAll("button")];
    this.bars = new Map(buttons.map((button, i) => [button, shown[i]]));
    buttons[shown.indexOf(focused)]?.focus({ preventScroll: true });
    $("conflict").innerHTML = all.filter(r => r.role).map(r =>
      `<li data-role="${r.role}"><b>${KeyHistory.roles[r.role]}</b> ${escaped(this.sentence(r))} ` +
      `<code>${escaped(r.response ?? "")}</code></li>`).join("");
  }

  // drawBars gives each invocation and response a grid line. The grid widens its columns to fit the labels.
  drawBars(shown, event) {
    const begin = r => r.record.event, cursor = event + 0.5;
    const end = r => Math.max(r.last?.event ?? Infinity, begin(r) + 0.25); // the next one may begin in the same event
    const points = [...new Set([0, ...shown.map(begin), ...shown.map(end)])].sort((a, b) => a - b);
    const line = point => points.findLastIndex(p => p <= point) + 2;
    const { names: clients, rows } = rowsByClient(shown, begin, end);
    const names = clients.map((who, i) => `<b style="grid-row: ${i + 1}">${who}</b>`);
    const bars = shown.map(r =>
      `<button style="grid-row: ${rows.get(r) + 1}; grid-column: ${line(begin(r))} / ${line(end(r))}" ` +
      `data-look="${this.isExempt(r) ? "exempt" : lookOf(r)}" data-event="${(r.last ?? r.record).event}" ` +
      `${r.role ? `data-role="${r.role}"` : ""} ` +
      `title="${escaped(`${this.sentence(r)} ${r.response ?? ""}`)}">${escaped(this.label(r))}` +
      `<small>${serverOf(r)}: ${escaped(this.run.resultOf(r))}</small></button>`);
    const rule = `<i style="grid-row: 1 / ${Math.max(1, clients.length) + 1}; grid-column: ${line(cursor)}"></i>`;
    $("history").style.gridTemplateColumns = `max-content repeat(${points.length}, auto)`;
    $("history").innerHTML = [...names, ...bars, rule].join("");
    $("history").scrollLeft = $("history").lastChild.offsetLeft - $("history").clientWidth / 2;
  }

  // isExempt reports whether a request is a read that may be stale, and that linearizability therefore leaves out.
  isExempt(r) {
    const mayBeStale = this.run.result.exempt?.stale_reads && r.client && r.record.action === "get";
    return mayBeStale && ["done", "answered"].includes(lookOf(r));
  }

  label({ record, words }) {
    return this.isSmall ? words : `${this.run.actions[record.action]} ${withoutPadding(record.value ?? "")}`.trim();
  }

  sentence(r) {
    return `${inWords(r.from)} ${r.who} ${this.label(r)} to ${serverOf(r)}: ${this.run.resultOf(r)}`;
  }
}

// serverOf returns the server that has responded to a request, or else the first that it was sent to.
const serverOf = ({ last, record }) => last?.server || record.server;

const withoutPadding = value => value.replace(/^(c\d+-\d+)\.+…?$/, "$1");
