package zoo

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

// TestCases checks that each bug's minimal scenario exposes the bug. The result must stay the same
// if the seed changes, the faults are renamed, or the defaults change. The bug's scenarios in the
// subdirectories "theorems" and "by-hand" must expose it too.
func TestCases(t *testing.T) {
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	for i := range bugs {
		t.Run(bugs[i].Name, func(t *testing.T) {
			t.Parallel()
			checkCases(t, built(t, &bugs[i]), &bugs[i])
		})
	}
}

// perturbations lists changes to default settings. In deep mode, TestCases also runs each scenario
// with these changes.
var perturbations = []struct{ key, value string }{
	{"", ""}, {"max_events", "9_999_999"}, {"fault[0].as", "renamed"}, {"workload.timeout", "1.1s"},
	{"storage.fsync", "1.1ms"}, {"raft.election_timeout", `{min = "150ms", max = "310ms"}`},
}

func checkCases(t *testing.T, p Program, b *Bug) {
	if b.Expects() {
		checkExpectation(t, p, b)
		return
	}
	dir, err := filepath.Abs(filepath.Join(root, Dir))
	if err != nil {
		t.Fatal(err)
	}
	file := FileOf(dir, b.Name)
	s, err := scenario.Parse(file, []byte(b.Case))
	if err != nil {
		t.Fatal(err)
	}
	for seed, change := range perturbations {
		if seed > 0 && !deeptest.Deep {
			break
		}
		var flags []string
		if s.Seed == nil {
			flags = append(flags, "-seed", string(rune('1'+seed)))
		}
		if (strings.HasPrefix(change.key, "fault") && len(s.Cluster.Faults) == 0) || setsKey(b.Case, change.key) {
			continue
		}
		if change.key != "" {
			flags = append(flags, "-set", change.key+"="+change.value)
		}
		if fails, why := p.failsAsExpected(t, file, flags...); !fails {
			t.Fatalf("%s, %v: %s\ngo run ./sim zoo shrink %s -out %s writes it anew", file, flags, why, b.Name,
				Dir)
		}
	}
	for _, other := range []string{theoremsDir, byHand} {
		file := FileOf(filepath.Join(dir, other), b.Name)
		if _, err := os.Stat(file); err != nil {
			continue
		}
		if fails, why := p.failsAsExpected(t, file); !fails {
			t.Errorf("%s: %s", file, why)
		}
	}
}

// checkExpectation checks that the bug makes its scenario miss an expectation. It is used for bugs
// that no check detects.
func checkExpectation(t *testing.T, p Program, b *Bug) {
	if _, err := b.Seek(t.Context(), p, 1, 3); err != nil {
		t.Error(err)
	}
}

// setsKey reports whether a scenario file sets the given key.
func setsKey(text, key string) bool {
	table, name, under := strings.Cut(key, ".")
	if !under {
		return strings.Contains("\n"+text, "\n"+key+" = ")
	}
	_, rest, _ := strings.Cut(text, "\n["+table+"]\n")
	rest, _, _ = strings.Cut(rest, "\n\n")
	return strings.Contains("\n"+rest, "\n"+name+" = ")
}

// TestFunctionsOfABug checks that in the combined source, each changed function starts with a
// guarded copy of its buggy body.
func TestFunctionsOfABug(t *testing.T) {
	const file = "raft/answer.go"
	root := newTree(t, validBug)
	original := "package raft\n\nfunc answer() int { return 42 }\n\nfunc tell() {\n\tprintln(42)\n}\n"
	if err := os.WriteFile(filepath.Join(root, file), []byte(original), 0o644); err != nil {
		t.Fatal(err)
	}
	var files sources
	for number, changed := range []string{
		strings.Replace(original, "return 42", "return 41", 1),
		strings.ReplaceAll(original, "42", "43"),
	} {
		var err error
		if files, err = files.with(root, map[string]string{file: changed}, number+1); err != nil {
			t.Fatal(err)
		}
	}
	const want = "package raft\n\nfunc answer() int {\nif bugNumber == 2 {\n{ return 43 }\n}\n\n" +
		"if bugNumber == 1 {\n{ return 41 }\n}\n return 42 }\n\n" +
		"func tell() {\nif bugNumber == 2 {\n{\n\tprintln(43)\n}\nreturn\n}\n\n\tprintln(42)\n}\n"
	if files[file] != want {
		t.Errorf("got\n%s\nwant\n%s", files[file], want)
	}
	more := map[string]string{file: original + "\nvar more int\n"}
	if _, err := files.with(root, more, 3); err == nil {
		t.Error("a variable is taken for what a function does")
	}
}

// failsAsExpected runs a scenario file with the given flags of "sim run" and reports whether it
// fails as the file expects. If not, the string describes what happened instead.
func (p Program) failsAsExpected(t *testing.T, file string, flags ...string) (bool, string) {
	run := func(arguments ...string) (string, error) {
		output, err := p.command(t.Context(), arguments...).CombinedOutput()
		return string(output), err
	}
	verdict, err := run(append([]string{"run", "-q", "-scenario", file}, flags...)...)
	if err == nil {
		return true, ""
	}
	if near, err := run("shrink", "-seed", "1", file); err == nil {
		return false, "it has drifted; this is how it fails now:\n" + near
	}
	return false, "it fails no more, nor does any run near it:\n" + verdict
}

// TestColdPackagesDependOnRaft checks that the flags of a combined binary do not cause a package to
// be compiled that would otherwise come from the build cache.
func TestColdPackagesDependOnRaft(t *testing.T) {
	needGo(t)
	const format = `{{.ImportPath}} {{join .Deps " "}}`
	out, err := exec.Command("go", append([]string{"list", "-f", format}, coldPackages...)...).Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list: %v", err)
	}
	for line := range strings.Lines(string(out)) {
		if paths := strings.Fields(line); !slices.Contains(paths, "raftkv/raft/api") {
			t.Errorf("%s does not depend on raftkv/raft/api", paths[0])
		}
	}
}

// TestABrokenBugDoesNotAffectOthers checks that a bug is built even if the combined binary does not
// compile, and that the error for the broken bug names its file.
func TestABrokenBugDoesNotAffectOthers(t *testing.T) {
	needGo(t)
	root := newTree(t, validBug)
	for name, text := range map[string]string{
		"go.mod":           "module raftkv\n\ngo 1.26\n",
		"raft/answer.go":   "package raft\n\nfunc Answer() int { return 42 }\n",
		"sim/main.go":      "package main\n\nimport \"raftkv/raft\"\n\nfunc main() { print(raft.Answer()) }\n",
		Dir + "/typo.toml": strings.Replace(validBug, `"41"`, `"undeclared"`, 1),
	} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	c := buildZoo(t.Context(), root, t.TempDir())
	p, err := c.build(t.Context(), root, &bugs[0], t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if output, err := p.command(t.Context()).CombinedOutput(); err != nil || string(output) != "41" {
		t.Errorf("the program with the bug prints %q, %v; want 41", output, err)
	}
	_, err = c.build(t.Context(), root, &bugs[1], t.TempDir())
	if err == nil || !strings.Contains(err.Error(), "typo.toml") {
		t.Errorf("the error is %v, want one that names typo.toml", err)
	}
}
