package stacks

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
)

func waiting(function, state string, seconds vtime.Duration) Goroutine {
	return Goroutine{Machine: 1, State: state, Waited: seconds * vtime.Second, Uptime: 90 * vtime.Second,
		Frames: []Frame{{"runtime.gopark", "runtime/proc.go", 1}, {"kv/raft." + function, "kv/raft/a.go", 7}}}
}

func TestLikelyShowsTheHolderOfALock(t *testing.T) {
	var healthy, stuck []Goroutine
	for i := range 10 {
		healthy = append(healthy, waiting(fmt.Sprint("idle", i), "select", 80))
		stuck = append(stuck, healthy[i], waiting(fmt.Sprint("victim", i), "sync.Mutex.Lock", 60))
	}
	stuck = append(stuck, waiting("holder", "chan receive", 61), waiting("victim0", "sync.Mutex.Lock", 5))
	got := Likely(stuck, healthy).Format(100)
	for name, want := range map[string]int{"victim": alikeMax, "holder": 1, "gopark": 0} {
		if n := strings.Count(got, name); n != want {
			t.Errorf("%s appears %d times, want %d", name, n, want)
		}
	}
	golden.Printf(t, "%s\n%s", got, Format(stuck[:2]))
}
