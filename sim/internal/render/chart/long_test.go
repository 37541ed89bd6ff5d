package chart

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

const goldenDir = "../../../../testdata/golden/"

// observeSynthetic feeds c a synthetic run that includes nearly every outcome. Each step has 10
// requests. A fault begins every second step, and the leader changes every tenth step.
func observeSynthetic(c *Chart, steps int, step vtime.Duration) {
	random := rand.New(rand.NewPCG(1, 2))
	servers := raft.Servers(5)
	for id := raft.ServerID(1); servers.Has(id); id++ {
		c.Observe(&record.Record{Kind: record.Started, Server: id, Event: 1})
	}
	var leader raft.ServerID
	for i := range steps {
		at := vtime.Time(i) * vtime.Time(step)
		within := func() vtime.Time { return at + vtime.Time(random.Int64N(int64(step))) }
		for client := range uint32(10) {
			r := record.Record{Client: client + 1, Operation: uint32(i + 1), At: at}
			r.Kind = record.Invoked
			c.Observe(&r)
			r.Kind, r.At, r.Outcome = record.Returned, within(), record.Outcome(1+random.IntN(7))
			c.Observe(&r)
		}
		fault := record.Record{Number: uint64(i/2 + 1), At: at, Verb: record.Partition, Text: "n1 n2 | n3"}
		fault.Kind = []record.Kind{record.FaultBegan, record.FaultEnded}[i%2]
		fault.Success = i%2 == 0
		c.Observe(&fault)
		if i%10 == 0 {
			c.Observe(&record.Record{Kind: record.BecameFollower, Server: leader, At: at})
			leader = raft.ServerID(1 + random.IntN(5))
			c.Observe(&record.Record{Kind: record.BecameLeader, Server: leader, At: within(), Term: raft.Term(i + 1)})
		}
	}
}

// TestPicturesOfLongRunsAreSmall checks that the charts of long runs are small enough to inline in
// a page.
func TestPicturesOfLongRunsAreSmall(t *testing.T) {
	for _, test := range []struct {
		steps int
		step  vtime.Duration
	}{{100, vtime.Millisecond}, {3600, vtime.Second}, {50_000, vtime.Second}} {
		var c Chart
		observeSynthetic(&c, test.steps, test.step)
		for _, p := range c.Pictures() {
			if len(p.SVG) > 400_000 {
				t.Errorf("%d steps: %s has %d bytes", test.steps, p.Name, len(p.SVG))
			}
		}
		c.Observe(&record.Record{Kind: record.Invoked, Client: 1, Action: record.Get, At: c.end})
		o := c.requests.through(c.end)
		if all := o.count[answered] + o.count[refused] + o.count[unknown]; all != 10*test.steps+1 ||
			len(o.latency) != o.count[answered] {
			t.Errorf("%v requests, want %d, and %d answers", o.count, 10*test.steps+1, len(o.latency))
		}
		if c.requests.through(c.end).count != o.count {
			t.Error("what is drawn twice is counted twice")
		}
	}
}

// TestGoldenPictures checks that the same records produce the same bytes on every machine.
func TestGoldenPictures(t *testing.T) {
	var b strings.Builder
	b.WriteString("# steps of a made-up run, a picture of it, hashes of the picture and of its numbers\n")
	for _, steps := range []int{0, 40, 4000} {
		var c Chart
		observeSynthetic(&c, steps, 70*vtime.Millisecond)
		for _, p := range c.Pictures() {
			fmt.Fprintf(&b, "%d %s %016x %016x\n", steps, p.Name, hash(p.SVG), hash(p.CSV))
			if steps == 40 && p.Name == "leaders" {
				compare(t, "leaders.svg", string(p.SVG))
			}
		}
	}
	compare(t, "pictures.txt", b.String())
}

func hash(data []byte) uint64 {
	h := fnv.New64a()
	h.Write(data)
	return h.Sum64()
}

func compare(t *testing.T, name, got string) {
	t.Helper()
	golden.File(t, goldenDir+name, got)
}

// TestFaultsLastUntilTheirEnd checks the start and end of each fault's span. A fault that only ends
// other faults, or that affects no server, gets no span.
func TestFaultsLastUntilTheirEnd(t *testing.T) {
	var c Chart
	for i, r := range []record.Record{
		{Kind: record.FaultBegan, Number: 1, Verb: record.Crash, Text: "crash", Success: true},
		{Kind: record.FaultBegan, Number: 2, Verb: record.Cut, Text: "cut", Success: true},
		{Kind: record.FaultBegan, Number: 3, Verb: record.Heal, Text: "heal", Success: true},
		{Kind: record.FaultEnded, Number: 2},
		{Kind: record.FaultBegan, Number: 4, Verb: record.Pause, Text: "pause"},
		{Kind: record.FaultBegan, Number: 5, Verb: record.Rot, Text: "rot", Success: true},
		{Kind: record.FaultBegan, Number: 6, Verb: record.Loss, Text: "loss", Success: true},
		{Kind: record.Healed},
		{Kind: record.FaultEnded, Number: 1},
	} {
		r.At = vtime.Time(i)
		c.Observe(&r)
	}
	var got []string
	for _, s := range c.faults.through(99) {
		got = append(got, fmt.Sprint(s.text, " ", int(s.from), "-", int(s.to)))
	}
	if want := []string{"crash 0-8", "cut 1-3", "rot 5-5", "loss 6-99"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
