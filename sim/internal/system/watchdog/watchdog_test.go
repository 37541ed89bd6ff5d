package watchdog

import (
	"runtime"
	"testing"
	"time"

	"raftkv/sim/internal/system/sysinfo"
)

// TestBesideOthers checks that, under CPU contention, the watchdog tolerates a slow step but still
// detects a step that never returns.
func TestBesideOthers(t *testing.T) {
	defer func(limit time.Duration) { Limit = limit }(Limit)
	Limit = 50 * time.Millisecond
	others := 2 * runtime.GOMAXPROCS(0)
	stop := make(chan struct{})
	defer close(stop)
	compute := func(until func() bool) {
		for !until() {
			for range 100_000 {
			}
		}
	}
	isStopped := func() bool {
		select {
		case <-stop:
			return true
		default:
			return false
		}
	}
	for range others {
		go compute(isStopped)
	}
	for name, test := range map[string]struct {
		step    func()
		isStuck bool
	}{
		"half the limit": {func() {
			end := sysinfo.CPUTime() + time.Duration(others+1)*Limit/2
			compute(func() bool { return sysinfo.CPUTime() > end })
		}, false},
		"a loop": {func() { compute(isStopped) }, true},
		"a wait": {func() { <-stop }, true},
	} {
		func() {
			defer func() {
				if _, isStuck := recover().(Stuck); isStuck != test.isStuck {
					t.Errorf("%s: given up is %v", name, isStuck)
				}
			}()
			Do("it", nil, func(*Call) { test.step() })
		}()
	}
}
