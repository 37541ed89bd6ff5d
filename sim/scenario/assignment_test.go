package scenario

import (
	"os"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

// read parses a scenario with assignments in the syntax of -set.
func read(t *testing.T, data string, set ...string) (Resolved, error) {
	t.Helper()
	in := Input{Name: "f.toml", Data: []byte(data), Open: os.ReadFile}
	for _, text := range set {
		a, err := ParseAssignment(text, "-set")
		if err != nil {
			t.Fatal(err)
		}
		in.Set = append(in.Set, a)
	}
	return Read(in)
}

const baseFile = `
num_nodes = 3
[network]
latency = {dist = "uniform", min = "1ms", max = "2ms"}
[[fault]]
at = "1s"
do = "crash"
node = "n1"
`

func TestSet(t *testing.T) {
	tests := []struct {
		set  string
		want func(s *Scenario)
	}{
		{"num_nodes=4", func(s *Scenario) { s.Cluster.Servers = 4 }},
		{" num_nodes = 4 ", func(s *Scenario) { s.Cluster.Servers = 4 }},
		{"name=other", func(s *Scenario) { s.Name = "other" }},
		{"name=a=b", func(s *Scenario) { s.Name = "a=b" }},
		{`description=a "b" \c`, func(s *Scenario) { s.Description = `a "b" \c` }},
		{`seed=0xff`, func(s *Scenario) { v := uint64(255); s.Seed = &v }},
		{"duration=90s", func(s *Scenario) { s.Cluster.Duration = 90 * vtime.Second }},
		{"raft.heartbeat=off", func(s *Scenario) { s.Cluster.Server.Heartbeat = 0 }},
		{"raft.heartbeat = '20ms'", func(s *Scenario) { s.Cluster.Server.Heartbeat = 20 * vtime.Millisecond }},
		{"raft.first_leader=none", func(s *Scenario) { s.Cluster.FirstLeader = raft.None }},
		{"storage.lose_unsynced=false", func(s *Scenario) { s.Cluster.Server.Disk.LoseUnsynced = false }},
		{"network.loss=1", func(s *Scenario) { s.Cluster.Network.Loss = random.One }},
		{"network.latency=5ms", func(s *Scenario) { s.Cluster.Network.Latency = random.Constantly(5 * ms) }},
		{`network.latency={dist = "exponential", mean = "5ms"}`, func(s *Scenario) {
			s.Cluster.Network.Latency = random.ExponentialOf(5 * ms)
		}},
		{"network.latency.max=3ms", func(s *Scenario) {
			s.Cluster.Network.Latency = random.UniformBetween(ms, 3*ms)
		}},
		// Assigning one member of a table that the file omits keeps the defaults of the other
		// members.
		{"raft.election_timeout.max=400ms", func(s *Scenario) {
			s.Cluster.Server.ElectionTimeout = random.UniformBetween(150*ms, 400*ms)
		}},
		{"workload.mix.get=9", func(s *Scenario) { s.Cluster.Client.Mix.Get = 9 }},
		{`workload.keys=["x"]`, func(s *Scenario) { s.Cluster.Client.Keys = []string{"x"} }},
		{"workload.keys[1]=x", func(s *Scenario) { s.Cluster.Client.Keys = []string{"a", "x", "c"} }},
		{"workload.keys[4]=z", func(s *Scenario) {
			s.Cluster.Client.Keys = []string{"a", "b", "c", "d", "z"}
		}},
		{"fault[0].at=2s", func(s *Scenario) { s.Cluster.Faults[0].At = vtime.Time(2 * vtime.Second) }},
		{"fault[0].node=leader", func(s *Scenario) {
			s.Cluster.Faults[0].Node = fault.Target{Kind: fault.Leader}
		}},
		{"fault[0].for=2s", func(s *Scenario) { s.Cluster.Faults[0].For = 2 * vtime.Second }},
		{"fault.0.for=2s", func(s *Scenario) { s.Cluster.Faults[0].For = 2 * vtime.Second }},
		{"fault=[]", func(s *Scenario) { s.Cluster.Faults = nil }},
		{"raft.reads=read_index", func(s *Scenario) { s.Cluster.Server.Reads = server.ReadIndex }},
		{"raft.reads=random", func(s *Scenario) { s.Cluster.Ranges.Reads = world.Range{Max: 2} }},
		{"checks.agreement=false", func(s *Scenario) { s.ChecksOff = []string{"agreement"} }},
		{"expect.max_leaders=2", func(s *Scenario) { s.Expect.MaxLeaders = 2 }},
	}
	for _, test := range tests {
		data := baseFile
		if strings.HasPrefix(test.set, "workload.keys[1") {
			data += "[workload]\nkeys = ['a', 'b', 'c']"
		}
		got, err := read(t, data, test.set)
		if err != nil {
			t.Errorf("%s: %v", test.set, err)
			continue
		}
		want, err := Parse("f.toml", []byte(data))
		if err != nil {
			t.Fatal(err)
		}
		test.want(want)
		if !same(got.Scenario, want) {
			t.Errorf("%s gives\n%+v, want\n%+v", test.set, got.Scenario, want)
		}
		if again, err := Parse("x", got.Explain()); err != nil || !same(again, want) {
			t.Errorf("%s is explained as\n%s%v", test.set, got.Explain(), err)
		}
	}
}

// TestLaterAssignmentsWin checks that assignments override the file and earlier assignments.
func TestLaterAssignmentsWin(t *testing.T) {
	got, err := read(t, "num_nodes = 1", "num_nodes=2", "raft.heartbeat=1ms", "num_nodes=3")
	if err != nil || got.Cluster.Servers != 3 || got.Cluster.Server.Heartbeat != vtime.Millisecond {
		t.Errorf("got %+v, %v", got.Scenario, err)
	}
}

func TestWrongAssignments(t *testing.T) {
	for _, test := range []struct{ set, mentions string }{
		{"num_nodes=64", "num_nodes 64 63"},
		{"num_nodes=five", `num_nodes "five" 63`},
		{"num_nodes=", `num_nodes "" 63`},
		{"network.los=1", `"los" "loss"`},
		{"network.quux=1", `"quux" latency link loss`},
		{"nodes=1", `"nodes" num_nodes`},
		{"network=1", "[network]"},
		{"num_nodes.x=1", "num_nodes 63"},
		{"fault[1].at=1s", "fault[1]"},
		{"network[0]=1", "network[0]"},
		{"fault[x].at=1s", `"fault[x].at"`},
		{"fault.at=1s", "fault[0].at"},
		{"workload.keys[9]=z", "workload.keys[9]"},
		{"workload.keys.x=1", `"x" count dist`},
		{"raft.pre_vote=5", `pre_vote false true "random"`},
		{"a..b=1", `"a..b"`},
		{"raft.heartbeat=1s", `heartbeat "1s" 150ms`},
		// An assignment that conflicts with a default is an error; the user must assign both keys.
		{"raft.election_timeout.min=400ms", `election_timeout.max "300ms" 400ms`},
	} {
		_, err := read(t, baseFile, test.set)
		checkMistake(t, test.set, err, "-set "+test.set, test.mentions)
	}
	for _, set := range []string{"fault[0].at=2s", "fault[0]={}", "fault[0].link.from=n1"} {
		_, err := read(t, "", set)
		checkMistake(t, set+" in an empty file", err, "-set "+set, "fault[0]")
	}
	for _, text := range []string{"", "=", "num_nodes", "=5"} {
		if a, err := ParseAssignment(text, "-set"); err == nil {
			t.Errorf("%q is %+v, want a mistake", text, a)
		}
	}
}

// TestMistakesOfFileAndAssignments checks that errors in the file come first, followed by errors in
// the assignments, in order.
func TestMistakesOfFileAndAssignments(t *testing.T) {
	const input = "num_nodes = 0, with two assignments"
	_, err := read(t, "\nnum_nodes = 0", "network.loss=2", "network.duplicate=3")
	want := []string{"f.toml:2:13", "-set network.loss=2", "-set network.duplicate=3"}
	if got := positions(mistakesOf(t, input, err)); !slices.Equal(got, want) {
		t.Errorf("errors at %q, want %q", got, want)
	}
	golden.Error(t, input, err)
}

// checkMalformedTOML checks that err is the error for an assignment whose value starts like TOML but is malformed.
func checkMalformedTOML(t *testing.T, set string, err error) {
	t.Helper()
	const reference = `description="x` // any string is a description, so nothing else can be wrong
	_, want := read(t, "", reference)
	if got := mistakesOf(t, set, err)[0].Text; got != mistakesOf(t, reference, want)[0].Text {
		t.Errorf("%.60s: got %q, want the same error as %v", set, got, want)
	}
}

// TestWhatBeginsAsTOMLIsNoText covers a TOML value that has lost its inner quotes to the shell. It
// must be reported as malformed, not treated as a string.
func TestWhatBeginsAsTOMLIsNoText(t *testing.T) {
	for _, set := range []string{
		"network.latency={dist=uniform,min=1ms,max=2ms}", "workload.keys=[a,b]", `name="x`,
		`description="""a`, "name='x",
	} {
		_, err := read(t, "", set)
		checkMistake(t, set, err, "-set "+set, "")
		checkMalformedTOML(t, set, err)
	}
}
