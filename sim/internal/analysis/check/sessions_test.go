package check

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/record"
)

// invokes makes a client send a put whose value is command. The request is in a session unless
// session is 0.
func (s *script) invokes(
	client, operation uint32, command, key string, session raft.Index, sequence uint64,
) {
	s.add(record.Record{
		Kind: record.Invoked, Client: client, Operation: operation, Action: record.Put, Key: key,
		Value: command, Digest: record.Digest(command), Index: session, Number: sequence,
	})
}

// opensSession makes a client request a session, which n1 opens with the entry at index.
func (s *script) opensSession(client, operation uint32, index raft.Index) {
	s.add(record.Record{
		Kind: record.Invoked, Client: client, Operation: operation, Action: record.OpenSession,
		Digest: record.Digest("open"),
	})
	s.commitsCommand(client, operation, index, "open")
}

// commitsCommand makes n1 propose, append, and commit a command.
func (s *script) commitsCommand(client, operation uint32, index raft.Index, command string) {
	s.proposesAt(n1, client, operation, index)
	s.appends(n1, index, 1, command)
	s.commits(index, n1)
}

// executes makes n1 apply a command with the given result.
func (s *script) executes(index raft.Index, command string, result reply) {
	r := entryRecord(record.Applied, n1, index, 1, command)
	r.Outcome = result.outcome
	r.Value = result.value
	r.Success = result.effect
	s.add(r)
}

// answers makes n1 send the response to a request.
func (s *script) answers(
	client, operation uint32, index raft.Index, command string, outcome record.Outcome, value string,
) {
	s.add(record.Record{
		Kind: record.Answered, Server: n1, Client: client, Operation: operation, Index: index,
		EntryTerm: 1, Digest: record.Digest(command), Outcome: outcome, Value: value,
	})
}

// returns delivers the response to a request to its client.
func (s *script) returns(
	client, operation uint32, index raft.Index, command string, outcome record.Outcome,
) {
	s.answers(client, operation, index, command, outcome, "")
	s.records[len(s.records)-1].Kind = record.Returned
}

var (
	executed   = reply{outcome: record.OK, effect: true}
	repeated   = reply{outcome: record.OK}
	noSession  = reply{outcome: record.NoSession}
	superseded = reply{outcome: record.Superseded}
)

// inSession calls [script.begins], opens a session with entry 2, and sends the requests x and y in
// that session.
func (s *script) inSession() {
	s.begins()
	s.opensSession(1, 1, 2)
	s.invokes(1, 2, "x", "k", 2, 1)
	s.invokes(1, 3, "y", "l", 2, 2)
	s.applies(n1, 2, 1, "open", 0)
}

// keyTaken extends inSession with two puts to the same key: x is executed, and z is committed but
// not yet applied.
func (s *script) keyTaken() {
	s.inSession()
	s.invokes(1, 4, "z", "k", 2, 3)
	s.commitsCommand(1, 2, 3, "x")
	s.commitsCommand(1, 4, 4, "z")
	s.executes(3, "x", executed)
}

// keyRead extends inSession with a put and a get of the same key: the put x is executed, and the
// get g is committed but not yet applied.
func (s *script) keyRead() {
	s.inSession()
	s.invokes(1, 4, "g", "k", 2, 3)
	s.records[len(s.records)-1].Action = record.Get
	s.commitsCommand(1, 2, 3, "x")
	s.commitsCommand(1, 4, 4, "g")
	s.executes(3, "x", executed)
}

// rereads continues keyRead by executing g and committing a duplicate of it.
func (s *script) rereads() {
	s.executes(4, "g", reply{record.OK, "x", true})
	s.commitsCommand(1, 4, 5, "g")
}

// sessionCases covers retried requests.
var sessionCases = []twinCase{
	{
		name: "a leader does not reject a request without a reason",
		good: func(s *script) { s.begins(); s.follows(n1, 2); s.rejectsRequest(n1, 1, 1) },
		bad:  func(s *script) { s.begins(); s.rejectsRequest(n1, 1, 1) },

		fails: SetOf(Sessions),
		first: site{Sessions, record.Refused, n1},
	},
	{
		name: "a retried request is executed only once",
		good: func(s *script) {
			s.inSession()
			s.commitsCommand(1, 2, 3, "x")
			s.commitsCommand(1, 2, 4, "x")
			s.executes(3, "x", executed)
			s.executes(4, "x", repeated)
		},
		bad: func(s *script) {
			s.inSession()
			s.commitsCommand(1, 2, 3, "x")
			s.commitsCommand(1, 2, 4, "x")
			s.executes(3, "x", executed)
			s.executes(4, "x", executed)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "a new request is not treated as a duplicate",
		good: func(s *script) { s.inSession(); s.commitsCommand(1, 2, 3, "x"); s.executes(3, "x", executed) },
		bad:  func(s *script) { s.inSession(); s.commitsCommand(1, 2, 3, "x"); s.executes(3, "x", repeated) },

		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "the state machine does not report an open session as unknown",
		good: func(s *script) { s.inSession(); s.commitsCommand(1, 2, 3, "x"); s.executes(3, "x", executed) },
		bad:  func(s *script) { s.inSession(); s.commitsCommand(1, 2, 3, "x"); s.executes(3, "x", noSession) },

		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "a request in an unknown session is not executed",
		good: func(s *script) {
			s.begins()
			s.invokes(1, 1, "x", "k", 9, 1)
			s.commitsCommand(1, 1, 2, "x")
			s.executes(2, "x", noSession)
		},
		bad: func(s *script) {
			s.begins()
			s.invokes(1, 1, "x", "k", 9, 1)
			s.commitsCommand(1, 1, 2, "x")
			s.executes(2, "x", executed)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "a request is not executed after a later request of its session",
		good: func(s *script) {
			s.inSession()
			s.commitsCommand(1, 3, 3, "y")
			s.commitsCommand(1, 2, 4, "x")
			s.executes(3, "y", executed)
			s.executes(4, "x", superseded)
		},
		bad: func(s *script) {
			s.inSession()
			s.commitsCommand(1, 3, 3, "y")
			s.commitsCommand(1, 2, 4, "x")
			s.executes(3, "y", executed)
			s.executes(4, "x", executed)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "a wrong put result in a session violates State Machine Safety, not session semantics",
		good: func(s *script) { s.keyTaken(); s.executes(4, "z", reply{outcome: record.KeyExists, effect: true}) },
		bad:  func(s *script) { s.keyTaken(); s.executes(4, "z", executed) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.Applied, n1},
	},
	{
		name: "a wrong get result in a session violates State Machine Safety, not session semantics",
		good: func(s *script) { s.keyRead(); s.executes(4, "g", reply{record.OK, "x", true}) },
		bad:  func(s *script) { s.keyRead(); s.executes(4, "g", reply{record.OK, "y", true}) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.Applied, n1},
	},
	{
		name: "a duplicate request returns the response that its session has saved",
		good: func(s *script) { s.keyRead(); s.rereads(); s.executes(5, "g", reply{record.OK, "x", false}) },
		bad:  func(s *script) { s.keyRead(); s.rereads(); s.executes(5, "g", reply{record.OK, "y", false}) },

		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "repeating a wrong result for a duplicate request does not violate session semantics",
		good: func(s *script) { s.keyRead(); s.rereads(); s.executes(5, "g", reply{record.OK, "x", false}) },
		bad: func(s *script) {
			s.keyRead()
			s.executes(4, "g", reply{record.OK, "y", true})
			s.commitsCommand(1, 4, 5, "g")
			s.executes(5, "g", reply{record.OK, "y", false})
		},

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.Applied, n1},
	},
	{
		name: "all responses to a request have the same result, unless its session has expired",
		good: func(s *script) {
			s.inSession()
			s.answers(1, 2, 9, "x", record.OK, "")
			s.answers(1, 2, 9, "x", record.NoSession, "")
			s.answers(1, 2, 9, "x", record.OK, "")
		},
		bad: func(s *script) {
			s.inSession()
			s.answers(1, 2, 9, "x", record.OK, "")
			s.answers(1, 2, 9, "x", record.KeyExists, "")
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Answered, n1},
	},
	{
		name: "a duplicate request to open a session also succeeds",
		good: func(s *script) {
			s.begins()
			s.opensSession(1, 1, 2)
			s.commitsCommand(1, 1, 3, "open")
			s.returns(1, 1, 3, "open", record.OK)
		},
		bad: func(s *script) {
			s.begins()
			s.opensSession(1, 1, 2)
			s.commitsCommand(1, 1, 3, "open")
			s.returns(1, 1, 3, "open", record.NoSession)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Returned, n1},
	},
	{
		name: "a response has the result of applying the log through its entry",
		good: func(s *script) {
			s.begins()
			s.invokes(1, 1, "x", "k", 0, 0)
			s.invokes(2, 1, "y", "k", 0, 0)
			s.commitsCommand(1, 1, 2, "x")
			s.commitsCommand(2, 1, 3, "y")
			s.answers(2, 1, 3, "y", record.KeyExists, "")
		},
		bad: func(s *script) {
			s.begins()
			s.invokes(1, 1, "x", "k", 0, 0)
			s.invokes(2, 1, "y", "k", 0, 0)
			s.commitsCommand(1, 1, 2, "x")
			s.commitsCommand(2, 1, 3, "y")
			s.answers(2, 1, 3, "y", record.OK, "")
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Answered, n1},
	},
	{
		name: "an executed request is not reported as rejected for an unknown session",
		good: func(s *script) {
			s.inSession()
			s.commitsCommand(1, 2, 3, "x")
			s.returns(1, 2, 3, "x", record.OK)
		},
		bad: func(s *script) {
			s.inSession()
			s.invokes(1, 4, "z", "k", 9, 1)
			s.commitsCommand(1, 2, 3, "x")
			s.commitsCommand(1, 2, 4, "z")
			s.returns(1, 2, 4, "z", record.NoSession)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Returned, n1},
	},
	{
		name: "a request reported as rejected for an unknown session is not executed later",
		good: func(s *script) {
			s.inSession()
			s.invokes(1, 4, "z", "k", 9, 1)
			s.commitsCommand(1, 4, 3, "z")
			s.returns(1, 4, 3, "z", record.NoSession)
			s.commitsCommand(1, 4, 4, "z")
			s.executes(3, "z", noSession)
			s.executes(4, "z", noSession)
		},
		bad: func(s *script) {
			s.inSession()
			s.invokes(1, 4, "z", "k", 9, 1)
			s.commitsCommand(1, 2, 3, "z")
			s.returns(1, 2, 3, "z", record.NoSession)
			s.commitsCommand(1, 2, 4, "x")
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Committed, n1},
	},
	{
		name: "a rejected request has no log entry, even in a session",
		good: func(s *script) {
			s.inSession()
			s.rejectsRequest(n2, 1, 2)
			s.rejectsRequest(n2, 1, 2)
			s.clientRejected(1, 2)
		},
		bad: func(s *script) {
			s.inSession()
			s.rejectsRequest(n2, 1, 2)
			s.commitsCommand(1, 2, 3, "x")
			s.clientRejected(1, 2)
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Returned, raft.None},
	},
	{
		name: "a server may propose a request that it has rejected only as a retry in a session",
		good: func(s *script) {
			s.begins()
			s.invokes(1, 2, "x", "k", 2, 1)
			s.rejectsRequest(n2, 1, 2)
			s.leads(n2, 2)
			s.proposes(n2, 1, 2)
			s.last().Number = 2
		},
		bad: func(s *script) {
			s.begins()
			s.invokes(1, 2, "x", "k", 0, 0)
			s.rejectsRequest(n2, 1, 2)
			s.leads(n2, 2)
			s.proposes(n2, 1, 2)
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Proposed, n2},
	},
	{
		name: "a server does not reject an attempt that it has proposed, but may reject a duplicate",
		good: func(s *script) {
			s.acceptsRetry()
			s.rejectsRequest(n1, 1, 2)
			s.last().Number, s.last().Count = 2, 1
		},
		bad: func(s *script) {
			s.acceptsRetry()
			s.rejectsRequest(n1, 1, 2)
			s.last().Number = 2
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Refused, n1},
	},
	{
		name: "a server does not propose a duplicate that it has rejected, but may propose the original",
		good: func(s *script) {
			s.begins()
			s.invokes(1, 2, "x", "k", 2, 1)
			s.rejectsRequest(n2, 1, 2)
			s.last().Count = 1
			s.leads(n2, 2)
			s.proposes(n2, 1, 2)
		},
		bad: func(s *script) {
			s.begins()
			s.invokes(1, 2, "x", "k", 2, 1)
			s.rejectsRequest(n2, 1, 2)
			s.last().Count = 1
			s.leads(n2, 2)
			s.proposes(n2, 1, 2)
			s.last().Count = 1
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Proposed, n2},
	},
	{
		name: "a server does not reject an attempt that it has proposed, but another server may",
		good: func(s *script) { s.acceptsRetry(); s.rejectsRequest(n2, 1, 2); s.last().Number = 2 },
		bad: func(s *script) {
			s.acceptsRetry()
			s.rejectsRequest(n2, 1, 2)
			s.last().Number = 2
			s.rejectsRequest(n1, 1, 2)
			s.last().Number = 2
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Refused, n1},
	},
}

// acceptsRetry makes n1 reject the first attempt of a request in a session. Then n1 becomes leader,
// appends the retry, and steps down.
func (s *script) acceptsRetry() {
	s.inSession()
	s.follows(n1, 2)
	s.rejectsRequest(n1, 1, 2)
	s.leads(n1, 3)
	s.proposesAt(n1, 1, 2, 3)
	s.last().Number = 2
	s.follows(n1, 4)
}

// last returns the most recent record, so that the caller can modify it.
func (s *script) last() *record.Record { return &s.records[len(s.records)-1] }

// TestAnUnknownCommandEndsTheModel checks that the checker stops comparing results with the model
// once the cluster commits a command that no client sent.
func TestAnUnknownCommandEndsTheModel(t *testing.T) {
	ghost := func(s *script) {
		s.inSession()
		s.commitsCommand(3, 1, 3, "w")
		s.commitsCommand(1, 2, 4, "x")
		s.applies(n1, 3, 1, "w", 0)
		s.executes(4, "x", noSession)
		s.answers(1, 2, 4, "x", record.KeyExists, "")
	}
	checker := checkProperties(build(ghost))
	if first := checker.First(); first != nil || !checker.view.model.unknown {
		t.Errorf("failed: %+v", first)
	}
}

// validityCases covers commands that no client sent.
var validityCases = []twinCase{
	{
		name: "every committed command was sent by a client",
		good: func(s *script) {
			s.inSession()
			s.commitsCommand(1, 2, 3, "x")
		},
		bad: func(s *script) {
			s.inSession()
			s.commitsCommand(3, 1, 3, "w")
		},
		fails: SetOf(Validity),
		first: site{Validity, record.Committed, n1},
	},
}

// TestValidity checks that committing a command that no client sent violates Validity.
func TestValidity(t *testing.T) {
	checkScript := func(records []record.Record) *Checker { return checkWithout(invariants, records) }
	testCases(t, validityCases, checkScript)
}

// TestTheFirstEntryOfARequestIsItsPlace checks that a retried request is linearized at the entry
// that executed it, not at a later duplicate.
func TestTheFirstEntryOfARequestIsItsPlace(t *testing.T) {
	for _, read := range []string{"x", "y"} {
		checker := checkProperties(build(func(s *script) {
			s.inSession()
			s.invokes(2, 1, "g", "k", 0, 0)
			s.last().Action = record.Get
			s.commitsCommand(1, 2, 3, "x")
			s.commitsCommand(2, 1, 4, "g")
			s.commitsCommand(1, 2, 5, "x")
			s.returns(2, 1, 4, "g", record.OK)
			s.last().Value = read
			s.returns(1, 2, 5, "x", record.OK)
		}))
		if explained := checker.linearizability.keys.unexplained == 0; explained != (read == "x") {
			t.Errorf("%s is read: explained is %v", read, explained)
		}
		if at := checker.view.requests.find(requestID{1, 2}).executedAt; at != 3 {
			t.Errorf("carried out at %d, want 3", at)
		}
	}
}

// oracleSessions is a simple reference implementation of the model's session table. It keeps a list
// with the least recently used session first.
type oracleSessions struct {
	max  int
	open []raft.Index
	last map[raft.Index]uint64
}

func (o *oracleSessions) apply(index raft.Index, c *command) record.Outcome {
	if c.action == record.OpenSession {
		if len(o.open) == o.max {
			o.open = slices.Clone(o.open[1:])
		}
		o.open = append(o.open, index)
		return record.OK
	}
	at := slices.Index(o.open, c.session)
	if at < 0 {
		return record.NoSession
	}
	o.open = append(slices.Delete(o.open, at, at+1), c.session)
	if c.sequence < o.last[c.session] {
		return record.Superseded
	}
	o.last[c.session] = c.sequence
	return record.KeyMissing
}

// TestTheModelFollowsAList checks that the model evicts the same sessions as oracleSessions for any
// sequence of commands.
func TestTheModelFollowsAList(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var m model
		m.reset()
		m.max = rapid.IntRange(1, 4).Draw(t, "max")
		o := oracleSessions{max: m.max, last: map[raft.Index]uint64{}}
		for i := range rapid.IntRange(1, 60).Draw(t, "commands") {
			index := raft.Index(i + 1)
			c := command{action: record.OpenSession}
			if rapid.IntRange(0, 3).Draw(t, "kind") > 0 {
				c = command{
					action: record.Get, session: raft.Index(rapid.IntRange(1, i+1).Draw(t, "session")),
					sequence: rapid.Uint64Range(1, 3).Draw(t, "sequence"),
				}
			}
			expected, _ := m.apply(index, &c)
			if got, want := expected.outcome, o.apply(index, &c); got != want {
				t.Fatalf("entry %d, %+v: %v, want %v", index, c, got, want)
			}
			if len(m.sessions) != len(o.open) || (len(m.uses) > 4*m.max+4 && m.usesDone > len(m.uses)/2+1) {
				t.Fatalf("%d sessions, want %d; %d uses, %d past", len(m.sessions), len(o.open),
					len(m.uses), m.usesDone)
			}
		}
	})
}

// TestTheModelDoesNotAllocate checks that the model stops allocating once its buffers have grown,
// regardless of how many sessions are opened.
func TestTheModelDoesNotAllocate(t *testing.T) {
	const length = 1000
	asked := make([]command, length) // one per entry; every fourth opens a session
	for i := range asked {
		asked[i] = command{action: record.OpenSession}
		if i%4 > 0 {
			asked[i] = command{
				action: record.Put + record.Action(i%3), key: "k", value: "v",
				session: raft.Index(i - i%4 + 1), sequence: uint64(1 + i%4/2),
			}
		}
	}
	var m model
	once := func() {
		m.reset()
		m.max = 3
		for i := range asked {
			m.apply(raft.Index(i+1), &asked[i])
		}
	}
	once()
	if n := testing.AllocsPerRun(10, once); n != 0 {
		t.Errorf("%v allocations for %d entries, want 0", n, length)
	}
	if m.unknown || len(m.sessions) != 3 || len(m.uses) > 20 {
		t.Errorf("%d sessions, %d uses", len(m.sessions), len(m.uses))
	}
}
