// The space-time diagram: a lifeline per server, messages between them, faults above, and requests below. An overview
// strip shows the whole run.

// colour resolves a CSS color variable for the current theme.
function colour(name) {
  if (!colours.has(name)) {
    probe.style.color = `var(--${name})`;
    colours.set(name, getComputedStyle(probe).color);
  }
  return colours.get(name);
}
const colours = new Map();
const probe = document.body.appendChild(document.createElement("i"));

let gutter = 64; // width of the name column
const arrowsApart = 0.8; // minimum mean spacing in pixels; denser arrows are sampled
const lanesMax = 42; // for requests and for faults
const marginHeight = 14, commitHeight = 16, violationHeight = 14;
const roomForFaults = 85, roomForClientFaults = 51, roomForRequests = 170; // pixels; lanes shrink to fit

// tallestRow returns the maximum height of a server's row. A low window gets lower rows, to leave room for the ring.
const tallestRow = () => Math.min(46, Math.max(36, Math.floor(innerHeight / 21)));

// Scale maps the visible time range to pixels.
class Scale {
  static least = 0.01; // minimum visible range in ms

  constructor({ begin, end }, canvas) {
    this.begin = begin;
    this.end = Math.max(end, begin + 0.001);
    this.from = begin;
    this.to = this.end;
    this.width = canvas.clientWidth;
  }

  get most() { return (this.end - this.begin) * 1.04; }

  x(moment) { return gutter + (moment - this.from) * (this.width - gutter) / (this.to - this.from); }
  moment(x) { return this.from + (x - gutter) * (this.to - this.from) / (this.width - gutter); }
  get perPixel() { return (this.to - this.from) / (this.width - gutter); }

  show(from, length) {
    length = Math.min(Math.max(length, Scale.least), this.most);
    this.from = Math.max(Math.min(from, this.end - 0.98 * length), this.begin - 0.02 * length);
    this.to = this.from + length;
  }

  zoom(factor, around) {
    const length = Math.min(Math.max((this.to - this.from) * factor, Scale.least), this.most);
    this.show(around - (around - this.from) * length / (this.to - this.from), length);
  }

  // follow scrolls to make a time visible.
  follow(moment) {
    const length = this.to - this.from;
    if (moment < this.from || moment > this.to) this.show(moment - length / 4, length);
  }
}

// inWords formats a time at the given precision, in seconds if longest is at least 1s. Like the terminal, it
// truncates.
function inWords(moment, precision = 0.001, longest = moment) {
  const [value, unit] = longest >= 1000 ? [moment / 1000, "s"] : [moment, "ms"];
  const step = unit === "s" ? precision / 1000 : precision;
  const digits = Math.min(6, Math.max(0, Math.ceil(-Math.log10(step) - 1e-9))), floatError = 1e-4;
  return (Math.floor(value * 10 ** digits + floatError) / 10 ** digits).toFixed(digits) + unit;
}

// roundedDuration formats a duration with three significant digits. Like the terminal, it rounds whole nanoseconds.
function roundedDuration(ms) {
  const ns = Math.round(ms * 1e6), step = 10 ** Math.max(0, String(ns).length - 3);
  const rounded = Math.round(ns / step) * step;
  return rounded >= 1e9 ? rounded / 1e9 + "s" : rounded / 1e6 + "ms";
}

const counted = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

// origin is the wall-clock start of real logs, or null for a simulation.
let origin = null;

// readOrigin parses the origin, keeping the sub-millisecond digits that Date drops.
function readOrigin(real) {
  if (!real) return null;
  const beyond = Number("0." + (real.Began.match(/\.\d{3}(\d+)/)?.[1] || 0));
  return { began: Date.parse(real.Began) + beyond, least: real.Exact / 1e6 };
}

// momentInWords is like inWords but uses wall-clock time for real logs.
function momentInWords(moment, precision, longest) {
  if (!origin) return inWords(moment, precision, longest);
  const seconds = Math.max(precision || 0, origin.least) >= 1000;
  return new Date(origin.began + moment).toISOString().slice(11, seconds ? 19 : 23);
}

// round rounds up to 1, 2, or 5 times a power of ten.
function round(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].find(n => n * power >= value * 0.999) * power;
}

// prepare sizes a canvas for the pixel ratio, clears it, and returns its context.
function prepare(canvas, height) {
  const ratio = window.devicePixelRatio || 1, width = canvas.clientWidth;
  if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
    canvas.width = Math.round(width * ratio);
    canvas.height = Math.round(height * ratio);
    canvas.style.height = height + "px";
  }
  const pen = canvas.getContext("2d");
  pen.setTransform(ratio, 0, 0, ratio, 0, 0);
  pen.clearRect(0, 0, width, height);
  pen.font = "11px system-ui, sans-serif";
  pen.textBaseline = "middle";
  return pen;
}

// pack assigns spans to rows so that they do not overlap, up to lanesMax rows. The rows have no names.
function pack(spans) {
  const ends = [];
  for (const span of spans) {
    let lane = ends.findIndex(end => end <= span.from);
    if (lane < 0) lane = ends.length < lanesMax ? ends.length : ends.indexOf(Math.min(...ends));
    ends[lane] = Math.max(ends[lane] || 0, span.to, span.point || 0);
    span.lane = lane;
  }
  return ends.map(() => "");
}

// packByClient assigns requests to rows and returns their names. Clients share rows only if they need too many.
function packByClient(requests) {
  const { names, rows } = rowsByClient(requests, r => r.from, r => r.to);
  if (names.length > lanesMax) return pack(requests);
  for (const [request, row] of rows) request.lane = row;
  return names;
}

// Lanes places rows of spans, given the name of each row.
class Lanes {
  constructor(names, top, room) {
    this.names = names;
    this.top = top;
    this.pitch = Math.min(17, room / names.length);
    this.thick = this.pitch - Math.min(3, this.pitch / 4);
    this.bottom = top + names.length * this.pitch;
  }

  get showsNames() { return Boolean(this.names[0]) && this.pitch >= 10; }
  get isEmpty() { return this.bottom === this.top; }
  y(span) { return this.top + span.lane * this.pitch; }
}

// Timeline is the diagram of a run. Input can arrive before the first draw, so the constructor sets every field that an
// input handler reads.
class Timeline {
  constructor(run, canvas) {
    this.run = run;
    this.canvas = canvas;
    this.scale = new Scale(run, canvas);
    this.drawn = []; // the shapes that the pointer can select
    this.faults = new Lanes(pack(run.faults.all), 22, roomForFaults);
    this.rowHeight = Math.max(16, Math.min(tallestRow(), 330 / run.names.length));
    this.margin = this.faults.bottom + 3;
    this.top = this.margin + (run.margins.all.length ? marginHeight + 6 : 3);
    this.bottom = this.top + run.names.length * this.rowHeight;
    // Commit indexes and violations have rows below the servers, where no message is drawn.
    this.violationsTop = this.bottom + (run.commits.length ? commitHeight : 0);
    const clientsTop = this.violationsTop + (run.result.violations.length ? violationHeight : 0) + 4;
    this.clientFaults = new Lanes(pack(run.clientFaults.all), clientsTop, roomForClientFaults);
    this.requests = new Lanes(packByClient(run.requests.all), this.clientFaults.bottom, roomForRequests);
    this.height = this.requests.bottom + 4;
    this.rows = new Map(run.names.map((name, i) => [name, this.top + (i + 0.5) * this.rowHeight]));
  }

  // draw places the cursor and redraws the diagram if it has changed.
  draw(moment) {
    this.scale.width = this.canvas.clientWidth;
    if (!this.scale.width) return; // hidden
    const { from, to, width } = this.scale;
    [this.heartbeats, this.timers] = [$("heartbeats").checked, $("timers").checked];
    const key = [from, to, width, window.devicePixelRatio, this.heartbeats, this.timers, colour("paper")].join();
    if (key !== this.key) {
      this.pen = prepare(this.canvas, this.height);
      this.drawDiagram();
      for (const entry of $("legend").querySelectorAll("[class]")) entry.hidden = !this.styles.has(entry.classList[0]);
      this.key = key;
    }
    this.placeCursor(moment);
  }

  drawDiagram() {
    this.drawn = [];
    this.styles = new Set(); // the styles drawn; each is the first class of an entry in the legend
    this.looks = []; // labels to draw on top of the messages
    this.drawTime();
    this.pen.save();
    this.pen.beginPath();
    this.pen.rect(gutter, 0, this.scale.width, this.height);
    this.pen.clip();
    this.drawFaults();
    this.drawMargins();
    if (this.timers) this.drawTimers();
    this.drawLives();
    this.drawMessages();
    if (this.timers) this.drawExpiries();
    this.drawCommits();
    this.drawClientFaults();
    this.drawRequests();
    for (const words of this.looks) this.text(...words);
    this.drawViolations();
    this.pen.restore();
    this.drawNames();
  }

  line(x1, y1, x2, y2, name) {
    this.pen.strokeStyle = colour(name);
    this.pen.beginPath();
    this.pen.moveTo(x1, y1);
    this.pen.lineTo(x2, y2);
    this.pen.stroke();
  }

  // text writes the first of the given labels that fits entirely, or none. If ground is set, it fills the background
  // first. It returns the width of the label, or 0.
  text(labels, x, y, width, name, ground = "") {
    const { pen } = this, room = Math.min(width, this.scale.width - x);
    const text = room >= 6 && [labels].flat().find(label => pen.measureText(label).width <= room);
    if (!text) return 0;
    const used = pen.measureText(text).width;
    if (ground) {
      pen.fillStyle = colour(ground);
      pen.fillRect(x - 3, y - 6, used + 6, 12);
    }
    pen.fillStyle = colour(name);
    pen.fillText(text, x, y);
    return used;
  }

  // box returns the x and width of a span's visible part.
  box(span) {
    const x = Math.max(gutter - 2, this.scale.x(span.from));
    return [x, Math.max(1, Math.min(this.scale.width + 2, this.scale.x(span.to)) - x)];
  }

  drawTime() {
    const step = round(this.scale.perPixel * 90);
    const past = origin ? origin.began % step : 0; // aligns ticks with wall-clock time
    for (let t = Math.ceil((this.scale.from + past) / step) * step - past; t <= this.scale.to; t += step) {
      const x = this.scale.x(t);
      if (x < gutter || t < this.scale.begin) continue;
      this.line(x, 18, x, this.height, "rule");
      const words = momentInWords(t, step, this.scale.to);
      if (x + 3 + this.pen.measureText(words).width < this.scale.width) this.text(words, x + 3, 9, 90, "soft");
    }
  }

  drawNames() {
    this.pen.font = "600 12px system-ui, sans-serif";
    for (const [name, y] of this.rows) this.text([name, name.slice(0, 12) + "…"], 4, y, gutter - 4, "ink");
    this.pen.font = "11px system-ui, sans-serif";
    const { names, showsNames, thick } = this.requests;
    if (showsNames) names.forEach((who, lane) => this.text(who, 4, this.requests.y({ lane }) + thick / 2, gutter, "ink"));
    else if (!this.requests.isEmpty) this.text("clients", 4, this.clientFaults.top + 7, gutter, "soft");
    if (this.run.commits.length) this.text(this.run.words.Commit, 4, this.bottom + commitHeight / 2, gutter, "soft");
    if (!this.faults.isEmpty) this.text("faults", 4, 29, gutter, "soft");
    if (this.run.margins.all.length) this.text("tolerance", 4, this.margin + marginHeight / 2, gutter, "soft");
  }

  drawFaults() {
    const { thick } = this.faults, shown = [], ends = []; // ends: x of the next fault in each lane
    this.run.faults.during(this.scale.from, this.scale.to, fault => shown.push(fault));
    for (const fault of shown.reverse()) {
      const [x, width] = this.box(fault), y = this.faults.y(fault);
      this.pen.fillStyle = colour("fault-band");
      for (const name of fault.servers) {
        this.pen.fillRect(x, this.rows.get(name) - this.rowHeight / 2, width, this.rowHeight);
      }
      if (!fault.servers.length && !isOnlyOfClients(fault)) this.pen.fillRect(x, this.top, width, this.bottom - this.top);
      this.pen.fillStyle = colour("fault");
      this.pen.fillRect(x, y, width, thick);
      const room = fault.to > fault.from ? width : (ends[fault.lane] ?? Infinity) - x;
      const verb = fault.verb === "stand" ? "timeout" : fault.verb;
      const labels = [nameOf(fault), [verb, ...targetsOf(fault)].join(" "), verb];
      if (thick > 11) this.text(labels, x + 4, y + thick / 2 + 0.5, room - 6, "on-fault");
      ends[fault.lane] = x;
      this.drawn.push({ x, y, x2: x + width, y2: y + thick, fault });
    }
  }

  // drawClientFaults draws a bar above the requests for each client that is down, is paused, or has a faulty link.
  drawClientFaults() {
    const { thick } = this.clientFaults;
    this.run.clientFaults.during(this.scale.from, this.scale.to, span => {
      const { who, look, fault } = span, [x, width] = this.box(span), y = this.clientFaults.y(span);
      this.pen.fillStyle = look ? hatch(this.pen, look) : colour("fault");
      this.pen.fillRect(x, y, width, thick);
      const labels = look ? [`${who} ${look}`, who] : [`${who}: ${fault.text}`, `${who}: ${fault.verb}`, who];
      if (thick > 11) this.text(labels, x + 4, y + thick / 2 + 0.5, width - 8, "on-fault", look && "halted");
      this.drawn.push({ x, y, x2: x + width, y2: y + thick, fault, client: who });
    });
  }

  // drawMargins draws the fault tolerance strip, highlighting zero or less.
  drawMargins() {
    this.run.margins.during(this.scale.from, this.scale.to, span => {
      const [x, width] = this.box(span), look = span.more < 0 ? "wrong" : span.more ? "enough" : "risk";
      this.pen.fillStyle = colour(look);
      this.pen.fillRect(x, this.margin, Math.max(1, width - 1), marginHeight);
      this.text(this.toleranceLabels(span), x + 4, this.margin + marginHeight / 2 + 0.5, width - 8, "on-" + look);
    });
  }

  toleranceLabels({ from, to, more }) {
    if (more > 0) return [`tolerates ${counted(more, "more failure")}`, `tolerates ${more}`, String(more)];
    if (more === 0) return ["no fault tolerance", "0"];
    const stalled = this.run.faults.all.some(f => f.verb === "stall_store" && f.from < to && f.to > from);
    return stalled ? ["quorum lost or state machine stalled", "cannot serve"] : ["quorum lost"];
  }

  // timerBand returns the heights at which a server's election timer is empty and full.
  timerBand(y) {
    const empty = y - Math.min(7, this.rowHeight * 0.3);
    return [empty, empty - this.rowHeight * 0.4];
  }

  // drawTimers draws each election timer as a sawtooth above its server. The height is the part of the timeout that
  // remains: it falls as time passes and jumps back up at each reset.
  drawTimers() {
    const { pen, scale } = this, area = new Path2D(), edge = new Path2D(), labels = [];
    this.expiries = [];
    for (const [name, y] of this.rows) {
      const [empty, full] = this.timerBand(y);
      let last = null, right = -Infinity, timeout = 0, labelEnd = 0;
      this.run.timers.countdowns(name).during(scale.from, scale.to, timer => {
        const { change } = timer, from = Math.max(timer.from, scale.from), to = Math.min(timer.to, scale.to);
        const isJoined = last?.to === timer.from, x = isJoined ? right : scale.x(from), x2 = scale.x(to);
        last = timer;
        if (to === change.deadline) this.expiries.push({ x: x2, y: empty, timer });
        else if (isJoined && x2 - x < 0.5) return; // the next countdown covers this one
        const [y1, y2] = [from, to].map(t => empty + (full - empty) * fractionLeft(change, t));
        edge[isJoined ? "lineTo" : "moveTo"](x, y1);
        edge.lineTo(x2, y2);
        area.moveTo(x, y);
        for (const corner of [[x, y1], [x2, y2], [x2, y]]) area.lineTo(...corner);
        right = x2;
        this.styles.add("countdown");
        this.drawn.push({ x, y: full, x2, y2: empty, timer });
        if (change.timeout === timeout || x < labelEnd || this.rowHeight < 36 || x2 - x < 60) return;
        const label = `timeout ${roundedDuration(change.timeout)}`;
        labels.push([label, x + 8, empty - 4, x2 - x - 12, "timer", "timer-ground"]);
        [timeout, labelEnd] = [change.timeout, x + 90];
      });
    }
    pen.fillStyle = colour("timer-area");
    pen.fill(area);
    pen.strokeStyle = colour("timer");
    pen.stroke(edge);
    for (const words of labels) this.text(...words); // now, so that they hide no message
  }

  // drawExpiries draws a diamond where an election timer expires.
  drawExpiries() {
    const { pen } = this, size = Math.min(5, this.rowHeight / 5);
    pen.fillStyle = colour("timer");
    pen.strokeStyle = colour("paper");
    for (const { x, y } of this.expiries) {
      const diamond = new Path2D(`M${x - size} ${y}l${size} ${-size}l${size} ${size}l${-size} ${size}z`);
      pen.fill(diamond);
      pen.stroke(diamond);
      this.styles.add("expiry");
    }
  }

  drawLives() {
    const thick = Math.min(14, this.rowHeight * 0.6);
    for (const [name, y] of this.rows) {
      let right = -1;
      this.run.looks.get(name).during(this.scale.from, this.scale.to, span => {
        const [x, width] = this.box(span);
        if (x + width < right + 0.5) return; // too narrow to see
        right = x + width;
        this.drawLife(span, x, y - thick / 2, width, thick);
      });
    }
  }

  drawLife(span, x, y, width, height) {
    if (["absent", "gone", "?"].includes(span.look)) return;
    this.styles.add(span.look);
    const isPlain = span.look === "follower" || span.look === "running";
    if (isPlain) { // a thin line without a label
      y += height / 2 - 2;
      height = 4;
    }
    const halted = span.look === "down" || span.look === "paused";
    this.pen.fillStyle = halted ? hatch(this.pen, span.look) : colour(isPlain ? "follower" : span.look);
    this.pen.fillRect(x, y, width, height);
    const role = this.run.own(span.look), hasTerm = span.term && ["leader", "candidate"].includes(span.look);
    const text = hasTerm ? [`${role} in ${this.run.words.Term} ${span.term}`, role] : role;
    const [inside, ground] = halted ? ["soft", "halted"] : ["on-" + span.look, span.look];
    if (height > 11 && width > 26 && !isPlain) {
      this.looks.push([text, x + 5, y + height / 2 + 0.5, width - 8, inside, ground]);
    }
  }

  isShown({ type, isCause }) { return this.heartbeats || isCause || type !== "heartbeat"; }

  drawMessages() {
    const { from, to } = this.scale, shown = [];
    this.run.messages.during(from, to, m => { if (this.isShown(m)) shown.push(m); });
    const most = this.scale.width / arrowsApart, gap = shown.length > most ? shown.length / most : 0;
    const latest = new Map(), paths = new Map();
    this.left = 0;
    for (const message of shown) {
      const x = this.scale.x(message.from), link = message.record.server + message.record.peer;
      if (gap && !message.isCause && x - latest.get(link + message.type) < gap) {
        this.left++;
        continue;
      }
      latest.set(link + message.type, x);
      this.drawMessage(message, x, paths);
    }
    for (const [type, path] of paths) {
      this.pen.strokeStyle = this.pen.fillStyle = colour(type);
      this.pen.stroke(path);
      this.styles.add(type);
    }
  }

  drawMessage(message, x, paths) {
    const y = this.rows.get(message.record.server), y2 = this.rows.get(message.record.peer);
    let x2 = this.scale.x(message.to), yEnd = y2;
    const isLost = message.fate === "lost";
    if (isLost && message.to === message.from) { // end the arrow between the lifelines
      x2 = x + 8;
      yEnd = y + (y2 - y) * 0.4;
    }
    const style = message.isCause && message.type === "heartbeat" ? "cause" : message.type; // its own color is faint
    if (!paths.has(style)) paths.set(style, new Path2D());
    const path = paths.get(style);
    path.moveTo(x, y);
    path.lineTo(x2, yEnd);
    if (isLost) this.cross(x2, yEnd);
    else if (message.fate !== "in_flight" && this.scale.perPixel < 1) this.head(path, x, y, x2, yEnd);
    this.drawn.push({ x, y, x2, y2: yEnd, message });
  }

  head(path, x, y, x2, y2) {
    const length = Math.hypot(x2 - x, y2 - y) || 1, dx = (x2 - x) / length, dy = (y2 - y) / length;
    path.moveTo(x2 - 7 * dx - 3 * dy, y2 - 7 * dy + 3 * dx);
    path.lineTo(x2, y2);
    path.lineTo(x2 - 7 * dx + 3 * dy, y2 - 7 * dy - 3 * dx);
  }

  cross(x, y) {
    this.styles.add("lost");
    this.line(x - 4, y - 4, x + 4, y + 4, "wrong");
    this.line(x - 4, y + 4, x + 4, y - 4, "wrong");
  }

  // drawCommits draws a tick under the server that first committed an entry, and the index in the commit row.
  drawCommits() {
    let right = -9, labelEnd = 0;
    const commits = this.run.commits, first = before(commits, r => time(r) < this.scale.from);
    for (let i = first; i < commits.length && time(commits[i]) <= this.scale.to; i++) {
      const x = this.scale.x(time(commits[i])), y = this.rows.get(commits[i].server);
      if (x - right < 3) continue;
      const half = Math.min(7, this.rowHeight * 0.3);
      this.pen.fillStyle = colour("commit");
      this.pen.fillRect(x - 1, y + half, 2, 5);
      this.styles.add("tick");
      right = x;
      if (x < labelEnd) continue;
      const width = this.text(String(commits[i].index), x + 3, this.bottom + commitHeight / 2, Infinity, "commit");
      if (!width) continue;
      this.pen.fillRect(x - 1, this.bottom + 3, 2, commitHeight - 6);
      labelEnd = x + width + 9;
    }
  }

  drawRequests() {
    const rights = [], eventful = [], bars = [], { thick } = this.requests;
    this.hidden = 0;
    this.run.requests.during(this.scale.from, this.scale.to, request => {
      const [x, width] = this.box(request), y = this.requests.y(request);
      if (x < rights[request.lane] - 0.5) { // more concurrent requests than lanes
        this.hidden++;
        return;
      }
      rights[request.lane] = x + width;
      const look = lookOf(request);
      this.styles.add(look);
      this.pen.fillStyle = look === "unknown" ? hatch(this.pen, "down") : colour(look);
      this.pen.fillRect(x, y, Math.max(1, width - 1), thick);
      this.pen.strokeStyle = colour(outlines[look]);
      if (width > 3) this.pen.strokeRect(x + 0.5, y + 0.5, width - 2, thick - 1);
      bars.push({ request, x, width, look });
      if (request.point !== undefined && width > 4) this.drawEffect(request, x + width, y + thick);
      this.drawn.push({ x, y, x2: x + width, y2: y + thick, request });
      if (request.attempts.isEventful) eventful.push(request);
    });
    new AttemptArrows(this).draw(eventful);
    if (thick > 11) this.labelRequests(bars);
  }

  // labelRequests writes the operation and the result in each bar, or else after it. If neither has room, it abbreviates.
  labelRequests(bars) {
    const { run, requests: lanes } = this, nexts = []; // x of the next bar in each lane
    for (const { request, x, width, look } of bars.reverse()) {
      const { who, words, record, lane } = request, y = lanes.y(request) + lanes.thick / 2 + 0.5;
      const result = " → " + run.resultOf(request), action = run.actions[record.action];
      const brief = `${action} ${record.key ?? ""}`.trim();
      const [full, ...shorter] = [words + result, brief + result, brief, action, ""]
        .map(label => lanes.showsNames ? label : `${who} ${label}`);
      const inside = [x + 4, y, width - 8, "on-" + look, look === "unknown" && "halted"];
      const after = [x + width + 5, y, (nexts[lane] ?? Infinity) - x - width - 10, request.wrong ? "wrong" : "ink"];
      if (!this.text(full, ...inside) && !this.text(full, ...after)) this.text(shorter, ...inside);
      nexts[lane] = x;
    }
  }

  // drawEffect draws a linearization point, which may follow the client's timeout.
  drawEffect({ point, to }, right, y) {
    const x = this.scale.x(point);
    if (point > to) this.line(right, y, x, y, "soft");
    this.point(x, y);
  }

  point(x, y) {
    this.styles.add("point");
    this.pen.fillStyle = colour("ink");
    this.pen.strokeStyle = colour("paper");
    this.pen.beginPath();
    this.pen.arc(x, y, Math.min(3.2, this.requests.pitch / 2), 0, 7);
    this.pen.fill();
    this.pen.stroke();
  }

  // drawViolations also marks a contradicted commit, which is often the root cause.
  drawViolations() {
    const { result, clash } = this.run;
    const broken = ({ check, assertion }) =>
      assertion ? "assertion: " + assertion : check === "no_panic" ? "panic" : "violation: " + check;
    const marks = result.violations.map(v => [v.time_ns / 1e6, broken(v)]);
    if (clash) marks.push([time(clash.first.record), `${this.run.words.Commits} ${this.run.words.Entry} ${clash.first.index}`]);
    let right = 0;
    for (const [moment, name] of marks.sort((a, b) => a[0] - b[0])) {
      const x = this.scale.x(moment), width = this.pen.measureText(name).width;
      this.pen.lineWidth = 2;
      this.line(x, 18, x, this.height, "wrong");
      this.pen.lineWidth = 1;
      const left = x + width + 8 > this.scale.width ? x - width - 4 : x + 4;
      if (x < gutter || left < right) continue;
      this.text(name, left, this.violationsTop + violationHeight / 2, Infinity, "wrong");
      right = left + width + 6;
    }
  }

  placeCursor(moment) {
    const x = this.scale.x(moment), cursor = $("cursor");
    cursor.hidden = x < gutter - 1 || x > this.scale.width + 1;
    cursor.style.transform = `translateX(${x}px)`;
  }

  // under returns the shape at or near a point.
  under(x, y) {
    let nearest = null, least = 6;
    for (const shape of this.drawn) {
      // A message takes precedence over a timer behind it.
      const isArrow = shape.message || shape.tooltip;
      const distance = isArrow ? toLine(shape, x, y) : toBox(shape, x, y) + (shape.timer ? 5 : 0);
      if (distance < least) [nearest, least] = [shape, distance];
    }
    return nearest;
  }
}

// nameOf returns a fault's text, adding its targets if they are missing.
function nameOf(fault) {
  const { text } = fault, said = text.split(/[ ,]/), targets = targetsOf(fault);
  return targets.every(name => said.includes(name)) ? text : `${text} (${targets.join(" ")})`;
}

const targetsOf = ({ servers, clients = [] }) => [...servers, ...clients];

// isOnlyOfClients reports whether a fault that targets no server also leaves the links between servers alone.
const isOnlyOfClients = ({ clients, verb }) => clients && verb !== "partition";

// lengthOf formats a fault's full duration, even if only part is shown.
function lengthOf({ from_ns: from, to_ns: to }) {
  if (to < 0) return ", until the end of the run";
  return to > from ? `, for ${roundedDuration((to - from) / 1e6)}` : "";
}

function toBox({ x, y, x2, y2 }, px, py) {
  return Math.hypot(Math.max(x - px, 0, px - x2), Math.max(y - py, 0, py - y2));
}

function toLine({ x, y, x2, y2 }, px, py) {
  const length = (x2 - x) ** 2 + (y2 - y) ** 2 || 1;
  const part = Math.min(1, Math.max(0, ((px - x) * (x2 - x) + (py - y) * (y2 - y)) / length));
  return Math.hypot(px - x - part * (x2 - x), py - y - part * (y2 - y));
}

// lookOf returns the style for a request's outcome. The cases are the stored names, which are file format.
function lookOf(request) {
  if (request.wrong) return "wrong";
  switch (request.outcome) {
    case "ok": return "done";
    case "refused":
    case "no such session":
    case "malformed command":
    case "superseded": return "refused";
    case "unknown":
    case "pending": return "unknown";
  }
  return "answered";
}

const outlines = { done: "commit", answered: "commit", refused: "soft", unknown: "soft", wrong: "wrong" };

const hatches = new Map();

// hatch returns the fill pattern for a down (dense) or paused (sparse) server.
function hatch(pen, look) {
  const key = look + colour("soft");
  if (hatches.has(key)) return hatches.get(key);
  const size = look === "down" ? 5 : 9, tile = new OffscreenCanvas(size, size);
  const ink = tile.getContext("2d");
  ink.fillStyle = colour("halted");
  ink.fillRect(0, 0, size, size);
  ink.strokeStyle = colour("soft");
  ink.lineWidth = 0.8;
  for (const shift of [-size, 0, size]) {
    ink.moveTo(shift - 1, size + 1);
    ink.lineTo(shift + size + 1, -1);
  }
  ink.stroke();
  hatches.set(key, pen.createPattern(tile, "repeat"));
  return hatches.get(key);
}

// Overview shows the leaders, faults, and violations of the whole run, and the diagram's visible range.
class Overview {
  constructor(run, canvas) {
    this.run = run;
    this.canvas = canvas;
    this.scale = new Scale(run, canvas);
  }

  draw(moment, shown) {
    const pen = prepare(this.canvas, 30), scale = this.scale;
    scale.width = this.canvas.clientWidth;
    const bar = (from, to, y, height, fill) => {
      pen.fillStyle = fill;
      pen.fillRect(scale.x(from), y, Math.max(1, scale.x(to) - scale.x(from)), height);
    };
    for (const fault of this.run.faults.all) bar(fault.from, fault.to, 2, 6, colour("fault"));
    const rows = [...this.run.looks.values()], height = Math.min(4, 18 / rows.length);
    rows.forEach((spans, i) => {
      for (const span of spans.all) {
        if (span.look === "leader") bar(span.from, span.to, 10 + i * height, height, colour("leader"));
      }
    });
    for (const v of this.run.result.violations) {
      bar(v.time_ns / 1e6, v.time_ns / 1e6 + 2 * scale.perPixel, 0, 30, colour("wrong"));
    }
    pen.fillStyle = colour("shade");
    pen.fillRect(gutter, 0, Math.max(0, scale.x(shown.from) - gutter), 30);
    pen.fillRect(scale.x(shown.to), 0, scale.width, 30);
    bar(moment, moment, 0, 30, colour("ink"));
    pen.fillStyle = colour("soft");
    pen.fillText("overview", 4, 15);
  }
}
