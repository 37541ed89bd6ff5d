package lab

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// zipfShare returns the probability of the hottest keys of the scenario ycsb.
func zipfShare(hottest int) float64 {
	var part, all float64
	for rank := 1; rank <= 1000; rank++ {
		all += math.Pow(float64(rank), -0.99)
		if rank == hottest {
			part = all
		}
	}
	return part / all
}

func TestHitRateAndHottestKeyAfterPreload(t *testing.T) {
	for preloaded, tolerance := range map[int]float64{1000: 0, 130: 0.02} {
		s := figureCase(t, "ycsb", "workload.mix={get=1}", "num_clients=200",
			fmt.Sprintf("workload.pool[0].keys={count=%d}", preloaded))
		hottest := 0.0
		r := new(Lab).Run(s.Scenario, 1, func(r *record.Record) {
			if r.Kind == record.Invoked && r.Action == record.Get && r.Key == "k1" {
				hottest++
			}
		})
		readers := r.jsonPools()[0]
		expectNear(t, "the hit rate", float64(readers.OK)/float64(readers.Due), zipfShare(preloaded), tolerance)
		expectNear(t, "the share of k1", hottest/float64(readers.Due), zipfShare(1), 0.06)
	}
}

func TestRampStepsAreMD1Queues(t *testing.T) {
	const service, seconds = 0.005, 400
	r := runFigure(t, "queue.toml", "num_clients=0", "workload.keys.count=10000", `workload.pool=[
		{name="low", num_clients=1, stop="400s", arrivals={rate=50}},
		{name="medium", num_clients=7, start="400s", stop="800s", arrivals={rate=110}},
		{name="inherited", num_clients=20, start="800s", stop="1200s"}]`)
	for i, rate := range []float64{50, 110, 140} {
		p := r.jsonPools()[i]
		wait := md1Wait(rate, service)
		expectNear(t, "the arrivals of "+p.Name, float64(p.Due), rate*seconds, 3/math.Sqrt(rate*seconds))
		expectNear(t, "the throughput of "+p.Name, float64(p.Rate)/1000, rate, 0.02)
		expectNear(t, "the p50 of "+p.Name, inSeconds(p.P50), service+quantileOf(wait, 0.5, 0.06), 0.03)
		expectNear(t, "the p99 of "+p.Name, inSeconds(p.P99), service+quantileOf(wait, 0.99, 0.06), 0.08)
	}
}

// TestUniformArrivalsBeginAtTheirRate expects one request of each client, on average.
func TestUniformArrivalsBeginAtTheirRate(t *testing.T) {
	s := recoveryCase(t, "timed", "num_clients=999", `workload.arrivals={rate=500,dist="uniform"}`)
	r := new(Lab).Run(s, 1, nil)
	expectNear(t, "the arrivals in 2s", float64(r.Numbers.Due), 1000, 3/math.Sqrt(1000))
}

func TestPreloadDoesNotMeetMinAnsweredRatio(t *testing.T) {
	const crash = `fault=[{at="2500ms",do="crash",nodes=["n1","n2","n3"]}]`
	for _, expect := range []string{"expect={}", "expect.min_answered_ratio=0.01", "expect.min_answered_ratio=0.9"} {
		if r := new(Lab).Run(recoveryCase(t, "timed", expect), 1, nil); r.Status != Pass {
			t.Errorf("%s, without faults: got %v, want a pass", expect, r.Status)
		}
		r := new(Lab).Run(recoveryCase(t, "timed", expect, crash, "workload.route=discover"), 1, nil)
		if r.Status != Unmet || r.Ops.OK == 0 {
			t.Errorf("%s: %v with %+v, want an unmet expectation despite the preload", expect, r.Status, r.Ops)
		}
	}
}

func TestPreloadWithoutAResponseIsUnmet(t *testing.T) {
	s := recoveryCase(t, "timed", `fault=[{at="0s",do="crash",nodes=["n1","n2"]}]`)
	if r := new(Lab).Run(s, 1, nil); r.Status != Unmet {
		t.Errorf("%v with %+v, want an unmet expectation", r.Status, r.Ops)
	}
}

func TestReadAndWriteLatency(t *testing.T) {
	n := runFigure(t, "ycsb", "raft.reads=lease", "num_clients=1", "storage.fsync=1ms").jsonNumbers()
	// A lease read takes one round trip of 4ms. A write takes two, and a sync.
	if n.Reads.P50 != 4*ms || n.Writes.P50 != 9*ms || n.Reads.Answers+n.Writes.Answers != n.Due {
		t.Errorf("got the reads %+v and writes %+v, want a p50 of 4ms and 9ms, and %d requests in all",
			n.Reads, n.Writes, n.Due)
	}
}

func TestBackgroundPoolIsNotMeasured(t *testing.T) {
	r := runFigure(t, "bulk-writers", `regions={n1="a",n2="a",n3="a",c1="a",c16="b"}`)
	if got, readers := r.Numbers, r.pools[0]; got.Latency != readers.Latency || got.Answered != readers.Answered {
		t.Errorf("the run has %+v, but its readers have %+v", got, readers)
	}
	if len(r.regions) != 2 || r.regions[0].Answered+r.regions[1].Answered != r.Numbers.Answered {
		t.Errorf("the regions are %+v, want those of the readers", r.regions)
	}
	alone := runFigure(t, "bulk-writers", "workload.pool[1].num_clients=0")
	if with, without := r.Numbers.Latency.P99, alone.Numbers.Latency.P99; with < 4*without {
		t.Errorf("got a p99 of %v with the writers, want at least 4 times the %v without", with, without)
	}
}

func TestRetriesSustainTheSpike(t *testing.T) {
	recovers := func(seed uint64, set ...string) (hasRecovered bool) {
		new(Lab).Run(figureCase(t, "spike", set...).Scenario, seed, func(r *record.Record) {
			isAnswer := r.Kind == record.Returned && r.Action != record.OpenSession && r.Outcome.Answered()
			hasRecovered = hasRecovered || (isAnswer && r.At.Sub(0) > 8*vtime.Second)
		})
		return hasRecovered
	}
	for seed := range uint64(3) {
		if recovers(seed) || !recovers(seed, "workload.retry=off", "workload.give_up=off") ||
			!recovers(seed, "workload.pool[0].num_clients=0") {
			t.Errorf("seed %d: want a lasting overload only with both the spike and retries", seed)
		}
	}
}

func TestMinAnsweredRatioCountsDueRequestsOfOpenLoops(t *testing.T) {
	const open, many = "workload.arrivals.rate=150", "workload.requests_per_client=1000"
	const outage = `fault=[{at="1s",do="crash",nodes=["n1","n2","n3"]}]`
	for _, test := range []struct {
		set  []string
		want Status
	}{
		{[]string{open, many}, Pass},
		{[]string{open, many, outage}, Unmet},
		{[]string{open, "workload.stop=end"}, Pass},
		{[]string{open, "workload.stop=end", outage}, Unmet},
		{[]string{many}, Unmet},
		{[]string{"workload.stop=end"}, Pass},
	} {
		s := figureCase(t, "default", append(test.set, "duration=2s", "expect.min_answered_ratio=0.9")...)
		for _, unread := range []Unread{{}, {Marks: true, Numbers: true}} {
			if r := (&Lab{Unread: unread}).Run(s.Scenario, 1, nil); r.Status != test.want {
				t.Errorf("%q with %+v: %v %q, want %v", test.set, unread, r.Status, r.Unmet, test.want)
			}
		}
	}
}

// TestEstimatedRequestsDoNotExcuseLiveness has loads whose estimate is far too high, because the
// disks and not the network limit them.
func TestEstimatedRequestsDoNotExcuseLiveness(t *testing.T) {
	for _, load := range []string{
		"workload.stop=1s", `workload={requests_per_client=5,pool=[{name="p",num_clients=3,stop="1s"}]}`,
	} {
		s := figureCase(t, "default", load, "network.latency=1us", "storage.fsync=10ms", "raft.batch_max=1",
			`fault=[{at="2s",do="crash",node="leader"}]`)
		if s.Cluster.Excuse().Why == "" {
			t.Fatalf("%s: the estimate is too low for this test", load)
		}
		var l Lab
		r := l.Run(s.Scenario, 1, nil)
		if e := l.world.Excuse(s.Cluster, l.world.Started()); e.Why != "" || Extended(&r) == 0 {
			t.Errorf("%s: got the excuse %q and an extension of %v, want no excuse and an extension",
				load, e.Why, Extended(&r))
		}
	}
}

// drawPools returns a scenario with timed loads, pools, and faults of servers and of a client.
func drawPools(t *rapid.T) string {
	oneOf := func(lines ...string) string { return rapid.SampledFrom(lines).Draw(t, "line") + "\n" }
	load := func() string {
		return oneOf("", "start = '300ms'") +
			oneOf("", "stop = '600ms'", "stop = 'end'", "requests_per_client = 20") +
			oneOf("", "think_time = '30ms'", "arrivals = {rate = 60}") +
			oneOf("", "mix = {get = 1, cas = 1, append = 1}")
	}
	text := "num_nodes = 3\nduration = '1s'\nexpect.min_answered_ratio = 0\n" +
		oneOf("num_clients = 0", "num_clients = 2") + oneOf("", "nemesis.every = '300ms'") +
		oneOf("", "fault = [{at = '400ms', do = 'pause', node = 'c1', for = '300ms'}]",
			"fault = [{at = '40ms', do = 'crash', node = 'c1', for = '700ms'}]") +
		"[workload]\n" + load() + oneOf("", "retry = '20ms'") + oneOf("", "after_heal = 5") +
		oneOf("", "bursts = {length = '100ms', pause = '100ms'}")
	for i := range rapid.IntRange(1, 3).Draw(t, "pools") {
		text += fmt.Sprintf("[[workload.pool]]\nname = 'p%d'\n", i) + oneOf("num_clients = 1", "num_clients = 3") +
			oneOf("", "keys = {count = 2}", "keys = {count = 11}") +
			oneOf(load(), "background = true\n"+load(), "preload = true")
	}
	return text
}

func TestRandomPools(t *testing.T) {
	checkScenarios(t, drawPools, func(t *rapid.T, s *scenario.Scenario, seed uint64) {
		var l Lab
		var sent []record.Record
		r := l.Run(s, seed, func(r *record.Record) {
			if r.Kind == record.Invoked && r.Action != record.OpenSession {
				sent = append(sent, *r)
			}
		})
		if o := r.omissions(); r.Status != Pass || AllAnswers(&r) != r.Ops.Answered() ||
			min(o.Refused, o.Unknown, o.Unfinished, r.Ops.Pending) < 0 {
			t.Fatalf("got %v (%v) with %+v and %+v, want a pass with consistent counts",
				r.Status, r.Violation, r.Ops, o)
		}
		if len(sent) > s.Cluster.Requests() {
			t.Fatalf("%d requests exceed the estimate of %d", len(sent), s.Cluster.Requests())
		}
		for load := range s.Cluster.Loads() {
			checkLoad(t, &l, load, sent)
		}
		saved, err := scenario.Parse("saved.toml", r.Record(s))
		if err != nil {
			t.Fatal(err)
		}
		if again := l.Run(saved, seed, nil); again.Hash != r.Hash || !reflect.DeepEqual(again.pools, r.pools) {
			t.Fatalf("the saved scenario has hash %v, want %v and the same pools:\n%s", again.Hash, r.Hash, r.Record(s))
		}
	})
}

// checkLoad checks that the requests of a load are due within its period, and that a preload repeats
// no key.
func checkLoad(t *rapid.T, l *Lab, load world.Load, sent []record.Record) {
	start := l.world.Tally(load).Busy.From
	stop := load.Config.Plan.Stop
	var keys []string
	for _, r := range sent {
		if !load.Has(r.Client) {
			continue
		}
		due := metrics.DueAt(&r)
		mayBeStartup := due <= l.world.Client(r.Client).FirstSent // which postpones the time due
		if due < start || (stop != 0 && due >= stop && !mayBeStartup) {
			t.Fatalf("a request of c%d is due at %v, want %v to %v", r.Client, due, start, stop)
		}
		if load.IsPreload && slices.Contains(keys, r.Key) {
			t.Fatalf("%s is preloaded twice", r.Key)
		}
		keys = append(keys, r.Key)
	}
}

func TestOnlyPoolHasTheFiguresOfItsRun(t *testing.T) {
	for _, set := range [][]string{
		nil,
		{"workload.retry=50ms"},
		{"workload.pool[0].start=3s"},
		{"workload.pool=[{name='web',num_clients=3,think_time='50ms',stop='4s'}]"},
		{"workload.script=[{at='100ms',client='c1',get='a'}]", "workload.pool[0].start=3s"},
		{"fault=[{at='3s',do='crash',nodes=['n1','n2']}]", "duration=5s"},
	} {
		r := runFigure(t, "pool-rate.toml", set...)
		n := &r.Numbers
		p := &r.pools[0]
		if p.Load.Window(MeasuredUntil(r)) != n.Window || p.Load.Served != n.Served || p.Latency != n.Latency ||
			p.Load.Sent+p.Load.Unsent != n.Due {
			t.Errorf("%q: the pool has %+v, but the run has %+v", set, p, n)
		}
	}
	expectNear(t, "throughput", throughputOf(runFigure(t, "pool-rate.toml")), 50, 0.01)
}
