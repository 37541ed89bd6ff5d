// Progress holds each leader's nextIndex and matchIndex for its followers; see view.Progress.

class Progress {
  constructor(logs = []) {
    this.changes = new Map(logs.map(({ leader, follower, deltas }) => {
      let row = [0, 0, 0];
      return [leader + follower, (deltas || []).map(delta => row = row.map((value, i) => value + delta[i]))];
    }));
  }

  // at returns a leader's indexes for a follower after an event, or undefined if it has none.
  at(leader, follower, event) {
    const rows = this.changes.get(leader + follower) || [];
    const [, next, match] = rows[before(rows, ([changed]) => changed <= event) - 1] || [];
    return next ? { next, match } : undefined;
  }
}
