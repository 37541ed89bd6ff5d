// What each server is at a moment: its role, term, vote and log, as far as records tell.

// A server's look is its life if that is not "running", else its role.
class Server {
  constructor(name, life = "absent") {
    this.name = name;
    this.life = life; // "absent", then running, paused, down, or gone for good; "?" if no log says it
    this.role = "follower";
    this.term = 0;
    this.vote = "";
    this.leader = "";
    this.start = 0; // the log begins after this index: a snapshot stands for what was before
    this.log = []; // the records of its entries, as they were appended
    this.accepted = new Map(); // in Paxos, by slot: what it does not know to be chosen
    this.commit = 0;
    this.applied = 0;
    this.blocked = []; // the servers to which faults block its messages
  }

  // begin makes it what a state of the world says that it was, for a part of a run.
  begin(state) {
    const { role, term, vote, leader, commit, applied, blocked } = state;
    Object.assign(this, { role, term, vote, leader, commit, applied, blocked });
    this.life = state.state === "ruined" ? "down" : state.state;
    this.start = state.last.index - state.log.length;
    const recorded = e => ({ index: e.index, entry_term: e.term, entry: e.command || e.kind, term: e.ballot });
    this.log = state.log.map(recorded);
    this.accepted = new Map((state.accepted || []).map(e => [e.index, recorded(e)]));
  }

  copy() {
    const copy = Object.assign(new Server(this.name), this);
    copy.log = this.log.slice();
    copy.accepted = new Map(this.accepted);
    return copy;
  }

  get look() { return this.life === "running" ? this.role : this.life; }
  get last() { return this.start + this.log.length; }
  get end() { return Math.max(this.last, ...this.accepted.keys()); }
  entry(index) { return this.log[index - this.start - 1]; }

  keepThrough(index) { this.log.length = Math.max(0, Math.min(this.log.length, index - this.start)); }

  // learn forgets what it has accepted where it knows what is chosen.
  learn(index) {
    for (const slot of this.accepted.keys()) if (slot <= index) this.accepted.delete(slot);
  }

  // standFor puts a snapshot in the place of the entries through index.
  standFor(index) {
    this.learn(index);
    this.log.splice(0, index - this.start);
    this.start = Math.max(this.start, index);
  }

  become(role, record) {
    if (this.life === "?") this.life = "running";
    if (record.term > this.term) this.vote = "";
    this.role = role;
    this.term = record.term || 0;
    this.leader = role === "leader" ? this.name : record.peer || "";
  }

  loseMemory() {
    this.role = "follower";
    this.leader = "";
    this.commit = this.applied = 0;
  }

  install(record) {
    if (!record.success) this.log.length = 0;
    this.standFor(record.index);
    this.commit = Math.max(this.commit, record.index);
    this.applied = record.index;
  }
}

// For each kind of record that changes a server, how.
const changes = {
  started: s => { s.life = "running"; },
  crashed: s => { s.life = "down"; s.loseMemory(); },
  distrusted: s => { s.life = "down"; },
  panicked: s => { s.life = "down"; },
  finished: s => { s.life = "?"; s.loseMemory(); }, // of a real server: its log ends
  retired: s => { s.life = "gone"; s.log = []; },
  paused: s => { s.life = "paused"; },
  resumed: s => { s.life = "running"; },
  restarted: (s, r) => {
    s.life = "running";
    s.loseMemory();
    s.term = r.term || 0;
    s.vote = r.peer || "";
    s.start = 0;
    s.log = [];
    s.accepted.clear();
  },
  snapshot_recovered: (s, r) => { s.start = s.commit = s.applied = r.index; },
  recovered: (s, r) => { // a disk may have entries that its snapshot stands for too
    if (!s.log.length) s.start = r.index - 1;
    s.append(r);
  },
  appended: (s, r) => { s.append(r); },
  accepted: (s, r) => { if (r.index > s.last) s.accepted.set(r.index, r); },
  truncated: (s, r) => { s.keepThrough(r.index || 0); },
  snapshot_installed: (s, r) => { s.install(r); },
  compacted: (s, r) => { s.standFor(r.index); },
  became_follower: (s, r) => { s.become("follower", r); },
  became_pre_candidate: (s, r) => { s.become("pre-candidate", r); },
  became_candidate: (s, r) => { s.become("candidate", r); s.vote = s.name; },
  became_leader: (s, r) => { s.become("leader", r); },
  learned_leader: (s, r) => { s.leader = r.peer; },
  written: (s, r) => { if (r.peer && r.term === s.term) s.vote = r.peer; },
  committed: (s, r) => { s.commit = r.index; },
  applied: (s, r) => { s.applied = r.index; },
  blocked: (s, r) => { s.blocked = namesIn(r.servers); },
};

// namesIn splits a set of servers as a record stores it.
const namesIn = (servers = "") => servers.split(" ").filter(Boolean);

Server.prototype.append = function (record) {
  this.keepThrough(record.index - 1);
  this.log.push(record);
  this.learn(record.index);
};

// Servers are all servers at one moment. They go forwards record by record; to go back they begin
// at the last of the moments that were kept on the way.
class Servers {
  static stride = 4096; // records between two moments that are kept

  constructor(records, names, start, life) {
    this.records = records;
    this.all = new Map(names.map(name => [name, new Server(name, life)]));
    for (const state of start) this.all.get(state.name).begin(state);
    this.taken = 0; // records
    this.kept = [this.copies()];
  }

  copies() { return [...this.all.values()].map(s => s.copy()); }

  // take takes in the next record, and returns the server that it changes, if it does.
  take() {
    const record = this.records[this.taken++];
    const change = changes[record.kind];
    const server = change && this.all.get(record.server);
    if (server) change(server, record);
    if (this.taken === this.kept.length * Servers.stride) this.kept.push(this.copies());
    return server;
  }

  // goTo makes this the moment after so many records.
  goTo(taken) {
    const from = Math.min(Math.floor(taken / Servers.stride), this.kept.length - 1);
    if (taken < this.taken || from * Servers.stride > this.taken) {
      this.all = new Map(this.kept[from].map(s => [s.name, s.copy()]));
      this.taken = from * Servers.stride;
    }
    while (this.taken < taken) this.take();
  }

  [Symbol.iterator]() { return this.all.values(); }
}
