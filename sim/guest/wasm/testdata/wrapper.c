// Wraps the typed example, raft.c, as a black box, so that tests can run the same Raft at both levels
// of the interface. The wrapper implements the typed functions of sim.h with the black-box ones.
#include "sim.h"

#define start raft_start
#define receive raft_receive
#define timeout raft_timeout
#define propose raft_propose
#define persisted raft_persisted
#define inner_state raft_inner_state
#define sim_send wrap_send
#define sim_save_vote wrap_save_vote
#define sim_save_log wrap_save_log
#define sim_state wrap_state
#define sim_arm wrap_arm
#define sim_accept(request, index, term)
#define sim_refuse(request, why) sim_reject(request)
#define sim_inner(at, size)

static void wrap_send(const struct sim_message *m);
static void wrap_save_vote(uint64_t term, uint64_t vote);
static void wrap_save_log(uint64_t from, const struct sim_entry *entries, uint32_t count);
static void wrap_state(enum sim_role role, uint64_t term, uint64_t leader, uint64_t commit);
static void wrap_arm(enum sim_timer timer);

#include "raft.c"

static struct sim_boot config;
static u64 applied, disk_index, disk_term, disk_current_term, disk_vote;
static int dirty; // a write is not durable yet

struct buffer { char *at; u64 size, room; };
static struct buffer outbox, record, decoded;

static void put(struct buffer *b, const void *data, u64 size) {
	if (b->size + size > b->room) {
		b->room = 2 * (b->size + size);
		b->at = __builtin_memcpy(keep(b->room), b->at, b->size);
	}
	__builtin_memcpy(b->at + b->size, data, size);
	b->size += size;
}

static void take(struct sim_text *in, void *into, u64 size) {
	__builtin_memcpy(into, in->at, size);
	in->at += size, in->size -= size;
}

static void put_entry(struct buffer *b, const struct sim_entry *e) {
	put(b, e, sizeof *e);
	put(b, e->command.at, e->command.size);
}

// take_entry appends an entry to decoded. Its command points into the input.
static void take_entry(struct sim_text *in) {
	struct sim_entry e;
	take(in, &e, sizeof e);
	e.command.at = in->at, in->at += e.command.size, in->size -= e.command.size;
	put(&decoded, &e, sizeof e);
}

// wrap_send queues a message, preceded by its size, until the step's writes are durable.
static void wrap_send(const struct sim_message *m) {
	record.size = 0;
	put(&record, m, sizeof *m);
	for (u64 i = 0; i < m->entries.count; i++) put_entry(&record, &m->entries.at[i]);
	put(&outbox, &record.size, sizeof record.size);
	put(&outbox, record.at, record.size);
}

static void wrap_save_vote(u64 term, u64 vote) {
	u64 both[] = {disk_current_term = term, disk_vote = vote};
	sim_replace("vote", both, sizeof both);
	dirty = 1;
}

static void wrap_save_log(u64 from, const struct sim_entry *entries, uint32_t count) {
	u64 head[] = {from, count};
	record.size = 0;
	put(&record, head, sizeof head);
	for (u64 i = 0; i < count; i++) put_entry(&record, &entries[i]);
	// The term goes to disk first, because a crash may keep only some of the unsynced writes.
	done();
	sim_append("log", record.at, record.size);
	dirty = 1, disk_index = from + count - 1, disk_term = log[disk_index].term;
}

static void wrap_state(enum sim_role role, u64 term, u64 leader, u64 commit) { sim_report_role(role, term); }

static void wrap_arm(enum sim_timer timer) {
	u64 spread = config.max_election - config.min_election + 1;
	sim_set_timer(timer, timer == SIM_HEARTBEAT ? config.heartbeat : config.min_election + sim_random() % spread);
}

// finish ends a step. It syncs, sends the queued messages, and applies the committed entries.
static void finish(void) {
	while (dirty) {
		sim_sync();
		dirty = 0;
		raft_persisted(disk_index, disk_term, disk_current_term, disk_vote);
	}
	static const char *names[] = {"", "RequestVote", "RequestVoteResponse", "AppendEntries", "AppendEntriesResponse"};
	for (struct sim_text in = {outbox.at, outbox.size}; in.size > 0;) {
		u64 size;
		struct sim_message m;
		take(&in, &size, sizeof size);
		__builtin_memcpy(&m, in.at, sizeof m);
		sim_transmit(m.to, names[m.type], in.at, size);
		in.at += size, in.size -= size;
	}
	outbox.size = 0;
	while (applied < commit_index) {
		applied++;
		sim_applied(applied, log[applied].command.at, log[applied].command.size);
	}
}

void sim_on_boot(const struct sim_boot *boot) {
	config = *boot;
	u64 both[2] = {0}, head[2];
	struct sim_text in = sim_load("vote");
	take(&in, both, in.size);
	for (in = sim_load("log"); in.size > 0;) {
		take(&in, head, sizeof head);
		decoded.size = (head[0] - 1) * sizeof(struct sim_entry);
		while (head[1]--) take_entry(&in);
	}
	raft_start(&(struct sim_start){
		.id = config.id, .founders.voters = (2ull << config.servers) - 2,
		.current_term = disk_current_term = both[0], .voted_for = disk_vote = both[1],
		.log = {(struct sim_entry *)decoded.at, decoded.size / sizeof(struct sim_entry)},
	});
	disk_index = last, disk_term = log[last].term;
}

void sim_on_message(uint32_t from, const void *data, uint32_t size) {
	struct sim_text in = {data, size};
	struct sim_message m;
	take(&in, &m, sizeof m);
	for (decoded.size = 0; in.size > 0;) take_entry(&in);
	m.entries.at = (struct sim_entry *)decoded.at;
	raft_receive(&m);
	finish();
}

void sim_on_timer(uint32_t timer) {
	raft_timeout(timer);
	finish();
}

void sim_on_submit(u64 request, const void *command, uint32_t size) {
	raft_propose(request, command, size);
	finish();
}
