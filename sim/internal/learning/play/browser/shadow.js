// Comparison of the current run with the run before the last edit.

// parting returns the time at which two runs diverge. It skips the header line of each trace.
function parting(old, now) {
  let [a, b] = [old, now].map(({ text }) => text.slice(text.indexOf("\n") + 1)), line = 0;
  for (;;) {
    const begins = b.lastIndexOf("\n", beginning(a, b) - 1) + 1;
    line += b.slice(0, begins).split("\n").length - 1;
    const [one, other] = [a, b].map(text => text.slice(begins, text.indexOf("\n", begins) + 1));
    if (!one || unnumbered(one) !== unnumbered(other)) break;
    [a, b, line] = [a.slice(begins + one.length), b.slice(begins + other.length), line + 1];
  }
  const moments = [old, now].map(({ run }) => run.records[line]).filter(Boolean).map(time);
  return moments.length ? Math.min(...moments) : now.run.end;
}

// unnumbered removes a fault's number, which changes if an earlier fault is added.
const unnumbered = line => line.includes('"kind":"fault_') ? line.replace(/"number":\d+,/, "") : line;

// beginning returns the length of the common prefix of a and b.
function beginning(a, b) {
  let low = 0, high = Math.min(a.length, b.length);
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if (a.slice(low, middle) === b.slice(low, middle)) low = middle;
    else high = middle - 1;
  }
  return low;
}

// ShadowedTimeline also draws each server's state in the previous run, and marks where the runs diverge.
class ShadowedTimeline extends Timeline {
  constructor(run, canvas, before, parted) {
    super(run, canvas);
    this.before = before;
    this.parted = parted;
  }

  drawLives() {
    if (this.before) this.drawShadow();
    super.drawLives();
  }

  drawShadow() {
    const { pen, scale } = this;
    for (const [name, y] of this.rows) {
      this.before.looks.get(name)?.during(Math.max(scale.from, this.parted), scale.to, span => {
        if (span.look === "absent" || span.look === "gone") return;
        const [x, width] = this.box({ from: Math.max(span.from, this.parted), to: span.to });
        pen.fillStyle = span.look === "down" || span.look === "paused" ? hatch(pen, "down") : colour(span.look);
        pen.globalAlpha = 0.55;
        pen.fillRect(x, y - Math.min(14, this.rowHeight / 2 - 1), width, 3);
        pen.globalAlpha = 1;
      });
    }
    const x = scale.x(this.parted);
    pen.setLineDash([2, 3]);
    this.line(x, 18, x, this.height, "soft");
    pen.setLineDash([]);
  }
}

// differences lists the metrics that changed between two runs.
function differences(old, now) {
  const duration = ns => roundedDuration(ns / 1e6);
  const leaders = ({ run }) => run.elections.filter(r => r.kind === "became_leader").map(r => r.server).join(" ") ||
    "none";
  return [
    ["verdict", a => a.heading.verdict], ["leaders", leaders],
    ["no leader for", a => duration(a.result.numbers.without_leader_ns)],
    ["longest unavailability", a => duration(a.result.outage_ns)],
    ["requests completed", a => `${a.result.ops.ok + a.result.ops.error} of ${a.result.ops.total}`],
    ["simulated time", a => duration(a.result.sim_ns)],
  ].map(([what, of]) => [what, of(old), of(now)]).filter(([, a, b]) => a !== b);
}

// tellDifferences displays the result of differences.
function tellDifferences(list) {
  if (list?.length === 0) list.push(["The trace changed, but the verdict and totals are the same.", "", ""]);
  $("changes").replaceChildren(...(list || []).map(([what, old, now]) => element("div", {},
    element("dt", {}, what), " ", element("dd", {}, element("del", {}, old), " ", element("ins", {}, now)))));
}
