//! A minimal Raft that implements Figure 2 of the paper and runs as a black box; see
//! sim/docs/testing/webassembly.md.
//!
//!     rustc --edition 2024 --target wasm32-unknown-unknown --crate-type cdylib -O -C strip=debuginfo -o raft.wasm raft.rs

mod sim;

use sim::Role;
use std::collections::BTreeSet;
use std::time::Duration;

sim::server!(Raft);

const ELECTION: u32 = 0;
const HEARTBEAT: u32 = 1;

// A message is a kind, the sender's term, and further numbers. Append also carries entries.
const VOTE: u64 = 0;
const VOTE_REPLY: u64 = 1;
const APPEND: u64 = 2;
const APPEND_REPLY: u64 = 3;
const NAMES: [&str; 4] = ["Vote", "VoteReply", "Append", "AppendReply"];

#[derive(Default)]
struct Entry {
    term: u64,
    command: Vec<u8>,
}

struct Raft {
    config: sim::Config,

    // Persistent state, in the files "vote" and "log". log[0] is a placeholder.
    term: u64,
    voted_for: u64,
    log: Vec<Entry>,

    role: Role,
    commit_index: u64,
    votes: BTreeSet<u64>,
    next_index: Vec<u64>, // by server ID
    match_index: Vec<u64>,
}

fn encode(numbers: &[u64]) -> Vec<u8> {
    numbers.iter().flat_map(|n| n.to_le_bytes()).collect()
}

fn take(data: &mut &[u8]) -> u64 {
    let (number, rest) = data.split_first_chunk().expect("truncated data");
    *data = rest;
    u64::from_le_bytes(*number)
}

/// Decodes an entry and its index.
fn take_entry(data: &mut &[u8]) -> (u64, Entry) {
    let (index, term, size) = (take(data), take(data), take(data));
    let (command, rest) = data.split_at(size as usize);
    *data = rest;
    (index, Entry { term, command: command.to_vec() })
}

impl Raft {
    fn last(&self) -> u64 {
        self.log.len() as u64 - 1
    }

    fn term_at(&self, index: u64) -> Option<u64> {
        self.log.get(index as usize).map(|e| e.term)
    }

    fn others(&self) -> Vec<u64> {
        (1..=self.config.servers).filter(|&s| s != self.config.id).collect()
    }

    fn is_majority(&self, count: usize) -> bool {
        2 * count as u64 > self.config.servers
    }

    fn encode_entries(&self, from: u64) -> Vec<u8> {
        let mut data = Vec::new();
        for (index, e) in self.log.iter().enumerate().skip(from as usize) {
            data.extend(encode(&[index as u64, e.term, e.command.len() as u64]));
            data.extend(&e.command);
        }
        data
    }

    /// Makes an entry the last one of the log, in memory only.
    fn set_entry(&mut self, index: u64, entry: Entry) {
        self.log.truncate(index as usize);
        self.log.push(entry);
    }

    fn save_log(&self, from: u64) {
        sim::append("log", &self.encode_entries(from));
        sim::sync();
    }

    fn save_vote(&mut self, term: u64, candidate: u64) {
        (self.term, self.voted_for) = (term, candidate);
        sim::replace("vote", &encode(&[term, candidate]));
        sim::sync();
    }

    fn send(&self, to: u64, kind: u64, numbers: &[u64], entries: &[u8]) {
        let data = [&encode(&[kind, self.term]), &encode(numbers), entries].concat();
        sim::send(to as u32, NAMES[kind as usize], &data);
    }

    fn set_role(&mut self, role: Role) {
        self.role = role;
        sim::report_role(role, self.term);
    }

    fn reset_election_timer(&self) {
        let (min, max) = (self.config.min_election_ns, self.config.max_election_ns);
        let timeout = min + u64::from(sim::random()) % (max - min + 1);
        sim::set_timer(ELECTION, Duration::from_nanos(timeout));
    }

    fn start_election(&mut self) {
        self.save_vote(self.term + 1, self.config.id);
        self.set_role(Role::Candidate);
        for s in self.others() {
            self.send(s, VOTE, &[self.log[self.last() as usize].term, self.last()], &[]);
        }
        self.votes.clear();
        self.count_vote(self.config.id);
    }

    fn count_vote(&mut self, from: u64) {
        self.votes.insert(from);
        if self.is_majority(self.votes.len()) {
            self.set_role(Role::Leader);
            self.next_index = vec![self.last() + 1; self.config.servers as usize + 1];
            self.match_index = vec![0; self.config.servers as usize + 1];
            self.replicate();
        }
    }

    /// Sends each follower the entries that it may be missing, or an empty heartbeat.
    fn replicate(&self) {
        for s in self.others() {
            let prev = self.next_index[s as usize] - 1;
            let numbers = [prev, self.log[prev as usize].term, self.commit_index];
            self.send(s, APPEND, &numbers, &self.encode_entries(prev + 1));
        }
        sim::set_timer(HEARTBEAT, Duration::from_nanos(self.config.heartbeat_ns));
    }

    fn commit_through(&mut self, index: u64) {
        while self.commit_index < index {
            self.commit_index += 1;
            sim::applied(self.commit_index, &self.log[self.commit_index as usize].command);
        }
    }

    /// Commits the last current-term entry that a majority has (§5.4.2).
    fn advance_commit_index(&mut self) {
        let replicated = |&n: &u64| {
            let followers = self.match_index.iter().filter(|&&m| m >= n).count();
            self.term_at(n) == Some(self.term) && self.is_majority(followers + 1)
        };
        if let Some(n) = (self.commit_index + 1..=self.last()).rfind(replicated) {
            self.commit_through(n);
        }
    }

    fn on_vote(&mut self, from: u64, current: bool, mut data: &[u8]) {
        let theirs = (take(&mut data), take(&mut data));
        let up_to_date = theirs >= (self.log[self.last() as usize].term, self.last());
        let granted = current && up_to_date && (self.voted_for == 0 || self.voted_for == from);
        if granted {
            self.save_vote(self.term, from);
            self.reset_election_timer();
        }
        self.send(from, VOTE_REPLY, &[granted.into()], &[]);
    }

    /// Returns the reply: whether the entries were accepted, and where the leader should continue.
    fn on_append(&mut self, mut data: &[u8]) -> [u64; 2] {
        self.set_role(Role::Follower);
        self.reset_election_timer();
        let (mut index, prev_term, commit) = (take(&mut data), take(&mut data), take(&mut data));
        if self.term_at(index) != Some(prev_term) {
            return [0, self.commit_index];
        }
        let mut first_new = None;
        while !data.is_empty() {
            let entry;
            (index, entry) = take_entry(&mut data);
            if self.term_at(index) != Some(entry.term) {
                self.set_entry(index, entry);
                first_new.get_or_insert(index);
            }
        }
        if let Some(from) = first_new {
            self.save_log(from);
        }
        self.commit_through(commit.min(index));
        [1, index]
    }

    fn on_append_reply(&mut self, from: usize, mut data: &[u8]) {
        let (success, index) = (take(&mut data) == 1, take(&mut data));
        if success {
            self.match_index[from] = self.match_index[from].max(index);
        }
        self.next_index[from] = self.match_index[from].max(index) + 1;
        self.advance_commit_index();
    }
}

impl sim::Server for Raft {
    fn boot(config: &sim::Config) -> Self {
        let mut raft = Raft {
            config: *config,
            term: 0,
            voted_for: 0,
            log: vec![Entry::default()],
            role: Role::Follower,
            commit_index: 0,
            votes: BTreeSet::new(),
            next_index: Vec::new(),
            match_index: Vec::new(),
        };
        let mut vote = &sim::load("vote")[..];
        if !vote.is_empty() {
            (raft.term, raft.voted_for) = (take(&mut vote), take(&mut vote));
        }
        let mut log = &sim::load("log")[..];
        while !log.is_empty() {
            let (index, entry) = take_entry(&mut log);
            raft.set_entry(index, entry);
        }
        raft.set_role(Role::Follower);
        raft.reset_election_timer();
        raft
    }

    fn message(&mut self, from: u32, mut data: &[u8]) {
        let (from, kind, term) = (u64::from(from), take(&mut data), take(&mut data));
        if term > self.term {
            self.save_vote(term, 0);
            self.set_role(Role::Follower);
        }
        match (kind, term == self.term, self.role) {
            (VOTE, current, _) => self.on_vote(from, current, data),
            (VOTE_REPLY, true, Role::Candidate) if take(&mut data) == 1 => self.count_vote(from),
            (APPEND, current, _) => {
                let reply = if current { self.on_append(data) } else { [0, 0] };
                self.send(from, APPEND_REPLY, &reply, &[]);
            }
            (APPEND_REPLY, true, Role::Leader) => self.on_append_reply(from as usize, data),
            _ => {}
        }
    }

    fn submit(&mut self, request: u64, command: &[u8]) {
        if self.role != Role::Leader {
            return sim::reject(request);
        }
        self.log.push(Entry { term: self.term, command: command.to_vec() });
        self.save_log(self.last());
        self.replicate();
        self.advance_commit_index();
    }

    fn timer(&mut self, timer: u32) {
        match (timer, self.role) {
            (HEARTBEAT, Role::Leader) => self.replicate(),
            (ELECTION, role) => {
                self.reset_election_timer();
                if role != Role::Leader {
                    self.start_election();
                }
            }
            _ => {}
        }
    }
}
