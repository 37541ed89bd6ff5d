// A minimal Raft that runs as a black box; see sim/docs/testing/webassembly.md. It implements
// Figure 2 of the paper and snapshots (§7), with its own messages and its own disk format.
//
//	clang --target=wasm32 -mbulk-memory -O2 -nostdlib -Wl,--no-entry -o blackbox.wasm blackbox.c \
//	    -Wl,--stack-first,-z,stack-size=1048576 -fsanitize=null -fsanitize-trap=null
#include "sim.h"

typedef uint64_t u64;

struct entry { u64 term; struct sim_text command; };

enum type { VOTE, VOTE_REPLY, APPEND, APPEND_REPLY, SNAPSHOT };
static const char *names[] = {"Vote", "VoteReply", "Append", "AppendReply", "Snapshot"};

// A message is followed by its entries or its snapshot. index and log_term identify the candidate's
// last entry, the entry before the new ones, the last matching entry, or the snapshot's last entry.
struct message { u64 type, term, index, log_term, commit, success; };

enum timer { ELECTION, HEARTBEAT };

static struct sim_boot config;

// Persistent state, in the files "vote", "snapshot", and "log". log[0] stands for the snapshot's
// last entry, whose index is base.
static struct { u64 term, candidate; } vote;
static u64 base, last;
static struct entry *log;
static struct sim_text snapshot;

// Volatile state. The arrays are indexed by server ID.
static enum sim_role role = SIM_FOLLOWER;
static u64 commit_index, applied, votes, next_index[64], match_index[64];

#define EACH_OTHER(s) for (u64 s = 1; s <= config.servers; s++) if (s != config.id)
#define AT(index) log[(index) - base]

static u64 min(u64 a, u64 b) { return a < b ? a : b; }
static u64 max(u64 a, u64 b) { return a > b ? a : b; }
static int is_majority(u64 set) { return 2 * __builtin_popcountll(set) > config.servers; }

// keep returns a copy of size bytes in memory that is never freed, with room for extra more.
static void *keep(const void *from, u64 size, u64 extra) {
	static char *at, *end;
	u64 total = (size + extra + 7) & ~7ull;
	if (total > (u64)(end - at)) {
		at = (char *)(__builtin_wasm_memory_grow(0, (total >> 16) + 1) << 16);
		end = at + (((total >> 16) + 1) << 16);
	}
	at += total;
	return __builtin_memcpy(at - total, from, size);
}

// Messages and files are encoded into a buffer, and decoded by taking bytes from a sim_text.

static struct { char *at; u64 size, room; } out;

static void put(const void *data, u64 size) {
	if (out.size + size > out.room) {
		out.room = 2 * (out.size + size);
		out.at = keep(out.at, out.size, out.room - out.size);
	}
	__builtin_memcpy(out.at + out.size, data, size);
	out.size += size;
}

static void put_entry(u64 index) {
	u64 head[] = {index, AT(index).term, AT(index).command.size};
	put(head, sizeof head);
	put(AT(index).command.at, AT(index).command.size);
}

static void take(struct sim_text *in, void *into, u64 size) {
	__builtin_memcpy(into, in->at, size);
	in->at += size, in->size -= size;
}

// take_entry decodes an entry and returns its index. The command points into the input.
static u64 take_entry(struct sim_text *in, struct entry *e) {
	u64 head[3];
	take(in, head, sizeof head);
	*e = (struct entry){head[1], {in->at, head[2]}};
	in->at += head[2], in->size -= head[2];
	return head[0];
}

// set_entry makes a copy of e the last entry of the log, in memory only.
static void set_entry(u64 index, struct entry e) {
	static u64 room;
	if (index - base >= room) {
		u64 size = room * sizeof e;
		room = 2 * room + 32;
		log = keep(log, size, room * sizeof e - size);
	}
	e.command.at = keep(e.command.at, e.command.size, 0);
	AT(last = index) = e;
}

// save_log writes the entries from an index onward. When the file is loaded, an entry replaces any
// earlier one with the same or a higher index.
static void save_log(u64 from) {
	for (out.size = 0; from <= last; from++) put_entry(from);
	sim_append("log", out.at, out.size);
	sim_sync();
}

static void save_vote(u64 term, u64 candidate) {
	vote.term = term, vote.candidate = candidate;
	sim_replace("vote", &vote, sizeof vote);
	sim_sync();
}

// compact replaces the log through an entry with a snapshot. It keeps the later entries only if the
// log has that entry.
static void compact(u64 index, u64 term, struct sim_text data) {
	u64 kept = index <= last && AT(index).term == term ? last - index : 0;
	for (u64 i = 1; i <= kept; i++) log[i] = AT(index + i);
	base = index, last = index + kept, log[0] = (struct entry){term};
	snapshot = (struct sim_text){keep(data.at, data.size, 0), data.size};
}

// save_snapshot writes the snapshot, and then the log that follows it. A crash between the two
// writes leaves the old log, which sim_on_boot compacts again.
static void save_snapshot(void) {
	out.size = 0;
	put_entry(base);
	put(snapshot.at, snapshot.size);
	sim_replace("snapshot", out.at, out.size);
	out.size = 0;
	for (u64 i = base; i <= last; i++) put_entry(i);
	sim_replace("log", out.at, out.size);
	sim_sync();
}

// begin starts to encode a message, and send sends it.
static void begin(struct message m) {
	m.term = vote.term, out.size = 0;
	put(&m, sizeof m);
}

static void send(u64 to) { sim_transmit(to, names[*(u64 *)out.at], out.at, out.size); }

static void reset_election_timer(void) {
	sim_set_timer(ELECTION, config.min_election + sim_random() % (config.max_election - config.min_election + 1));
}

static void become(enum sim_role new_role) { sim_report_role(role = new_role, vote.term); }

// replicate sends each follower the entries or the snapshot that it may be missing.
static void replicate(void) {
	EACH_OTHER(s) {
		u64 prev = next_index[s] - 1;
		if (prev < base) {
			begin((struct message){SNAPSHOT, .index = base, .log_term = log[0].term});
			put(snapshot.at, snapshot.size);
		} else {
			begin((struct message){APPEND, .index = prev, .log_term = AT(prev).term, .commit = commit_index});
			for (u64 i = prev + 1; i <= last; i++) put_entry(i);
		}
		send(s);
	}
	sim_set_timer(HEARTBEAT, config.heartbeat ? config.heartbeat : -1);
}

// apply applies the committed entries, and takes a snapshot if one is due.
static void apply(void) {
	while (applied < commit_index) {
		applied++;
		sim_applied(applied, AT(applied).command.at, AT(applied).command.size);
	}
	if (config.snapshot_every && applied >= base + config.snapshot_every) {
		compact(applied, AT(applied).term, sim_get_snapshot());
		save_snapshot();
	}
}

// commit advances commit_index to the last current-term entry that a majority has (§5.4.2).
static void commit(void) {
	for (u64 n = last; n > commit_index && AT(n).term == vote.term; n--) {
		u64 replicas = 1ull << config.id;
		EACH_OTHER(s) replicas |= (u64)(match_index[s] >= n) << s;
		if (is_majority(replicas)) commit_index = n;
	}
	apply();
}

// count_vote makes a candidate the leader once a majority has voted for it.
static void count_vote(u64 from) {
	if (!is_majority(votes |= 1ull << from)) return;
	become(SIM_LEADER);
	EACH_OTHER(s) next_index[s] = last + 1, match_index[s] = 0;
	replicate();
}

static void start_election(void) {
	save_vote(vote.term + 1, config.id);
	become(SIM_CANDIDATE);
	begin((struct message){VOTE, .index = last, .log_term = AT(last).term});
	EACH_OTHER(s) send(s);
	votes = 0;
	count_vote(config.id);
}

static void on_vote(u64 from, const struct message *m) {
	u64 mine = AT(last).term;
	int up_to_date = m->log_term > mine || (m->log_term == mine && m->index >= last);
	int granted = m->term == vote.term && (!vote.candidate || vote.candidate == from) && up_to_date;
	if (granted) {
		save_vote(vote.term, from);
		reset_election_timer();
	}
	begin((struct message){VOTE_REPLY, .success = granted});
	send(from);
}

// on_append returns the reply. In a rejection, index is where the leader should continue.
static struct message on_append(const struct message *m, struct sim_text in) {
	if (m->index > last || (m->index >= base && AT(m->index).term != m->log_term)) {
		return (struct message){APPEND_REPLY, .index = commit_index};
	}
	u64 index = m->index, first_new = 0;
	for (struct entry e; in.size > 0;) {
		index = take_entry(&in, &e);
		if (index <= base || (index <= last && AT(index).term == e.term)) continue;
		set_entry(index, e);
		if (!first_new) first_new = index;
	}
	if (first_new) save_log(first_new);
	commit_index = max(commit_index, min(m->commit, index));
	apply();
	return (struct message){APPEND_REPLY, .index = index, .success = 1};
}

static struct message on_snapshot(const struct message *m, struct sim_text in) {
	if (m->index > commit_index) {
		compact(m->index, m->log_term, in);
		save_snapshot();
		sim_restore(snapshot.at, snapshot.size);
		commit_index = applied = base;
	}
	return (struct message){APPEND_REPLY, .index = m->index, .success = 1};
}

static void on_append_reply(u64 from, const struct message *m) {
	if (m->success) match_index[from] = max(match_index[from], m->index);
	next_index[from] = max(match_index[from], m->index) + 1;
	commit();
}

// The simulator calls the functions below.

void sim_on_boot(const struct sim_boot *boot) {
	config = *boot;
	struct sim_text in = sim_load("vote");
	take(&in, &vote, in.size);
	struct entry e = {0};
	if ((in = sim_load("log")).size > 0) base = take_entry(&in, &e);
	for (set_entry(base, e); in.size > 0;) {
		u64 index = take_entry(&in, &e);
		set_entry(index, e);
	}
	if ((in = sim_load("snapshot")).size > 0) {
		u64 index = take_entry(&in, &e);
		compact(index, e.term, in);
		sim_restore(snapshot.at, snapshot.size);
	}
	save_snapshot(); // the log file must begin with log[0]
	commit_index = applied = base;
	become(SIM_FOLLOWER);
	reset_election_timer();
}

void sim_on_message(uint32_t from, const void *data, uint32_t size) {
	struct sim_text in = {data, size};
	struct message m;
	take(&in, &m, sizeof m);
	if (m.term > vote.term) {
		save_vote(m.term, 0);
		become(SIM_FOLLOWER);
	}
	int current = m.term == vote.term;
	if (m.type == VOTE) on_vote(from, &m);
	if (m.type == VOTE_REPLY && current && role == SIM_CANDIDATE && m.success) count_vote(from);
	if (m.type == APPEND_REPLY && current && role == SIM_LEADER) on_append_reply(from, &m);
	if (m.type == APPEND || m.type == SNAPSHOT) {
		struct message reply = {APPEND_REPLY};
		if (current) {
			become(SIM_FOLLOWER);
			reset_election_timer();
			reply = m.type == APPEND ? on_append(&m, in) : on_snapshot(&m, in);
		}
		begin(reply);
		send(from);
	}
}

void sim_on_timer(uint32_t timer) {
	if (timer == HEARTBEAT && role == SIM_LEADER) replicate();
	if (timer == ELECTION) reset_election_timer();
	if (timer == ELECTION && role != SIM_LEADER) start_election();
}

void sim_on_submit(u64 request, const void *command, uint32_t size) {
	if (role != SIM_LEADER) {
		sim_reject(request);
		return;
	}
	set_entry(last + 1, (struct entry){vote.term, {command, size}});
	save_log(last);
	replicate();
	commit();
}

// The remaining functions are optional. They explain a failure.

// put_field appends a label and a decimal number to the buffer.
static void put_field(const char *label, u64 number) {
	while (*label) put(label++, 1);
	if (number >= 10) put_field("", number / 10);
	put(&"0123456789"[number % 10], 1);
}

static void print_fields(void) {
	put("", 1);
	sim_print(out.at);
	out.size = 0;
}

void sim_on_describe(const char *name, uint32_t name_size, const void *data, uint32_t size) {
	struct sim_text in = {data, size};
	struct message m;
	take(&in, &m, sizeof m);
	put_field("term=", m.term);
	if (m.type != VOTE_REPLY) put_field(" index=", m.index);
	if (m.type == VOTE_REPLY || m.type == APPEND_REPLY) put_field(" success=", m.success);
	else put_field(" log_term=", m.log_term);
	if (m.type == APPEND) {
		u64 count = 0;
		for (struct entry e; in.size > 0; count++) take_entry(&in, &e);
		put_field(" commit=", m.commit);
		put_field(" entries=", count);
	}
	print_fields();
}

void sim_on_stuck(void) {
	out.size = 0;
	put_field("term=", vote.term);
	put_field(" candidate=", vote.candidate);
	put_field(" base=", base);
	put_field(" last=", last);
	put_field(" last_term=", AT(last).term);
	put_field(" commit_index=", commit_index);
	put_field(" applied=", applied);
	print_fields();
	if (role != SIM_LEADER) return;
	EACH_OTHER(s) {
		put_field("n", s);
		put_field(": next_index=", next_index[s]);
		put_field(" match_index=", match_index[s]);
		print_fields();
	}
}
