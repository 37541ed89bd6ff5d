package scenario

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"pgregory.net/rapid"

	"raftkv/sim/internal/encoding/toml"
)

// TestAnAssignmentHidesNoMistake checks that an invalid value in a file is reported with its
// position, even if an assignment replaces it. This applies to values that are invalid regardless
// of other keys.
func TestAnAssignmentHidesNoMistake(t *testing.T) {
	for _, test := range []struct{ data, set, at, mentions string }{
		{`num_nodes = "five"`, "num_nodes=5", "1:13", `num_nodes "five"`},
		{`num_nodes = five`, "num_nodes=5", "1:13", "num_nodes five"},
		{`num_nodes = 64`, "num_nodes=5", "1:13", "num_nodes 64"},
		{`seed = -1`, "seed=1", "1:8", "seed -1"},
		{"[raft]\nheartbeat = 50", "raft.heartbeat=50ms", "2:13", "heartbeat"},
		{"[network]\nlatency = 'x'", "network.latency={dist='exponential', mean='3ms'}", "2:11", `latency "x"`},
		{"[network]\nlatency = {dist = 'uniform', min = 1, max = '2s'}", "network.latency.min=1ms",
			"2:36", "latency.min"},
		{"[expect]\nmin_leader = 1", "expect={}", "2:1", `"min_leader" "min_leaders"`},
		{"num_nodes = 5\n[expect]\nmin_margin = 2", "num_nodes=3", "3:14", "min_margin 1 3"},
		{"[expect]\nmin_leaders = 3\nmax_leaders = 1", "expect={}", "3:15", "max_leaders 3"},
		{"expect = 5", "expect.min_leaders=1", "1:10", "[expect]"},
		{"[[fault]]\nat = '1s'\ndo = 'crash'\nnode = 5", "fault[0].node=n1", "4:8", "node n5"},
		{"[[fault]]\nat = '1s'\ndo = 'crash'", "fault=[]", "1:3", "fault[0] node"},
		{"[[fault]]\nat = '1s'\ndo = 'cut'\nlink = {from = 1, to = 'n2'}", "fault[0].link.from=n1",
			"4:16", "link.from n5"},
		{"[[network.link]]\nfrom = 1\nto = 'n2'\nloss = 1", "network.link[0].from=n1", "2:8", "from n5"},
		{"[[network.link]]\nbetween = 'n1'\nloss = 1", "network.link[0].between=['n1', 'n2']", "2:11", "between"},
		{"[network]\nlatency = {dist = 'empirical', file = 'none.csv'}", "network.latency=1ms",
			"2:39", "latency.file none.csv"},
	} {
		input := test.data + "\n-set " + test.set
		at := "f.toml:" + test.at
		_, err := read(t, test.data, test.set, "num_clients=1")
		checkMistake(t, input, err, at, test.mentions)

		_, both := read(t, test.data, test.set, "num_clients=x")
		got := mistakesOf(t, input, both)
		if !slices.Equal(positions(got), []string{at, "-set num_clients=x"}) || got[0].String() != err.Error() {
			t.Errorf("%s -set num_clients=x: got\n%v\nwant the same error, and one in the assignment", input, both)
		}
	}
}

// TestAnAssignmentMakesValuesFit checks that constraints between keys are validated after the
// assignments, so that an assignment can resolve a conflict or supply a missing key.
func TestAnAssignmentMakesValuesFit(t *testing.T) {
	const crash = "[[fault]]\nat = '1s'\ndo = 'crash'\n"
	for _, test := range []struct {
		data string
		sets []string
	}{
		{crash + "node = 'n7'", []string{"num_nodes=7", "fault[0].node=n1", "fault[0].node=leader"}},
		{crash, []string{"fault[0].node=n1"}},
		{"duration = '1m'\n[[fault]]\nat = '80s'\ndo = 'heal'", []string{"duration=90s", "fault[0].at=1s"}},
		{"raft.heartbeat = '200ms'", []string{"raft.heartbeat=20ms", "raft.election_timeout={min='1s', max='2s'}"}},
		{"raft.election_timeout = {min = '1s', max = '1ms'}", []string{"raft.election_timeout.max=2s"}},
		{"raft.election_timeout = {min = '1s'}", []string{"raft.election_timeout.max=2s"}},
		{"network.latency = {median = '1s', p99 = '2s'}", []string{"network.latency.dist=lognormal"}},
		{"heal = ['n1', 'n2']", []string{"num_nodes=3", "heal=all", "heal=['n1', 'n2', 'n3']"}},
		{"expect.check = 'agreement'", []string{"expect.result=fail"}},
		{"expect.min_leaders = 3\nexpect.max_leaders = 2", []string{"expect.max_leaders=4", "expect.min_leaders=1"}},
		{"regions.n1 = 'us'\n[[network.link]]\nbetween = ['us', 'eu']\nloss = 1", []string{"regions.n2=eu"}},
		{"[[workload.script]]\nat = '1s'\nclient = 'c4'\nget = 'x'", []string{"num_clients=4"}},
	} {
		if _, err := read(t, test.data); err == nil {
			t.Errorf("%s is no mistake", test.data)
		}
		for _, set := range test.sets {
			// An unrelated assignment makes no difference.
			if _, err := read(t, "description = 'a'\n"+test.data, set, "description=b"); err != nil {
				t.Errorf("%s, -set %s: %v", test.data, set, err)
			}
		}
	}
}

// TestReplacingALateFault checks that a fault after the default duration is valid even if an
// assignment replaces it. It then no longer extends the run.
func TestReplacingALateFault(t *testing.T) {
	const late = "fault = [{at = '90s', do = 'heal'}]\nnemesis.start = '80s'"
	for _, set := range []string{"fault=[{at = '85s', do = 'heal'}]", "nemesis={}"} {
		if _, err := read(t, late, set); err != nil {
			t.Errorf("-set %s: %v", set, err)
		}
	}
	if _, err := read(t, late, "fault=[]"); err == nil || !strings.Contains(err.Error(), "nemesis.start") {
		t.Errorf("-set fault=[]: got %v, want an error in nemesis.start", err)
	}
}

// replacements returns a valid assignment for every top-level key and table.
func replacements() (set []Assignment) {
	values := map[string]string{
		"num_nodes": "5", "num_clients": "3", "name": "a", "description": "a", "seed": "1", "duration": "60s",
		"settle": "auto", "heal": "all", "max_events": "10", "server": "[]", "fault": "[]", "message": "[]",
		"by_hand_after": "1", "by_hand_syncs": "false", "step": "[]",
	}
	for _, f := range schema {
		value, ok := values[f.Name]
		if !ok {
			value = "{}"
		}
		set = append(set, Assignment{Key: f.Name, Value: value, Said: "-set " + f.Name})
	}
	return set
}

// TestNoMistakeIsHidden checks that every error in testdata/scenario is still reported if
// assignments replace the whole file. The exceptions are values that other settings could make
// valid, for example by adding servers, clients, or regions. Each test case lists the positions of
// such values in its argument named "contextual".
func TestNoMistakeIsHidden(t *testing.T) {
	datadriven.Walk(t, "../../testdata/scenario", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.HasArg("set") {
				return d.Expected
			}
			var hidden, want []string
			d.MaybeScanArgs(t, "contextual", &want)
			_, err := Read(Input{Name: "dir/f.toml", Data: []byte(d.Input), Open: os.ReadFile, Set: replacements()})
			reported := strings.Split(fmt.Sprint(err), "\n")
			for line := range strings.SplitSeq(readInvalid(t, d).Error(), "\n") {
				if !slices.Contains(reported, line) {
					at, _, _ := strings.Cut(strings.TrimPrefix(line, "dir/f.toml:"), ": ")
					hidden = append(hidden, at)
				}
			}
			if !slices.Equal(hidden, want) {
				t.Errorf("%s: the errors at %q are hidden, want %q; got\n%v", d.Pos, hidden, want, err)
			}
			return d.Expected
		})
	})
}

// TestWhatIsHiddenIsRight checks that a valid file produces no errors when assignments replace its
// values. The replaced values are then validated without their context.
func TestWhatIsHiddenIsRight(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		set := rapid.SliceOfN(rapid.SampledFrom(replacements()), 1, 5).Draw(t, "set")
		text := anyScenario(t).text.String()
		read := parseState{}
		r := toml.Reader{Top: toml.FormOf(schema).Members, Into: &read}
		root := r.Open("f", []byte(text))
		r.CheckOverridden(root, set, func() { read.readDocument(&r, root) })
		if err := r.Err(); err != nil {
			t.Fatalf("%s\n%v", text, err)
		}
	})
}
