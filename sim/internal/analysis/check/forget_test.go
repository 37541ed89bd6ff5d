package check

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// load is a run that goes on and on: n1 leads three servers, which take a snapshot every so often.
type load struct {
	story
	last raft.Index
}

const (
	every    = 100 // entries between snapshots
	trailing = 30  // that are kept beside one
)

// goOn returns the records of the next entries, through the next snapshots.
func (l *load) goOn(late ...raft.ServerID) []record.Record {
	l.records = l.records[:0]
	for range every {
		l.last++
		l.keeps(l.last, 1, "", n1, n2, n3)
		l.commits(l.last, n1)
		l.hears(n2, n1, l.last, l.last, l.last)
		l.hears(n3, n1, l.last, l.last, l.last)
		l.commits(l.last, n2, n3)
		l.applyAll(l.last, 1, "", uint64(l.last), n1, n2, n3)
	}
	for _, id := range []raft.ServerID{n1, n2, n3} {
		if !slices.Contains(late, id) {
			l.compacts(id, snapshot{l.last, 1, uint64(l.last)}, l.last-trailing)
		}
	}
	return slices.Clone(l.records)
}

// begin returns the records of the first election and the first entry.
func (l *load) begin() []record.Record {
	l.opens()
	l.commits(1, n1)
	for _, id := range []raft.ServerID{n2, n3} {
		l.hears(id, n1, 1, 1, 1)
		l.commits(1, id)
	}
	l.applyAll(1, 1, "", 1, n1, n2, n3)
	l.last = 1
	return slices.Clone(l.records)
}

// entries is how many entries the judges have room for.
func (j *Checker) entries() int {
	most := max(cap(j.view.tree.nodes), cap(j.view.tree.tops.items), cap(j.view.committed.items),
		cap(j.commit.applied.items))
	for id := range j.view.servers {
		most = max(most, cap(j.view.servers[id].log.items))
	}
	return most
}

func TestMemoryIsFlatWhereLogsAreCompacted(t *testing.T) {
	var l load
	var j Checker
	j.Reset(unasked)
	observe(&j, l.begin())
	for range 20 {
		observe(&j, l.goOn())
	}
	before := j.entries()
	if before > 10*every {
		t.Errorf("room for %d entries, where snapshots stand for all but %d", before, every)
	}
	const rounds = 200
	var next [][]record.Record
	for range rounds + 1 {
		next = append(next, l.goOn())
	}
	allocations := testing.AllocsPerRun(rounds, func() {
		observe(&j, next[0])
		next = next[1:]
	})
	if allocations > 0 {
		t.Errorf("%v allocations for %d entries", allocations, every)
	}
	if after := j.entries(); after != before {
		t.Errorf("room for %d entries, %d before", after, before)
	}
	if j.First() != nil {
		t.Error(j.First().Message)
	}
}

// What somebody can still ask about is kept: a server that has compacted nothing may yet elect, and
// a request that is open may name an old entry.
func TestTheHorizonIsThatOfTheSlowest(t *testing.T) {
	for _, test := range []struct {
		name string
		late []raft.ServerID
		ask  raft.Index
		want raft.Index
	}{
		{"all are up to date", nil, 0, 1 + 10*every - trailing},
		{"n3 has no snapshot", []raft.ServerID{n3}, 0, 0},
		{"entry 7 may be named", nil, 7, 7},
	} {
		var l load
		var j Checker
		j.Reset(unasked)
		j.view.requests.lowestIndex = test.ask
		observe(&j, l.begin())
		for range 10 {
			observe(&j, l.goOn(test.late...))
		}
		if got := j.view.horizon(); got != test.want {
			t.Errorf("%s: the horizon is %d, want %d", test.name, got, test.want)
		}
		if j.view.committed.base > test.want {
			t.Errorf("%s: %d is forgotten", test.name, j.view.committed.base)
		}
	}
}

// Crimes are seen after the past is forgotten as they were before.
func TestWhoForgetsStillConvicts(t *testing.T) {
	for _, test := range []struct {
		name string
		want Check
		tale func(*load)
	}{
		{"an election without what is committed", LeaderCompleteness, func(l *load) {
			l.appendAll(l.last+1, 1, "", n1, n2)
			l.commits(l.last+1, n1)
			l.leads(n3, 2)
		}},
		{"another entry of the same term", LogMatching, func(l *load) {
			l.appends(n2, l.last+1, 1, "y")
			l.appends(n3, l.last+1, 1, "z")
		}},
		{"another store", StateMachineSafety, func(l *load) {
			l.takes(n2, snapshot{l.last, 1, 5})
		}},
	} {
		var l load
		var j Checker
		j.Reset(unasked | lemmas)
		observe(&j, l.begin())
		for range 50 {
			observe(&j, l.goOn())
		}
		if j.First() != nil || j.view.committed.base == 0 {
			t.Fatalf("%s: %+v, forgotten through %d", test.name, j.First(), j.view.committed.base)
		}
		l.records = l.records[:0]
		test.tale(&l)
		observe(&j, l.records)
		if first := j.First(); first == nil || first.Check != test.want {
			t.Errorf("%s: %+v, want %v", test.name, first, test.want)
		}
	}
}

// A thread may vote long after it has written that. What counts is where its log ended then, though
// the log of that time is forgotten.
func TestALateVoteOutlastsTheLog(t *testing.T) {
	for _, test := range []struct {
		candidate raft.Index // where its log ends
		want      site
	}{
		{1, site{}},
		{0, site{VoteUpToDate, record.Sent, n3}},
	} {
		var l load
		var j Checker
		j.Reset(^SetOf(VoteUpToDate))
		j.AllowAnyRaft(false)
		j.AllowThreads()
		l.begin()
		l.message(record.Sent, raft.RequestVote, n2, n3,
			record.Record{Term: 2, Index: test.candidate, EntryTerm: raft.Term(test.candidate)})
		l.saves(n3, 2, n2)
		observe(&j, l.records)
		for range 10 {
			observe(&j, l.goOn())
		}
		if j.view.committed.base == 0 {
			t.Fatal("nothing is forgotten")
		}
		l.records = l.records[:0]
		l.grants(n3, n2, 2)
		observe(&j, l.records)
		wantFirst(t, &j, l.records, test.want)
	}
}
