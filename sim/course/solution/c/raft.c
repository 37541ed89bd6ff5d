// [solution] This is the finished Raft of the course. If you are taking it, do not read on.
// [solution] sim course -start makes the program of each step of it: see ../../teaching.md.
// [solution]
// Your Raft. The simulator calls start when a server starts, and receive, timeout, propose,
// persisted and snapshot_taken for all that happens to it. There are no threads, clocks or files:
// the functions of sim.h say what must be done. There is no libc either: see keep and say.
//
// sim course compiles this file itself. For the other commands, make a module of it:
//
//	clang --target=wasm32 -mbulk-memory -g -nostdlib -Wl,--no-entry -o raft.wasm raft.c
#include "sim.h"

typedef uint64_t u64;

// A set of servers is a number: server s is the bit 1ull << s.
static u64 id, others;

// Persistent state. log[0] stands for what comes before the first entry: read it with entry().
static u64 current_term, voted_for;
static struct sim_entry *log;
static u64 last_index;
static struct sim_snapshot snapshot; // it replaces entries through its index; none until step 5

// Volatile state.
static enum sim_role role = SIM_FOLLOWER;
static u64 leader; // of current_term, or 0
static u64 commit_index;
static u64 votes; // of a candidate: a set of servers

// Of a leader, for each server, itself included.
enum { SERVERS = 64 };
static u64 next_index[SERVERS], match_index[SERVERS];

// EACH_OTHER(s) { ... } is a loop over the other servers.
#define EACH_OTHER(s) for (u64 s = 1; others >> s; s++) if (others >> s & 1)

static u64 min(u64 a, u64 b) { return a < b ? a : b; }
static u64 max(u64 a, u64 b) { return a > b ? a : b; }

// size_of returns how many servers a set has.
static int size_of(u64 set) { return __builtin_popcountll(set); }

__attribute__((import_module("wasi_snapshot_preview1"), import_name("fd_write")))
int fd_write(int file, const struct sim_text *texts, int count, uint32_t *written);

// say prints a line of words and a number, for you: it stands where a mistake is shown.
void say(const char *words, u64 number) {
	char digits[22], *at = digits + sizeof digits;
	uint32_t size = 0, written;
	*--at = '\n';
	do *--at = '0' + number % 10; while (number /= 10);
	*--at = ' ';
	while (words[size]) size++;
	fd_write(1, (struct sim_text[]){{words, size}, {at, digits + sizeof digits - at}}, 2, &written);
}

// keep returns memory that stays, filled with zeros.
static void *keep(u64 size) {
	static char *at, *end;
	size = (size + 7) & ~7ull;
	if (size > (u64)(end - at)) {
		u64 pages = (size >> 16) + 1;
		at = (char *)(__builtin_wasm_memory_grow(0, pages) << 16);
		end = at + (pages << 16);
	}
	at += size;
	return at - size;
}

// copy returns a text that stays. What the simulator hands over is gone when the function returns.
static struct sim_text copy(struct sim_text text) {
	char *at = keep(text.size);
	__builtin_memcpy(at, text.at, text.size);
	return (struct sim_text){at, text.size};
}

// entry returns an entry of the log; of the one before the first, its term. A trap in here, in
// after or in put means that the log has no such index.
static struct sim_entry entry(u64 index) {
	if (index < snapshot.index || index > last_index) __builtin_trap();
	return log[index - snapshot.index];
}

// after returns the entries after an index.
static struct sim_entries after(u64 index) {
	if (index < snapshot.index || index > last_index) __builtin_trap();
	return (struct sim_entries){&log[index - snapshot.index + 1], last_index - index};
}

// put puts copies of entries into the log, in place of all from that index on. It writes no disk.
// It knows how much room log has: to shorten the log, move its entries, and leave log where it is.
static void put(u64 from, const struct sim_entry *entries, u64 count) {
	static u64 room;
	if (from <= snapshot.index || from > last_index + 1) __builtin_trap();
	u64 kept = from - snapshot.index;
	if (kept + count > room) {
		room = 2 * (kept + count) + 30;
		struct sim_entry *larger = keep(room * sizeof *log);
		if (log) __builtin_memcpy(larger, log, kept * sizeof *log);
		log = larger;
	}
	for (u64 i = 0; i < count; i++) {
		log[kept + i] = entries[i];
		log[kept + i].command = copy(entries[i].command);
	}
	last_index = from + count - 1;
}

// save puts entries into the log, and onto the disk, in place of all from that index on.
static void save(u64 from, const struct sim_entry *entries, u64 count) {
	put(from, entries, count);
	sim_save_log(from, entries, count);
}

// send sends a message in the server's name and term.
static void send(u64 to, struct sim_message m) {
	m.from = id, m.to = to, m.term = current_term;
	sim_send(&m);
}

// wait_for_leader restarts the election timer with a new random length. A timer runs out once, and
// cannot be stopped.
static void wait_for_leader(void) { sim_arm(SIM_ELECTION); }

// wait_for_heartbeat restarts the heartbeat timer.
static void wait_for_heartbeat(void) { sim_arm(SIM_HEARTBEAT); }

// [step 3]
static u64 saved_term, saved_vote; // what the disk has of current_term and voted_for
// [end]

// done ends everything that happens to the server, and shows the server to the simulator, which
// applies each committed entry once, and answers clients.
static void done(void) {
	// [step 3] sim_save_vote puts current_term and voted_for on disk. Messages wait for it.
	if (current_term != saved_term || voted_for != saved_vote) {
		saved_term = current_term, saved_vote = voted_for;
		sim_save_vote(current_term, voted_for);
	}
	// [end]
	sim_state(role, current_term, leader, commit_index);
}

// Your own functions go here, before those that call them.

// [step 5] sim_install puts a snapshot from the leader in place. Keep its data with copy.

// cut replaces the entries through the last one of a snapshot, which the log has.
static void cut(const struct sim_snapshot *newer) {
	struct sim_entries rest = after(newer->index);
	__builtin_memmove(&log[1], rest.at, rest.count * sizeof *log);
	log[0] = (struct sim_entry){.term = newer->term};
	snapshot = *newer;
	snapshot.data = copy(newer->data);
}

// install_snapshot is the receiver in Figure 13.
static void install_snapshot(const struct sim_message *m) {
	u64 index = m->last_included_index, term = m->last_included_term;
	if (index > commit_index) {
		struct sim_snapshot newer = {index, term, m->membership, m->data};
		int discard_log = index > last_index || entry(index).term != term;
		sim_install(&newer, discard_log);
		if (discard_log) snapshot.index = last_index = index;
		cut(&newer);
		commit_index = index;
	}
	send(m->from, (struct sim_message){
		.type = SIM_INSTALL_SNAPSHOT_RESPONSE, .done = 1,
		.last_included_index = index, .last_included_term = term,
		.match_index = index, .match_term = term,
	});
}

// [end]

// [step 1]

static int is_majority(int n) { return 2 * n > size_of(others) + 1; }

// send_to_all sends each follower what it may lack, or an empty heartbeat.
static void send_to_all(void) {
	EACH_OTHER(s) {
		struct sim_message m = {.type = SIM_APPEND_ENTRIES};
		// [step 5] entries may be gone: last_included_index and _term, membership, data, done.
		if (next_index[s] <= snapshot.index) {
			send(s, (struct sim_message){
				.type = SIM_INSTALL_SNAPSHOT,
				.last_included_index = snapshot.index, .last_included_term = snapshot.term,
				.membership = snapshot.membership, .data = snapshot.data, .done = 1,
			});
			continue;
		}
		// [end]
		// [step 2] a request has prev_log_index, prev_log_term, entries and leader_commit.
		m.prev_log_index = next_index[s] - 1;
		m.prev_log_term = entry(m.prev_log_index).term, m.entries = after(m.prev_log_index);
		m.leader_commit = commit_index;
		// [end]
		send(s, m);
	}
}

// stand starts an election (§5.2).
static void stand(void) {
	current_term++;
	role = SIM_CANDIDATE, leader = 0, voted_for = id, votes = 1ull << id;
	wait_for_leader();
	struct sim_message m = {.type = SIM_REQUEST_VOTE};
	// [step 4] voters need to know how far the log goes (§5.4.1).
	m.last_log_index = last_index, m.last_log_term = entry(last_index).term;
	// [end]
	EACH_OTHER(s) send(s, m);
}

static void request_vote(const struct sim_message *m) {
	int granted = m->term == current_term && (!voted_for || voted_for == m->from);
	// [step 4] not every log may lead (§5.4.1).
	u64 last = entry(last_index).term;
	granted = granted &&
		(m->last_log_term > last || (m->last_log_term == last && m->last_log_index >= last_index));
	// [end]
	if (granted) {
		voted_for = m->from;
		wait_for_leader();
	}
	send(m->from, (struct sim_message){.type = SIM_REQUEST_VOTE_RESPONSE, .vote_granted = granted});
}

// count counts a vote, and makes the candidate the leader if that is enough.
static void count(u64 voter) {
	votes |= 1ull << voter;
	if (!is_majority(size_of(votes))) return;
	role = SIM_LEADER, leader = id;
	// [step 2] Figure 2, volatile state on leaders.
	for (int s = 0; s < SERVERS; s++) next_index[s] = last_index + 1, match_index[s] = 0;
	// [end]
	// [step 4] how does a leader get entries of earlier terms committed? See §8, and SIM_NO_OP.
	save(last_index + 1, &(struct sim_entry){.term = current_term, .kind = SIM_NO_OP}, 1);
	// [end]
	send_to_all();
	wait_for_heartbeat();
}

static void follow(u64 server) {
	role = SIM_FOLLOWER, leader = server;
	wait_for_leader();
}

// append_entries is the receiver of AppendEntries in Figure 2, after the terms are compared.
static void append_entries(const struct sim_message *m) {
	struct sim_message answer = {
		.type = SIM_APPEND_ENTRIES_RESPONSE, .prev_log_index = m->prev_log_index,
	};
	// [step 2] success says that the logs are the same through match_index, of match_term.
	if (m->prev_log_index > last_index) {
		// [step 4] conflict_index tells the leader where to go on (the end of §5.3).
		answer.conflict_index = last_index + 1;
		// [end]
		send(m->from, answer);
		return;
	}
	u64 previous = m->prev_log_index;
	struct sim_entries entries = m->entries;
	// [step 5] a request may begin within the snapshot.
	if (previous < snapshot.index) {
		u64 known = min(entries.count, snapshot.index - previous);
		entries.at += known, entries.count -= known;
		previous = snapshot.index;
	}
	// [end]
	// [step 4] there may be another entry at prev_log_index: see conflict_term, conflict_index.
	u64 term = entry(previous).term;
	if (previous == m->prev_log_index && term != m->prev_log_term) {
		while (previous > commit_index + 1 && entry(previous - 1).term == term) previous--;
		answer.conflict_term = term, answer.conflict_index = previous;
		send(m->from, answer);
		return;
	}
	// [end]
	for (u64 i = 0; i < entries.count; i++) {
		u64 at = previous + 1 + i;
		int is_new = at > last_index;
		// [step 4] the entries of a request may conflict with those in the log.
		is_new = is_new || entry(at).term != entries.at[i].term;
		// [end]
		if (is_new) {
			save(at, &entries.at[i], entries.count - i);
			break;
		}
	}
	u64 last = previous + entries.count;
	commit_index = max(commit_index, min(m->leader_commit, last));
	answer.match_index = last, answer.match_term = entry(last).term;
	// [end]
	answer.success = 1;
	send(m->from, answer);
}

// [end]

// [step 2]

// matches notes that a server has the log through an index, and commits what a majority has.
static void matches(u64 server, u64 index) {
	match_index[server] = max(match_index[server], index);
	next_index[server] = match_index[server] + 1;
	for (u64 n = last_index; n > commit_index; n--) {
		// [step 4] which entries may a leader commit by counting? See Figure 8.
		if (entry(n).term != current_term) return;
		// [end]
		int have = match_index[id] >= n;
		EACH_OTHER(s) have += match_index[s] >= n;
		if (is_majority(have)) commit_index = n;
	}
}

static void appended(const struct sim_message *m) {
	if (m->success) {
		matches(m->from, m->match_index);
		return;
	}
	u64 next = m->prev_log_index;
	// [step 4] to back up by one entry for each round trip is slow.
	next = min(next, m->conflict_index);
	// [end]
	next_index[m->from] = max(match_index[m->from] + 1, min(next, next_index[m->from]));
}

// [end]

// What the simulator calls.

// start starts a server, for the first time or after a crash.
void start(const struct sim_start *from) {
	id = from->id, others = from->founders.voters & ~(1ull << id);
	put(1, 0, 0); // an empty log
	// [step 5] from->snapshot is on the disk too. from->log follows base_index, maybe earlier.
	snapshot.index = last_index = from->base_index;
	// [end]
	// [step 3] from has what the disk holds: current_term, voted_for and log. See put.
	current_term = saved_term = from->current_term, voted_for = saved_vote = from->voted_for;
	put(last_index + 1, from->log.at, from->log.count);
	// [end]
	// [step 5]
	cut(&from->snapshot);
	commit_index = snapshot.index;
	// [end]
	// [step 1] what does a server wait for?
	wait_for_leader();
	// [end]
	done();
}

// timeout is called when SIM_ELECTION or SIM_HEARTBEAT has run out.
void timeout(enum sim_timer timer) {
	// [step 1] Figure 2, Rules for Servers. A heartbeat is an empty SIM_APPEND_ENTRIES.
	if (timer == SIM_HEARTBEAT && role == SIM_LEADER) {
		send_to_all();
		wait_for_heartbeat();
	} else if (timer == SIM_ELECTION && role != SIM_LEADER) {
		stand();
	}
	// [end]
	done();
}

// receive is called when a message arrives: m->type is SIM_REQUEST_VOTE, SIM_APPEND_ENTRIES,
// SIM_INSTALL_SNAPSHOT, or the response to one of them, such as SIM_REQUEST_VOTE_RESPONSE.
void receive(const struct sim_message *m) {
	// [step 1] Figure 2: the rule for all servers, RequestVote, and the term of AppendEntries.
	if (m->term > current_term) {
		if (role == SIM_LEADER) wait_for_leader();
		current_term = m->term, voted_for = 0, leader = 0, role = SIM_FOLLOWER;
	}
	int current = m->term == current_term;
	switch (m->type) {
	case SIM_REQUEST_VOTE:
		request_vote(m);
		break;
	case SIM_REQUEST_VOTE_RESPONSE:
		if (current && role == SIM_CANDIDATE && m->vote_granted) count(m->from);
		break;
	case SIM_APPEND_ENTRIES:
		if (current) {
			follow(m->from);
			append_entries(m);
		} else {
			send(m->from, (struct sim_message){.type = SIM_APPEND_ENTRIES_RESPONSE});
		}
		break;
	// [step 2] the leader hears how its AppendEntries went.
	case SIM_APPEND_ENTRIES_RESPONSE:
		if (current && role == SIM_LEADER) appended(m);
		break;
	// [end]
	// [step 5] Figure 13, in one chunk. The response says done, match_index and match_term.
	case SIM_INSTALL_SNAPSHOT:
		if (current) {
			follow(m->from);
			install_snapshot(m);
		} else {
			send(m->from, (struct sim_message){.type = SIM_INSTALL_SNAPSHOT_RESPONSE});
		}
		break;
	case SIM_INSTALL_SNAPSHOT_RESPONSE:
		if (current && role == SIM_LEADER && m->done) matches(m->from, m->match_index);
		break;
	// [end]
	}
	// [end]
	done();
}

// propose is called when a client wants a command in the log, as an entry of the kind SIM_COMMAND.
// Its answer is sim_accept, with where the entry stands, or sim_refuse.
void propose(u64 request, const char *command, uint32_t size) {
	// [step 2] a leader takes a command: Figure 2, Leaders.
	if (role == SIM_LEADER) {
		save(last_index + 1, &(struct sim_entry){current_term, SIM_COMMAND, {command, size}}, 1);
		sim_accept(request, last_index, current_term);
		// [before 3] match_index[id] = last_index;
		send_to_all();
		done();
		return;
	}
	// [end]
	sim_refuse(request, SIM_NOT_LEADER);
	done();
}

// persisted is called when the disk has written something. It holds the log through the entry
// index, which is of that term.
void persisted(u64 index, u64 term, u64 disk_term, u64 disk_vote) {
	// [step 3] from when on does a leader count itself?
	if (role == SIM_LEADER && term == current_term) matches(id, index);
	// [end]
	done();
}

// snapshot_taken is called when the disk has a new snapshot of the store: not before step 5.
void snapshot_taken(const struct sim_snapshot *taken) {
	// [step 5] sim_cut_log lets the disk drop entries. Yours are in log.
	if (taken->index > snapshot.index) {
		cut(taken);
		sim_cut_log(taken->index);
	}
	// [end]
	done();
}
