package generator

import (
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/space"
	"raftkv/sim/internal/testutil/schemakeys"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// sameName lists the keys within arrays of tables that have the name of a key of the cluster, but do not override it.
var sameName = map[string]bool{
	"server.tail network.tail": true, "network.link.tail storage.tail": true,
	"fault.drift clock.drift": true, "fault.count groups.count": true,
}

// unquote removes the differences between TOML's basic and literal strings.
var unquote = strings.NewReplacer(`"`, "", "'", "", `\\`, `\`).Replace

// TestNothingOverridesASetting sets each key that is generated, to a value that was generated for it. The key must keep
// that value, and no server, link, or fault may have a key of the same name.
func TestNothingOverridesASetting(t *testing.T) {
	const samples, samplesPerKey = 1500, 3
	values, seeds := map[string]string{}, map[string][]uint64{} // by key, and by the last element of a key
	free := newGenerator(t)
	for seed := range uint64(samples) {
		_, text := free.template.Generate(space.Seeded(seed))
		for key, value := range keysOf(text) {
			name := key[strings.LastIndex(key, ".")+1:]
			if strings.HasPrefix(key, "[[") && len(seeds[name]) < 4*samplesPerKey {
				seeds[name] = append(seeds[name], seed)
			} else if !strings.HasPrefix(key, "[[") && len(seeds[key]) < samplesPerKey {
				values[key], seeds[key] = value, append(seeds[key], seed)
			}
		}
	}
	tested := 0
	for _, key := range slices.Sorted(maps.Keys(values)) {
		g, err := New(scenario.Assignment{Key: key, Value: values[key]})
		if err != nil || key == "name" {
			continue // it needs another key
		}
		tested++
		name := key[strings.LastIndex(key, ".")+1:]
		for _, seed := range slices.Concat(seeds[key], seeds[name]) {
			_, text := g.template.Generate(space.Seeded(seed))
			keys := keysOf(text)
			if unquote(keys[key]) != unquote(values[key]) {
				t.Errorf("seed %d: %s = %s, want %s", seed, key, keys[key], values[key])
			}
			for other := range keys {
				inner, isInner := strings.CutPrefix(other, "[[")
				if isInner && strings.HasSuffix(inner, "."+name) && !sameName[inner+" "+key] {
					t.Errorf("seed %d: %s overrides %s", seed, inner, key)
				}
			}
		}
	}
	if tested < len(values)*3/4 {
		t.Errorf("only %d of %d keys can be set alone", tested, len(values))
	}
}

// keysOf returns the values in a generated file. The key of an array of tables begins with "[[".
func keysOf(text string) map[string]string {
	keys := map[string]string{}
	table := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if key, value, ok := strings.Cut(line, " = "); ok {
			keys[table+key] = value
		} else {
			table = strings.TrimSuffix(line, "]]") + "."
		}
	}
	return keys
}

// A run is a generated scenario with what its clients and faults have done.
type run struct {
	*scenario.Scenario
	requests []record.Operation
	faults   []record.Record
}

func everyRequest(holds func(o *record.Operation) bool) func(*run) bool {
	return func(r *run) bool {
		return !slices.ContainsFunc(r.requests, func(o record.Operation) bool { return !holds(&o) })
	}
}

func everyFault(holds func(r *record.Record) bool) func(*run) bool {
	return func(r *run) bool {
		return !slices.ContainsFunc(r.faults, func(f record.Record) bool { return !holds(&f) })
	}
}

// isUnscripted reports whether only the random workload decides when and where requests are sent.
func isUnscripted(r *run) bool {
	text := string(r.Short())
	return !strings.Contains(text, "challenge") && !strings.Contains(text, "[[step]]") &&
		len(r.Cluster.Client.Script) == 0
}

func isSteady(r *run) bool { return isUnscripted(r) && r.Cluster.Client.BurstPause == 0 }

// bindings holds a value for each key that describes all requests or faults, and what a run must then satisfy.
var bindings = map[string]func(*run) bool{
	"num_clients=2": everyRequest(func(o *record.Operation) bool { return o.Client <= 2 }),
	"workload.mix={put=1,get=1}": everyRequest(func(o *record.Operation) bool {
		return o.Action == record.Put || o.Action == record.Get
	}),
	`workload.keys=["p","q"]`: everyRequest(func(o *record.Operation) bool { return o.Key == "p" || o.Key == "q" }),
	"workload.value_size=30": everyRequest(func(o *record.Operation) bool {
		return !o.Action.SetsValue() || len(o.Value) == 30
	}),
	"workload.empty_values=1.0": everyRequest(func(o *record.Operation) bool { return o.Value == "" }),
	"workload.binary_values=0.0": everyRequest(func(o *record.Operation) bool {
		return strings.Trim(o.Value, "c0123456789-.") == "" || strings.HasSuffix(o.Value, ")") // abbreviated
	}),
	"workload.requests_per_client=2": func(r *run) bool {
		return r.Cluster.Requests() == 2*int(r.Cluster.Clients) && len(r.requests) <= r.Cluster.Requests()
	},
	`workload.script=[{at="1ms",client="c1",get="p"}]`: func(r *run) bool {
		return len(r.requests) <= 1 && everyRequest(func(o *record.Operation) bool { return o.Key == "p" })(r)
	},
	"workload.start=300ms": everyRequest(func(o *record.Operation) bool { return o.InvokedAt >= 300e6 }),
	"workload.stop=300ms":  isUnscripted,
	`workload.pool=[{name="p",num_clients=2,preload=true}]`: isUnscripted,

	"workload.think_time=20ms":                 isSteady,
	"workload.arrivals.rate=20":                isSteady,
	`workload.bursts={length="1s",pause="1s"}`: isUnscripted,
	"workload.route=discover": func(r *run) bool {
		return !strings.Contains(string(r.Short()), "via = ")
	},

	"nemesis.kinds={pause=1}":   everyFault(func(f *record.Record) bool { return f.Verb == record.Pause }),
	"nemesis.start=500ms":       everyFault(func(f *record.Record) bool { return f.At >= 500e6 }),
	"nemesis.stop=500ms":        func(r *run) bool { return len(r.Cluster.Faults) == 0 },
	"nemesis.max_down=minority": func(r *run) bool { return len(r.Cluster.Faults) == 0 },
}

// unconditional lists the other keys of these tables. Nothing can override them.
const unconditional = "workload.timeout workload.retry workload.give_up workload.sequence_base workload.lanes_max " +
	"workload.sessions workload.after_heal workload.preload workload.random_others " +
	"workload.finish_backlog workload.retry_max nemesis.every nemesis.lasts nemesis.swarm"

func TestSettingsBindRequestsAndFaults(t *testing.T) {
	known := strings.Join(slices.Collect(maps.Keys(bindings)), " ") + " " + unconditional
	for name := range schemakeys.All() {
		table, _, _ := strings.Cut(name, ".")
		isBound := (table == "workload" || table == "nemesis") && strings.Count(name, ".") == 1
		if isBound && !strings.Contains(known, name) {
			t.Errorf("add %s to bindings or to unconditional", name)
		}
	}
	seeds := unusualSeeds(t)
	l := lab.Lab{Blind: true, Unread: lab.Unread{Hash: true, Marks: true}}
	for setting, holds := range bindings {
		g := newGenerator(t, setting)
		for _, seed := range seeds {
			generated, text := g.template.Generate(space.Seeded(seed))
			r := run{Scenario: generated.Scenario}
			tail := record.NewTail(math.MaxInt)
			result := l.Run(r.Scenario, seed, func(next *record.Record) {
				tail.Observe(next)
				if next.Kind == record.FaultBegan {
					r.faults = append(r.faults, *next)
				}
			})
			r.requests = tail.Operations()
			if !holds(&r) || result.Status != lab.Pass {
				t.Errorf("%s, seed %d: the run does not follow the setting, or is %v:\n%s", setting, seed,
					result.Status, text)
				break
			}
		}
	}
}

// unusualSeeds returns a few seeds for each key of a request or a fault, which generate that key if nothing is set.
func unusualSeeds(t *testing.T) (seeds []uint64) {
	const samples, samplesPerKey = 1000, 1
	g := newGenerator(t)
	seen := map[string]int{}
	for seed := range uint64(samples) {
		_, text := g.template.Generate(space.Seeded(seed))
		isNew := false
		for key, value := range keysOf(text) {
			if key == "workload.route" || key == "[[step.do" {
				key += value
			}
			if strings.Contains(key, "workload.") || strings.HasPrefix(key, "[[step.do") || key == "[[message.do" {
				seen[key]++
				isNew = isNew || seen[key] <= samplesPerKey
			}
		}
		if isNew {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// TestCountsAreSeldomReduced checks that the choices for shrinking leave most scenarios their requests.
func TestCountsAreSeldomReduced(t *testing.T) {
	const samples, count = 1000, 100
	atMost, reduced := rapid.Custom(func(t *rapid.T) int { return (&source{t: t}).AtMost(count) }), 0
	for seed := range samples {
		if atMost.Example(seed) < count {
			reduced++
		}
	}
	if reduced == 0 || reduced > samples/20 {
		t.Errorf("%d of %d counts are reduced", reduced, samples)
	}
}

func TestLinearizableScenarios(t *testing.T) {
	isExempt := func(g *Generator, seed int) bool {
		text := example(g, seed).text
		return strings.Contains(text, `"stale"`) || strings.Contains(text, "force_new_cluster")
	}
	all := newGenerator(t)
	linearizable := newGenerator(t)
	stale := newGenerator(t, "raft.reads=stale")
	linearizable.Linearizable, stale.Linearizable = true, true
	exempt := 0
	for seed := range 400 {
		if !isExempt(all, seed) {
			continue
		}
		exempt++
		if isExempt(linearizable, seed) || !isExempt(stale, seed) {
			t.Errorf("seed %d: only the settings may ask for stale reads or a forced cluster", seed)
		}
	}
	if exempt == 0 {
		t.Error("no scenario has stale reads or a forced cluster")
	}
}
