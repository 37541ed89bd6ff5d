// Package deeptest selects between quick and thorough testing. By default, the whole test suite
// takes a few minutes. If the environment variable RAFTKV_DEEP is set, as in .ci/deep, many tests
// use more seeds, longer runs, or more cases.
package deeptest

import (
	"os"
	"runtime"
	"runtime/debug"
	"testing"
)

// Simulations allocate large, short-lived objects, so tests run faster with less frequent garbage
// collection. So do the compilers and linkers that tests start. An explicit GOGC is respected,
// because some tests rerun themselves with other values.
func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
		os.Setenv("GOGC", "400")
	}
}

// Deep reports whether RAFTKV_DEEP is set.
var Deep = os.Getenv("RAFTKV_DEEP") != ""

// Only skips the test with the given reason unless [Deep] is true.
func Only(t testing.TB, reason string) {
	if !Deep {
		t.Helper()
		t.Skip(reason)
	}
}

// OnlyUnix skips the test on other systems than Unix. The feature is what the test needs.
func OnlyUnix(t testing.TB, feature string) {
	switch runtime.GOOS {
	case "js", "plan9", "wasip1", "windows":
		t.Helper()
		t.Skip("needs Unix for " + feature)
	}
}

// Of returns deep if [Deep] is true, and quick otherwise.
func Of[N ~int | ~uint64](quick, deep N) N {
	if Deep {
		return deep
	}
	return quick
}
