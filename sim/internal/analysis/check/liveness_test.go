package check

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

const second = vtime.Second

// heals: the servers heal, and have a second to settle; the rest is cut off, or not.
func (s *story) heals(core raft.ServerSet, cut bool) {
	s.put(record.Record{Kind: record.Healed, Servers: core, Success: cut, Bound: second})
}

func (s *story) healsAll() { s.heals(raft.SetOf(n1, n2, n3), false) }

func (s *story) waits(d vtime.Duration) { s.waited += d }

func (s *story) campaigns(id raft.ServerID, term raft.Term) {
	s.terms[id] = term
	s.add(record.Record{Kind: record.BecameCandidate, Server: id})
}

func (s *story) wouldWin(id raft.ServerID) {
	s.add(record.Record{Kind: record.BecamePreCandidate, Server: id})
}

// stuckAtEnd is the site of every violation of Liveness.
var stuckAtEnd = site{Liveness, record.Finished, raft.None}

func (s *story) begs(client, operation uint32) {
	s.add(record.Record{
		Kind: record.Invoked, Client: client, Operation: operation, Action: record.Get, Key: "a",
		Digest: record.Digest("get a"),
	})
}

func (s *story) givesUp(client, operation uint32) {
	s.add(record.Record{
		Kind: record.Returned, Client: client, Operation: operation, Outcome: record.Unknown,
	})
}

func (s *story) mends()   { s.ends(record.Mended, 0) }
func (s *story) isStuck() { s.waits(second); s.ends(record.Stuck, 0) }

// readsInVain: n1 takes a read, the client waits no longer, and then all heal.
func (s *story) readsInVain() {
	s.begins()
	s.begs(1, 1)
	s.takesToRead(n1, 1, 1)
	s.givesUp(1, 1)
	s.healsAll()
	s.waits(second)
}

// rules: the server leads the term; its no-op at the index commits and is applied by all who hear of it.
func (s *story) rules(id raft.ServerID, term raft.Term, index raft.Index, ids ...raft.ServerID) {
	for _, to := range ids {
		s.follows(to, term)
	}
	s.leads(id, term)
	s.appendAll(index, term, "", ids...)
	s.commits(index, id)
	for _, to := range ids {
		if to != id {
			s.commits(index, to)
		}
		s.applies(to, index, term, "", 0)
	}
}

var livenessVerdicts = []verdict{
	{
		name: "elections come to an end",
		good: func(s *story) {
			s.begins()
			s.crashes(n1)
			s.healsAll()
			s.campaigns(n2, 2)
			s.campaigns(n3, 3)
			s.rules(n3, 4, 2, n2, n3)
			s.mends()
		},
		bad: func(s *story) {
			s.begins()
			s.crashes(n1)
			s.healsAll()
			s.campaigns(n2, 2)
			s.campaigns(n3, 3)
			s.waits(second)
			s.campaigns(n2, 4)
			s.campaigns(n3, 5)
			s.isStuck()
		},
		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "elections that are won come to an end too",
		good: func(s *story) {
			s.begins()
			s.begs(1, 1)
			s.healsAll()
			s.rules(n2, 2, 2, n1, n2, n3)
			s.waits(second)
			s.rules(n3, 3, 3, n1, n2, n3)
			s.rejects(1, 1)
			s.ends(record.Stuck, 0)
		},
		bad: func(s *story) {
			s.begins()
			s.begs(1, 1)
			s.healsAll()
			for term := raft.Term(2); term < 6; term++ {
				s.campaigns(n2, term)
				s.rules(n2, term, raft.Index(term), n1, n2, n3)
				s.waits(second / 2)
			}
			s.ends(record.Stuck, 0)
		},
		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "work comes to an end",
		good: func(s *story) { s.begins(); s.healsAll(); s.rules(n2, 2, 2, n1, n2, n3); s.ends(record.Stuck, 0) },
		bad: func(s *story) {
			s.begins()
			s.begs(1, 1)
			s.healsAll()
			s.waits(second)
			s.rules(n2, 2, 2, n1, n2, n3)
			s.ends(record.Stuck, 0)
		},
		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "a leader answers the reads that it took, though their client has given up",
		good: func(s *story) { s.readsInVain(); s.answersRead(n1, 1, 1, 1); s.ends(record.Stuck, 0) },
		bad:  func(s *story) { s.readsInVain(); s.ends(record.Stuck, 0) },

		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "somebody stands for election",
		good: func(s *story) {
			s.begins()
			s.follows(n1, 2)
			s.healsAll()
			s.waits(second / 2)
			s.rules(n2, 3, 2, n1, n2, n3)
			s.isStuck()
		},
		bad: func(s *story) { s.begins(); s.follows(n1, 2); s.healsAll(); s.isStuck() },

		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "who has stood stands again",
		good: func(s *story) {
			s.begins()
			s.crashes(n1)
			s.healsAll()
			s.campaigns(n2, 2)
			s.waits(second / 2)
			s.rules(n2, 3, 2, n2, n3)
			s.isStuck()
		},
		bad: func(s *story) {
			s.begins()
			s.crashes(n1)
			s.healsAll()
			s.campaigns(n2, 2)
			s.isStuck()
		},
		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "a leader commits an entry of its term",
		good: func(s *story) { s.begins(); s.healsAll(); s.rules(n2, 2, 2, n1, n2, n3); s.mends() },
		bad: func(s *story) {
			s.begins()
			s.follows(n1, 2)
			s.healsAll()
			s.leads(n2, 2)
			s.appendAll(2, 2, "", n2, n3)
			s.isStuck()
		},
		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "the leader of the highest term counts",
		good: func(s *story) { s.begins(); s.healsAll(); s.isStuck() },
		bad: func(s *story) {
			s.begins()
			s.healsAll()
			s.leads(n2, 2)
			s.isStuck()
		},
		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "no leader of the core is not enough",
		good: func(s *story) { s.begins(); s.heals(raft.SetOf(n1, n2), true); s.mends() },
		bad:  func(s *story) { s.begins(); s.heals(raft.SetOf(n2, n3), true); s.isStuck() },

		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "no request stays open",
		good: func(s *story) {
			s.begins()
			s.begs(1, 1)
			s.begs(2, 1)
			s.givesUp(1, 1)
			s.begs(1, 2)
			s.healsAll()
			s.rejects(1, 2)
			s.givesUp(2, 1)
			s.mends()
		},
		bad: func(s *story) {
			s.begins()
			s.begs(1, 1)
			s.begs(2, 1)
			s.begs(3, 1)
			s.givesUp(1, 1)
			s.begs(1, 2)
			s.begs(1, 2)
			s.healsAll()
			s.givesUp(2, 1)
			s.isStuck()
		},
		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "a world that says so is not believed",
		good: func(s *story) { s.begins(); s.healsAll(); s.mends() },
		bad:  func(s *story) { s.begins(); s.begs(1, 1); s.healsAll(); s.mends() },

		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "who has healed catches up",
		good: func(s *story) {
			s.twoCommitted()
			s.heals(raft.SetOf(n1, n2), false)
			s.applyBoth(n1, n2)
			s.mends()
		},
		bad: func(s *story) { s.twoCommitted(); s.healsAll(); s.applyBoth(n1, n2); s.isStuck() },

		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
	{
		name: "an outsider that cannot reach the core excuses nothing",
		good: func(s *story) { s.outsider(false) },
		bad:  func(s *story) { s.outsider(true) },

		fails: SetOf(Liveness),
		first: stuckAtEnd,
	},
}

// outsider leads, and the core has no leader.
func (s *story) outsider(cut bool) {
	s.begins()
	s.heals(raft.SetOf(n2, n3), cut)
	s.isStuck()
}

func TestMoreThanAFewOpenRequestsAreCounted(t *testing.T) {
	records := tell(func(s *story) {
		s.begins()
		for client := range uint32(9) {
			s.begs(9-client, 1)
		}
		s.healsAll()
		s.isStuck()
	})
	j := judge(records)
	wantFirst(t, j, records, stuckAtEnd)
	named := regexp.MustCompile(`\bc\d\b`).FindAllString(j.liveness.missingAnswers(), -1)
	if want := []string{"c9", "c8", "c7", "c6"}; !slices.Equal(named, want) {
		t.Errorf("the message names %v, want the oldest requests, of %v", named, want)
	}
}

// What excuses a run is told with what it excuses, and is no violation.
func TestExcuses(t *testing.T) {
	usurped := func(quiet, leadership, after vtime.Duration) func(*story) {
		return func(s *story) {
			s.begins()
			s.follows(n1, 1)
			s.heals(raft.SetOf(n2, n3), false)
			s.waits(quiet)
			s.leads(n1, 2)
			s.waits(leadership)
			s.follows(n1, 3)
			s.waits(after)
			s.ends(record.Stuck, 0)
		}
	}
	resting := func(s *story) { s.begins(); s.crashes(n1); s.healsAll(); s.isStuck() }
	inVain := func(s *story) {
		s.begins()
		s.crashes(n1)
		s.healsAll()
		s.campaigns(n2, 2)
		s.campaigns(n3, 3)
		s.waits(second)
		s.campaigns(n2, 4)
		s.ends(record.Stuck, 0)
	}
	for _, test := range []struct {
		name      string
		reason    string
		elections bool
		tale      func(*story)
		want      Status
	}{
		{"the core has had its second", "", false, usurped(second/2, second, second/2), Violated},
		{"an outsider took of it", "", false, usurped(0, second+second/2, second/2), Excused},
		{"it rules to the end", "", false, func(s *story) { s.outsider(false) }, Excused},
		{"and while it is paused it does not", "", false, func(s *story) {
			s.begins()
			s.heals(raft.SetOf(n2, n3), false)
			s.pauses(n1)
			s.isStuck()
		}, Violated},
		{"the timers", "they are off", false, resting, Excused},
		{"elections are in vain", "they are short", true, inVain, Excused},
		{"there are none", "they are short", true, resting, Violated},
		{"they ask whether they could win", "they are short", true, func(s *story) {
			s.begins()
			s.crashes(n1)
			s.healsAll()
			s.waits(second)
			s.wouldWin(n2)
			s.ends(record.Stuck, 0)
		}, Excused},
		{"they ask no more", "they are short", true, func(s *story) {
			s.begins()
			s.crashes(n1)
			s.healsAll()
			s.wouldWin(n2)
			s.isStuck()
		}, Violated},
		{"somebody leads in peace", "they are short", true, func(s *story) {
			s.begins()
			s.begs(1, 1)
			s.healsAll()
			s.isStuck()
		}, Violated},
	} {
		var j Checker
		j.Reset(lemmas | unasked)
		j.ExcuseLiveness(test.reason, test.elections)
		observe(&j, tell(test.tale))
		excuses := j.Excuses()
		if test.want == Violated {
			if first := j.First(); first == nil || first.Check != Liveness || len(excuses) > 0 ||
				j.Status(Liveness) != Violated {
				t.Errorf("%s: %+v, excused %+v", test.name, first, excuses)
			}
			continue
		}
		if len(excuses) != 1 || excuses[0].Check != Liveness ||
			excuses[0].Record != record.Finished || j.First() != nil || j.Status(Liveness) != Excused {
			t.Errorf("%s: excused %+v; %v %+v", test.name, excuses, j.Status(Liveness), j.First())
			continue
		}
		if !strings.Contains(excuses[0].Message, test.reason) {
			t.Errorf("%s: %q does not give the reason", test.name, excuses[0].Message)
		}
		golden.Printf(t, "%s\n\t%s", test.name, excuses[0].Message)
		j.Reset(lemmas | unasked | SetOf(Liveness))
		observe(&j, tell(test.tale))
		if j.Excuses() != nil || j.Status(Liveness) != Off || j.First() != nil {
			t.Errorf("%s: switched off, it is %v, excused %+v", test.name, j.Status(Liveness), j.Excuses())
		}
	}
}

// A leader outside of what has healed excuses the others while a majority answers it, or while its clock is wrong. Else
// it must step down.
func TestOnlyALeaderThatWorksExcuses(t *testing.T) {
	answer := record.Record{
		Kind: record.Delivered, Message: raft.AppendEntriesResponse, Server: n3, Peer: n1, Term: 1, Index: 1,
	}
	drift := record.Record{Kind: record.FaultBegan, Verb: record.ClockDrift, Server: n1, Success: true}
	leads := func(puts ...record.Record) func(*story) {
		return func(s *story) {
			s.begins()
			s.heals(raft.SetOf(n2, n3), false)
			for range 10 {
				s.waits(second / 5)
				s.fires(n1, raft.HeartbeatTimer)
				for _, r := range puts {
					s.put(r)
				}
			}
			s.ends(record.Stuck, 0)
		}
	}
	for _, test := range []struct {
		name string
		tale func(*story)
		want site // zero for an excuse
	}{
		{"answered", leads(answer), site{}},
		{"with a wrong clock", leads(drift), site{}},
		{"unanswered", leads(record.Record{Kind: record.FaultEnded}), stuckAtEnd},
	} {
		var j Checker
		j.Reset(lemmas | unasked)
		j.ExpectClocks(Clocks{MinElection: second})
		records := tell(test.tale)
		observe(&j, records)
		wantFirst(t, &j, records, test.want)
		if test.want == (site{}) && len(j.Excuses()) != 1 {
			t.Errorf("%s: excused %+v", test.name, j.Excuses())
		}
	}
}

// What needs no excuse gets none, and what was cut short is not judged.
func TestWhatLivenessDoesNotJudge(t *testing.T) {
	stuck := func(s *story) { s.begins(); s.crashes(n1); s.healsAll(); s.waits(second) }
	for _, test := range []struct {
		name      string
		tale      func(*story)
		want      Status
		exercised uint64
	}{
		{"it settled before it healed", func(s *story) { s.begins(); s.settles() }, OK, 1},
		{"nothing heals", func(s *story) { s.begins(); s.ends(record.TimeUp, 0) }, OK, 0},
		{"it mended", func(s *story) { s.begins(); s.healsAll(); s.mends() }, OK, 1},
		{"it mended with its last event", func(s *story) { s.begins(); s.healsAll(); s.ends(record.Exhausted, 0) },
			OK, 1},
		{"out of events", func(s *story) { stuck(s); s.ends(record.Exhausted, 0) }, Undecided, 0},
		{"out of memory", func(s *story) { stuck(s); s.ends(record.Flooded, 0) }, Undecided, 0},
		{"torn", func(s *story) { stuck(s); s.ends(record.Broken, 0) }, Undecided, 0},
		{"it is not over", stuck, Undecided, 0},
	} {
		var j Checker
		j.Reset(lemmas | unasked)
		j.ExcuseLiveness("none is needed", false)
		observe(&j, tell(test.tale))
		if j.Status(Liveness) != test.want || j.Exercised(Liveness) != test.exercised || j.Excuses() != nil {
			t.Errorf("%s: %v, exercised %d times, excused %+v", test.name, j.Status(Liveness),
				j.Exercised(Liveness), j.Excuses())
		}
	}
}

// A second phase keeps clients from making requests: then those that never were made are no fault.
func TestFinishedIsForRunsThatDoNotHeal(t *testing.T) {
	j := judge(tell(func(s *story) { s.begins(); s.healsAll(); s.ends(record.Mended, 7) }))
	if first := j.First(); first != nil || j.Status(Finished) != OK || j.Exercised(Finished) != 0 {
		t.Errorf("%v, exercised %d times: %+v", j.Status(Finished), j.Exercised(Finished), first)
	}
}

// Pre-votes that come to nothing are no elections; who asks for them is named.
func TestADeadlockNamesWhoAsks(t *testing.T) {
	records := tell(func(s *story) {
		s.starts(n1, n2, n3)
		s.wouldWin(n1)
		s.healsAll()
		s.wouldWin(n2)
		s.wouldWin(n3)
		s.follows(n3, 1)
		s.isStuck()
	})
	j := judge(records)
	wantFirst(t, j, records, stuckAtEnd)
	if got, want := j.liveness.preCandidates, raft.SetOf(n1, n2); got != want {
		t.Errorf("pre-candidates are %v, want %v", got, want)
	}
}

// What was last done in the earlier half of the phase is a move no more.
func TestLately(t *testing.T) {
	l := livenessChecker{healedAt: 1000}
	for _, test := range []struct {
		last, now vtime.Time
		want      bool
	}{{0, 3000, false}, {1999, 3000, false}, {2000, 3000, true}, {3000, 3000, true}, {1000, 1000, true}} {
		if got := l.isRecent(test.last, test.now); got != test.want {
			t.Errorf("at %d, %d is lately: %v", test.now, test.last, got)
		}
	}
}
