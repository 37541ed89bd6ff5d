package watchdog

import (
	"fmt"
	"iter"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	raft "raftkv/raft/api"
)

// A callPath lists the locations of the calls that are about to panic, innermost first.
type callPath []string

// here adds the line of its caller.
func (p *callPath) here() *callPath {
	_, _, line, _ := runtime.Caller(1)
	*p = slices.Insert(*p, 0, fmt.Sprint("watchdog/stack_test.go:", line))
	return p
}

var threeServers = raft.Servers(3)

func panicAtOnce(p *callPath) { panic(p.here()) }

func panicInPlainLoop(p *callPath) {
	for range 3 {
		panic(p.here())
	}
}

func panicInLoop(p *callPath) {
	for range threeServers.All() {
		panic(p.here())
	}
}

func panicInNestedLoops(p *callPath) {
	for range threeServers.All() {
		for range threeServers.All() {
			for range threeServers.All() {
				panic(p.here())
			}
		}
	}
}

func panicAfterInnerLoop(p *callPath) {
	for range threeServers.All() {
		for range threeServers.All() {
		}
		panic(p.here())
	}
}

func callFromLoop(p *callPath) {
	for range threeServers.All() {
		panicAtOnce(p.here())
	}
}

func callLoopFromLoop(p *callPath) {
	for range threeServers.All() {
		callFromLoop(p.here())
	}
}

func panicInLoopOverSlice(p *callPath) {
	for range slices.Values([]int{1}) {
		panic(p.here())
	}
}

func panicInLoopOverMap(p *callPath) {
	for range maps.Keys(map[int]int{1: 1}) {
		panic(p.here())
	}
}

func callLiteralFromLoop(p *callPath) {
	for range threeServers.All() {
		f := func(p *callPath) { panic(p.here()) }
		f(p.here())
	}
}

func odd(s raft.ServerSet) iter.Seq[raft.ServerID] {
	return func(yield func(raft.ServerID) bool) {
		for id := range s.All() {
			if id%2 == 1 && !yield(id) {
				return
			}
		}
	}
}

func panicInLoopOverAdapter(p *callPath) {
	for range odd(threeServers) {
		panic(p.here())
	}
}

// step is the outermost function of the protocol.
func step(f func(*callPath), p *callPath) { f(p.here()) }

// locatePanic stands for the simulator. It returns the location of the panic of f according to
// PanicLocation, and according to CorePanic if f were in raft/.
func locatePanic(f func(*callPath), p *callPath) (fromFrames, fromTraceback string) {
	const pkg = "raftkv/sim/internal/system/watchdog."
	defer func() {
		inCore := strings.NewReplacer(pkg+"locatePanic", pkg+"locatePanic", pkg, "raftkv/raft.")
		fromFrames = PanicLocation(pkg + "locatePanic")
		fromTraceback = CorePanic(inCore.Replace(string(debug.Stack())))
		recover()
	}()
	step(f, p)
	return "", ""
}

// TestPanicLocation checks on real stacks that a loop over an iterator adds no location.
func TestPanicLocation(t *testing.T) {
	for name, f := range map[string]func(*callPath){
		"no loop":                  panicAtOnce,
		"a plain loop":             panicInPlainLoop,
		"a loop":                   panicInLoop,
		"nested loops":             panicInNestedLoops,
		"after an inner loop":      panicAfterInnerLoop,
		"a call from a loop":       callFromLoop,
		"loops in several callers": callLoopFromLoop,
		"a slice":                  panicInLoopOverSlice,
		"a map":                    panicInLoopOverMap,
		"a literal":                callLiteralFromLoop,
		"an adapter":               panicInLoopOverAdapter,
	} {
		var p callPath
		fromFrames, fromTraceback := locatePanic(f, &p)
		want := strings.Join(p, ", called from ")
		if fromFrames != want {
			t.Errorf("%s: PanicLocation returns %q, want %q", name, fromFrames, want)
		}
		if fromTraceback != want {
			t.Errorf("%s: CorePanic returns %q, want %q", name, fromTraceback, want)
		}
	}
}
