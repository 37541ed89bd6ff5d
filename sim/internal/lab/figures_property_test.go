package lab

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// The properties in this file follow from what the figures mean. Unlike the oracle, they know none
// of the rules that exclude a wait.

func drawMillis(t *rapid.T, label string, from, to int) vtime.Duration {
	return vtime.Duration(rapid.IntRange(from, to).Draw(t, label)) * ms
}

// drawCluster chooses how three servers start, and whether their clients use sessions. It returns a
// function that runs them with further keys, and returns the records of the clients.
func drawCluster(t *rapid.T) func(keys string) (*scenario.Scenario, Result, []record.Record) {
	common := fmt.Sprintf("num_nodes = 3\nraft.first_leader = %q\nraft.election_timeout = %q\nworkload.retry = %q\n",
		rapid.SampledFrom([]string{"n1", "none"}).Draw(t, "first leader"),
		rapid.SampledFrom([]string{"150ms..300ms", "1s..2s"}).Draw(t, "election timeout"),
		rapid.SampledFrom([]string{"off", "50ms"}).Draw(t, "retry"))
	return func(keys string) (s *scenario.Scenario, r Result, records []record.Record) {
		s, err := scenario.Parse("drawn.toml", []byte(common+keys))
		if err != nil {
			t.Fatal(err)
		}
		r = new(Lab).Run(s, 1, func(r *record.Record) {
			if r.Client != 0 {
				records = append(records, *r)
				records[len(records)-1].Event = 0 // a fault is one more event
			}
		})
		return s, r, records
	}
}

func TestHarmlessCutShortensOutageByItsLength(t *testing.T) {
	compared := 0
	rapid.Check(t, func(t *rapid.T) {
		run := drawCluster(t)
		keys := fmt.Sprintf(`num_clients = %d
			duration = "5s"
			workload.timeout = "10s"
			workload.think_time = "200ms"
			workload.requests_per_client = 15
			[[fault]]
			at = "2500ms"
			do = %q
			nodes = ["n1", "n2", "n3"]
			for = "2s"
			`, rapid.IntRange(1, 2).Draw(t, "clients"),
			rapid.SampledFrom([]string{"pause", "stall_disk", "stall_store", "power_loss"}).Draw(t, "outage"))
		length := drawMillis(t, "length", 1, 300)
		_, without, before := run(keys)
		_, with, after := run(keys + fmt.Sprintf("[[fault]]\nat = %q\ndo = 'isolate'\nnode = 'c1'\nfor = %q",
			drawMillis(t, "cut", 2400, 4600), length))
		if !slices.Equal(before, after) {
			return // the cut has dropped a message, or sent the client elsewhere
		}
		compared++
		if with.Unavailable < without.Unavailable-length {
			t.Fatalf("a cut of %v shortens an outage of %v to %v", length, without.Unavailable, with.Unavailable)
		}
	})
	if compared == 0 {
		t.Error("every cut changed its run, so no runs were compared")
	}
}

func TestThroughputIsAtMostTheArrivalRate(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := fmt.Sprintf(`num_clients = 2
			duration = "3s"
			workload.arrivals = {dist = "poisson", rate = 20}
			workload.lanes_max = %d
			workload.requests_per_client = %d
			`, rapid.IntRange(1, 20).Draw(t, "lanes"), rapid.IntRange(2, 50).Draw(t, "requests"))
		if rapid.Bool().Draw(t, "has a fault") {
			keys += fmt.Sprintf("fault = [{at = %q, do = 'crash', nodes = ['n1', 'n2'], for = %q}]",
				drawMillis(t, "at", 0, 2000), drawMillis(t, "for", 1, 2000))
		}
		s, r, _ := drawCluster(t)(keys)
		var arrivals []vtime.Time
		for number := range s.Cluster.Clients {
			var c client.Client
			c.Reset(number+1, &s.Cluster.Client, r.Seed)
			for at := vtime.Time(0); ; c.Arrive(at) {
				gap, ok := c.Gap(at)
				if at = at.Add(gap); !ok || at >= vtime.Time(s.Cluster.Duration) {
					break
				}
				arrivals = append(arrivals, at)
			}
		}
		n := &r.Numbers
		span := slices.Max(arrivals).Sub(slices.Min(arrivals))
		if int64(n.Served)*int64(span) > int64(len(arrivals))*int64(n.Window) {
			t.Fatalf("%d requests were served in %v, but %d arrived in %v", n.Served, n.Window, len(arrivals), span)
		}
	})
}

func TestWritesWaitForAMajority(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from := drawMillis(t, "at", 0, 2500)
		length := drawMillis(t, "for", 1, 3000)
		keys := fmt.Sprintf("fault = [{at = %q, do = %q, nodes = ['n2', 'n3'], for = %q}]\n", from,
			rapid.SampledFrom([]string{"crash", "power_loss", "pause"}).Draw(t, "verb"), length)
		keys += "workload.timeout = '10s'\n"
		var due [4]vtime.Duration // by client
		for c := 1; c < len(due); c++ {
			due[c] = from + drawMillis(t, "due", 0, int(length/ms)-1)
			keys += fmt.Sprintf("[[workload.script]]\nat = %q\nclient = 'c%d'\nput = 'k'\nvalue = 'v'\n", due[c], c)
		}
		_, _, records := drawCluster(t)(keys)
		var began [len(due)]vtime.Time
		for _, r := range records {
			switch {
			case r.Action == record.OpenSession:
			case r.Kind == record.Invoked:
				began[r.Client] = metrics.DueAt(&r)
			case r.Kind == record.Returned && r.Outcome.Answered():
				if got, least := r.At.Sub(began[r.Client]), from+length-due[r.Client]; got < least {
					t.Fatalf("c%d has a latency of %v, but waited %v for a majority", r.Client, got, least)
				}
			}
		}
	})
}
