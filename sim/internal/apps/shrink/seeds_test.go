package shrink

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

func parsed(t *testing.T, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("test.toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// The bug of this scenario is its kind of reads, whose servers are chosen at random.
const staleReads = `num_nodes = 3
raft.reads = "stale"
network.latency = "1ms..40ms"
checks.exempt_stale_reads = false
workload = {keys = ["a"], requests_per_client = 20, think_time = "50ms"}
fault = [{at = "0.5s", do = "isolate", node = "n3", for = "2s"}]
`

func TestACaseFailsUntilItsBugIsFixed(t *testing.T) {
	for _, settle := range []string{"", `settle = "off"`} {
		for _, events := range []uint64{1, 30_000, 100_000, 300_000, DefaultEvents} {
			c, _ := Shrink(parsed(t, staleReads+settle), 2, Options{Events: events})
			text := string(c.TOML("a test", 100))
			s := parsed(t, text)
			fixed := parsed(t, strings.Replace(text, `"stale"`, `"log"`, 1))
			for seed := range uint64(20) {
				if s.Seed != nil {
					seed = *s.Seed
				}
				with := new(lab.Lab).Run(s, seed, nil)
				without := new(lab.Lab).Run(fixed, seed, nil)
				if with.Status != lab.Violated || without.Status != lab.Pass {
					t.Fatalf("seed %d: %v with the bug, %v without it:\n%s", seed, with.Status, without.Status, text)
				}
				if s.Seed != nil {
					break // the case has only this seed
				}
			}
		}
	}
}

// TestACaseIsItsFile has an open loop, whose gaps change with the number of clients.
func TestACaseIsItsFile(t *testing.T) {
	s := parsed(t, strings.Replace(staleReads, `think_time = "50ms"`, "arrivals.rate = 50", 1))
	c, _ := Shrink(s, 2, Options{Events: 1})
	h := newShrinker(s, Options{Events: DefaultEvents})
	h.first = c
	h.best = c
	h.seeds = 10
	h.seedEvents = DefaultEvents
	h.fewerClients()
	got := h.best.Scenario
	read := parsed(t, string(h.best.TOML("a test", 100)))
	if got.Cluster.Clients >= 3 || h.lab.Run(got, 1, nil).Hash != h.lab.Run(read, 1, nil).Hash {
		t.Errorf("want fewer clients, and the same run from the file:\n%s", got.Short())
	}
}

func TestALongScriptShrinksInFewEvents(t *testing.T) {
	var script strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&script, "{at = '%dms', client = 'c%d', write = 'k%d', value = 'v%d'},\n", 500+i*30, i%3+1, i%7, i)
	}
	c, _ := Shrink(parsed(t, `num_nodes = 3
		duration = "1h"
		message = [{link = {from = "n1", to = "c1"}, request = "append", nth = 1, do = "drop"}]
		workload.retry = "50ms"
		workload.sessions = false
		workload.script = [`+script.String()+`{at = "32s", client = "c1", append = "z", value = "a"}]`),
		1, Options{Events: 4_000_000})
	if c.Stopped || c.Scenario.Cluster.Requests() != 1 {
		t.Errorf("the search has stopped (%v) with %d requests", c.Stopped, c.Scenario.Cluster.Requests())
	}
}
