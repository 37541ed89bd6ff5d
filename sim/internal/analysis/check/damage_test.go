package check

import (
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

// hurts: something happens to a disk, and its server is not told.
func (s *story) hurts(id raft.ServerID) {
	s.put(record.Record{Kind: record.Damaged, Server: id, Text: "a write has rotted"})
}

// ruins: the same, and nobody could notice.
func (s *story) ruins(id raft.ServerID) {
	s.put(record.Record{Kind: record.Damaged, Server: id, Text: "a write has rotted", Success: true})
}

// tellsOfLog: a server says that it has lost a part of its log, which ended with that entry; or that it has
// made up for that.
func (s *story) tellsOfLog(kind record.Kind, id raft.ServerID, last raft.Index, term raft.Term) {
	s.put(record.Record{Kind: kind, Server: id, Index: last, EntryTerm: term})
}

// commitsX is opens, and the command x committed by the disks of n1 and n2.
func (s *story) commitsX() {
	s.opens()
	s.keeps(2, 1, "x", n1, n2)
	s.commits(2, n1)
}

// loses: n2 starts again without x. It says that its log ended with the entry, unless that is 0.
func (s *story) loses(last raft.Index) {
	s.crashes(n2)
	if last != 0 {
		s.tellsOfLog(record.LogLost, n2, last, 1)
	}
	s.gives(n2, 1, n1, 1)
	s.recovers(n2, 1, 1, "")
}

// lacksX is commitsX, and then n2 has lost x with its disk, and says so.
func (s *story) lacksX() { s.commitsX(); s.hurts(n2); s.loses(2) }

// losesWhatNobodyHas: x is committed, and n2 has lost what it had in its place.
func (s *story) losesWhatNobodyHas() {
	s.opens()
	s.keeps(2, 1, "x", n1, n3)
	s.commits(2, n1)
	s.enters(n2, 2, n3)
	s.keeps(2, 2, "", n2)
	s.hurts(n2)
	s.crashes(n2)
	s.tellsOfLog(record.LogLost, n2, 2, 2)
	s.gives(n2, 2, n3, 1)
	s.recovers(n2, 1, 1, "")
	s.elects(n1, 3, 2, 1, n3)
	s.enters(n2, 3, raft.None)
}

// newerInPlace: n2 has lost entry 2, writes a newer one in its place, and crashes.
func (s *story) newerInPlace() {
	s.opens()
	s.keeps(2, 1, "x", n1, n2)
	s.hurts(n2)
	s.loses(2)
	s.follows(n2, 2)
	s.saves(n2, 2, n3)
	s.appends(n2, 2, 2, "")
	s.stores(n2, 2, 1)
	s.crashes(n2)
}

// replacesAtOnce: n2 writes x, and a newer entry in its place before it hears of any sync, and crashes.
func (s *story) replacesAtOnce() {
	s.opens()
	s.keeps(2, 1, "x", n1)
	s.appends(n2, 2, 1, "x")
	s.stores(n2, 2, 1)
	s.follows(n2, 2)
	s.saves(n2, 2, n3)
	s.truncates(n2, 1)
	s.appends(n2, 2, 2, "")
	s.stores(n2, 2, 1)
	s.crashes(n2)
}

// givesBackX: the disk of n2 has lost the last entry that it had, this one, and gives back x.
func (s *story) givesBackX(last raft.Index, term raft.Term) {
	s.hurts(n2)
	s.crashes(n2)
	s.tellsOfLog(record.LogLost, n2, last, term)
	s.gives(n2, 2, n3, 2)
	s.recovers(n2, 1, 1, "")
	s.recovers(n2, 2, 1, "x")
}

// damageVerdicts are of disks that are damaged, and what their servers make of that.
var damageVerdicts = []verdict{
	{
		name:  "a damaged disk loses nothing in silence",
		good:  func(s *story) { s.lacksX() },
		bad:   func(s *story) { s.commitsX(); s.hurts(n2); s.loses(0) },
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n2},
	},
	{
		name:  "a sound disk loses nothing",
		good:  func(s *story) { s.lacksX() },
		bad:   func(s *story) { s.commitsX(); s.loses(2) },
		fails: SetOf(Durability),
		first: site{Durability, record.LogLost, n2},
	},
	{
		name:  "a server knows how much it has lost",
		good:  func(s *story) { s.lacksX() },
		bad:   func(s *story) { s.commitsX(); s.hurts(n2); s.loses(1) },
		fails: SetOf(Durability),
		first: site{Durability, record.LogLost, n2},
	},
	{
		// n3, which never had x, may not be elected by who has lost it.
		name: "a server votes as if it had what its disk has lost",
		good: func(s *story) {
			s.lacksX()
			s.stands(n1, 2)
			s.asks(n1, n2, 2, 1)
			s.enters(n2, 2, n1)
			s.grants(n2, n1, 2)
		},
		bad: func(s *story) {
			s.lacksX()
			s.stands(n3, 2)
			s.asks(n3, n2, 1, 1)
			s.enters(n2, 2, n3)
			s.grants(n2, n3, 2)
		},
		fails: SetOf(VoteUpToDate),
		first: site{VoteUpToDate, record.Sent, n2},
	},
	{
		name: "who lacks a part of its log does not stand for election",
		good: func(s *story) {
			s.lacksX()
			s.keeps(2, 1, "x", n2)
			s.tellsOfLog(record.LogRegained, n2, 2, 1)
			s.stands(n2, 2)
			s.asks(n2, n3, 2, 1)
		},
		bad: func(s *story) {
			s.lacksX()
			s.stands(n2, 2)
			s.asks(n2, n3, 1, 1)
		},
		fails: SetOf(VoteUpToDate),
		first: site{VoteUpToDate, record.Sent, n2},
	},
	{
		name: "what is made up for is there",
		good: func(s *story) {
			s.lacksX()
			s.keeps(2, 1, "x", n2)
			s.tellsOfLog(record.LogRegained, n2, 2, 1)
		},
		bad: func(s *story) { s.lacksX(); s.tellsOfLog(record.LogRegained, n2, 1, 1) },

		fails: SetOf(Durability),
		first: site{Durability, record.LogRegained, n2},
	},
	{
		// Exemption: another entry is committed in the place of the one that was lost.
		name: "a loss is made up for by what is committed in its place",
		good: func(s *story) {
			s.losesWhatNobodyHas()
			s.keeps(2, 1, "x", n2)
			s.hears(n2, n1, 1, 2, 2)
			s.commits(2, n2)
			s.tellsOfLog(record.LogRegained, n2, 2, 1)
		},
		bad: func(s *story) {
			s.losesWhatNobodyHas()
			s.keeps(2, 1, "x", n2)
			s.tellsOfLog(record.LogRegained, n2, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.LogRegained, n2},
	},
	{
		// Exemption: the server crashed before it heard of the sync, and the crash has spared that.
		name: "a loss is made up for by what was written last",
		good: func(s *story) {
			s.newerInPlace()
			s.gives(n2, 2, n3, 2)
			s.recovers(n2, 1, 1, "")
			s.recovers(n2, 2, 2, "")
			s.tellsOfLog(record.LogRegained, n2, 2, 2)
		},
		bad: func(s *story) {
			s.newerInPlace()
			s.gives(n2, 2, n3, 1)
			s.recovers(n2, 1, 1, "")
			s.tellsOfLog(record.LogRegained, n2, 1, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.LogRegained, n2},
	},
	{
		// Exemption: the disk had x before it had what replaced that, though the server never heard of either.
		name: "without what was lost, a disk gives back what that had replaced",
		good: func(s *story) {
			s.replacesAtOnce()
			s.gives(n2, 2, n3, 2)
			s.recovers(n2, 1, 1, "")
			s.recovers(n2, 2, 2, "")
			s.givesBackX(2, 2)
		},
		bad: func(s *story) {
			s.replacesAtOnce()
			s.gives(n2, 1, n1, 1)
			s.recovers(n2, 1, 1, "")
			s.saves(n2, 2, n3)
			s.givesBackX(1, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n2},
	},
	{
		name: "a server trusts a sound disk",
		good: func(s *story) { s.opens(); s.hurts(n3); s.crashes(n3); s.distrusts(n3) },
		bad:  func(s *story) { s.opens(); s.crashes(n3); s.distrusts(n3) },

		fails: SetOf(Durability),
		first: site{Durability, record.Distrusted, n3},
	},
}

func (s *story) distrusts(id raft.ServerID) {
	s.put(record.Record{Kind: record.Distrusted, Server: id, Text: "nothing can be read"})
}

// While all agree on the log, no panic comes of a disk, whatever that has forgotten, nor does an answer that the
// store should not have given.
func TestDamageExcusesNothingElse(t *testing.T) {
	var j Checker
	j.Reset(0)
	j.ExcuseDamage()
	observe(&j, tell(func(s *story) {
		s.commitsX()
		s.ruins(n2)
		s.loses(0)
		s.put(record.Record{Kind: record.Panicked, Server: n1, Text: "oops"})
	}))
	j.report.fail(Linearizability, "a put of a key that exists was done")
	for _, c := range []Check{NoPanic, Linearizability} {
		if got := j.Status(c); got != Violated {
			t.Errorf("%v is %v, want violated", c, got)
		}
	}
}

// Where damage may be more than any server could notice, what comes of it is excused; but only of it, and
// only then.
func TestDamageExcusesWhatComesOfIt(t *testing.T) {
	silent := func(s *story) {
		s.loses(0)
		s.enters(n2, 2, n3)
		s.grants(n2, n1, 2) // whatever follows may have come of it
	}
	hurt := func(s *story) { s.commitsX(); s.hurts(n2); silent(s) }
	forgotten := func(s *story) { s.commitsX(); s.ruins(n2); silent(s) }
	bug := func(s *story) {
		s.opens()
		s.hurts(n2)
		s.grants(n3, n2, 1) // this does not
	}
	for _, test := range []struct {
		name         string
		unrestricted bool
		tale         func(*story)
		want         Status // of Durability
	}{
		{"damage that could be noticed", true, hurt, Violated},
		{"damage that nobody could notice", true, forgotten, Excused},
		{"damage that was not to be", false, forgotten, Violated},
		{"no damage", true, func(s *story) { s.commitsX(); silent(s) }, Violated},
		{"damage of which nothing has come", true, bug, Violated},
	} {
		t.Run(test.name, func(t *testing.T) {
			var j Checker
			j.Reset(unasked)
			if test.unrestricted {
				j.ExcuseDamage()
			}
			observe(&j, tell(test.tale))
			if got := j.Status(Durability); got != test.want {
				t.Errorf("durability is %v, want %v: %v %v", got, test.want, j.Violations(), j.Excuses())
			}
			if test.want == Excused {
				if len(j.Violations()) > 0 {
					t.Errorf("failed: %v", j.Violations())
				}
				if cause := j.report.silentDamage; !strings.Contains(cause, "n2") ||
					!strings.Contains(j.Excuses()[0].Message, cause) {
					t.Errorf("excuse %+v does not name the damage of n2", j.Excuses()[0])
				}
				golden.Printf(t, "%s", j.Excuses()[0].Message)
			}
		})
	}
}
