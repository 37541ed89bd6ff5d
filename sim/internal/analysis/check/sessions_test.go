package check

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/record"
)

// invokes: a client asks for a put of its own value under a key, by the command. It is in a session if
// sequence is not 0.
func (s *story) invokes(
	client, operation uint32, command, key string, session raft.Index, sequence uint64,
) {
	s.add(record.Record{
		Kind: record.Invoked, Client: client, Operation: operation, Action: record.Put, Key: key,
		Value: command, Digest: record.Digest(command), Index: session, Number: sequence,
	})
}

// opensSession: a client asks for a session, and n1 opens it by the entry at index.
func (s *story) opensSession(client, operation uint32, index raft.Index) {
	s.add(record.Record{
		Kind: record.Invoked, Client: client, Operation: operation, Action: record.OpenSession,
		Digest: record.Digest("open"),
	})
	s.admits(client, operation, index, "open")
}

// admits: n1 makes an entry of the command, and commits it.
func (s *story) admits(client, operation uint32, index raft.Index, command string) {
	s.makes(n1, client, operation, index)
	s.appends(n1, index, 1, command)
	s.commits(index, n1)
}

// does: n1 applies the entry of a command in a session, and that comes of it.
func (s *story) does(index raft.Index, command string, what reply) {
	r := entryRecord(record.Applied, n1, index, 1, command)
	r.Outcome, r.Value, r.Success = what.outcome, what.value, what.effect
	s.add(r)
}

// answers: the answer to the request leaves n1.
func (s *story) answers(
	client, operation uint32, index raft.Index, command string, outcome record.Outcome, value string,
) {
	s.add(record.Record{
		Kind: record.Answered, Server: n1, Client: client, Operation: operation, Index: index,
		EntryTerm: 1, Digest: record.Digest(command), Outcome: outcome, Value: value,
	})
}

// returns: the client knows.
func (s *story) returns(
	client, operation uint32, index raft.Index, command string, outcome record.Outcome,
) {
	s.answers(client, operation, index, command, outcome, "")
	s.records[len(s.records)-1].Kind = record.Returned
}

var (
	carriedOut = reply{outcome: record.OK, effect: true}
	repeated   = reply{outcome: record.OK}
	refused    = reply{outcome: record.NoSession}
	superseded = reply{outcome: record.Superseded}
)

// inSession is begins, then a session that entry 2 opens, and in it x and y, asked for in turn.
func (s *story) inSession() {
	s.begins()
	s.opensSession(1, 1, 2)
	s.invokes(1, 2, "x", "k", 2, 1)
	s.invokes(1, 3, "y", "l", 2, 2)
	s.applies(n1, 2, 1, "open", 0)
}

// keyTaken is inSession, then x is put under its key, and z is committed that would be put there too.
func (s *story) keyTaken() {
	s.inSession()
	s.invokes(1, 4, "z", "k", 2, 3)
	s.admits(1, 2, 3, "x")
	s.admits(1, 4, 4, "z")
	s.does(3, "x", carriedOut)
}

// keyRead is inSession, then x is put under its key, and g is committed that reads it.
func (s *story) keyRead() {
	s.inSession()
	s.invokes(1, 4, "g", "k", 2, 3)
	s.records[len(s.records)-1].Action = record.Get
	s.admits(1, 2, 3, "x")
	s.admits(1, 4, 4, "g")
	s.does(3, "x", carriedOut)
}

// rereads is what follows keyRead: g is applied, and repeated.
func (s *story) rereads() {
	s.does(4, "g", reply{record.OK, "x", true})
	s.admits(1, 4, 5, "g")
}

// sessionVerdicts are stories of clients that ask again.
var sessionVerdicts = []verdict{
	{
		name: "who leads takes requests",
		good: func(s *story) { s.begins(); s.follows(n1, 2); s.refuses(n1, 1, 1) },
		bad:  func(s *story) { s.begins(); s.refuses(n1, 1, 1) },

		fails: SetOf(Sessions),
		first: site{Sessions, record.Refused, n1},
	},
	{
		name: "a retry is carried out once",
		good: func(s *story) {
			s.inSession()
			s.admits(1, 2, 3, "x")
			s.admits(1, 2, 4, "x")
			s.does(3, "x", carriedOut)
			s.does(4, "x", repeated)
		},
		bad: func(s *story) {
			s.inSession()
			s.admits(1, 2, 3, "x")
			s.admits(1, 2, 4, "x")
			s.does(3, "x", carriedOut)
			s.does(4, "x", carriedOut)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "the first time is no repetition",
		good: func(s *story) { s.inSession(); s.admits(1, 2, 3, "x"); s.does(3, "x", carriedOut) },
		bad:  func(s *story) { s.inSession(); s.admits(1, 2, 3, "x"); s.does(3, "x", repeated) },

		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "a session that is open is known",
		good: func(s *story) { s.inSession(); s.admits(1, 2, 3, "x"); s.does(3, "x", carriedOut) },
		bad:  func(s *story) { s.inSession(); s.admits(1, 2, 3, "x"); s.does(3, "x", refused) },

		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "a session that is not is unknown",
		good: func(s *story) {
			s.begins()
			s.invokes(1, 1, "x", "k", 9, 1)
			s.admits(1, 1, 2, "x")
			s.does(2, "x", refused)
		},
		bad: func(s *story) {
			s.begins()
			s.invokes(1, 1, "x", "k", 9, 1)
			s.admits(1, 1, 2, "x")
			s.does(2, "x", carriedOut)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "what was given up is superseded",
		good: func(s *story) {
			s.inSession()
			s.admits(1, 3, 3, "y")
			s.admits(1, 2, 4, "x")
			s.does(3, "y", carriedOut)
			s.does(4, "x", superseded)
		},
		bad: func(s *story) {
			s.inSession()
			s.admits(1, 3, 3, "y")
			s.admits(1, 2, 4, "x")
			s.does(3, "y", carriedOut)
			s.does(4, "x", carriedOut)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "what comes of a request is the store's affair, not the session's",
		good: func(s *story) { s.keyTaken(); s.does(4, "z", reply{outcome: record.KeyExists, effect: true}) },
		bad:  func(s *story) { s.keyTaken(); s.does(4, "z", carriedOut) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.Applied, n1},
	},
	{
		name: "what a request in a session reads is the store's affair",
		good: func(s *story) { s.keyRead(); s.does(4, "g", reply{record.OK, "x", true}) },
		bad:  func(s *story) { s.keyRead(); s.does(4, "g", reply{record.OK, "y", true}) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.Applied, n1},
	},
	{
		name: "what a repetition answers is the session's affair",
		good: func(s *story) { s.keyRead(); s.rereads(); s.does(5, "g", reply{record.OK, "x", false}) },
		bad:  func(s *story) { s.keyRead(); s.rereads(); s.does(5, "g", reply{record.OK, "y", false}) },

		fails: SetOf(Sessions),
		first: site{Sessions, record.Applied, n1},
	},
	{
		name: "what repeats a wrong answer of the store is no fault of the session's",
		good: func(s *story) { s.keyRead(); s.rereads(); s.does(5, "g", reply{record.OK, "x", false}) },
		bad: func(s *story) {
			s.keyRead()
			s.does(4, "g", reply{record.OK, "y", true})
			s.admits(1, 4, 5, "g")
			s.does(5, "g", reply{record.OK, "y", false})
		},

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.Applied, n1},
	},
	{
		name: "all answers to a request are one",
		good: func(s *story) {
			s.inSession()
			s.answers(1, 2, 9, "x", record.OK, "")
			s.answers(1, 2, 9, "x", record.NoSession, "")
			s.answers(1, 2, 9, "x", record.OK, "")
		},
		bad: func(s *story) {
			s.inSession()
			s.answers(1, 2, 9, "x", record.OK, "")
			s.answers(1, 2, 9, "x", record.KeyExists, "")
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Answered, n1},
	},
	{
		name: "to open a session twice opens two",
		good: func(s *story) {
			s.begins()
			s.opensSession(1, 1, 2)
			s.admits(1, 1, 3, "open")
			s.returns(1, 1, 3, "open", record.OK)
		},
		bad: func(s *story) {
			s.begins()
			s.opensSession(1, 1, 2)
			s.admits(1, 1, 3, "open")
			s.returns(1, 1, 3, "open", record.NoSession)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Returned, n1},
	},
	{
		name: "an answer is what the log makes of its entry",
		good: func(s *story) {
			s.begins()
			s.invokes(1, 1, "x", "k", 0, 0)
			s.invokes(2, 1, "y", "k", 0, 0)
			s.admits(1, 1, 2, "x")
			s.admits(2, 1, 3, "y")
			s.answers(2, 1, 3, "y", record.KeyExists, "")
		},
		bad: func(s *story) {
			s.begins()
			s.invokes(1, 1, "x", "k", 0, 0)
			s.invokes(2, 1, "y", "k", 0, 0)
			s.admits(1, 1, 2, "x")
			s.admits(2, 1, 3, "y")
			s.answers(2, 1, 3, "y", record.OK, "")
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Answered, n1},
	},
	{
		name: "what is done is not told as refused",
		good: func(s *story) {
			s.inSession()
			s.admits(1, 2, 3, "x")
			s.returns(1, 2, 3, "x", record.OK)
		},
		bad: func(s *story) {
			s.inSession()
			s.invokes(1, 4, "z", "k", 9, 1)
			s.admits(1, 2, 3, "x")
			s.admits(1, 2, 4, "z")
			s.returns(1, 2, 4, "z", record.NoSession)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Returned, n1},
	},
	{
		name: "what was told as refused is not done",
		good: func(s *story) {
			s.inSession()
			s.invokes(1, 4, "z", "k", 9, 1)
			s.admits(1, 4, 3, "z")
			s.returns(1, 4, 3, "z", record.NoSession)
			s.admits(1, 4, 4, "z")
			s.does(3, "z", refused)
			s.does(4, "z", refused)
		},
		bad: func(s *story) {
			s.inSession()
			s.invokes(1, 4, "z", "k", 9, 1)
			s.admits(1, 2, 3, "z")
			s.returns(1, 2, 3, "z", record.NoSession)
			s.admits(1, 2, 4, "x")
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Committed, n1},
	},
	{
		name: "who was refused for good is in no log, session or not",
		good: func(s *story) { s.inSession(); s.refuses(n2, 1, 2); s.refuses(n2, 1, 2); s.rejects(1, 2) },
		bad: func(s *story) {
			s.inSession()
			s.refuses(n2, 1, 2)
			s.admits(1, 2, 3, "x")
			s.rejects(1, 2)
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Returned, raft.None},
	},
	{
		name: "a server that refused takes it when it leads; outside of sessions it is asked once",
		good: func(s *story) {
			s.begins()
			s.invokes(1, 2, "x", "k", 2, 1)
			s.refuses(n2, 1, 2)
			s.leads(n2, 2)
			s.proposes(n2, 1, 2)
			s.last().Number = 2
		},
		bad: func(s *story) {
			s.begins()
			s.invokes(1, 2, "x", "k", 0, 0)
			s.refuses(n2, 1, 2)
			s.leads(n2, 2)
			s.proposes(n2, 1, 2)
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Proposed, n2},
	},
	{
		name: "who took an attempt does not refuse it; it may refuse another copy",
		good: func(s *story) {
			s.takesSecond()
			s.refuses(n1, 1, 2)
			s.last().Number, s.last().Count = 2, 1
		},
		bad: func(s *story) {
			s.takesSecond()
			s.refuses(n1, 1, 2)
			s.last().Number = 2
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Refused, n1},
	},
	{
		name: "who refused a copy makes no entry of it; it may of the original",
		good: func(s *story) {
			s.begins()
			s.invokes(1, 2, "x", "k", 2, 1)
			s.refuses(n2, 1, 2)
			s.last().Count = 1
			s.leads(n2, 2)
			s.proposes(n2, 1, 2)
		},
		bad: func(s *story) {
			s.begins()
			s.invokes(1, 2, "x", "k", 2, 1)
			s.refuses(n2, 1, 2)
			s.last().Count = 1
			s.leads(n2, 2)
			s.proposes(n2, 1, 2)
			s.last().Count = 1
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Proposed, n2},
	},
	{
		name: "who took an attempt does not refuse it; another server may have been asked",
		good: func(s *story) { s.takesSecond(); s.refuses(n2, 1, 2); s.last().Number = 2 },
		bad: func(s *story) {
			s.takesSecond()
			s.refuses(n2, 1, 2)
			s.last().Number = 2
			s.refuses(n1, 1, 2)
			s.last().Number = 2
		},
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Refused, n1},
	},
}

// takesSecond: n1 refuses a request in a session, leads, makes an entry of the second attempt, and is
// deposed.
func (s *story) takesSecond() {
	s.inSession()
	s.follows(n1, 2)
	s.refuses(n1, 1, 2)
	s.leads(n1, 3)
	s.makes(n1, 1, 2, 3)
	s.last().Number = 2
	s.follows(n1, 4)
}

// last returns the last record, to be added to.
func (s *story) last() *record.Record { return &s.records[len(s.records)-1] }

// What nobody was seen to ask for is committed in vain, and what it does to the store is not known:
// there the model ends.
func TestAnUnknownCommandEndsTheModel(t *testing.T) {
	ghost := func(s *story) {
		s.inSession()
		s.admits(3, 1, 3, "w")
		s.admits(1, 2, 4, "x")
		s.applies(n1, 3, 1, "w", 0)
		s.does(4, "x", refused)
		s.answers(1, 2, 4, "x", record.KeyExists, "")
	}
	j := judge(tell(ghost))
	if first := j.First(); first != nil || !j.view.model.unknown {
		t.Errorf("failed: %+v", first)
	}
}

// validityVerdicts are of commands that come from nowhere.
var validityVerdicts = []verdict{
	{
		name: "what is committed was asked for",
		good: func(s *story) {
			s.inSession()
			s.admits(1, 2, 3, "x")
		},
		bad: func(s *story) {
			s.inSession()
			s.admits(3, 1, 3, "w")
		},
		fails: SetOf(Validity),
		first: site{Validity, record.Committed, n1},
	},
}

func TestValidity(t *testing.T) {
	judge := func(records []record.Record) *Checker { return judgeWithout(lemmas, records) }
	testVerdicts(t, validityVerdicts, judge)
}

// A request that was made twice is in the order of the log by the entry that carried it out, not by
// the last one that was made of it.
func TestTheFirstEntryOfARequestIsItsPlace(t *testing.T) {
	for _, read := range []string{"x", "y"} {
		j := judge(tell(func(s *story) {
			s.inSession()
			s.invokes(2, 1, "g", "k", 0, 0)
			s.last().Action = record.Get
			s.admits(1, 2, 3, "x")
			s.admits(2, 1, 4, "g")
			s.admits(1, 2, 5, "x")
			s.returns(2, 1, 4, "g", record.OK)
			s.last().Value = read
			s.returns(1, 2, 5, "x", record.OK)
		}))
		if explained := j.linearizability.keys.unexplained == 0; explained != (read == "x") {
			t.Errorf("%s is read: explained is %v", read, explained)
		}
		if at := j.view.requests.find(requestID{1, 2}).doneAt; at != 3 {
			t.Errorf("carried out at %d, want 3", at)
		}
	}
}

// oracleSessions is the model's sessions as a list, the least recently used first.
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

// The model ends the same sessions as a list that is searched, whatever is asked for in which order.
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
			if len(m.sessions) != len(o.open) || len(m.uses) > 4*m.max+4 && m.usesDone > len(m.uses)/2+1 {
				t.Fatalf("%d sessions, want %d; %d uses, %d past", len(m.sessions), len(o.open),
					len(m.uses), m.usesDone)
			}
		}
	})
}

// The judges' own store costs no memory once there is enough of it, however many sessions come.
func TestTheModelDoesNotAllocate(t *testing.T) {
	const length = 1000
	asked := make([]command, length) // of each entry; every fourth opens a session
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
