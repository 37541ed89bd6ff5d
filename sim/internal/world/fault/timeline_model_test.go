package fault_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// timelineMachine compares a timeline with a naive model, which is a list of the active faults.
type timelineMachine struct {
	timeline *fault.Timeline
	faults   []fault.Fault
	ready    map[int]bool // the faults that TakeReady has returned
	begun    map[int]bool
	model    []activeFault
}

type activeFault struct {
	i       int
	targets raft.ServerSet
	since   vtime.Time
}

// onLinks lists the network faults, which a Heal fault ends.
var onLinks = []record.Verb{
	record.Partition, record.Isolate, record.Cut, record.SlowLink, record.Clog, record.Loss,
	record.Duplicate,
}

// starts lists the verbs that bring a server back up. They end the faults that keep the server
// down.
var starts = []record.Verb{record.Restart, record.Reinstall, record.ForceCluster}

func (m *timelineMachine) Begin(t *rapid.T) {
	i := rapid.IntRange(0, len(m.faults)-1).Draw(t, "fault")
	if m.begun[i] || (m.faults[i].After != "" && !m.ready[i]) {
		t.Skip("every fault begins once, in its turn")
	}
	m.begun[i] = true
	targets := raft.ServerSet(rapid.IntRange(1, 7).Draw(t, "struck")) << 1
	now := vtime.Time(len(m.begun))
	m.timeline.Begin(i, now, targets)
	do := m.faults[i].Do
	if m.faults[i].Lasts() {
		m.model = append(m.model, activeFault{i, targets, now})
	}
	for j := range m.model {
		switch other := m.faults[m.model[j].i].Do; {
		case slices.Contains(starts, do) && other.TakesDown(),
			do == record.Resume && other == record.Pause:
			m.model[j].targets &^= targets
		case do == record.Heal && slices.Contains(onLinks, other):
			m.model[j].targets = 0
		}
	}
	m.model = slices.DeleteFunc(m.model, func(f activeFault) bool { return f.targets == 0 })
}

func (m *timelineMachine) End(t *rapid.T) {
	i := rapid.IntRange(0, len(m.faults)-1).Draw(t, "fault")
	before := len(m.model)
	m.model = slices.DeleteFunc(m.model, func(f activeFault) bool { return f.i == i })
	if got, want := m.timeline.End(i), len(m.model) < before; got != want {
		t.Fatalf("End(%d) = %v, want %v", i, got, want)
	}
}

// Add appends a fault, as a nemesis does.
func (m *timelineMachine) Add(t *rapid.T) {
	if len(m.faults) > 60 {
		t.Skip("too many faults")
	}
	f := anyFault(t, len(m.faults))
	m.timeline.Add(f)
	m.faults = append(m.faults, f)
}

func (m *timelineMachine) Follow(t *rapid.T) {
	var want []int
	for i := range m.faults {
		after := m.faults[i].After
		if after == "" || m.ready[i] {
			continue
		}
		first := slices.IndexFunc(m.faults, func(f fault.Fault) bool { return f.Name == after })
		if first >= 0 && m.begun[first] && m.findActive(first) == nil {
			want = append(want, i)
		}
	}
	for _, i := range want {
		m.ready[i] = true
	}
	if got := m.timeline.TakeReady(); !slices.Equal(got, want) {
		t.Fatalf("TakeReady() = %v, want %v", got, want)
	}
}

func (m *timelineMachine) findActive(i int) *activeFault {
	for j := range m.model {
		if m.model[j].i == i {
			return &m.model[j]
		}
	}
	return nil
}

// Check compares the active faults and their targets with the model.
func (m *timelineMachine) Check(t *rapid.T) {
	held := map[record.Verb]raft.ServerSet{}
	ending := false
	for i := range m.faults {
		f := m.findActive(i)
		if m.timeline.IsActive(i) != (f != nil) {
			t.Fatalf("IsActive(%d) = %v, want %v", i, f == nil, f != nil)
		}
		if f == nil {
			continue
		}
		if m.timeline.Targets(i) != f.targets || m.timeline.Since(i) != f.since {
			t.Fatalf("fault %d: got targets %b since %v, want %+v",
				i, m.timeline.Targets(i), m.timeline.Since(i), *f)
		}
		held[m.faults[i].Do] |= f.targets
		expires := m.faults[i].For != 0 && m.faults[i].Do != record.Stall
		ending = ending || expires || m.faults[i].Do == record.TransferLeader
	}
	if m.timeline.HasExpiring() != ending || m.timeline.Len() != len(m.faults) {
		t.Fatalf("HasExpiring() = %v, Len() = %d, want %v and %d",
			m.timeline.HasExpiring(), m.timeline.Len(), ending, len(m.faults))
	}
	for _, verb := range record.Verbs() {
		if got := m.timeline.Affected(verb); got != held[verb] {
			t.Fatalf("Affected(%v) = %b, want %b", verb, got, held[verb])
		}
		for id := raft.ServerID(1); id <= 3; id++ {
			m.checkLast(t, verb, id)
		}
	}
	m.checkLinks(t)
}

// checkLast checks that Last returns the last matching fault in the list, regardless of when it
// began.
func (m *timelineMachine) checkLast(t *rapid.T, verb record.Verb, id raft.ServerID) {
	last := -1
	for _, f := range m.model {
		if m.faults[f.i].Do == verb && f.targets.Has(id) {
			last = max(last, f.i)
		}
	}
	got := m.timeline.Last(verb, id)
	if (got == nil) != (last < 0) || (got != nil && got != m.timeline.Fault(last)) {
		t.Fatalf("the last %v on %v is %v, want fault %d", verb, id, got, last)
	}
}

// checkLinks checks that OnLinks yields the network faults in list order, each with its links.
func (m *timelineMachine) checkLinks(t *rapid.T) {
	var want, got []string
	for i, f := range m.faults {
		now := m.findActive(i)
		if now == nil || !slices.Contains(onLinks, f.Do) {
			continue
		}
		var links fault.Links
		for from := raft.ServerID(1); from <= 3; from++ {
			for to := raft.ServerID(1); to <= 3; to++ {
				affected := now.targets.Has(from) || now.targets.Has(to)
				switch {
				case f.Do == record.Partition:
					affected = f.Groups[0].Has(from) != f.Groups[0].Has(to)
				case f.From != raft.None:
					affected = (from == f.From && to == f.To) || (f.Both && from == f.To && to == f.From)
				}
				if affected && from != to {
					links[from] = links[from].With(to)
				}
			}
		}
		want = append(want, fmt.Sprint(f.Name, " ", cutsText(&links)))
	}
	for f, links := range m.timeline.OnLinks(raft.Servers(3)) {
		got = append(got, fmt.Sprint(f.Name, " ", cutsText(links)))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("OnLinks() yields %q, want %q", got, want)
	}
}

// anyFault draws the i-th fault. It has a random verb, and may wait for a fault that is earlier or
// later in the list.
func anyFault(t *rapid.T, i int) fault.Fault {
	f := fault.Fault{
		Name: fmt.Sprint("fault ", i), Do: rapid.SampledFrom(record.Verbs()).Draw(t, "do"), Rate: random.One,
	}
	if rapid.IntRange(0, 3).Draw(t, "follows") == 0 {
		if after := rapid.IntRange(0, 20).Draw(t, "after"); after != i {
			f.After = fmt.Sprint("fault ", after)
		}
	}
	if f.Do.Lasts() {
		f.For = vtime.Duration(rapid.IntRange(0, 1).Draw(t, "for"))
	}
	switch shape := rapid.IntRange(0, 2).Draw(t, "shape"); {
	case f.Do == record.Partition:
		f.Groups = []raft.ServerSet{raft.ServerSet(rapid.IntRange(1, 7).Draw(t, "group")) << 1}
	case slices.Contains(onLinks, f.Do) && f.Do != record.Isolate && (shape > 0 || f.Do == record.Cut):
		f.From = raft.ServerID(rapid.IntRange(1, 3).Draw(t, "from"))
		f.To = f.From%3 + 1
		f.Both = shape == 1
	default:
		f.Node = fault.Target{Kind: fault.Random}
	}
	return f
}

func TestTheTimelineMatchesItsModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var faults []fault.Fault
		for i := range 30 {
			faults = append(faults, anyFault(t, i))
		}
		m := &timelineMachine{
			timeline: timelineOf(faults...), faults: slices.Clone(faults),
			ready: map[int]bool{}, begun: map[int]bool{},
		}
		actions := rapid.StateMachineActions(m)
		actions[""] = m.Check
		t.Repeat(actions)
	})
}
