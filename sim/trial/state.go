package trial

import (
	"flag"
	"sync"
	"testing"
)

// A testState is what all uses of this package in one test share.
type testState struct {
	replayed sync.Map // for the path of each saved run, whether it has passed
	warnings sync.Map // the keys are those that have been logged
	clusters clusterGroup
}

// states maps each running test to its *testState.
var states sync.Map

func stateOf(t *testing.T) *testState {
	state, exists := states.LoadOrStore(t, new(testState))
	if !exists {
		t.Cleanup(func() { states.Delete(t) })
	}
	return state.(*testState)
}

// warn logs a warning once.
func (s *testState) warn(t *testing.T, warning string) {
	t.Helper()
	if _, isOld := s.warnings.LoadOrStore(warning, nil); !isOld {
		t.Log("warning:", warning)
	}
}

// isFuzzing reports whether this process runs the inputs of go test -fuzz. They all have the same
// test name, and each must fail or pass by itself, so nothing is saved or replayed.
func isFuzzing() bool {
	f := flag.Lookup("test.fuzzworker")
	return f != nil && f.Value.String() == "true"
}
