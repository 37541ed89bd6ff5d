// Package gorelease lists the releases of Go whose WebAssembly modules the simulator is tested
// with.
//
// # Adding a release
//
// Add the release to this file, the README, and sim/docs/testing/servers.md. In .ci/run, use a
// staticcheck that can read its export data. Check each item below, and then run .ci/deep.
//
// In sim/guest/wasm:
//
//   - internal/optimizer, gopoints.go: Read the changes to the calling convention in
//     cmd/compile/internal/wasm, cmd/internal/obj/wasm, and runtime/asm_wasm.s.
//   - optimize.go, clock.go: Compare the speed of a lab on both releases. It depends on the
//     linker's sections and the wrapper of clock_time_get.
//   - internal/threads, wasi.go: Check go:wasmexport, and the scheduler's use of poll_oneoff.
//   - points/compile.go: Read the release notes on the language, -toolexec, and go:linkname.
//
// In sim/internal:
//
//   - wholeserver/wasmbuild/stdlib.go: Read the changes to runtime, syscall, os, and net for
//     wasip1, to the runtime's unwinder, and to the pass insert_resched_checks.
//     TestStandardLibraryEdits names each edit that no longer applies.
//   - system/oversleep: Read the changes to the runtime's time.go, synctest.go, and coro.go. Run
//     TestUntil_PostponesAllTimersButTheFirst. If that fails, no process can be paused. Also run
//     TestNew_LeavesNoGoroutine, because New ends a coroutine from outside its bubble.
//   - encoding/stacks/standard.go: Add the new packages of the standard library.
//   - learning/labprep, with sim/guest/wasm/blackbox/random.go: Look for changes to ast.Object and
//     to the GODEBUG setting randseednop (https://go.dev/doc/godebug#history).
//   - learning/course/lab_explain.go, with sim/guest/wasm/bug.go: Check the text of panics,
//     goroutine dumps, and errors of the go command.
//   - learning/play: Run its tests with Chromium installed.
package gorelease

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// tested lists the releases, oldest first. Go 1.26 cannot build the simulator, but a module
// file that it has built must keep running.
var tested = []string{"go1.26", "go1.27"}

// release matches the release in a version such as "go1.27.3" or "devel go1.28-8f2e1c0".
var release = regexp.MustCompile(`go1\.\d+`)

// IsTested reports whether a version of Go, such as "go1.27.3", belongs to a tested release.
func IsTested(version string) bool { return slices.Contains(tested, release.FindString(version)) }

// warned is the set of releases that this process has warned of.
var warned sync.Map

// Warn tells the user if a module is built by a version of Go that is not tested. It prints to
// standard error, at most once per release and process.
func Warn(version string) { warn(os.Stderr, version) }

func warn(w io.Writer, version string) {
	name := release.FindString(version)
	if name == "" || IsTested(version) {
		return
	}
	if _, again := warned.LoadOrStore(name, nil); !again {
		fmt.Fprintf(w, "sim: warning: this version of sim is tested with %s, but not with %s. "+
			"Modules that %[2]s builds run about three times slower, and may not work. To select "+
			"another release, set GOTOOLCHAIN=%s.0.\n",
			strings.Join(tested, " and "), name, tested[len(tested)-1])
	}
}
