package lab

import (
	"reflect"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestUnread_DoesNotAffectRestOfResult checks that Lab.Unread does not affect the rest of a result.
func TestUnread_DoesNotAffectRestOfResult(t *testing.T) {
	t.Parallel()
	whole := Lab{Blind: true}
	part := Lab{Blind: true, Unread: Unread{Hash: true, Marks: true}}
	violations := 0
	for _, name := range sampledNames() {
		s := builtIn(t, name)
		for seed := range deeptest.Of[uint64](1, 3) {
			want := whole.Run(s, seed, nil)
			got := part.Run(s, seed, nil)
			if got.Hash != 0 {
				t.Errorf("%s, seed %d: got hash %v, want 0", name, seed, got.Hash)
			}
			for m := coverage.Mark(1); m.IsKind(); m++ {
				if got.Marks[m] != want.Marks[m] {
					t.Errorf("%s, seed %d: %d times %v, want %d", name, seed, got.Marks[m], m, want.Marks[m])
				}
			}
			want.Hash = 0
			want.Marks = got.Marks
			want.Patterns = got.Patterns
			want.Hints = got.Hints
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s, seed %d:\n%+v, want\n%+v", name, seed, got, want)
			}
			violations += len(got.Violations)
		}
	}
	if violations == 0 {
		t.Error("no run had a violation")
	}
}

// TestUnreadHashIsNotReported checks that the verdict and the saved scenario have a trace hash only
// if the run was hashed.
func TestUnreadHashIsNotReported(t *testing.T) {
	s := builtIn(t, "default")
	for _, isUnread := range []bool{false, true} {
		l := Lab{Unread: Unread{Hash: isUnread}}
		r := l.Run(s, 1, nil)
		var verdict strings.Builder
		if err := r.WriteVerdict(&verdict, 0); err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{verdict.String(), string(r.Record(s))} {
			if strings.Contains(text, r.Hash.String()) == isUnread {
				t.Errorf("Unread.Hash = %t, and the hash is %v:\n%s", isUnread, r.Hash, text)
			}
		}
	}
}
