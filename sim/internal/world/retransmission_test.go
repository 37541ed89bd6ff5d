package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

// retransmitDelay is the time from the loss of a message to its first retransmission in these
// tests.
const retransmitDelay = 200 * ms

func retransmits(c *Config) {
	c.Network.Link = network.Link{Latency: constantly(2 * ms), Retransmit: retransmitDelay}
}

type messageName struct {
	from, to raft.ServerID
	number   uint64
}

func nameOf(r *record.Record) messageName { return messageName{r.Server, r.Peer, r.Number} }

// arrivals returns the arrival time of each message. It fails if a message arrives twice.
func (s trace) arrivals(t *testing.T) map[messageName]vtime.Time {
	t.Helper()
	at := map[messageName]vtime.Time{}
	for _, r := range s.of(record.Delivered) {
		if _, twice := at[nameOf(&r)]; twice {
			t.Fatalf("got a second delivery, want one: %+v", r)
		}
		at[nameOf(&r)] = r.At
	}
	return at
}

// TestRetransmission_BacksOffExponentiallyDuringIsolation checks that retransmission backs off
// exponentially. With an initial delay r, a message lost at time s is retransmitted at the times s
// + r(2^k - 1). It arrives one latency after the first retransmission that follows the outage.
// Messages sent after the outage are not delayed.
func TestRetransmission_BacksOffExponentiallyDuringIsolation(t *testing.T) {
	const from, to, end = 500 * ms, 2100 * ms, 8 * vtime.Second
	records, _ := run(t, defaultWorld(retransmits, lasting(end), with(on(record.Isolate, 1, from, to-from))), 1)
	arrived := records.arrivals(t)
	late, overtaken := 0, 0
	for _, r := range records.of(record.Sent) {
		want := r.At.Add(2 * ms)
		if isolated := r.Server == 1 || r.Peer == 1; isolated && r.At < instant(to) && want >= instant(from) {
			lost := max(r.At, min(want, instant(from+2*ms))) // lost on arrival if it was already in flight
			if r.At < instant(from) {
				lost = want
			}
			wait := retransmitDelay
			for want = lost.Add(wait); want < instant(to); want = want.Add(wait) {
				wait *= 2
			}
			want = want.Add(2 * ms)
			late++
			if next, ok := arrived[messageName{r.Server, r.Peer, r.Number + 1}]; ok && next < want {
				overtaken++
			}
		}
		if got, ok := arrived[nameOf(&r)]; want < instant(end) && (!ok || got != want) {
			t.Fatalf("message %d from %v to %v, sent at %v, arrives at %v, want %v", r.Number, r.Server, r.Peer,
				r.At, got, want)
		}
	}
	if late < 50 || overtaken < 10 {
		t.Errorf("got %d delayed and %d reordered messages, want at least 50 and 10", late, overtaken)
	}
}

// TestRetransmission_TurnsRandomLossIntoDelay checks that each retransmission is lost
// independently. At a loss rate of 1/2, only one message in 2^16 is lost permanently.
func TestRetransmission_TurnsRandomLossIntoDelay(t *testing.T) {
	lossy := func(c *Config) { c.Network.Loss = random.One / 2 }
	records, _ := run(t, defaultWorld(retransmits, lossy, lasting(60*vtime.Second)), 1)
	arrived := records.arrivals(t)
	tries := map[vtime.Duration]int{}
	sent := 0
	for _, r := range records.of(record.Sent) {
		if r.At > instant(50*vtime.Second) {
			break
		}
		sent++
		tries[arrived[nameOf(&r)].Sub(r.At)]++
	}
	// The expected shares are 1/2, 1/4, and 1/8, within five standard deviations.
	for k, share := range []int{2, 4, 8} {
		took := 2*ms + retransmitDelay*(1<<k-1)
		if got, want := tries[took], sent/share; sent < 5000 || 100*(got-want) > 10*want || 100*(want-got) > 10*want {
			t.Errorf("%d of %d messages take %v, want about %d", got, sent, took, want)
		}
	}
}

// TestRetransmission_SkipsMessageDroppedByException checks that a message dropped by a
// [network.Exception] is not retransmitted.
func TestRetransmission_SkipsMessageDroppedByException(t *testing.T) {
	drop := func(c *Config) {
		c.Network.Exceptions = []network.Exception{{
			From: network.Party{Server: 1}, To: network.Party{Server: 2}, Nth: 3, Do: network.Drop,
		}}
	}
	records, _ := run(t, defaultWorld(retransmits, drop, lasting(3*vtime.Second)), 1)
	lost := records.of(record.Lost, record.Retransmitted)
	if len(lost) != 1 || nameOf(&lost[0]) != (messageName{1, 2, 3}) || lost[0].Bound != 0 {
		t.Errorf("got losses %+v, want only message 3 from n1 to n2, without retransmission", lost)
	}
}

// TestRetransmission_IsCanceledByCrash checks that a crash of the sender or the receiver cancels
// pending retransmissions, and that messages sent after the restart arrive.
func TestRetransmission_IsCanceledByCrash(t *testing.T) {
	const crash, restart, heals = 1000 * ms, 1100 * ms, 1500 * ms
	for _, crashes := range []raft.ServerID{1, 2} {
		cut := fault.Fault{Do: record.Cut, At: instant(500 * ms), For: heals - 500*ms, From: 1, To: 2, Both: true}
		config := defaultWorld(retransmits, lasting(5*vtime.Second),
			with(cut, on(record.Crash, crashes, crash, restart-crash)))
		config.Servers = 2
		records, _ := run(t, config, 1)
		arrived := records.arrivals(t)
		before := 0
		after := 0
		for _, r := range records.of(record.Sent) {
			_, came := arrived[nameOf(&r)]
			switch {
			case r.At < instant(500*ms) || r.At >= instant(heals):
			case r.At < instant(crash):
				before++
				if came {
					t.Fatalf("message sent before n%d crashed was delivered, want it lost: %+v", crashes, r)
				}
			case r.At >= instant(restart):
				after++
				if !came {
					t.Fatalf("message sent after n%d restarted was lost, want it delivered: %+v", crashes, r)
				}
			}
		}
		if before < 5 || after < 1 {
			t.Errorf("crash of n%d: got %d messages sent on the cut link before it and %d after, want at least 5 and 1",
				crashes, before, after)
		}
	}
}
