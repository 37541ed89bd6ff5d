// Package deeptest says how much the tests try. By default all of them together take a few minutes.
// With the variable RAFTKV_DEEP set, as .ci/run does, many try more seeds, longer runs or more
// cases.
package deeptest

import (
	"os"
	"runtime/debug"
	"testing"
)

// Worlds, records and judges are large, and soon garbage. Tests that collect it seldom take less
// time. Some start themselves again with another value.
func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
}

// Deep reports whether the variable is set.
var Deep = os.Getenv("RAFTKV_DEEP") != ""

// Only skips a test by default, for that reason.
func Only(t testing.TB, why string) {
	if !Deep {
		t.Helper()
		t.Skip(why)
	}
}

// Of returns how many of something a test tries: some, or all if Deep.
func Of[N ~int | ~uint64](some, all N) N {
	if Deep {
		return all
	}
	return some
}
