package network_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
)

const ms = vtime.Millisecond

// rareTail delays 1% of the messages by far more than any base latency in these tests.
var rareTail = random.LongTail{Rate: random.One / 100, By: random.UniformBetween(1e6, 2e6)}

func isSlow(d vtime.Duration) bool { return d >= 1e6 }

// TestTailLatency_DelaysMessagesAtConfiguredRate checks that a 1% tail slows about 100 of 10,000
// messages, within five standard deviations, and leaves the others unaffected.
func TestTailLatency_DelaysMessagesAtConfiguredRate(t *testing.T) {
	const count = 10_000
	for seed := uint64(1); seed <= 5; seed++ {
		link := network.Link{Latency: latency, Duplicate: random.One, Tail: rareTail}
		fates := send(newNetwork(network.Config{Link: link}, seed), count)
		link.Tail = random.LongTail{}
		plain := send(newNetwork(network.Config{Link: link}, seed), count)
		var slow [2]int
		both := 0
		for i, fate := range fates {
			for j := range 2 {
				more := fate.Delays()[j] - plain[i].Delays()[j]
				if isSlow(fate.Delays()[j]) {
					slow[j]++
				}
				if more != 0 && (more < 1e6 || more > 2e6) {
					t.Fatalf("message %d took %dns longer, want 0, or 1ms to 2ms", i+1, int64(more))
				}
			}
			if isSlow(fate.Delays()[0]) && isSlow(fate.Delays()[1]) {
				both++
			}
		}
		if !within(slow[0], [2]int{50, 150}) || !within(slow[1], [2]int{50, 150}) || both > 6 {
			t.Errorf("seed %d: got %v slow originals and duplicates of %d, and %d slow pairs; "+
				"want about 100 each and at most 6 pairs", seed, slow, count, both)
		}
	}
}

func TestTailLatency_FollowsDistribution(t *testing.T) {
	tail := random.LongTail{Rate: random.One, By: random.UniformBetween(10, 19)}
	config := network.Config{Link: network.Link{Tail: tail, Duplicate: random.One}}
	n := newNetwork(config, 1)
	var seen [4][20]int
	alike := 0
	for range 2000 {
		fate, _ := n.Send(1, 2, 0, 0)
		if fate.Delays()[0] == fate.Delays()[1] {
			alike++
		}
		seen[0][fate.Delays()[0]]++
		seen[1][fate.Delays()[1]]++
		seen[2][n.SendRequest(1, 2, 0, 0).Delays()[0]]++
		seen[3][n.SendResponse(2, 1, 0, 0).Delays()[0]]++
	}
	for i, counts := range seen {
		if slices.Max(counts[:10]) != 0 || slices.Min(counts[10:]) < 130 {
			t.Errorf("message kind %d: got counts %v of delays 0 to 19ns, want a uniform distribution over 10 to 19",
				i, counts)
		}
	}
	if alike > 270 { // expect one in ten, plus five standard deviations
		t.Errorf("%d of 2000 duplicates have the delay of their original, want at most 270", alike)
	}
}

// TestThroughputIsTheBandwidth checks that a saturated link transmits at its bandwidth regardless
// of message size, and that each direction has its own bandwidth.
func TestThroughputIsTheBandwidth(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		bandwidth := rapid.Uint64Range(1, 1e10).Draw(t, "bandwidth")
		link := network.Link{Bandwidth: bandwidth, Latency: random.Constantly(7)}
		n := newNetwork(network.Config{Link: link}, 1)
		var total, count uint64
		var last vtime.Time
		for range rapid.IntRange(1, 40).Draw(t, "messages") {
			bytes := rapid.Uint64Range(1, 1e5).Draw(t, "bytes")
			fate, _ := n.Send(1, 2, 0, bytes) // all sent at time 0
			total += bytes
			count++
			arrives := vtime.Time(0).Add(fate.Delays()[0])
			if arrives <= last {
				t.Fatalf("message arrives at %v, want after the previous one at %v", arrives, last)
			}
			last = arrives
		}
		// Apart from the latency of 7ns, the last message should arrive after total/bandwidth
		// seconds. Rounding adds less than 1ns per message.
		low := total * 1e9 / bandwidth
		if took := uint64(last) - 7; took < low || took > low+count {
			t.Fatalf("%d bytes at %d a second take %d ns, want %d", total, bandwidth, took, low)
		}
		if fate, _ := n.Send(2, 1, 0, 0); fate.Delays()[0] != 7 {
			t.Fatalf("got a delay of %v in the reverse direction, want 7ns", fate.Delays()[0])
		}
	})
}

// TestBandwidth_MessageWaitsOnlyWhileLinkIsBusy checks that a message does not wait if the link has
// transmitted all earlier messages.
func TestBandwidth_MessageWaitsOnlyWhileLinkIsBusy(t *testing.T) {
	link := network.Link{Bandwidth: 1000}
	n := newNetwork(network.Config{Link: link}, 1)
	for _, step := range []struct {
		at    vtime.Duration
		bytes uint64
		want  vtime.Duration // delay
	}{
		{0, 500, 500 * ms},
		{100 * ms, 100, 500 * ms}, // queued for 400ms
		{600 * ms, 0, 0},          // the link has just become idle
		{3000 * ms, 1, ms},        // the link has long been idle
		{3000 * ms, 1, 2 * ms},    // queued behind the previous message
		{3001 * ms, 2000, 2001 * ms},
		{3001 * ms, 1, 2002 * ms},
	} {
		fate, _ := n.Send(1, 2, vtime.Time(step.at), step.bytes)
		if fate.Delays()[0] != step.want {
			t.Errorf("%d bytes at %v take %v, want %v", step.bytes, step.at, fate.Delays()[0], step.want)
		}
	}
}

// TestBandwidth_IsUsedByLostMessagesButNotDuplicatesOrCuts checks that a lost message uses
// bandwidth. Duplicates and messages sent on a cut link use none.
func TestBandwidth_IsUsedByLostMessagesButNotDuplicatesOrCuts(t *testing.T) {
	for _, test := range []struct {
		name      string
		link      network.Link
		condition network.Condition
		want      vtime.Duration // delay of the second message
	}{
		{"a message", network.Link{}, network.Condition{}, 2000 * ms},
		{"one lost to a fault", network.Link{}, network.Condition{Loss: random.One}, 2000 * ms},
		{"a duplicated one", network.Link{Duplicate: random.One}, network.Condition{}, 2000 * ms},
		{"one cut", network.Link{}, network.Condition{Cut: true}, 1000 * ms},
	} {
		test.link.Bandwidth = 1
		n := newNetwork(network.Config{Link: test.link}, 1)
		setCondition(n, 1, 2, test.condition)
		n.Send(1, 2, 0, 1)
		n.SetConditions(nil)
		fate, _ := n.Send(1, 2, 0, 1)
		if fate.Delays()[0] != test.want {
			t.Errorf("%s: the next message takes %v, want %v", test.name, fate.Delays()[0], test.want)
		}
	}
}

// TestLossFreesNoBandwidth checks that with 50% loss, the remaining messages arrive at the same
// times as without loss.
func TestLossFreesNoBandwidth(t *testing.T) {
	link := network.Link{Bandwidth: 1000}
	whole := send(newNetwork(network.Config{Link: link}, 1), 100)
	link.Loss = half
	lost := 0
	for i, fate := range send(newNetwork(network.Config{Link: link}, 1), 100) {
		if fate.Copies == 0 {
			lost++
		} else if fate.Delays() != whole[i].Delays() {
			t.Fatalf("message %d takes %v, want %v as without loss", i+1, fate.Delays(), whole[i].Delays())
		}
	}
	if lost < 25 {
		t.Errorf("lost %d of 100 messages, want at least 25", lost)
	}
}

// TestDelaysDoNotOverflow checks that a message whose delays overflow arrives at Never rather than
// in the past.
func TestDelaysDoNotOverflow(t *testing.T) {
	long := random.Constantly(1 << 62)
	link := network.Link{
		Latency: long, Tail: random.LongTail{Rate: random.One, By: long}, Bandwidth: 1,
		Duplicate: random.One,
	}
	n := newNetwork(network.Config{Link: link}, 1)
	setCondition(n, 1, 2, network.Condition{Slow: random.LongTail{Rate: random.One, By: long}})
	for range 3 {
		fate, _ := n.Send(1, 2, 5, 1<<63)
		for _, delay := range fate.Delays() {
			if vtime.Time(5).Add(delay) != vtime.Never {
				t.Fatalf("got %+v, want arrival at Never", fate)
			}
		}
	}
}

// TestBandwidth_OverflowingTransmissionNeverArrives checks that a message whose transmission time
// overflows arrives at Never.
func TestBandwidth_OverflowingTransmissionNeverArrives(t *testing.T) {
	n := newNetwork(network.Config{Link: network.Link{Bandwidth: 1}}, 1)
	for range 2 {
		if fate, _ := n.Send(1, 2, 5, 1<<63); vtime.Time(5).Add(fate.Delays()[0]) != vtime.Never {
			t.Errorf("got %+v, want arrival at Never", fate)
		}
	}
}

// sentMessage is one message and the times at which it arrives.
type sentMessage struct {
	number   int
	arrivals []vtime.Time
}

// stream sends messages in one direction at random intervals, and returns those that arrive.
func stream(t *rapid.T, send func(now vtime.Time, bytes uint64) network.Fate) (all []sentMessage) {
	now := vtime.Time(0)
	for i := range rapid.IntRange(2, 60).Draw(t, "messages") {
		now = now.Add(vtime.Duration(rapid.IntRange(0, 3000).Draw(t, "later")))
		fate := send(now, rapid.Uint64Range(0, 2000).Draw(t, "bytes"))
		s := sentMessage{number: i}
		for j := range fate.Copies {
			s.arrivals = append(s.arrivals, now.Add(fate.Delays()[j]))
		}
		if fate.Copies > 0 {
			all = append(all, s)
		}
	}
	return all
}

// overtakes reports whether some message arrives before one that was sent earlier.
func overtakes(all []sentMessage) bool {
	var last vtime.Time
	for _, s := range all {
		if slices.Min(s.arrivals) < last {
			return true
		}
		last = max(last, slices.Max(s.arrivals))
	}
	return false
}

// TestFIFO_NeverReordersMessages checks that a FIFO link never reorders messages, even with loss,
// duplication, and delays. Other links do reorder them.
func TestFIFO_NeverReordersMessages(t *testing.T) {
	overtaken := map[bool]int{}
	rapid.Check(t, func(t *rapid.T) {
		link := network.Link{Latency: latency, Loss: tenth, Duplicate: tenth, Tail: rareTail}
		link.Tail.Rate = tenth
		link.FIFO = rapid.Bool().Draw(t, "fifo")
		link.Bandwidth = rapid.SampledFrom([]uint64{0, 1e9, 1e12}).Draw(t, "bandwidth")
		n := newNetwork(network.Config{Link: link}, rapid.Uint64().Draw(t, "seed"))
		setCondition(n, 1, 2, network.Condition{
			Duplicate: tenth, Slow: random.LongTail{Rate: tenth, By: latency},
		})
		senders := map[string]func(vtime.Time, uint64) network.Fate{
			"between servers": func(now vtime.Time, bytes uint64) network.Fate {
				fate, _ := n.Send(1, 2, now, bytes)
				return fate
			},
			"to a server":   func(at vtime.Time, b uint64) network.Fate { return n.SendRequest(1, 2, at, b) },
			"from a server": func(at vtime.Time, b uint64) network.Fate { return n.SendResponse(2, 1, at, b) },
		}
		direction := rapid.SampledFrom([]string{"between servers", "to a server", "from a server"}).
			Draw(t, "way")
		if overtakes(stream(t, senders[direction])) {
			overtaken[link.FIFO]++
		}
	})
	if overtaken[true] != 0 || (!testing.Short() && overtaken[false] < 20) {
		t.Errorf("got %d runs with reordering on FIFO links and %d on others, want 0 and at least 20",
			overtaken[true], overtaken[false])
	}
}

func TestFIFO_DelaysOnlyUntilPreviousArrival(t *testing.T) {
	link := network.Link{Latency: latency}
	plain := newNetwork(network.Config{Link: link}, 1)
	link.FIFO = true
	fifo := newNetwork(network.Config{Link: link}, 1)
	var last vtime.Time
	for i := range 1000 {
		now := vtime.Time(i * 2000)
		free, _ := plain.Send(1, 2, now, 0)
		got, _ := fifo.Send(1, 2, now, 0)
		last = max(last, now.Add(free.Delays()[0]))
		if arrives := now.Add(got.Delays()[0]); arrives != last {
			t.Fatalf("message %d arrives at %v, want %v", i+1, arrives, last)
		}
	}
}

// TestClientsHaveALinkToEachServerAndBack checks that each client has a separate link to and from
// each server.
func TestClientsHaveALinkToEachServerAndBack(t *testing.T) {
	link := network.Link{Bandwidth: 1}
	n := newNetwork(network.Config{Link: link}, 1)
	const second = vtime.Second
	for _, step := range []struct {
		what string
		fate network.Fate
		want vtime.Duration
	}{
		{"a request", n.SendRequest(1, 2, 0, 1), second},
		{"the next", n.SendRequest(1, 2, 0, 1), 2 * second},
		{"one to another server", n.SendRequest(1, 3, 0, 1), second},
		{"a response", n.SendResponse(2, 1, 0, 1), second},
		{"another client's request", n.SendRequest(2, 2, 0, 1), second},
		{"the last server's response to the last client", n.SendResponse(5, clients, 0, 1), second},
		{"the next response", n.SendResponse(2, 1, 0, 1), 2 * second},
	} {
		if step.fate.Delays()[0] != step.want {
			t.Errorf("%s takes %v, want %v", step.what, step.fate.Delays()[0], step.want)
		}
	}
}

// TestLatency_IsIndependentOfOtherLinkSettings checks that the base latency of the k'th message is
// independent of the link's other parameters.
func TestLatency_IsIndependentOfOtherLinkSettings(t *testing.T) {
	plain := send(newNetwork(lossy, 3), 500)
	more := lossy
	more.Tail = random.LongTail{Rate: half, By: random.Constantly(1e9)}
	more.Bandwidth = 1 << 40
	n := newNetwork(more, 3)
	setCondition(n, 1, 2, network.Condition{
		Loss: tenth, Duplicate: tenth, Slow: random.LongTail{Rate: half, By: random.Constantly(1e12)},
	})
	var lost, twice int
	for i, fate := range send(n, 500) {
		if (plain[i].Copies == 0 && fate.Copies != 0) || (plain[i].Copies > fate.Copies && fate.Copies != 0) {
			t.Fatalf("message %d: got %+v, want the fault to keep the loss or duplication of %+v",
				i+1, fate, plain[i])
		}
		if fate.Copies > 0 && fate.Delays()[0]%1e9 != plain[i].Delays()[0] {
			t.Fatalf("message %d takes %v, want the base latency of %v", i+1, fate.Delays(), plain[i].Delays())
		}
		if fate.Copies == 2 && plain[i].Copies == 2 && fate.Delays()[1]%1e9 != plain[i].Delays()[1] {
			t.Fatalf("duplicate %d takes %v, want the base latency of %v",
				i+1, fate.Delays(), plain[i].Delays())
		}
		if fate.Copies < plain[i].Copies {
			lost++
		} else if fate.Copies > plain[i].Copies {
			twice++
		}
	}
	if lost < 20 || twice < 20 {
		t.Errorf("the fault lost %d and duplicated %d of 500 messages, want at least 20 each", lost, twice)
	}
}

func TestNetwork_DoesNotAllocateWithAllFeatures(t *testing.T) {
	everything := lossy
	everything.Tail = rareTail
	everything.Bandwidth = 1e6
	everything.FIFO = true
	everything.Places = []network.Place{{Server: 1, Region: "us"}, {Client: 1, Region: "us"}}
	everything.Differences = []network.Difference{{From: network.End{Region: "us"},
		To: network.End{Server: 2}, Both: true, Loss: new(random.Ratio)}}
	n := newNetwork(everything, 1)
	conditions := []network.LinkCondition{{From: 1, To: 2}, {From: 2, To: 1}}
	if got := testing.AllocsPerRun(200, func() {
		n.Reset(everything, 1, members, clients)
		n.SetConditions(conditions)
		n.Send(1, 2, 0, 100)
		n.SendRequest(1, 2, 0, 100)
		n.SendResponse(2, 1, 0, 100)
	}); got != 0 {
		t.Errorf("a run on a used network allocates %v times, want 0", got)
	}
}

func BenchmarkSendWithEverything(b *testing.B) {
	everything := lossy
	everything.Tail = rareTail
	everything.Bandwidth = 1e9
	everything.FIFO = true
	n := newNetwork(everything, 1)
	setCondition(n, 1, 2, network.Condition{Loss: tenth, Slow: rareTail})
	b.ReportAllocs()
	for now := vtime.Time(0); b.Loop(); now += 1000 {
		n.Send(1, 2, now, 100)
	}
}

// TestClientsMessagesAreDuplicatedInSessions checks that client messages are duplicated at the
// link's rate if clients use sessions, and never otherwise.
func TestClientsMessagesAreDuplicatedInSessions(t *testing.T) {
	for _, sessions := range []bool{false, true} {
		n := newNetwork(network.Config{
			Link: network.Link{Latency: latency, Duplicate: half}, Sessions: sessions,
		}, 1)
		var fates []network.Fate
		for range 1000 {
			fates = append(fates, n.SendRequest(1, 2, 0, 0), n.SendResponse(2, 3, 0, 0))
		}
		copies := countCopies(fates)
		if !sessions && copies != [3]int{1: 2000} {
			t.Errorf("without sessions: got %v messages with 0, 1, and 2 copies, want 1 copy of each", copies)
		}
		if sessions && (copies[2] < 850 || copies[2] > 1150) {
			t.Errorf("with sessions: got %v messages with 0, 1, and 2 copies, want half duplicated", copies)
		}
		for _, fate := range fates {
			if fate.Copies == 2 && (fate.Delays()[1] < 1000 || fate.Delays()[1] > 9000) {
				t.Fatalf("a duplicate takes %v, want 1µs to 9µs", fate.Delays()[1])
			}
		}
	}
}

// TestLink_DropsMessagesQueuedLongerThanGiveUp checks that a link drops messages that would be
// queued for longer than GiveUp.
func TestLink_DropsMessagesQueuedLongerThanGiveUp(t *testing.T) {
	config := network.Config{Link: network.Link{Bandwidth: 1000}, GiveUp: vtime.Second}
	n := newNetwork(config, 1)
	arrived := 0
	for range 100 { // each takes 100ms to transmit
		fate, _ := n.Send(1, 2, 0, 100)
		arrived += fate.Copies
	}
	if arrived != 11 {
		t.Errorf("%d messages arrive, want 11", arrived)
	}
}
