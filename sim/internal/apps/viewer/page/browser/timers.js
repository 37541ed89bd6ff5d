// ElectionTimers holds the timer changes, which come from package view rather than the trace.

class ElectionTimers {
  constructor(run, logs) {
    this.changes = new Map(run.names.map(name => [name, decodeTimerLog(logs[name]?.deltas || [])]));
    this.run = run;
    this.cache = new Map(); // the results of countdowns, by server
  }

  // isEmpty is true for real servers and for implementations that manage their own timers.
  get isEmpty() { return [...this.changes.values()].flat().every(change => change.deadline === null); }

  // running returns the last change of a server's timer up to an event, if the timer is running at moment. A leader's
  // election timer is used only for CheckQuorum, so it is not shown.
  running(server, event, moment) {
    const changes = this.changes.get(server.name), change = changes[before(changes, c => c.event <= event) - 1];
    return server.role !== "leader" && change?.deadline && change.deadline >= moment ? change : undefined;
  }

  // countdowns returns the intervals in which a server's timer runs without a change and the server is not the leader.
  countdowns(name) {
    if (this.cache.has(name)) return this.cache.get(name);
    const spans = new Spans(), changes = this.changes.get(name), looks = this.run.looks.get(name);
    changes.forEach((change, i) => {
      if (change.deadline === null) return;
      const end = Math.min(change.deadline, changes[i + 1]?.at ?? this.run.end);
      let last = null;
      looks.during(change.at, end, look => {
        const from = Math.max(change.at, look.from), to = Math.min(end, look.to);
        if (look.role === "leader" || from === to && change.deadline > change.at) return;
        if (last?.to === from) last.to = to;
        else last = spans.add({ from, to, change, server: name });
      });
    });
    spans.close();
    this.cache.set(name, spans);
    return spans;
  }
}

// decodeTimerLog decodes the delta-encoded rows from package view and converts times to milliseconds.
function decodeTimerLog(deltas) {
  let row = [0, 0, 0, 0];
  return deltas.map(delta => {
    const [event, at, remaining, timeout] = row = row.map((value, i) => value + delta[i]);
    return {
      event, at: at / 1e6, deadline: remaining < 0 ? null : (at + remaining) / 1e6, timeout: timeout / 1e6,
      isReset: remaining === timeout && timeout > 0, // otherwise a fault has moved the deadline
    };
  });
}

// fractionLeft returns the part of the timeout that remains at a time, from 1 at a reset to 0 at expiry.
const fractionLeft = ({ deadline, timeout }, moment) => timeout && Math.min(1, (deadline - moment) / timeout);

// describeTimer returns the tooltip for a countdown.
function describeTimer({ server, change, to }) {
  const start = change.isReset ? `reset to ${roundedDuration(change.timeout)}` : "moved by a fault";
  return `${server}'s election timer: ${start} at ${inWords(change.at)}; ` +
    `${to === change.deadline ? "expires" : "would expire"} at ${inWords(change.deadline)}`;
}
