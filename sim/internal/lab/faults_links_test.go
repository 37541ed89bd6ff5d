package lab

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// In the following tests, a fault is active from 1s to 2s, and the message latency is 5ms.
const (
	faultBegins = vtime.Second
	faultEnds   = 2 * vtime.Second
	latency     = 5 * ms
)

// linkSelectors lists the ways to specify a fault's links, each with a predicate for the links that
// it selects.
var linkSelectors = []struct {
	text    string
	strikes func(from, to raft.ServerID) bool
}{
	{`link = {from = "n1", to = "n2"}`, func(from, to raft.ServerID) bool { return from == 1 && to == 2 }},
	{`link = {from = "n2", to = "n1"}`, func(from, to raft.ServerID) bool { return from == 2 && to == 1 }},
	{`link = {between = ["n1", "n3"]}`, func(from, to raft.ServerID) bool { return from+to == 4 && from != to }},
	{`node = "n2"`, func(from, to raft.ServerID) bool { return from == 2 || to == 2 }},
	{`nodes = ["n1", "n3"]`, func(from, to raft.ServerID) bool {
		return from == 1 || to == 1 || from == 3 || to == 3
	}},
}

// inForce reports whether the fault is active at the given time.
func inForce(at vtime.Time) bool { return at >= instant(faultBegins) && at < instant(faultEnds) }

// A linkVerb describes a link fault, the fraction of messages that it affects, and how to recognize
// an affected message.
type linkVerb struct {
	do       string
	rate     int // percent
	affected func(*sentMessage) bool
}

var linkVerbs = []linkVerb{
	{`"slow_link", by = "100ms"`, 100, (*sentMessage).late},
	{`"slow_link", rate = 0.25, by = "100ms"`, 25, (*sentMessage).late},
	{`"loss", rate = 0.2`, 20, func(l *sentMessage) bool {
		return l.lost == l.sent && l.cause == frozen.LostAtRandom && l.arrived == nil
	}},
	{`"duplicate", rate = 0.4`, 40, func(l *sentMessage) bool {
		return l.lost == 0 && slices.Equal(l.arrived, []vtime.Time{l.sent.Add(latency), l.sent.Add(latency)})
	}},
}

func (l *sentMessage) late() bool {
	return l.lost == 0 && slices.Equal(l.arrived, []vtime.Time{l.sent.Add(latency + 100*ms)})
}

// unaffected reports whether the message arrived as it would without a fault.
func (l *sentMessage) unaffected() bool {
	return l.lost == 0 && slices.Equal(l.arrived, []vtime.Time{l.sent.Add(latency)})
}

// ends lists the ways to end a link fault at 2s.
var ends = []string{`for = "1s"}`, `}, {at = "2s", do = "heal"}`}

// linkRuns runs several seeds with the fault and calls check for each message. It skips messages
// sent so late that the run may end before they arrive.
func linkRuns(t *testing.T, fault string, check func(seed uint64, l *sentMessage)) {
	t.Helper()
	for seed := range deeptest.Of[uint64](2, 6) {
		s := fixedTiming(t, 2, fault, "")
		for _, l := range recordRun(t, s, seed).messages() {
			if l.sent < instant(2800*ms) {
				check(seed, l)
			}
		}
	}
}

// TestLinkFault_AffectsConfiguredFractionOfMessages checks that a link fault delays, drops, or
// duplicates the specified fraction of messages on the selected links while it is active. All other
// messages must arrive once and on time.
func TestLinkFault_AffectsConfiguredFractionOfMessages(t *testing.T) {
	t.Parallel()
	for i, v := range linkVerbs {
		for j, shape := range linkSelectors {
			fault := fmt.Sprintf(`{at = "1s", do = %s, %s, %s`, v.do, shape.text, ends[(i+j)%2])
			total, hit := 0, 0
			linkRuns(t, fault, func(seed uint64, l *sentMessage) {
				exposed := shape.strikes(l.from, l.to) && inForce(l.sent)
				if exposed {
					total++
				}
				switch {
				case exposed && v.affected(l):
					hit++
				case (exposed && v.rate == 100) || !l.unaffected():
					t.Fatalf("%s, seed %d: got the message %+v, want it to be affected only as the fault specifies",
						fault, seed, l)
				}
			})
			if total < deeptest.Of(130, 400) {
				t.Errorf("%s: %d messages were exposed to the fault, want at least %d",
					fault, total, deeptest.Of(130, 400))
			}
			if want := total * v.rate / 100; !near(hit, want, total) {
				t.Errorf("%s: %d of %d messages were affected, want about %d", fault, hit, total, want)
			}
		}
	}
}

// near reports whether got, a number of successes in total trials, is close to want. The tolerance
// is at least six standard deviations.
func near(got, want, total int) bool {
	d := got - want
	return 4*d*d <= 36*total
}

// TestCut_DropsOnlyMessagesOnCutLinks checks that a cut link drops exactly the messages that are
// sent or would arrive while it is cut.
func TestCut_DropsOnlyMessagesOnCutLinks(t *testing.T) {
	parted := func(left, right raft.ServerSet) func(from, to raft.ServerID) bool {
		return func(from, to raft.ServerID) bool {
			return (left.Has(from) && right.Has(to)) || (right.Has(from) && left.Has(to))
		}
	}
	for i, test := range []struct {
		fault string
		cuts  func(from, to raft.ServerID) bool
	}{
		{`"isolate", node = "n2"`, linkSelectors[3].strikes},
		{`"isolate", nodes = ["n1", "n3"]`, linkSelectors[4].strikes},
		{`"cut", link = {from = "n1", to = "n2"}`, linkSelectors[0].strikes},
		{`"cut", link = {from = "n2", to = "n1"}`, linkSelectors[1].strikes},
		{`"cut", link = {between = ["n1", "n3"]}`, linkSelectors[2].strikes},
		{`"partition", groups = [["n1", "n2"]]`, parted(raft.SetOf(1, 2), raft.SetOf(3, 4, 5))},
		{`"partition", groups = [["n1", "n2", "n3"], ["n3", "n4", "n5"]]`,
			parted(raft.SetOf(1, 2), raft.SetOf(4, 5))},
		{`"partition", groups = [["n2", "n1"], ["n1", "n3"]]`, func(from, to raft.ServerID) bool {
			rest := raft.SetOf(4, 5)
			side := raft.SetOf(1, 2, 3)
			return parted(rest, side)(from, to) || (from+to == 5 && (from == 2 || from == 3))
		}},
	} {
		fault := fmt.Sprintf(`{at = "1s", do = %s, %s`, test.fault, ends[i%2])
		dropped := map[[2]raft.ServerID]bool{}
		linkRuns(t, fault, func(seed uint64, l *sentMessage) {
			inFlight := inForce(l.sent.Add(latency)) && !inForce(l.sent)
			switch {
			case !test.cuts(l.from, l.to) || (!inForce(l.sent) && !inFlight):
				if !l.unaffected() {
					t.Fatalf("%s, seed %d: got the message %+v, want it delivered once and on time", fault, seed, l)
				}
			case inFlight && l.lost != l.sent.Add(latency), !inFlight && l.lost != l.sent,
				l.cause != frozen.LostLinkCut, len(l.arrived) > 0:
				t.Fatalf("%s, seed %d: got the message %+v, want it dropped by the cut", fault, seed, l)
			default:
				dropped[[2]raft.ServerID{l.from, l.to}] = true
			}
		})
		if len(dropped) == 0 {
			t.Errorf("%s dropped no message", fault)
		}
	}
}

// TestClog_HoldsMessagesUntilItEnds checks that a clog, a fault that holds back the messages
// on a link, delivers those messages when it ends.
func TestClog_HoldsMessagesUntilItEnds(t *testing.T) {
	for i, shape := range linkSelectors {
		fault := fmt.Sprintf(`{at = "1s", do = "clog", %s, %s`, shape.text, ends[i%2])
		waited := 0
		linkRuns(t, fault, func(seed uint64, l *sentMessage) {
			want := l.sent.Add(latency)
			if shape.strikes(l.from, l.to) && inForce(want) {
				want = instant(faultEnds)
				waited++
			}
			if l.lost != 0 || !slices.Equal(l.arrived, []vtime.Time{want}) {
				t.Fatalf("%s, seed %d: got the message %+v, want it delivered once at %v", fault, seed, l, want)
			}
		})
		if waited < 200 {
			t.Errorf("%s: %d messages were held, want at least 200", fault, waited)
		}
	}
}

// TestUncloggedMessagesKeepTheirOrder checks that, when a clog ends, each link delivers its delayed
// messages in FIFO order.
func TestUncloggedMessagesKeepTheirOrder(t *testing.T) {
	s := fixedTiming(t, 2, `{at = "1s", do = "clog", node = "n2", for = "1s"}`, "")
	for seed := range uint64(10) {
		last := map[[2]raft.ServerID]uint64{}
		for _, r := range recordRun(t, s, seed).during(faultEnds, faultEnds+1) {
			link := [2]raft.ServerID{r.Server, r.Peer}
			if r.Kind != record.Delivered {
				continue
			}
			if r.Number <= last[link] {
				t.Fatalf("seed %d: message %d arrives after %d", seed, r.Number, last[link])
			}
			last[link] = r.Number
		}
		if last[[2]raft.ServerID{1, 2}] == 0 {
			t.Fatalf("seed %d: n1 sent nothing to n2", seed)
		}
	}
}

// TestHeal_EndsLinkFaultsButNotCrashes checks that heal ends all link faults but does not restart a
// crashed server.
func TestHeal_EndsLinkFaultsButNotCrashes(t *testing.T) {
	broken := []string{
		`"isolate", node = "n2"`, `"cut", link = {from = "n1", to = "n3"}`,
		`"partition", groups = [["n4"]]`, `"slow_link", node = "n1", by = "70ms"`,
		`"clog", node = "n5"`, `"loss", node = "n1", rate = 0.5`, `"duplicate", node = "n1", rate = 0.5`,
	}
	faults := `{at = "1s", do = ` + strings.Join(broken, `}, {at = "1s", do = `) + `},
		{at = "1s", do = "crash", node = "n2"}, {at = "2s", do = "heal"}`
	after, troubled := 0, 0
	linkRuns(t, faults, func(seed uint64, l *sentMessage) {
		switch {
		case l.to == 2 && l.sent >= instant(faultBegins):
			if len(l.arrived) > 0 {
				t.Fatalf("seed %d: the message %+v reached n2, want n2 to stay down", seed, l)
			}
		case l.sent >= instant(faultEnds) && !l.unaffected():
			t.Fatalf("seed %d: got the message %+v after healing, want it delivered once and on time", seed, l)
		case l.sent >= instant(faultEnds):
			after++
		case inForce(l.sent) && !l.unaffected():
			troubled++
		}
	})
	if least := deeptest.Of(160, 500); after < least || troubled < least {
		t.Errorf("%d messages were affected, and %d were sent after healing; want at least %d of each",
			troubled, after, least)
	}
}
