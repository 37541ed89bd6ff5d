package lab

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

// expectSameRun checks that a scenario produces an identical run after a round trip through TOML.
func expectSameRun(t *testing.T, l *Lab, s *scenario.Scenario, seed uint64, want runSummary) {
	text := s.TOML()
	again, err := scenario.Parse("resolved.toml", text)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	if got := l.Run(again, seed, nil); got.Hash != want.hash || got.Status != want.status {
		t.Fatalf("seed %d: the resolved scenario gives %v %v, want %v %v\n%s",
			seed, got.Hash, got.Status, want.hash, want.status, text)
	}
}

func TestResolvedScenariosRunTheSame(t *testing.T) {
	t.Parallel()
	l := Lab{Unread: withHash}
	for _, name := range sampledNames() {
		s := builtIn(t, name)
		for _, seed := range checkedSeeds() {
			expectSameRun(t, &l, s, seed, goldenRun(&l, s, seed))
		}
	}
}

// TestResolvedRandomScenariosRunTheSame checks the TOML round trip on a fixed number of generated
// scenarios, regardless of rapid's flags.
func TestResolvedRandomScenariosRunTheSame(t *testing.T) {
	t.Parallel()
	times := deeptest.Of(30, 400)
	l := Lab{Unread: withHash}
	draw := generatedScenarios(t)
	texts := rapid.Custom(func(t *rapid.T) string { return withUnusualKeys(t, draw(t)) })
	for n := range times {
		text := texts.Example(n)
		s, err := scenario.Parse("any.toml", []byte(text))
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		want := l.Run(s, uint64(n), nil)
		expectSameRun(t, &l, s, uint64(n), runSummary{want.Hash, want.Status})
	}
}

// withUnusualKeys adds keys and values that the scenario generator never produces. It also limits
// the length of the run.
func withUnusualKeys(t *rapid.T, text string) string {
	for _, line := range []string{
		`description = "two\nlines"`, "expect.min_answered_ratio = 0.25",
		"expect.min_leaders = 1", "expect.max_leaders = 9", "checks = {finished = false, log_matching = true}",
		`raft.heartbeat = "off"`, `raft.election_timeout = "off"`,
	} {
		if rapid.IntRange(0, 3).Draw(t, line) == 3 {
			text = withLine(text, line)
		}
	}
	// Fixed waits are invalid without election timeouts.
	if strings.Contains(text, `raft.election_timeout = "off"`) {
		text = withoutKey(text, "raft.waits")
	}
	text = strings.Replace(text, `name = "generated"`, `name = "any \" of them"`, 1)
	return withLine(text, "max_events = 3_000")
}

// withLine adds a line to a generated scenario, replacing any line with the same key.
func withLine(text, line string) string {
	return line + "\n" + withoutKey(text, strings.Fields(line)[0])
}

func withoutKey(text, key string) string {
	hasKey := func(line string) bool { return strings.HasPrefix(line, key+" = ") }
	return strings.Join(slices.DeleteFunc(strings.Split(text, "\n"), hasKey), "\n")
}
