package wasm_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/guest"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// buildModule runs a compiler, whose last argument must be -o, and returns the path of the module.
// It skips the test if a tool is missing.
func buildModule(t *testing.T, dir string, tools []string, command ...string) string {
	t.Helper()
	deeptest.OnlyFull(t, "it compiles a module")
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not installed", tool)
		}
	}
	module := filepath.ToSlash(filepath.Join(t.TempDir(), "module.wasm"))
	cmd := exec.Command(command[0], append(command[1:], module)...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", command, err, out)
	}
	return module
}

// writeFiles writes the files to a new directory and returns its path.
func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// buildC compiles the file main.c among the given files, with sim.h on the include path.
func buildC(t *testing.T, files map[string]string) string {
	t.Helper()
	files["sim.h"] = string(guest.Header())
	return buildModule(t, writeFiles(t, files), []string{"clang", "wasm-ld"},
		"clang", "--target=wasm32", "-mbulk-memory", "-O1", "-nostdlib", "-Wl,--no-entry", "main.c", "-o")
}

func contents(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func withModule(t *testing.T, name, module string, settings ...string) *scenario.Scenario {
	t.Helper()
	var set []scenario.Assignment
	for _, text := range append(settings, "protocol="+module) {
		a, err := scenario.ParseAssignment(text, "-set")
		if err != nil {
			t.Fatal(err)
		}
		set = append(set, a)
	}
	read, err := scenario.Load("../../../scenarios/"+name+".toml", set...)
	if err != nil {
		t.Fatal(err)
	}
	return read.Scenario
}

// passesStress checks that a module violates no check in some seeds of the stress scenarios.
func passesStress(t *testing.T, module string, more ...string) {
	var l lab.Lab
	for _, name := range append(more, "default", "squall", "election-storm", "chaos") {
		s := withModule(t, name, module)
		for seed := range deeptest.Of[uint64](2, 10) {
			if r := l.Run(s, seed, nil); r.Violation != nil || r.Status == lab.Undecided {
				t.Errorf("%s@%d: %s %+v", name, seed, r.Status, r.Violation)
			}
		}
	}
}

func TestBlackBoxExample(t *testing.T) {
	passesStress(t, "c/blackbox.wasm", "snapshot-crash")
}

// TestBlackBoxExampleIsCurrent checks that blackbox.wasm behaves like a module built from blackbox.c.
func TestBlackBoxExampleIsCurrent(t *testing.T) {
	built := buildC(t, map[string]string{"main.c": contents(t, "c/blackbox.c")})
	var l lab.Lab
	for seed := range uint64(3) {
		got := l.Run(withModule(t, "squall", "c/blackbox.wasm"), seed, nil).Hash
		if want := l.Run(withModule(t, "squall", built), seed, nil).Hash; got != want {
			t.Errorf("seed %d: blackbox.wasm has the trace %v, and blackbox.c has %v", seed, got, want)
		}
	}
}

func TestWrappedTypedExample(t *testing.T) {
	passesStress(t, buildC(t, map[string]string{
		"main.c": contents(t, "testdata/wrapper.c"), "raft.c": contents(t, "c/raft.c"),
	}))
}

// buildRust compiles source, a version of rust/raft.rs, with the command at the top of that file.
func buildRust(t *testing.T, source string) string {
	t.Helper()
	libraries, _ := exec.Command("rustc", "--print", "target-libdir", "--target", "wasm32-unknown-unknown").Output()
	if _, err := os.Stat(string(bytes.TrimSpace(libraries))); err != nil {
		t.Skip("rustc or its target wasm32-unknown-unknown is not installed")
	}
	_, command, _ := strings.Cut(source, "  rustc ")
	command, _, _ = strings.Cut(command, " -o raft.wasm")
	dir := writeFiles(t, map[string]string{"raft.rs": source, "sim.rs": contents(t, "rust/sim.rs")})
	arguments := slices.Concat([]string{"rustc"}, strings.Fields(command), []string{"-Dwarnings", "raft.rs", "-o"})
	return buildModule(t, dir, nil, arguments...)
}

func TestRustExample(t *testing.T) {
	passesStress(t, buildRust(t, contents(t, "rust/raft.rs")))
}

func TestRustPanicShowsTheModulesOwnFrames(t *testing.T) {
	const function = "fn start_election(&mut self) {"
	source := strings.Replace(contents(t, "rust/raft.rs"), function,
		"#[inline(never)] "+function+` assert!(sim::now().is_zero(), "planted");`, 1)
	r := new(lab.Lab).Run(withModule(t, "default", buildRust(t, source)), 1, nil)
	if r.Violation == nil {
		t.Fatal("no violation")
	}
	innermost, _, _ := strings.Cut(r.Violation.Message, "called by")
	if !strings.Contains(innermost, "planted") || !strings.Contains(innermost, "start_election") {
		t.Errorf("got %q, want the panic's message and start_election as the first frame", r.Violation.Message)
	}
}

// emptyBlackBox defines the required exports, except sim_on_boot.
const emptyBlackBox = `#include "sim.h"
void sim_on_message(uint32_t from, const void *data, uint32_t size) {}
void sim_on_submit(uint64_t request, const void *command, uint32_t size) {}
`

func TestSettingsEnvironmentAndAssertions(t *testing.T) {
	module := buildC(t, map[string]string{"main.c": emptyBlackBox + `
__attribute__((import_module("wasi_snapshot_preview1"), import_name("environ_get"))) int environ_get(char **, char *);
static char *variables[4], text[64];
SIM_EXPORT(_initialize) void initialize(void) { environ_get(variables, text); }
void sim_on_boot(const struct sim_boot *boot) {
	sim_print(sim_setting("mode", "default"));
	sim_print(variables[1] ? variables[1] : "no variables");
	sim_fail("always", "one line");
}`})
	for _, c := range []struct{ settings, want []string }{
		{nil, []string{"default", "no variables"}},
		{[]string{"guest.settings.mode=fast", "guest.env.B=2", "guest.env.A=1"}, []string{"fast", "B=2"}},
	} {
		var lines []string
		r := new(lab.Lab).Run(withModule(t, "default", module, c.settings...), 1, func(r *record.Record) {
			if r.Kind == record.Printed {
				lines = append(lines, r.Text)
			}
		})
		if !slices.Equal(lines, c.want) || r.Violation == nil || r.Violation.Assertion != "always" {
			t.Errorf("%v: printed %q, want %q; violation %+v", c.settings, lines, c.want, r.Violation)
		}
	}
}

func TestNewerInterfaceIsRejected(t *testing.T) {
	module := buildC(t, map[string]string{"main.c": emptyBlackBox + `
SIM_EXPORT(interface_3) void version(void) {}
SIM_IMPORT(future) void future(void);
void sim_on_boot(const struct sim_boot *boot) { future(); }`})
	if _, err := guest.File(module); err == nil || !strings.Contains(err.Error(), "1 to 2") {
		t.Errorf("error %v, want one that names the supported versions", err)
	}
}

// TestLevelsCannotBeMixed checks that calling a function of the other level names that function.
func TestLevelsCannotBeMixed(t *testing.T) {
	for function, source := range map[string]string{
		"sim_arm": emptyBlackBox + "void sim_on_boot(const struct sim_boot *boot) { sim_arm(SIM_ELECTION); }",
		"sim_sync": strings.Replace(contents(t, "c/raft.c"), "\tsave(1, s->log.at", "\tsim_sync(), save(1, s->log.at",
			1),
	} {
		r := new(lab.Lab).Run(withModule(t, "default", buildC(t, map[string]string{"main.c": source})), 1, nil)
		if r.Violation == nil || !strings.Contains(r.Violation.Message, function) {
			t.Errorf("violation %+v, want one that names %s", r.Violation, function)
		}
	}
}
