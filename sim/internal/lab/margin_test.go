package lab

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
)

// TestMargin_NonNegativeExactlyWhenClusterHasLeader checks that the cluster ends with a leader if
// and only if its margin (the number of further failures that it tolerates) is at least 0. It tries
// random combinations of cut links and failed servers. All logs are equal and all disks work; see
// tracker.Servers.Margin for the other cases.
func TestMargin_NonNegativeExactlyWhenClusterHasLeader(t *testing.T) {
	t.Parallel()
	var l Lab
	seen := map[int]int{}
	for seed := range deeptest.Of[uint64](300, 3000) {
		rng := rand.New(rand.NewPCG(seed, 0))
		count := 2 + rng.IntN(5)
		text := fmt.Sprintf("num_nodes = %d\nduration = \"12s\"\nsettle = \"off\"\nnum_clients = 0\n", count)
		for from := 1; from <= count; from++ {
			if rng.IntN(5) == 0 {
				text += fmt.Sprintf("[[fault]]\nat = \"1s\"\ndo = %q\nnode = \"n%d\"\n",
					[]string{"crash", "pause", "isolate"}[rng.IntN(3)], from)
			}
			for to := 1; to < from; to++ {
				if rng.IntN(3) == 0 {
					text += "[[fault]]\nat = \"1s\"\ndo = \"cut\"\n" +
						fmt.Sprintf("link = {between = [\"n%d\", \"n%d\"]}\n", from, to)
				}
			}
		}
		r := l.Run(parse(t, "f", text), seed, nil)
		margins := r.Numbers.Margins
		gaps := r.Numbers.Leaderless
		last := margins[len(margins)-1]
		seen[last.More]++
		all, _ := r.Numbers.WithoutLeader()
		leads := len(gaps) == 0 || all < 9*vtime.Second
		if leads != (last.More >= 0) {
			t.Errorf("seed %d: a margin of %d, but without a leader for %v\n%s", seed, last.More, gaps, text)
		}
	}
	if seen[-1] < 20 || seen[0] < 20 {
		t.Errorf("got the runs per margin %v, want at least 20 each for -1 and 0", seen)
	}
}

// TestVerdict_ReportsFaultTolerance checks that a verdict reports fault tolerance only for runs
// with faults. The verdict must show how long each level of tolerance lasted.
func TestVerdict_ReportsFaultTolerance(t *testing.T) {
	crash := func(at, lasts, nodes string) string {
		return fmt.Sprintf("[[fault]]\nat = %q\ndo = \"crash\"\nnodes = [%s]\nfor = %q\n", at, nodes, lasts)
	}
	const (
		five = "num_nodes = 5\nduration = \"9s\"\n"
		slow = five + "workload = {requests_per_client = 150, think_time = \"50ms\", value_size = \"1KB\"}\n" +
			"network.bandwidth = \"50KB\"\n"
		stall = "num_nodes = 3\nworkload.think_time = \"1s\"\n" +
			"[[fault]]\nat = \"1s\"\ndo = \"stall_store\"\nfor = \"1s\"\n"
	)
	// Each case has a regular expression for the margins in order, as margin@second.
	for _, test := range []struct{ name, text, want string }{
		{"no faults", five, "2@0"},
		{"one is down", five + crash("1s", "2s", `"n1"`), "2@0 1@1 2@3"},
		{"two are down", five + crash("1s", "2s", `"n1", "n2"`), "2@0 0@1 2@3"},
		{"three are down", five + crash("1s", "3s", `"n1", "n2"`) + crash("2s", "1s", `"n3"`), "2@0 0@1 -1@2 0@3 2@4"},
		{"one is down twice", five + crash("1s", "1s", `"n1"`) + crash("3s", "1s", `"n2"`), "2@0 1@1 2@2 1@3 2@4"},
		// A server does not count while it is catching up or its state machine is stalled.
		{"slow catch-up", slow + crash("1s", "4s", `"n1"`) + crash("5s", "2s", `"n2"`),
			`2@0 1@1 0@5 1@(5\.[5-9]|6)\S* 2@7`},
		{"fast catch-up", five + crash("1s", "4s", `"n1"`) + crash("5s", "2s", `"n2"`), "2@0 1@1 2@7"},
		{"the leader stalls", stall + "node = \"leader\"", "1@0 -1@1 1@2"},
		{"a follower stalls", stall + "node = \"follower\"", "1@0 0@1 1@2"},
		{"a slow disk",
			"num_nodes = 3\n[[fault]]\nat = \"1s\"\ndo = \"slow_disk\"\nnode = \"n1\"\nby = \"1ms\"\nfor = \"1s\"\n",
			"1@0"},
	} {
		r := new(Lab).Run(parse(t, "f", test.text), 1, nil)
		var margins []string
		for _, m := range r.Numbers.Margins {
			margins = append(margins, fmt.Sprintf("%d@%.3g", m.More, float64(m.From)/float64(vtime.Second)))
		}
		got := strings.Join(margins, " ")
		if !regexp.MustCompile("^"+test.want+"$").MatchString(got) || (r.marginText() != "") != r.Struck.Has {
			t.Errorf("%s: got %s and %q, want %s", test.name, got, r.marginText(), test.want)
		}
		golden.Printf(t, "%s: %s\n\t%q", test.name, got, r.marginText())
	}
}

// TestMargin_PredictsTheEffectOfOneMoreCrash crashes n2 while n3 is slow. The cluster must stop for
// seconds if and only if it has no fault tolerance at that time in a run without the crash.
func TestMargin_PredictsTheEffectOfOneMoreCrash(t *testing.T) {
	const restart = `{at="2s",do="restart",node="n3",for="3s"},`
	for _, test := range []struct {
		name, faults   string
		second, margin int
	}{
		{"slow-follower.toml", "", 10, 0}, {"slow-disk.toml", "", 8, 0}, {"far-follower.toml", "", 8, 1},
		{"slow-restart.toml", restart, 9, 0}, {"slow-restart.toml", restart, 27, 1},
	} {
		margin := -1
		for _, m := range runFigure(t, test.name).Numbers.Margins {
			if m.From.Sub(0) <= vtime.Duration(test.second)*vtime.Second {
				margin = m.More
			}
		}
		crash := fmt.Sprintf(`fault=[%s{at="%ds",do="crash",node="n2",for="5s"}]`, test.faults, test.second)
		outage := runFigure(t, test.name, crash).Unavailable
		if margin != test.margin || (outage > 2*vtime.Second) != (test.margin == 0) {
			t.Errorf("%+v: got a margin of %d, and an outage of %v after the crash", test, margin, outage)
		}
	}
}

func TestMinMargin_IsUnmetOnlyIfALagExceedsEveryElectionTimeout(t *testing.T) {
	for _, test := range []struct {
		name string
		set  []string
		want Status
	}{
		{"slow-follower.toml", nil, Unmet}, {"slow-disk.toml", nil, Unmet}, {"far-follower.toml", nil, Pass},
		{"slow-follower.toml", []string{`server=[{name="n2",election_timeout="30s..40s"}]`}, Pass},
	} {
		if got := runFigure(t, test.name, test.set...).Status; got != test.want {
			t.Errorf("%s %v: got %v, want %v", test.name, test.set, got, test.want)
		}
	}
}

func TestTolerance_NamesAFollowerThatIsBehind(t *testing.T) {
	slowDisk, err := scenario.Load("../../../testdata/figures/slow-disk.toml")
	if err != nil {
		t.Fatal(err)
	}
	crash := parse(t, "crash", `fault = [{at = "1s", do = "crash", node = "n3", for = "1s"}]`)
	for s, want := range map[*scenario.Scenario]raft.ServerSet{slowDisk.Scenario: raft.SetOf(3), crash: 0} {
		r := new(Lab).Run(s, 1, nil)
		got := tracker.Behind(r.Numbers.Margins)
		if got != want || strings.Contains(r.marginText(), "n3") != want.Has(3) {
			t.Errorf("%s: got %v behind and the text %q, want %v", s.Name, got, r.marginText(), want)
		}
	}
}

func TestMinMargin_IsUnmetWhileADeafLeaderPreventsAnElection(t *testing.T) {
	const text = `num_nodes = 5
		raft.first_leader = "n1"
		workload = {stop = "4s", think_time = "50ms"}
		expect.min_margin = 1
		`
	for _, test := range []struct {
		link, checkQuorum string
		want              Status
	}{
		{`{from = "n%d", to = "n1"}`, "false", Unmet},
		{`{from = "n%d", to = "n1"}`, "true", Pass},
		{`{from = "n1", to = "n%d"}`, "false", Pass},
	} {
		keys := "raft.check_quorum = " + test.checkQuorum + "\nfault = ["
		for id := 2; id <= 5; id++ {
			keys += fmt.Sprintf(`{at = "1s", do = "cut", for = "2s", link = `+test.link+"},", id)
		}
		for seed := range uint64(5) {
			r := new(Lab).Run(parse(t, "deaf", text+keys+"]"), seed, nil)
			var lost vtime.Duration
			for from, to := range r.Numbers.Margins.At(-1, MeasuredUntil(&r)) {
				lost += to.Sub(from)
			}
			if r.Status != test.want || (lost == 2*vtime.Second) != (test.want == Unmet) {
				t.Errorf("%+v, seed %d: got %v, without a quorum for %v", test, seed, r.Status, lost)
			}
		}
	}
}
