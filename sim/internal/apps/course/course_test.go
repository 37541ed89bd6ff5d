package course

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	_ "raftkv/sim/guest/wasm"
	"raftkv/sim/internal/encoding/junit"
)

const root = "../../../.."

func needs(t *testing.T, programs ...string) {
	t.Helper()
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Skipf("%s is not there", p)
		}
	}
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

func start(t *testing.T, extension string, step int) string {
	t.Helper()
	program, err := Start(extension, step)
	if err != nil {
		t.Fatal(err)
	}
	return string(program)
}

// judgeAll builds one program with many Rafts, and returns what it says of each, through step 5. The first so many
// only do the exercises.
func judgeAll(t *testing.T, sources []string, quick int) (verdicts []Verdict) {
	needs(t, "go")
	folder, replace, main := t.TempDir(), map[string]string{}, "package main\n"
	tree, _ := filepath.Abs(root + "/sim/course/many")
	for i, source := range sources {
		name := fmt.Sprint("raft", i)
		source = strings.NewReplacer("package main", "package "+name, `"mine"`, `"`+name+`"`,
			"func main()", "func Main()").Replace(source)
		replace[filepath.Join(tree, name, "raft.go")] = write(t, filepath.Join(folder, name), source)
		main += "import _ \"raftkv/sim/course/many/" + name + "\"\n"
	}
	main += fmt.Sprintf(`import ("encoding/json"; "fmt"; "os"; "raftkv/sim/guest"; "raftkv/sim/internal/apps/course")
	func main() {
		all := make([]course.Verdict, %d)
		for i := range all {
			if p, _ := guest.Named(fmt.Sprint("raft", i)); i < %d {
				all[i] = course.Exercise(&p, 5)
			} else {
				for step := 1; step <= 5 && all[i].Mistake == nil; step++ {
					all[i] = course.Judge(&p, step)
				}
			}
		}
		json.NewEncoder(os.Stdout).Encode(all)
	}`, len(sources), quick)
	replace[filepath.Join(tree, "main.go")] = write(t, filepath.Join(folder, "main"), main)
	overlay, _ := json.Marshal(map[string]any{"Replace": replace})
	program := filepath.Join(folder, "all.exe")
	build := exec.Command("go", "build", "-overlay", write(t, filepath.Join(folder, "overlay"), string(overlay)),
		"-o", program, "raftkv/sim/course/many")
	if said, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	said, _ := exec.Command(program).CombinedOutput()
	if err := json.Unmarshal(said, &verdicts); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	return verdicts
}

// Each usual mistake is named, by the step to which it belongs. Each step begins with a program that lacks just that.
func TestMistakesAreNamed(t *testing.T) {
	finished := regexp.MustCompile(`(?m)^\t+|\r`).ReplaceAllString(string(Solution(".go")), "")
	var sources []string
	for _, p := range planted {
		if !strings.Contains(finished, p.text) {
			t.Fatalf("%s: the finished Raft has no %q", p.name, p.text)
		}
		sources = append(sources, strings.Replace(finished, p.text, p.replacement, 1))
	}
	for step := 1; step <= len(Steps)+1; step++ {
		sources = append(sources, start(t, ".go", step))
	}
	verdicts := judgeAll(t, sources, len(planted)-1)
	for i, p := range planted {
		if v := &verdicts[i]; v.Mistake == nil || v.Mistake.Step != p.step ||
			!strings.HasPrefix(v.Mistake.Name, p.name) {
			t.Errorf("want step %d: %s\n%s", p.step, p.name, v.Text(100))
		}
	}
	for passed, v := range verdicts[len(planted):] {
		if v.Passed != passed {
			t.Errorf("the program of step %d:\n%s", passed+1, v.Text(100))
		}
	}
}

// The same in C.
func TestStepsInC(t *testing.T) {
	needs(t, "clang", "wasm-ld")
	for step := 1; step <= len(Steps)+1; step++ {
		source := write(t, filepath.Join(t.TempDir(), "raft.c"), start(t, ".c", step))
		var warnings bytes.Buffer
		if v := Submit(t.Context(), source, len(Steps), &warnings); v.Passed != step-1 || warnings.Len() > 0 {
			t.Errorf("the program of step %d:\n%s%s", step, &warnings, v.Text(100))
		}
	}
}

// What only a module can get wrong, or can hide, is named too; and what it prints is shown.
func TestMistakesInC(t *testing.T) {
	needs(t, "clang", "wasm-ld")
	for _, c := range []struct{ want, text, replacement string }{
		{"a function returns without done()", "stand();\n\t}\n\tdone();", "stand();\n}"},
		{"the log is changed, but not saved", "save(last_index + 1, &(struct sim_entry){current_term,",
			"put(last_index + 1, &(struct sim_entry){current_term,"},
		{"a step does not return", "EACH_OTHER(s) send(s, m);", "for (;;) send(2, m);"},
		{"prints: term 1", "current_term++;", `say("term", ++current_term); done(); return;`},
		{"in entry at raft.c:", "m.last_log_term = entry(last_index)", "m.last_log_term = entry(last_index + 1)"},
		{"commitIndex goes back", "max(commit_index, min(m->leader_commit, last))", "min(m->leader_commit, last)"},
		{"a snapshot is sent whose data is not", "snapshot.data = copy(newer->data);", ""},
	} {
		finished := start(t, ".c", len(Steps)+1)
		source := write(t, filepath.Join(t.TempDir(), "raft.c"), strings.Replace(finished, c.text, c.replacement, 1))
		if v := Submit(t.Context(), source, len(Steps), io.Discard); !strings.Contains(v.Text(100), c.want) {
			t.Errorf("want %s:\n%s", c.want, v.Text(100))
		}
	}
}

// A mistake that only a run shows counts against the step of that run, whichever is asked for. Its case runs again, by
// the command that the student is given, and of what the program prints only that case is shown.
func TestCaseOfARun(t *testing.T) {
	needs(t, "go")
	last := planted[len(planted)-1]
	source := strings.NewReplacer(last.text, last.replacement, "s := &server{", "println(`hello`)\ns := &server{").
		Replace(start(t, ".go", len(Steps)+1))
	path, printed := write(t, filepath.Join(t.TempDir(), "raft.go"), source), new(strings.Builder)
	v := Submit(t.Context(), path, len(Steps), printed)
	hellos := strings.Count(printed.String(), "hello\n")
	if v.Passed != 1 || v.Mistake.Step != 2 || hellos < 2 || hellos > 5 {
		t.Fatalf("%s\n%s", printed, v.Text(100))
	}
	replayer := Replayer(path, "sim")
	line := append(strings.Fields(replayer), write(t, path+".toml", v.Mistake.Scenario), "-out", t.TempDir())
	said, _ := exec.Command(line[0], line[1:]...).CombinedOutput()
	if _, check, _ := strings.Cut(v.Mistake.Name, " breaks "); !strings.Contains(string(said), "): "+check) ||
		!strings.Contains(string(said), "reproduce  "+replayer) {
		t.Errorf("want %s:\n%s", check, said)
	}
}

// A program that ends in the code of a later step keeps the earlier ones, and its prints are those of that exercise,
// however much it prints in runs.
func TestEarlierStepsCount(t *testing.T) {
	needs(t, "go")
	folder := t.TempDir()
	ends := strings.NewReplacer("s.cut(snapshot)", `log.Fatal("to do")`, "import (", "import (\n\"log\"").
		Replace(start(t, ".go", len(Steps)+1))
	v := Submit(t.Context(), write(t, filepath.Join(folder, "ends.go"), ends), 5, io.Discard)
	if v.Asked != 5 || v.Passed != 4 || v.Mistake.Step != 5 || !strings.Contains(v.Text(100), "to do") {
		t.Error(v.Text(100))
	}
	chatty := strings.Replace(start(t, ".go", 2), "s := &server{",
		"println(string(make([]byte, 9999)))\ns := &server{", 1)
	var printed bytes.Buffer
	v = Submit(t.Context(), write(t, filepath.Join(folder, "chatty.go"), chatty), 2, &printed)
	if v.Passed != 1 || printed.Len() != 10_000 {
		t.Errorf("%d bytes printed, want those of one start\n%s", printed.Len(), v.Text(100))
	}
}

// Whoever has passed a step is told the TODOs of the next.
func TestHints(t *testing.T) {
	for name, want := range map[string]string{"raft.go": "in Step: out.Save", "raft.c": "in done: sim_save"} {
		if said := (&Verdict{Name: name, Asked: 2, Passed: 2}).Text(100); !strings.Contains(said, want) {
			t.Errorf("%s: want %s:\n%s", name, want, said)
		}
	}
}

// The program of a step tells nothing of that step's solution, nor of later ones.
func TestNothingIsGivenAway(t *testing.T) {
	for step, word := range []string{") stand(", "s.matches(", "SaveHardState, ", "LastLogTerm >", "s.cut("} {
		program := start(t, ".go", step+1)
		if strings.Contains(program, word) || !strings.Contains(start(t, ".go", step+2), word) ||
			strings.Contains(program, "// [") || !strings.Contains(program, fmt.Sprint("TODO step ", step+1)) {
			t.Errorf("step %d:\n%s", step+1, program)
		}
	}
}

// own is raftkv/raft as a guest.
type own struct{ raft.Node }

func (o *own) View() guest.View { return guest.ViewOf(&o.Node) }

// The exercises ask for nothing but the paper: a Raft that does much in another way passes them all.
func TestAnotherRaftPasses(t *testing.T) {
	p := guest.Protocol{Follows: []string{"snapshot_every"}, Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		var o own
		if o.Init(s.ID, s.Founders, raft.Options{}, out); s.Again {
			o.Restart(s.Disk, out)
		}
		return &o
	}}
	if v := Exercise(&p, len(Steps)); v.Mistake != nil {
		t.Error(v.Text(100))
	}
}

// What cannot be judged has a line in the table all the same, and its words stay text.
func TestSubmissions(t *testing.T) {
	needs(t, "go")
	folder := t.TempDir()
	var verdicts []Verdict
	for _, c := range []struct{ file, text, want string }{
		{"empty.txt", "", "it has no .go, .c or .wasm file"},
		{"text.wasm", "text", "it is not a module"},
		{"<broken>.go", "package main\nfunc main() { x }", "it does not build"},
		{"quits.go", "package main\nfunc main() { print(\"\\x1b]]>\") }", "it ends without a verdict"},
		{"library.go", "package raft", "it is not a program: is its package main?"},
		{"panics.go", strings.Replace(start(t, ".go", 2), "s := &server{", "panic(1)\ns := &server{", 1), "a panic"},
		{"anna.go", strings.Replace(start(t, ".go", 2), `"mine"`, `"anna"`, 1), "entries are not appended"},
		{"chatty.go", strings.Replace(start(t, ".go", 1), "s := &server{", "print(`{`)\ns := &server{", 1),
			"the election timer is never started"},
	} {
		v := Submit(t.Context(), write(t, filepath.Join(folder, c.file), c.text), 2, io.Discard)
		verdicts = append(verdicts, v)
		if v.Mistake == nil || v.Mistake.Name != c.want || strings.Contains(v.Text(80), "\x1b") {
			t.Errorf("%s: %s", c.file, v.Text(100))
		}
	}
	if said := verdicts[5].Text(100); !strings.Contains(said, "/panics.go:") {
		t.Errorf("want the place of the panic:\n%s", said)
	}
	var file bytes.Buffer
	var read struct {
		Suites []struct {
			Name     string       `xml:"name,attr"`
			Tests    int          `xml:"tests,attr"`
			Failures int          `xml:"failures,attr"`
			Cases    []junit.Case `xml:"testcase"`
		} `xml:"testsuite"`
	}
	if err := WriteJUnit(&file, verdicts); err != nil || xml.Unmarshal(file.Bytes(), &read) != nil ||
		len(read.Suites) != 8 || read.Suites[7].Cases[0].Failure.Message != verdicts[7].Mistake.Name {
		t.Errorf("%v\n%s", err, &file)
	}
	if table := Table(verdicts); !strings.HasSuffix(table, "0 of 8 pass\n") {
		t.Error(table)
	}
}
