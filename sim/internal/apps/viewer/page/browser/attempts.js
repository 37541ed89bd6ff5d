// The attempts of client requests, and the faults of clients.

// Attempts follows each attempt of a request to its server and back. An attempt has these fields:
//
//   server, from  where and when it was sent
//   arrived       when the server received it, if it did
//   lost          the "missed" record, if it never arrived
//   rejected      the "refused" record, if the server rejected it
//
// A response is listed only if it was lost or ended the request, because no record shows when any other one arrives.
class Attempts {
  constructor() {
    this.all = [];
    this.responses = []; // {server, from, to, lost}
    this.sent = []; // the "answered" and "refused" records whose responses are not listed
  }

  // take handles a record about the request.
  take(r) {
    switch (r.kind) {
      case "invoked":
      case "retried": return this.all.push({ server: r.server, from: time(r), event: r.event });
      case "submitted":
      case "taken_to_read": return this.arrive(this.inFlightTo(r.server), r);
      case "proposed": return this.arrive(this.numbered(r), r);
      case "refused": return this.reject(r);
      case "answered": return this.sent.push(r);
      case "missed": return this.lose(r);
      case "returned": return this.finish(r);
    }
  }

  numbered(r) { return this.all[(r.number || 1) - 1]; }

  // inFlightTo returns the oldest attempt in flight to a server, for a record that does not number its attempt.
  inFlightTo(server) { return this.all.find(a => a.server === server && a.arrived === undefined && !a.lost); }

  arrive(attempt, r) { if (attempt) attempt.arrived ??= time(r); }

  reject(r) {
    const attempt = this.numbered(r);
    this.arrive(attempt, r);
    if (attempt) attempt.rejected = r;
    this.sent.push(r);
  }

  // lose handles the loss of an attempt or a response. Success marks a response that was already in flight.
  lose(r) {
    if (this.listResponse(r, sent => r.success || sent.event === r.event)) return;
    const latest = this.all.at(-1), attempt = latest.event === r.event ? latest : this.inFlightTo(r.server);
    if (attempt) attempt.lost = r;
  }

  finish(r) {
    if (r.text) return; // the connection was closed, or the client has crashed
    this.listResponse(r, sent => sent.kind === "answered" ? r.index && sent.index === r.index : r.outcome === "refused");
  }

  // listResponse lists the latest matching response of r's server as ending with r, and reports whether there is one.
  listResponse(r, matches) {
    const i = this.sent.findLastIndex(sent => sent.server === r.server && matches(sent));
    if (i < 0) return false;
    const [sent] = this.sent.splice(i, 1);
    this.responses.push({ server: r.server, from: time(sent), to: time(r), lost: r.kind === "missed" ? r : null });
    return true;
  }

  // isEventful reports whether there is more to show than the request's bar.
  get isEventful() { return this.all.length > 1 || [...this.all, ...this.responses].some(one => one.lost); }
}

// describeAttempt returns the tooltip for the attempt with the given index.
function describeAttempt(request, i) {
  const { server, lost, rejected, arrived } = request.attempts.all[i];
  const fate = lost ? `lost (${lost.text})` : rejected ? "rejected" : arrived === undefined ? "sent" : "received";
  return `${request.who} ${request.words}, attempt ${i + 1} on ${server}: ${fate}`;
}

function describeResponse({ who, words }, { server, lost }) {
  return `${server}'s response to ${who} ${words}: ${lost ? `lost (${lost.text})` : "delivered"}`;
}

// AttemptArrows draws the attempts of requests that were retried or lost a message. Each attempt is a notch in the
// request's bar and an arrow to its server. If the arrows would be too dense, only the notches are drawn.
class AttemptArrows {
  static apart = 6; // minimum mean spacing in pixels

  constructor(timeline) { this.timeline = timeline; }

  draw(requests) {
    const { pen, scale, styles, requests: lanes } = this.timeline;
    const attempts = requests.flatMap(request => request.attempts.all);
    const visible = attempts.filter(a => a.from >= scale.from && a.from <= scale.to).length;
    this.path = new Path2D();
    pen.fillStyle = colour("client");
    for (const request of requests) {
      const y = lanes.y(request);
      for (const { from } of request.attempts.all) pen.fillRect(scale.x(from) - 1, y - 1, 2, Math.min(5, lanes.thick));
      if (visible <= scale.width / AttemptArrows.apart) this.drawArrows(request, y);
      styles.add("attempt");
    }
    pen.strokeStyle = colour("client");
    pen.stroke(this.path);
  }

  drawArrows(request, y) {
    const { rows } = this.timeline;
    request.attempts.all.forEach(({ server, from, arrived, lost }, i) => {
      const to = lost ? time(lost) : arrived;
      this.drawArrow([from, y], [to, rows.get(server)], lost, describeAttempt(request, i));
    });
    for (const response of request.attempts.responses) {
      const { server, from, to, lost } = response;
      this.drawArrow([from, rows.get(server)], [to, y], lost, describeResponse(request, response));
    }
  }

  // drawArrow draws a message. It ends halfway if it is lost at once, or if no record shows that it arrives.
  drawArrow([from, y], [to, y2], isLost, tooltip) {
    const { timeline } = this, x = timeline.scale.x(from), isStub = to === undefined || isLost && to === from;
    const x2 = isStub ? x + 8 : timeline.scale.x(to);
    if (isStub) y2 = (y + y2) / 2;
    this.path.moveTo(x, y);
    this.path.lineTo(x2, y2);
    if (isLost) timeline.cross(x2, y2);
    else if (!isStub) timeline.head(this.path, x, y, x2, y2);
    timeline.drawn.push({ x, y, x2, y2, tooltip });
  }
}

// clientFaultsOf returns a span for each client of each fault. Its look is that of a server in the same state, or "".
function clientFaultsOf(faults) {
  const spans = new Spans();
  for (const fault of faults) {
    const look = { crash: "down", restart: "down", pause: "paused" }[fault.verb] || "";
    for (const who of fault.clients || []) spans.add({ from: fault.from, to: fault.to, who, look, fault });
  }
  spans.close();
  return spans;
}
