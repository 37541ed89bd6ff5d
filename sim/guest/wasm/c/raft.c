// A minimal Raft that implements only Figure 2 of the paper; see sim/docs/testing/typed-modules.md.
//
//	clang --target=wasm32 -mbulk-memory -O2 -nostdlib -Wl,--no-entry -o raft.wasm raft.c \
//	    -Wl,--stack-first,-z,stack-size=1048576 -fsanitize=null -fsanitize-trap=null
#include "sim.h"

typedef uint64_t u64;

static u64 id, others, servers;

// Persistent state. log[0] is a placeholder for the entry before the first one.
static u64 current_term, voted_for, last;
static u64 saved_term, saved_vote; // current_term and voted_for as last saved
static struct sim_entry *log;

// Volatile state.
static enum sim_role role = SIM_FOLLOWER;
static u64 leader, commit_index, votes;

// Leader state, indexed by server ID. It includes the leader itself.
static u64 next_index[64], match_index[64];

#define EACH_OTHER(s) for (u64 s = 1; s < 64; s++) if (others >> s & 1)

static u64 min(u64 a, u64 b) { return a < b ? a : b; }
static u64 max(u64 a, u64 b) { return a > b ? a : b; }
static int is_majority(u64 set) { return 2 * __builtin_popcountll(set) > servers; }

// keep allocates memory that is never freed.
static char *keep(u64 size) {
	static char *at, *end;
	if (size > (u64)(end - at)) {
		u64 pages = (size >> 16) + 1;
		at = (char *)(__builtin_wasm_memory_grow(0, pages) << 16);
		end = at + (pages << 16);
	}
	at += (size + 7) & ~7ull;
	return at - ((size + 7) & ~7ull);
}

// save replaces the log from an index onward with copies of entries, in memory only.
static void save(u64 from, const struct sim_entry *entries, u64 count) {
	static u64 room;
	if (from + count > room) {
		room = 2 * (from + count) + 30;
		struct sim_entry *larger = (struct sim_entry *)keep(room * sizeof *log);
		for (u64 i = 0; i < from; i++) larger[i] = log ? log[i] : (struct sim_entry){0};
		log = larger;
	}
	for (u64 i = 0; i < count; i++) {
		struct sim_entry e = entries[i];
		char *command = keep(e.command.size);
		__builtin_memcpy(command, e.command.at, e.command.size);
		e.command.at = command;
		log[from + i] = e;
	}
	last = from + count - 1;
}

static void append(u64 kind, const char *command, uint32_t size) {
	struct sim_entry e = {current_term, kind, {command, size}};
	save(last + 1, &e, 1);
	sim_save_log(last, &log[last], 1);
}

static void send(u64 type, u64 to, struct sim_message m) {
	m.type = type, m.from = id, m.to = to, m.term = current_term;
	sim_send(&m);
}

// done ends a step. It saves the term and vote if they changed, and reports the server's state.
static void done(void) {
	if (current_term != saved_term || voted_for != saved_vote) {
		saved_term = current_term, saved_vote = voted_for;
		sim_save_vote(current_term, voted_for);
	}
	sim_state(role, current_term, leader, commit_index);
}

// send_entries sends each follower the entries that it may be missing, or an empty heartbeat.
static void send_entries(void) {
	EACH_OTHER(s) {
		u64 prev = next_index[s] - 1;
		send(SIM_APPEND_ENTRIES, s, (struct sim_message){
			.prev_log_index = prev, .prev_log_term = log[prev].term,
			.entries = {&log[prev + 1], last - prev}, .leader_commit = commit_index,
		});
	}
}

// start_election starts an election (§5.2).
static void start_election(void) {
	current_term++;
	role = SIM_CANDIDATE, leader = 0, voted_for = id, votes = 1ull << id;
	sim_arm(SIM_ELECTION);
	EACH_OTHER(s) send(SIM_REQUEST_VOTE, s, (struct sim_message){
		.last_log_index = last, .last_log_term = log[last].term,
	});
}

// lead makes a candidate the leader and appends a no-op entry (§8).
static void lead(void) {
	role = SIM_LEADER, leader = id;
	for (int s = 0; s < 64; s++) next_index[s] = last + 1, match_index[s] = 0;
	append(SIM_NO_OP, 0, 0);
	send_entries();
	sim_arm(SIM_HEARTBEAT);
}

// commit advances commit_index to the last current-term entry that a majority has (§5.4.2).
static void commit(void) {
	for (u64 n = last; role == SIM_LEADER && n > commit_index && log[n].term == current_term; n--) {
		u64 replicas = 0;
		for (int s = 1; s < 64; s++) replicas |= (u64)(match_index[s] >= n) << s;
		if (is_majority(replicas)) commit_index = n;
	}
}

static void on_request_vote(const struct sim_message *m) {
	u64 mine = log[last].term;
	int up_to_date = m->last_log_term > mine || (m->last_log_term == mine && m->last_log_index >= last);
	int granted = m->term == current_term && (!voted_for || voted_for == m->from) && up_to_date;
	if (granted) {
		voted_for = m->from;
		sim_arm(SIM_ELECTION);
	}
	send(SIM_REQUEST_VOTE_RESPONSE, m->from, (struct sim_message){.vote_granted = granted});
}

static void on_append_entries(const struct sim_message *m) {
	if (m->term < current_term) {
		send(SIM_APPEND_ENTRIES_RESPONSE, m->from, (struct sim_message){0});
		return;
	}
	role = SIM_FOLLOWER, leader = m->from;
	sim_arm(SIM_ELECTION);
	u64 prev = m->prev_log_index, count = m->entries.count;
	if (prev > last || log[prev].term != m->prev_log_term) {
		send(SIM_APPEND_ENTRIES_RESPONSE, m->from, (struct sim_message){
			.prev_log_index = prev, .conflict_index = min(prev, last + 1),
		});
		return;
	}
	for (u64 i = 0; i < count; i++) {
		u64 at = prev + 1 + i;
		if (at > last || log[at].term != m->entries.at[i].term) {
			save(at, &m->entries.at[i], count - i);
			sim_save_log(at, &log[at], count - i);
			break;
		}
	}
	commit_index = max(commit_index, min(m->leader_commit, prev + count));
	send(SIM_APPEND_ENTRIES_RESPONSE, m->from, (struct sim_message){
		.success = 1, .match_index = prev + count, .match_term = log[prev + count].term,
	});
}

static void on_append_entries_response(const struct sim_message *m) {
	if (!m->success) {
		next_index[m->from] = max(1, min(m->conflict_index, next_index[m->from]));
		return;
	}
	match_index[m->from] = max(match_index[m->from], m->match_index);
	next_index[m->from] = match_index[m->from] + 1;
	commit();
}

// The simulator calls the functions below.

void start(const struct sim_start *s) {
	id = s->id, others = s->founders.voters & ~(1ull << id);
	servers = __builtin_popcountll(s->founders.voters);
	current_term = saved_term = s->current_term, voted_for = saved_vote = s->voted_for;
	save(1, s->log.at, s->log.count);
	sim_arm(SIM_ELECTION);
}

void receive(const struct sim_message *m) {
	if (m->term > current_term) {
		if (role == SIM_LEADER) sim_arm(SIM_ELECTION);
		current_term = m->term, voted_for = 0, leader = 0, role = SIM_FOLLOWER;
	}
	int current = m->term == current_term;
	if (m->type == SIM_REQUEST_VOTE) on_request_vote(m);
	if (m->type == SIM_APPEND_ENTRIES) on_append_entries(m);
	if (m->type == SIM_APPEND_ENTRIES_RESPONSE && current && role == SIM_LEADER) on_append_entries_response(m);
	if (m->type == SIM_REQUEST_VOTE_RESPONSE && current && role == SIM_CANDIDATE && m->vote_granted) {
		votes |= 1ull << m->from;
		if (is_majority(votes)) lead();
	}
	done();
}

void timeout(enum sim_timer timer) {
	if (timer == SIM_HEARTBEAT && role == SIM_LEADER) send_entries(), sim_arm(SIM_HEARTBEAT);
	if (timer == SIM_ELECTION && role != SIM_LEADER) start_election();
	done();
}

void propose(u64 request, const char *command, uint32_t size) {
	if (role != SIM_LEADER) {
		sim_refuse(request, SIM_NOT_LEADER);
		return;
	}
	append(SIM_COMMAND, command, size);
	sim_accept(request, last, current_term);
	send_entries();
}

// persisted counts the server's own durable entries and vote. A lone server elects itself here.
void persisted(u64 index, u64 term, u64 disk_term, u64 disk_vote) {
	if (index <= last && log[index].term == term) match_index[id] = index;
	if (role == SIM_CANDIDATE && disk_term == current_term && is_majority(votes)) lead();
	commit();
	done();
}

// inner_state reports the state that sim explore cannot otherwise observe.
void inner_state(void) {
	if (role == SIM_CANDIDATE) sim_inner(&votes, sizeof votes);
	if (role == SIM_LEADER) {
		sim_inner(next_index, sizeof next_index);
		sim_inner(match_index, sizeof match_index);
	}
}
