package explore

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/text"
)

// writer writes a history as the steps of a scenario that goes on by hand.
type writer struct {
	strings.Builder
	scope   *Scope
	sent    []raft.Message // on their way at the beginning, and sent since
	arrived []int          // the places there of those that have
	down    raft.ServerSet

	snapshotting raft.ServerSet // servers between begin_snapshot and finish_snapshot
}

// scenarioOf returns a scenario in which the events of a history happen one after the other. It
// expects a check to fail, unless that is "".
func scenarioOf(scope *Scope, events []event, broken *Broken, check string) string {
	w := writer{scope: scope}
	m := cmp.Or(scope.moment, &moment{options: scope.options()})
	w.WriteString(marker.Header(marker.Explore, fmt.Sprintf(
		"# A shortest counterexample to %s.\n%s",
		broken.Rule, text.Comment(text.Width, "Violation: "+broken.Text+"."))))
	byHand := scope.SlowDisks || len(m.events) > 0
	w.WriteString("by_hand_may_end = true\n")
	if byHand {
		w.WriteString("by_hand_syncs = true\n")
	}
	if m.run != "" {
		w.sent, w.down = slices.Clone(m.messages), m.down
	}
	w.WriteString("step = [\n")
	all := slices.Concat(m.events, events)
	for i, e := range all {
		if i > 0 && i == len(m.events) {
			w.WriteString("  # The transcript ends here.\n")
		}
		w.beginSnapshots(all, i)
		w.event(&e)
		if byHand && !scope.SlowDisks && i >= len(m.events) && e.hasSynced() {
			w.step("sync", e.before.ID())
		}
	}
	w.WriteString("]\n" + cmp.Or(m.run, w.cluster(m.options)))
	if check != "" {
		fmt.Fprintf(&w, "\n[expect]\nresult = \"fail\"\ncheck = %q\n", check)
	}
	return w.String()
}

// cluster returns the scenario of servers that start, and to which nothing happens.
func (w *writer) cluster(o raft.Options) string {
	var b strings.Builder
	p, isGuest := guest.Named(w.scope.Protocol)
	fmt.Fprintf(&b, "protocol = %q\nnum_nodes = %d\nnum_clients = 0\n\n[raft]\n"+
		"first_leader = \"none\"\n", cmp.Or(p.Name, guest.Own), w.scope.everybody().Len())
	for _, c := range []struct {
		key   string
		value any
	}{
		{"batch_max", o.BatchMax}, {"inflight_max", o.InflightMax},
		{"inflight_bytes", o.InflightBytes}, {"proposals_max", o.ProposalsMax},
		{"pre_vote", o.PreVote}, {"check_quorum", o.CheckQuorum}, {"trailing_entries", "0"},
		{"snapshot_chunk", o.SnapshotChunk},
	} {
		if c.value != 0 && (!isGuest || p.CanFollow(c.key)) {
			fmt.Fprintf(&b, "%s = %v\n", c.key, c.value)
		}
	}
	if w.scope.Reads > 0 {
		b.WriteString("reads = \"read_index\"\n")
	}
	learners := w.scope.founders().Learners
	for id := learners.Next(raft.None); id != raft.None; id = learners.Next(id) {
		fmt.Fprintf(&b, "\n[[server]]\nname = \"%v\"\nlearner = true\n", id)
	}
	return b.String()
}

// step writes a step, with the keys that say more of it.
func (w *writer) step(do string, id raft.ServerID, more ...string) {
	fmt.Fprintf(w, "  {do = %q, node = \"%v\"%s},\n", do, id, strings.Join(more, ""))
}

// event writes the steps of an event.
func (w *writer) event(e *event) {
	id := e.before.ID()
	timer := func(name string) { w.step("timeout", id, fmt.Sprintf(", timer = %q", name)) }
	w.restart(id)
	switch e.act {
	case timeout:
		w.step("timeout", id)
	case silence:
		timer("minimum")
	case heartbeat:
		timer("heartbeat")
	case abort:
		timer("transfer")
	case leaseExpiry:
		timer("lease")
	case snapshot:
		if e.isPlainSnapshot() {
			w.step("snapshot", id)
		} else {
			w.step("finish_snapshot", id)
		}
	case persistFirst:
		w.step("sync_first", id, nthKey(e.number+1))
	case unreachable:
		w.step("unreachable", id, fmt.Sprintf(", to = \"%v\"", e.target))
	case crash:
		w.step("crash", id)
		w.step("restart", id)
	case transfer:
		w.step("transfer", id, fmt.Sprintf(", to = \"%v\"", e.target))
	case change:
		wanted := e.before.wants(w.scope.Changes[e.number])
		w.step("change", id, listOf("voters", wanted.Voters), listOf("learners", wanted.Learners))
	case 0:
		w.deliver(e.message)
	default:
		w.step(map[act]string{
			propose: "put", read: "get", persist: "sync", earlyTimeout: "early_timeout",
		}[e.act], id)
	}
	w.sent = append(w.sent, e.sent...)
}

// restart writes a restart if the server was down in the start state and has not run since.
func (w *writer) restart(id raft.ServerID) {
	if w.down.Has(id) {
		w.step("restart", id)
		w.down = w.down.Without(id)
	}
}

// beginSnapshots writes a begin_snapshot step if one must precede events[i]. A server must be told
// of a snapshot before it applies the snapshot's last entry.
func (w *writer) beginSnapshots(events []event, i int) {
	id := events[i].before.ID()
	if w.snapshotting.Has(id) {
		if events[i].act == snapshot {
			w.snapshotting = w.snapshotting.Without(id)
		}
		return
	}
	for j := i; j < len(events); j++ {
		next := &events[j]
		if next.before.ID() != id || next.act != snapshot && next.act != crash {
			continue
		}
		if next.act == crash || next.isPlainSnapshot() {
			return
		}
		index := next.snapshotIndex()
		if j == i || raft.Index(len(events[i].after.applied)) >= index {
			w.restart(id)
			w.step("begin_snapshot", id, fmt.Sprintf(", index = %d", index))
			if j > i {
				w.snapshotting = w.snapshotting.With(id)
			}
		}
		return
	}
}

// isPlainSnapshot reports whether a snapshot event covers all applied entries and has no pending
// writes before it, as the step "snapshot" requires.
func (e *event) isPlainSnapshot() bool {
	return !e.before.behind && e.snapshotIndex() == raft.Index(len(e.before.applied))
}

// nthKey returns the key nth of a step, or "" if n is the default.
func nthKey(n int) string {
	if n <= 1 {
		return ""
	}
	return fmt.Sprintf(", nth = %d", n)
}

// hasSynced reports whether the server's disk has written something by the end of the event.
func (e *event) hasSynced() bool {
	return e.act != persist && e.act != crash &&
		!bytes.Equal(e.before.disk.appendState(nil), e.after.disk.appendState(nil))
}

func listOf(key string, set raft.ServerSet) string {
	if set == 0 {
		return ""
	}
	return fmt.Sprintf(", %s = [\"%s\"]", key, strings.ReplaceAll(set.String(), " ", `", "`))
}

// deliver writes that a message arrives: the first that is as this one. If all of them have
// arrived, a copy of the last one does.
func (w *writer) deliver(m *raft.Message) {
	count, nth, place := 0, 0, 0
	for i := range w.sent {
		if one := &w.sent[i]; one.From != m.From || one.To != m.To || one.Type != m.Type {
			continue
		}
		if count++; bytes.Equal(w.sent[i].AppendState(nil), m.AppendState(nil)) {
			if nth, place = count, i; !slices.Contains(w.arrived, i) {
				break
			}
		}
	}
	w.arrived = append(w.arrived, place)
	more := fmt.Sprintf(", from = \"%v\", type = \"%v\"", m.From, m.Type)
	w.step("deliver", m.To, more, nthKey(nth))
}
