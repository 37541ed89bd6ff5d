package check

import (
	"fmt"
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// errands lets a client put a key, read it and delete it again, the next key then, and so on: all that
// happens to the clients and on one server, which leads.
type errands struct {
	judges *Checker
	index  raft.Index
	asked  uint32
}

func (l *errands) put(r record.Record) { l.judges.Observe(&r) }

func (l *errands) begin() {
	l.put(record.Record{Kind: record.Started, Server: n1})
	l.put(record.Record{Kind: record.BecameLeader, Server: n1, Term: 1})
}

// ask makes one request; now and then the client gives up a get before it arrives.
func (l *errands) ask() {
	key, action := fmt.Sprint("k", l.asked/3), record.Put+record.Action(l.asked%3)
	command := fmt.Sprint(action, key)
	l.asked++
	l.index++
	of := record.Record{Client: 1, Operation: l.asked, Digest: record.Digest(command)}
	invoked, made, returned := of, of, of
	invoked.Kind, invoked.Action, invoked.Key = record.Invoked, action, key
	made.Kind, made.Server, made.Index, made.EntryTerm = record.Proposed, n1, l.index, 1
	returned.Kind, returned.Outcome = record.Returned, record.OK
	returned.Index, returned.EntryTerm = l.index, 1

	l.put(invoked)
	givesUp := l.asked%300 == 2
	if givesUp {
		returned.Outcome, returned.Index, returned.EntryTerm, returned.Count = record.Unknown, 0, 0, 1
		l.put(returned)
	}
	l.put(made)
	appended := entryRecord(record.Appended, n1, l.index, 1, command)
	appended.Term = 1
	l.put(appended)
	l.put(record.Record{Kind: record.Committed, Server: n1, Term: 1, Index: l.index})
	if !givesUp {
		l.put(returned)
	}
}

// sizes is how much the judges know of requests.
func (j *Checker) sizes() [7]int {
	return [7]int{
		len(j.view.requests.ring), len(j.view.requests.places), len(j.session.proposers.others),
		len(j.client.deliveries),
		len(j.view.model.commands), len(j.view.model.cells), len(j.linearizability.keys.places),
	}
}

// What is known of requests, of commands and of keys that are gone does not grow with the run.
func TestRequestsAreForgotten(t *testing.T) {
	count := 300_000
	if testing.Short() {
		count = 60_000
	}
	var j Checker
	j.Reset(clientsOnly)
	l := errands{judges: &j}
	l.begin()
	var before [7]int
	for i := range count {
		l.ask()
		if i == 2*keptMin {
			before = j.sizes()
		}
	}
	after := j.sizes()
	for i := range after {
		if after[i] > before[i]+before[i]/10 {
			t.Errorf("after %d requests there are %v, and after %d %v", 2*keptMin, before, count, after)
		}
	}
	if j.Finish(); j.Status(Linearizability) != OK || j.linearizability.keys.unexplained != 0 {
		t.Errorf("linearizability is %v: %+v", j.Status(Linearizability), j.First())
	}
	if j.view.requests.lowestIndex != 0 {
		t.Errorf("entry %d is still needed", j.view.requests.lowestIndex)
	}
}

// What a client asked for is known as long as an entry of it can be committed: of another attempt
// that is still under way, or that some log holds already.
func TestWhatIsCommittedLateIsKnown(t *testing.T) {
	for _, test := range []struct {
		name   string
		coming uint32 // deliveries, when the client hears
		early  bool   // the second entry is made before that
		fails  Set
	}{
		{"an attempt is under way", 1, false, 0},
		{"a log holds an entry", 0, true, 0},
		{"nothing more can come, and does", 0, false, SetOf(Validity)},
	} {
		late := func(s *story) { s.makes(n1, 1, 2, 4); s.appends(n1, 4, 1, "x") }
		records := tell(func(s *story) {
			s.starts(n1)
			s.leads(n1, 1)
			s.appends(n1, 1, 1, "")
			s.commits(1, n1)
			s.opensSession(1, 1, 2)
			s.returns(1, 1, 2, "open", record.OK)
			s.invokes(1, 2, "x", "k", 2, 1)
			s.admits(1, 2, 3, "x")
			if test.early {
				late(s)
			}
			s.returns(1, 2, 3, "x", record.OK)
			s.last().Count = test.coming
			s.invokes(1, 3, "y", "k", 2, 2)
			if !test.early {
				late(s)
			}
			s.commits(4, n1)
			s.does(4, "x", repeated)
		})
		var j Checker
		j.Reset(lemmas.With(StateMachineSafety)) // it applies only this
		j.Remember(0)
		observe(&j, records)
		if got := failedChecks(&j); got != test.fails {
			t.Errorf("%s: %+v", test.name, j.Violations())
		}
	}
}
