package wasm_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/guest"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
)

// TestManualCommands builds modules with each of the manual's commands for C and C++.
func TestManualCommands(t *testing.T) {
	deeptest.OnlyFull(t, "it compiles modules")
	manual := strings.ReplaceAll(contents(t, "../../docs/testing/webassembly.md"), "\\\n", "")
	commands := regexp.MustCompile(`(?m)^(clang.*) -o raft.wasm (\S+)(.*)`).
		FindAllStringSubmatch(manual, -1)
	if len(commands) != 3 {
		t.Fatalf("the manual has %d commands, want 3", len(commands))
	}
	for _, match := range commands {
		command := strings.Fields(match[1] + match[3])
		file := match[2]
		t.Run(file, func(t *testing.T) {
			needLibraries(t, command)
			prelude := ""
			check := func(body string, wantTrap bool) {
				source := prelude + emptyBlackBox +
					"void sim_on_boot(const struct sim_boot *boot) {" + body + "}"
				if got := traps(t, command, file, source); got != wantTrap {
					t.Errorf("%s: traps = %v, want %v", body, got, wantTrap)
				}
			}
			check("volatile char a[1000000]; a[boot->id] = 1;", false)
			check("volatile char a[1100000]; a[boot->id] = 1;", true)
			check("static int *volatile p; *p = 1;", true)
			if at := slices.Index(command, "-fno-exceptions"); at >= 0 {
				prelude = "#include <stdexcept>\n#include <vector>\n"
				check("static std::vector<int> v; v.push_back(1);", false)
				_, definitions, _ := strings.Cut(manual, "```cpp\n")
				definitions, _, _ = strings.Cut(definitions, "```")
				command = slices.Delete(command, at, at+1)
				prelude += definitions
				check(`try { if (!boot->id) throw std::logic_error(""); } catch (...) {}`, false)
				check(`throw std::logic_error("");`, true)
			}
		})
	}
}

// needLibraries skips the test if a library that the command links is not installed.
func needLibraries(t *testing.T, command []string) {
	if slices.Contains(command, "-nostdlib") {
		return
	}
	empty := exec.Command(command[0], "--target=wasm32-wasi", "-mexec-model=reactor", "-xc", "-",
		"-o", filepath.Join(t.TempDir(), "empty.wasm"))
	if out, err := empty.CombinedOutput(); err != nil {
		t.Skipf("%s cannot link for WASI: %v\n%s", command[0], err, out)
	}
}

// traps compiles a file with the given source, and reports whether its servers fail to start.
func traps(t *testing.T, command []string, file, source string) bool {
	dir := writeFiles(t, map[string]string{file: source, "sim.h": string(guest.Header())})
	module := buildModule(t, dir, []string{command[0], "wasm-ld"}, append(command, file, "-o")...)
	s := withModule(t, "default", module, "duration=10ms", "settle=off")
	v := new(lab.Lab).Run(s, 1, nil).Violation
	return v != nil && v.Check.String() == "no_panic"
}
