package zoo

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/text"
)

// builtBug builds the bug of the zoo that has the given name.
func builtBug(t *testing.T, name string) Program {
	t.Helper()
	bugs, _ := loadZoo(t)
	return built(t, &bugs[slices.IndexFunc(bugs, func(b Bug) bool { return b.Name == name })])
}

// output checks the exit code of a command, and returns all that it has printed.
func (p Program) output(t *testing.T, code int, arguments ...string) string {
	t.Helper()
	command := p.command(t.Context(), arguments...)
	output, err := command.CombinedOutput()
	if command.ProcessState.ExitCode() != code {
		t.Fatalf("sim %v: got %v, want exit code %d:\n%s", arguments, err, code, output)
	}
	return string(output)
}

// A failingRun is the part of a run's JSON result that says which failure it has.
type failingRun struct {
	Seed      string
	Violation struct{ Check, Identity string }
	Saved     *lab.Comparison
}

func (p Program) failingRun(t *testing.T, arguments ...string) (run failingRun) {
	t.Helper()
	output, _ := p.command(t.Context(), append(arguments, "-json")...).Output()
	if err := json.Unmarshal(output, &run); err != nil || run.Violation.Check == "" {
		t.Fatalf("sim %v: want a violation, got the error %v and\n%s", arguments, err, output)
	}
	return run
}

// shortestRuns returns one run for each group of failures in a sweep of stress.
func (p Program) shortestRuns(t *testing.T) (runs []failingRun) {
	t.Helper()
	var report struct {
		Scenarios []struct {
			Groups []struct{ Shortest failingRun }
		}
	}
	output, _, err := p.sweep(t.Context(), "stress", "-seeds", "1-80")
	if err != nil || json.Unmarshal(output, &report) != nil {
		t.Fatalf("sweep: %v\n%s", err, output)
	}
	for _, group := range report.Scenarios[0].Groups {
		runs = append(runs, group.Shortest)
	}
	return runs
}

// Each invariant fails after many kinds of record, with different data. Both panics have the same message.
func TestEachBugIsOneFailure(t *testing.T) {
	helper := insertAfter("raft/accessors.go", "package raft", `func assert(ok bool) { if !ok { panic("false") } }`)
	invariant := func(code string) Change {
		return insertAfter("raft/invariants.go", "func checkState(n *Node) error {", code)
	}
	remaining := []Change{
		helper,
		invariant(`if n.log.lastIndex() > n.commitIndex+14 {
			return fmt.Errorf("a %v lags behind %v", n.role, n.leader)
		}`),
		insertAfter("raft/election.go", "\tn.role = Leader", "assert(n.CurrentTerm < 7)"),
	}
	fixed := []Change{
		invariant(`if n.membership.IsJoint() { return fmt.Errorf("a %v uses %v", n.role, n.membership) }`),
		insertAfter("raft/append.go", "\tn.log.truncate(index)", "assert(index < 6)"),
	}
	before := builtAlone(t, slices.Concat(remaining, fixed)...)
	after := builtAlone(t, remaining...)
	runs := before.shortestRuns(t)
	if len(runs) != 4 {
		t.Fatalf("got %d groups, want 4: %+v", len(runs), runs)
	}
	for _, run := range runs {
		isFixed := regexp.MustCompile(`uses|truncateAfter`).MatchString(run.Violation.Identity)
		dir := t.TempDir()
		saved := filepath.Join(dir, "run")
		shrunk := filepath.Join(dir, "case.toml")
		before.output(t, 1, "stress@"+run.Seed, "-q", "-out", saved)
		before.output(t, 0, "shrink", saved, "-q", "-events", "20000", "-o", shrunk)
		if got := before.failingRun(t, "run", shrunk); got.Violation != run.Violation {
			t.Errorf("the case of %+v has %+v", run.Violation, got.Violation)
		}
		for _, file := range []string{saved, shrunk} {
			output, _ := after.command(t.Context(), "replay", file, "-q").Output()
			said := strings.ToLower(strings.Join(strings.Fields(string(output)), " "))
			isViolated := strings.HasPrefix(said, "violation")
			if (isFixed && strings.Contains(said, "still fails")) ||
				strings.Contains(said, "another bug") != (isFixed && isViolated) || (!isFixed && !isViolated) {
				t.Errorf("%+v is fixed: %v, but replay prints\n%s", run.Violation, isFixed, output)
			}
		}
	}
}

func TestStep_IsOfTheAccusedServerIfAllRestart(t *testing.T) {
	const restartTogether = `num_nodes = 3
num_clients = 1
duration = "1s"
raft.snapshot_every = 4
fault = [{at = "800ms", do = "crash", nodes = ["n1", "n2", "n3"]}]
[workload]
requests_per_client = 40
think_time = "30ms"
retry = "50ms"
mix = {write = 1, get = 3}
keys = {count = 1}`
	file := filepath.Join(t.TempDir(), "restart.toml")
	if err := os.WriteFile(file, []byte(restartTogether), 0o666); err != nil {
		t.Fatal(err)
	}
	servers := regexp.MustCompile(`(?s)\n  violation .*?event \d+:\s+(n\d).*\n  step +(n\d), in this step: restarts`)
	for _, bug := range []string{"vote-lost-at-restart", "term-lost-at-restart", "sessions-not-in-snapshot"} {
		output := builtBug(t, bug).output(t, 1, file+"@1", "-q")
		if m := servers.FindStringSubmatch(output); m == nil || m[1] != m[2] {
			t.Errorf("%s: want the restart of the accused server in\n%s", bug, output)
		}
	}
}

// suggestions returns the arguments of each command that output suggests.
func (p Program) suggestions(output string) (commands [][]string) {
	command := regexp.MustCompile(`(?m)(?:^sim|` + regexp.QuoteMeta(text.ShellQuote(p.path())) + `) (.*)`)
	for _, m := range command.FindAllStringSubmatch(output, -1) {
		arguments, _ := text.ShellSplit(m[1])
		commands = append(commands, arguments)
	}
	return commands
}

// TestSuggestedCommands runs each command that a failure, a sweep, shrink, and cause suggest. In these runs, the
// bugs violate only an invariant, so shrink suggests a run with their consequences.
func TestSuggestedCommands(t *testing.T) {
	for bug, seed := range map[string]string{"read-before-own-commit": "29", "term-lost-at-restart": "3"} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			p := builtBug(t, bug)
			want := p.failingRun(t, "stress@"+seed, "-out", "saved")
			for _, name := range []string{"stress", filepath.Join("saved", "scenario.toml")} {
				run := name + "@" + seed
				for _, c := range []struct {
					output   string
					commands int
				}{
					{p.output(t, 1, run, "-q"), 3},
					{p.output(t, 1, "sweep", name, "-seeds", seed, "-keep", "0"), 3},
					{p.output(t, 0, "cause", run, "-events", "3000", "-o", "why.toml"), 1},
				} {
					commands := p.suggestions(c.output)
					if len(commands) != c.commands {
						t.Errorf("got %d commands, want %d in\n%s", len(commands), c.commands, c.output)
					}
					for _, command := range commands {
						p.checkSuggestion(t, command, want)
					}
				}
			}
		})
	}
}

// checkSuggestion checks that a suggested command shows the failure of want.
func (p Program) checkSuggestion(t *testing.T, command []string, want failingRun) {
	t.Helper()
	switch command[0] {
	case "replay": // it stops at the event of the violation
		if output := p.output(t, 0, command...); !strings.Contains(output, "violation: "+want.Violation.Check) {
			t.Errorf("sim %v does not show %s:\n%s", command, want.Violation.Check, output)
		}
	case "shrink":
		output := p.output(t, 0, append(command, "-events", "3000", "-o", "case.toml")...)
		p.checkSuggestion(t, []string{"run", "case.toml"}, want)
		consequences := p.suggestions(output)
		if len(consequences) != 1 {
			t.Fatalf("sim %v suggests %v, want one command", command, consequences)
		}
		p.checkConsequences(t, consequences[0], want)
	default:
		if got := p.failingRun(t, command...); got.Violation != want.Violation {
			t.Errorf("sim %v: got %+v, want %+v", command, got.Violation, want.Violation)
		}
	}
}

// checkConsequences checks that a command shrinks the violation of a property, in a run that begins with the failure
// of want.
func (p Program) checkConsequences(t *testing.T, command []string, want failingRun) {
	t.Helper()
	p.output(t, 0, append(command, "-events", "3000", "-o", "harm.toml")...)
	if output := p.output(t, 1, "run", "harm.toml", "-q"); !regexp.MustCompile(`violation +\w+ \(\w+ property`).
		MatchString(output) {
		t.Errorf("the case of sim %v violates no property:\n%s", command, output)
	}
	allChecks := command[1:slices.Index(command, "-set")]
	p.checkSuggestion(t, append([]string{"run"}, allChecks...), want)
}
