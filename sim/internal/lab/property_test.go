package lab

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/scenario"
)

// checkScenarios checks that a property holds for the scenarios that draw generates, with random
// seeds. On failure, it saves the minimal failing scenario and logs the command that runs it.
func checkScenarios(t *testing.T, draw func(*rapid.T) string,
	property func(t *rapid.T, s *scenario.Scenario, seed uint64)) {
	t.Helper()
	var text string
	var seed uint64
	defer func() { // deferred because rapid ends a failing test with FailNow
		if t.Failed() {
			t.Log(saveFailure(t, text, seed))
		}
	}()
	rapid.Check(t, func(t *rapid.T) {
		// rapid runs the minimal failing case last, so text and seed end up holding that case.
		text, seed = draw(t), rapid.Uint64().Draw(t, "seed")
		s, err := scenario.Parse("random.toml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		property(t, s, seed)
	})
}

// saveFailure writes a scenario to rapid's directory for failure files, which Git ignores. It
// returns the command that runs the scenario. The scenario's text follows the command, in case the
// test environment discards the file.
func saveFailure(t *testing.T, text string, seed uint64) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("testdata", "rapid", t.Name(), "world.toml"))
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o644)
	}
	if err != nil {
		t.Error(err)
	}
	return fmt.Sprintf("to run the minimal failing scenario:\n\ngo run raftkv/sim -scenario %s -seed %d\n\n%s",
		path, seed, text)
}

// TestCheckScenarios_SavesMinimalFailingScenario runs a deliberately failing property in a child
// process. It checks that checkScenarios saves the final result of shrinking and logs the command
// that runs it. The size of that result varies with the first failing input.
func TestCheckScenarios_SavesMinimalFailingScenario(t *testing.T) {
	const child = "RAFTKV_FAIL_ON_PURPOSE"
	if os.Getenv(child) != "" {
		servers := func(t *rapid.T) string {
			return fmt.Sprintf("num_nodes = %d\n", rapid.IntRange(1, 63).Draw(t, "num_nodes"))
		}
		checkScenarios(t, servers, func(t *rapid.T, s *scenario.Scenario, seed uint64) {
			if s.Cluster.Servers > 2 && seed > 6 {
				t.Fatal("it fails on purpose")
			}
		})
		return
	}
	test := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	test.Dir = t.TempDir()
	test.Env = append(test.Environ(), child+"=1")
	output, err := test.CombinedOutput()
	line := regexp.MustCompile(`(?m)^ *go run raftkv/sim -scenario (\S+) -seed (\d+)$`).FindSubmatch(output)
	if err == nil || line == nil {
		t.Fatalf("got the error %v, want a failure with a command to reproduce it in\n%s", err, output)
	}
	s, err := scenario.Load(string(line[1]))
	if err != nil {
		t.Fatal(err)
	}
	seed, err := strconv.ParseUint(string(line[2]), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	for _, last := range []string{
		fmt.Sprintf("draw num_nodes: %d\n", s.Cluster.Servers), fmt.Sprintf("draw seed: %#x\n", seed),
	} {
		if !strings.Contains(string(output), last) {
			t.Errorf("want %q in\n%s", last, output)
		}
	}
}
