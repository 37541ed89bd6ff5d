package coverage_test

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/record"
)

// everyPattern returns the patterns of a sequence of record kinds. It varies the outcome and
// message type so that some patterns are sampled.
func everyPattern(kinds ...record.Kind) (all []coverage.Pattern) {
	var p coverage.Patterns
	for outcome := range 8 {
		for message := range 16 {
			p.Reset()
			for i, kind := range kinds {
				p.Observe([]record.Record{{
					Kind: kind, Server: 1, Message: raft.MessageType(message), Outcome: record.Outcome(outcome),
					Index: raft.Index(i),
				}})
			}
			all = append(all, p.List()...)
		}
	}
	return all
}

// TestPatternsTellOrdersApart checks that about one in 8 patterns is sampled, deterministically. It
// also checks that reordering records changes the patterns.
func TestPatternsTellOrdersApart(t *testing.T) {
	first := everyPattern(record.Written, record.Persisted, record.Sent)
	again := everyPattern(record.Written, record.Persisted, record.Sent)
	other := everyPattern(record.Persisted, record.Written, record.Sent)
	if len(first) < 24 || len(first) > 96 {
		t.Fatalf("%d of 384 patterns are looked at, want about 48", len(first))
	}
	if !slices.Equal(first, again) {
		t.Errorf("%v, then %v", first, again)
	}
	if slices.Equal(first, other) {
		t.Errorf("another order shows the same: %v", first)
	}
}

// TestPatternsAreOfAServer checks that interleaved records of other servers do not affect a
// server's patterns, and that each pattern is listed once.
func TestPatternsAreOfAServer(t *testing.T) {
	var alone, among coverage.Patterns
	for i := range 3000 {
		r := record.Record{
			Kind: record.Kind(1 + i*i*i%29), Server: 1, Message: raft.MessageType(i % 5), Success: i%7 == 0,
		}
		alone.Observe([]record.Record{r})
		among.Observe([]record.Record{r})
		r.Server = 2
		r.Kind = record.Invoked
		r.Message = 0
		r.Success = false
		among.Observe([]record.Record{r})
	}
	if len(alone.List()) < 3 {
		t.Fatalf("only %d patterns", len(alone.List()))
	}
	for _, pattern := range alone.List() {
		if !slices.Contains(among.List(), pattern) {
			t.Errorf("%d is not shown when another server is busy", pattern)
		}
	}
	sorted := slices.Sorted(slices.Values(alone.List()))
	if len(slices.Compact(sorted)) != len(alone.List()) {
		t.Errorf("a pattern is told twice: %v", alone.List())
	}
	alone.Reset()
	if len(alone.List()) != 0 {
		t.Error("Reset leaves patterns")
	}
}
