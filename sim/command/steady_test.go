package command

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/system/watchdog"
)

var (
	keyToRemove = regexp.MustCompile(`workload\.(\w+)`)
	keyToSet    = regexp.MustCompile(`(\w+) = ("[^"]*"|{[^}]*})`)
)

// followHint runs a scenario that hides an outage, and removes from its file the keys that the hint
// names. It returns the flags that set the hint's other keys.
func followHint(t *testing.T, file string) (flags string) {
	t.Helper()
	type caveat struct{ Kind, Text string }
	caveats := outputOf[struct{ Caveats []caveat }](t, exitUndecided, "run -seed 1 "+file).Caveats
	i := slices.IndexFunc(caveats, func(c caveat) bool { return c.Kind == "hidden outage" })
	if i < 0 {
		t.Fatalf("got the hints %v, want a hidden outage", caveats)
	}
	hint, text := caveats[i].Text, contents(t, file)
	for _, key := range keyToRemove.FindAllStringSubmatch(hint, -1) {
		pair := key[1] + ` = ("[^"]*"|{[^}]*}|\d+)`
		line := regexp.MustCompile(`workload\.` + pair + `|, ` + pair + `|` + pair + `, `)
		if !line.MatchString(text) {
			t.Fatalf("the hint names %s, which the file lacks: %s", key[0], hint)
		}
		text = line.ReplaceAllString(text, "")
	}
	mustWrite(t, file, text)
	for _, pair := range keyToSet.FindAllString(hint, -1) {
		flags += " -set workload." + strings.ReplaceAll(pair, " ", "")
	}
	return flags
}

func TestHiddenOutage_RemedyGivesAVerdict(t *testing.T) {
	inLimits(t)
	for _, name := range []string{
		"closed-p99", "late-count", "pause-gap", "slow-reject", "slow-syncs", "slow-unmet", "no-quorum", "stall",
		"steady/fail-bursts", "steady/fail-clients-isolated", "steady/fail-no-retries",
	} {
		t.Run(name, func(t *testing.T) {
			file := name + ".toml"
			expectCodes(t, verdictStep{exitViolation, "run -q -seed 1 " + file + followHint(t, file)})
		})
	}
}

// TestSteadyRequests_EveryReader runs a failover of 150ms to 400ms, which falls between two requests
// unless the row says otherwise.
func TestSteadyRequests_EveryReader(t *testing.T) {
	const (
		plan = threeServers + `fault = [{at = "3s", do = "restart", node = "leader", for = "2s"}]
			workload.retry = "50ms"
			`
		sparse = `workload.script = [{at = "500ms", client = "c1", get = "x"}, {at = "6s", client = "c1", get = "x"}]
			`
		seeds = 30
	)
	batch := fmt.Sprintf(" s.toml -seeds 1-%d ", seeds)
	// worstRun returns the highest exit code of a command for each seed.
	worstRun := func(format string) func(*testing.T) (int, string) {
		return func(*testing.T) (worst int, output string) {
			for seed := 1; seed <= seeds; seed++ {
				if code, stdout, stderr := typed(fmt.Sprintf(format, seed)); code > worst {
					worst, output = code, stdout+stderr
				}
			}
			return worst, output
		}
	}
	inTrial := func(function string) func(*testing.T) (int, string) {
		return func(t *testing.T) (int, string) {
			return verdictOfTrial(t, fmt.Sprintf("%s %d s.toml", function, seeds))
		}
	}
	readers := []struct {
		name    string
		verdict func(*testing.T) (code int, output string)
	}{
		{"run", worstRun("run s.toml -q -seed %[1]d -out saved/%[1]d")},
		{"replay", worstRun("replay saved/%d -q")},
		{"sweep", byCommand("sweep -keep 0" + batch)},
		{"merge", func(t *testing.T) (int, string) {
			typed("sweep -keep 0 -shard 1/2 -jsonl 1.jsonl" + batch)
			typed("sweep -keep 0 -shard 2/2 -jsonl 2.jsonl" + batch)
			return byCommand("merge -keep 0 1.jsonl 2.jsonl")(t)
		}},
		{"study", byCommand("study" + batch)},
		{"-against", func(t *testing.T) (int, string) {
			typed("study -o baseline.json" + batch)
			return byCommand("study -against baseline.json" + batch)(t)
		}},
		{"rehearse", byCommand("rehearse" + batch)},
		{"trial.Run", inTrial("run")},
		{"CheckCluster", inTrial("from")},
	}

	for _, row := range []struct {
		name, load, limit string
		code              int
		hidden            [2]int // the range of the number of seeds that hide a miss
	}{
		{"met", sparse, "2s", exitPass, [2]int{0, 0}},
		{"missed", "", "100ms", exitViolation, [2]int{0, 0}},
		{"hidden in every seed", sparse, "100ms", exitUndecided, [2]int{seeds, seeds}},
		{"hidden in a few", sparse, "250ms", exitUndecided, [2]int{1, seeds / 3}},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			mustWrite(t, "s.toml", plan+row.load+"expect.max_unavailable = '"+row.limit+"'")
			typed("sweep -keep 0 -jsonl all.jsonl" + batch)
			hidden := strings.Count(contents(t, "all.jsonl"), `"set_aside":true`)
			if hidden < row.hidden[0] || hidden > row.hidden[1] {
				t.Fatalf("%d seeds hide a miss, want %d to %d", hidden, row.hidden[0], row.hidden[1])
			}

			for _, reader := range readers {
				want := row.code
				if reader.name == "rehearse" && want == exitUndecided {
					want = exitViolation // its table shows the outage
				}
				code, output := reader.verdict(t)
				if code != want {
					t.Errorf("%s: got exit code %d, want %d\n%.1500s", reader.name, code, want, output)
				} else if code == exitUndecided && !mentions(output, "This load hides a miss") {
					t.Errorf("%s: got no hint\n%.1500s", reader.name, output)
				}
			}
		})
	}
}

// A fragileGuest is raftkv/raft, except that it calls fail once its log has 100 entries.
type fragileGuest struct {
	raft.Node
	fail func()
}

func (g *fragileGuest) View() guest.View           { return guest.ViewOf(&g.Node) }
func (g *fragileGuest) Holds(m *raft.Message) bool { return !g.Keeps(m.Promise()) }

func (g *fragileGuest) Step(in *raft.Input, out *raft.Output) {
	g.Node.Step(in, out)
	if g.LastIndex() >= 100 {
		g.fail()
	}
}

// registerFragile registers a [fragileGuest], and returns the count of its first server's starts.
func registerFragile(name string, fail func()) (starts *int) {
	starts = new(int)
	start := func(s *guest.Start, out *raft.Output) guest.Guest {
		g := &fragileGuest{fail: fail}
		g.Init(s.ID, s.Founders, s.Options, out)
		if s.Again {
			g.Restart(s.Disk, out)
		} else if s.ID == 1 {
			*starts++
		}
		return g
	}
	guest.Register(guest.Protocol{Name: name, Source: emptySource, Start: start, Repairs: true})
	return starts
}

// sparseLoad has about 30 requests, and its repetition has 200. Both meet its limit.
const sparseLoad = threeServers + `workload = {stop = "10s", think_time = "1s", retry = "50ms"}
fault = [{at = "2s", do = "crash", node = "follower", for = "1s"}]
expect.max_cost.p99 = "321ms"
`

// TestRepetition_ChangesNoOutput compares a run that is repeated with one whose limit is too
// generous for that.
func TestRepetition_ChangesNoOutput(t *testing.T) {
	starts := registerFragile("counted", func() {})
	saved := []string{"result.json", "scenario.toml", "trace.jsonl", "history.jsonl", "index.html"}
	wallTime := regexp.MustCompile(`"wall_ns":\d+`)
	for _, protocol := range []string{"raft", "counted"} {
		t.Run(protocol, func(t *testing.T) {
			run := func(limit string) (outputs map[string]string, runs int) {
				*starts = 0
				file := strings.Replace(sparseLoad, "321ms", limit, 1) + "protocol = '" + protocol + "'"
				checkSteps(t, file, verdictStep{exitPass, "run s.toml -seed 1 -q -out saved"})
				runs = *starts
				_, timeline, _ := typed("run s.toml -seed 1")
				outputs = map[string]string{"the timeline and the verdict": timeline}
				for _, name := range saved {
					outputs[name] = contents(t, "saved/"+name)
				}
				for name, text := range outputs {
					outputs[name] = wallTime.ReplaceAllString(strings.ReplaceAll(text, limit, "LIMIT"), "")
				}
				return outputs, runs
			}
			got, withRepetition := run("321ms")
			want, without := run("54.321s")
			if protocol == "counted" && withRepetition <= without {
				t.Errorf("got %d simulations, want more than the %d of a generous limit", withRepetition, without)
			}
			for name := range want {
				if got[name] != want[name] {
					t.Errorf("the repetition changes %s:\n%.3000s\nwant\n%.3000s", name, got[name], want[name])
				}
			}
		})
	}
}

func TestRepetition_FailureIsNoPass(t *testing.T) {
	defer func(limit time.Duration) { watchdog.Limit = limit }(watchdog.Limit)
	for _, test := range []struct {
		name  string
		fail  func()
		limit time.Duration // of the watchdog
		code  int           // with the hint's load
		shows string
	}{
		{"panics-under-load", func() { panic("the log is full") }, time.Hour, exitViolation, "the log is full"},
		{"hangs-under-load", func() { select {} }, 300 * time.Millisecond, exitUndecided, "did not return"},
	} {
		t.Run(test.name, func(t *testing.T) {
			watchdog.Limit = test.limit
			registerFragile(test.name, test.fail)
			checkSteps(t, sparseLoad+"protocol = '"+test.name+"'",
				verdictStep{exitPass, "run s.toml -q -seed 1 -set expect.max_cost.p99=1m"},
				verdictStep{exitUndecided, "sweep s.toml -seeds 1-2 -keep 0 -j 1 -jsonl runs.jsonl"})
			runs := contents(t, "runs.jsonl")
			if strings.Count(runs, `"reasons":["steady_failure"]`) != 2 || strings.Contains(runs, "set_aside") {
				t.Errorf("want two runs with the reason steady_failure, and none set aside; got\n%s", runs)
			}
			line := "run s.toml -q -seed 1" + followHint(t, "s.toml")
			if code, stdout, stderr := typed(line); code != test.code || !mentions(stdout, test.shows) {
				t.Errorf("sim %s: got exit code %d, want %d and %q\n%s%s",
					line, code, test.code, test.shows, stdout, stderr)
			}
		})
	}
}
