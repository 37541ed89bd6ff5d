package explore

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// beat is the time between two events of a history when it is a scenario, in milliseconds. A
// message that arrives at the next event needs no more than the latency of all. A disk that writes
// at once takes next to nothing of it.
const beat = 100

// inFlight is a message of a history that has not arrived yet.
type inFlight struct {
	message raft.Message
	event   int // at which it was sent
	nth     int // of its type on its link
}

// writer writes a history as a scenario.
type writer struct {
	strings.Builder
	flying   []inFlight
	arrived  []inFlight // with the event at which they did
	nth      map[string]int
	commands int // and reads: each has a client of its own
	end      int // of the run: what is to begin later is left out
}

// finder ends the first line of each history.
const finder = ", found by sim explore"

// IsHistory reports whether a file begins as the scenarios of histories do.
func IsHistory(file []byte) bool {
	line, _, _ := bytes.Cut(file, []byte("\n"))
	return bytes.HasPrefix(line, []byte("# The shortest")) && bytes.Contains(line, []byte(finder))
}

// isTimed reports whether a scenario can say when each event of a history happens. It has no way to
// say when a server notices that its leader is silent, or a leader that it has no majority, nor how
// much a sync writes, nor which of two leaders hands over.
func isTimed(events []event) bool {
	return !slices.ContainsFunc(events, func(e event) bool {
		return e.act == silence || e.act == persistFirst || e.act == transfer ||
			e.act == timeout && e.before.Role == raft.Leader
	})
}

// every returns how often an act must happen by itself in a scenario: "off" if it does not occur.
func every(a act, events []event) string {
	for _, e := range events {
		switch {
		case e.act != a:
		case a == heartbeat:
			return `"1h"` // that is when the leader's clock jumps
		default:
			return fmt.Sprint(len(e.before.applied))
		}
	}
	return `"off"`
}

// Ending has the events after a history in its scenario, and the expected result.
type Ending struct {
	Then  int    // the server that stands for election afterwards, and is asked for something; or 0
	At    int    // the time at which the run ends, in milliseconds; 0: when all is over
	Check string // which check fails in the run, if it is to pass while that one does
}

// scenarioOf returns a scenario in which the events of a history happen one after the other.
func scenarioOf(scope *Scope, events []event, broken *Broken, end Ending) string {
	w := writer{nth: map[string]int{}, end: end.At}
	if w.end == 0 {
		w.end = beat*len(events) + beat/2
		if end.Then > 0 {
			w.end += 12 * beat
		}
	}
	for i := range events {
		w.event(i+1, &events[i])
		w.stall(i, events)
	}
	for _, m := range w.flying {
		if m.event < len(events) { // the others arrive after all this, if at all
			w.except(&m, `"drop"`)
		}
	}
	if endsEarly(events) {
		w.fault("heal", beat*len(events)+beat/4, "") // so that the run goes on until then
	}
	if then := raft.ServerID(end.Then); then != raft.None {
		w.stand(len(events)+2, then)
		w.request(len(events)+8, then, propose)
	}
	return w.head(scope, events, broken, end.Check) + w.String()
}

// head returns how the scenario begins.
func (w *writer) head(scope *Scope, events []event, broken *Broken, check string) string {
	protocol, sync := "", "0s"
	if scope.Protocol != "" {
		protocol = fmt.Sprintf("protocol = %q\n", scope.Protocol)
	}
	if scope.SlowDisks {
		sync = "2ms"
	}
	expected := "min_answered_ratio = 0\n" // few requests are made, and they need no answer
	if check != "" {
		expected = fmt.Sprintf("result = \"fail\"\ncheck = %q\n", check)
	}
	return fmt.Sprintf(`# The shortest history that breaks %s%s.
# %s.
%snum_nodes = %d
num_clients = %d
duration = "%dms"
settle = "off"

[raft]
%s
[network]
latency = "%dms"

[storage]
fsync = "%s"

[expect]
%s`, broken.Rule, finder, broken.Text, protocol, scope.Servers, w.commands, w.end,
		protocolOf(scope, events), beat, sync, expected)
}

// endsEarly reports whether a server stands for election when the clients may have all their
// answers. Nothing else keeps a run from ending there.
func endsEarly(events []event) bool {
	isAsked := func(e event) bool { return e.act == propose || e.act == read }
	asked := slices.IndexFunc(events, isAsked)
	return asked >= 0 && slices.ContainsFunc(events[asked:], func(e event) bool {
		return e.act == timeout
	})
}

// protocolOf returns the settings of the protocol, as far as it has them.
func protocolOf(scope *Scope, events []event) string {
	var b strings.Builder
	p, isGuest := guest.Named(scope.Protocol)
	for _, c := range []struct {
		key, value string
		isWorlds   bool // whatever the protocol
	}{
		{"heartbeat", every(heartbeat, events), true},
		{"election_timeout", `"off"`, true},
		{"first_leader", `"none"`, true},
		{"batch_max", fmt.Sprint(max(1, scope.Batch)), false},
		{"inflight_max", fmt.Sprint(max(1, scope.Inflight)), false},
		{"pre_vote", fmt.Sprint(scope.PreVote), false},
		{"check_quorum", fmt.Sprint(scope.CheckQuorum), false},
		{"snapshot_every", every(snapshot, events), false},
		{"trailing_entries", "0", false},
		{"reads", `"read_index"`, false},
	} {
		if !isGuest || c.isWorlds || p.CanFollow(strings.Trim(c.value, `"`)) || p.CanFollow(c.key) {
			fmt.Fprintf(&b, "%s = %s\n", c.key, c.value)
		}
	}
	return b.String()
}

// fault writes a fault that begins at a time, and the lines that say more of it.
func (w *writer) fault(do string, at int, more string) {
	if at < w.end {
		fmt.Fprintf(w, "\n[[fault]]\ndo = %q\nat = \"%dms\"\n%s", do, at, more)
	}
}

func on(id raft.ServerID) string { return fmt.Sprintf("node = \"%v\"\n", id) }

// stand has a server stand for election.
func (w *writer) stand(at int, id raft.ServerID) {
	w.fault("stand", at*beat, on(id))
}

// request has a client ask a server, so that the request is there in time.
func (w *writer) request(at int, id raft.ServerID, a act) {
	if at = (at - 1) * beat; at >= w.end {
		return
	}
	w.commands++
	request := `get = "x"`
	if a == propose {
		request = fmt.Sprintf("put = \"x\"\nvalue = \"x%d\"", w.commands)
	}
	fmt.Fprintf(w, `
[[workload.script]]
at = "%dms"
client = "c%d"
%s
via = "%v"
`, at, w.commands, request, id)
}

// event writes what makes an event happen at its time.
func (w *writer) event(at int, e *event) {
	switch id := e.before.ID(); e.act {
	case timeout:
		w.stand(at, id)
	case propose, read:
		w.request(at, id, e.act)
	case crash:
		w.fault("crash", at*beat, on(id)+"for = \"1ms\"\n")
	case heartbeat:
		w.fault("clock_jump", at*beat, on(id)+"jump = \"1h\"\n")
	case 0:
		w.arrive(at, e.message)
	}
	for _, m := range e.sent {
		link := fmt.Sprint(m.From, m.To, m.Type)
		w.nth[link]++
		w.flying = append(w.flying, inFlight{m, at, w.nth[link]})
	}
}

// stall has a disk write nothing from an event on, until the event at which it has written.
func (w *writer) stall(i int, events []event) {
	e := &events[i]
	if !e.after.behind || e.before.behind && e.act != persist {
		return
	}
	begin := (i+1)*beat + 1 // before the sync is done that has begun
	if e.act == persist && writesBefore(events[:i], e) > 1 {
		begin += 2 // the second write has a sync of its own, which comes after the first
	}
	end := (len(events) + 1) * beat
	for j := i + 1; j < len(events); j++ {
		if is := &events[j]; is.before.ID() != e.before.ID() {
			continue
		} else if is.act == persist {
			end = (j + 1) * beat
			break
		} else if is.act == crash {
			end = (j+1)*beat + 1
			break
		}
	}
	w.fault("stall_disk", begin, on(e.before.ID())+fmt.Sprintf("for = \"%dms\"\n", end-begin))
}

// writesBefore returns how often a server has written since its disk had everything.
func writesBefore(events []event, now *event) (count int) {
	for i := len(events) - 1; i >= 0; i-- {
		e := &events[i]
		if e.before.ID() != now.before.ID() {
			continue
		}
		if !bytes.Equal(e.before.written.appendState(nil), e.after.written.appendState(nil)) {
			count++
		}
		if !e.before.behind || e.act == persist {
			break
		}
	}
	return count
}

// arrive has a message arrive at an event: the first that is as this one. If all of them have
// arrived, a copy of one does.
func (w *writer) arrive(at int, m *raft.Message) {
	isIt := func(f inFlight) bool {
		return bytes.Equal(f.message.AppendState(nil), m.AppendState(nil))
	}
	if i := slices.IndexFunc(w.flying, isIt); i >= 0 {
		f := w.flying[i]
		w.flying = slices.Delete(w.flying, i, i+1)
		if late := at - f.event - 1; late > 0 {
			w.except(&f, fmt.Sprintf("\"delay\"\nby = \"%dms\"", late*beat))
		}
		f.event = at
		w.arrived = append(w.arrived, f)
	} else if i := slices.IndexFunc(w.arrived, isIt); i >= 0 {
		f := w.arrived[i]
		w.except(&f, fmt.Sprintf("\"copy\"\nby = \"%dms\"", (at-f.event)*beat))
	}
}

func (w *writer) except(f *inFlight, do string) {
	fmt.Fprintf(w, `
[[message]]
link = {from = "%v", to = "%v"}
type = "%v"
nth = %d
do = %s
`, f.message.From, f.message.To, f.message.Type, f.nth, do)
}
