package trial

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"raftkv/sim/guest"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

const extension = ".toml"

// folder is where the runs are saved that have failed a test: one file each, a scenario with its
// seed. It is not there before the first one.
type folder string

// folderOf returns the folder of a test. A sub-test may be called ../x, and has one there all the
// same.
func folderOf(t *testing.T) folder {
	path := []string{"testdata", "trial"}
	for part := range strings.FieldsFuncSeq(t.Name(), isSeparator) {
		if part == "." || part == ".." {
			part = strings.Repeat("_", len(part))
		}
		path = append(path, part)
	}
	return folder(filepath.Join(path...))
}

func isSeparator(c rune) bool { return c < utf8.RuneSelf && os.IsPathSeparator(uint8(c)) }

// run runs all that is saved, and reports whether it passes.
func (f folder) run(t *testing.T) (passed bool) {
	t.Helper()
	files, err := os.ReadDir(string(f))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	passed = true
	for _, file := range files {
		name, isScenario := strings.CutSuffix(file.Name(), extension)
		if !isScenario {
			continue
		}
		passed = t.Run(name, func(t *testing.T) {
			t.Helper()
			path := filepath.Join(string(f), file.Name())
			s, err := scenario.Load(path)
			if err != nil {
				t.Fatal(err)
			}
			if s.Seed == nil {
				t.Fatalf("%s has no seed, want for example seed = 42", path)
			}
			judge(t, s.Scenario, path)
		}) && passed
	}
	return passed
}

// save writes a scenario with its seed, and returns the path; "" if that cannot be. Another
// run of that name stays: it passes by now, and guards against something else.
func (f folder) save(t *testing.T, s *scenario.Scenario) (path string) {
	t.Helper()
	name, data := fmt.Sprintf("%s-%d", s.Name, *s.Seed), s.TOML()
	path = filepath.Join(string(f), name+extension)
	for n := 2; holdsOther(path, data); n++ {
		path = filepath.Join(string(f), fmt.Sprintf("%s-%d%s", name, n, extension))
	}
	err := os.MkdirAll(string(f), 0o777)
	if err == nil {
		err = results.Create(path, results.Kind{}, func(w io.Writer) error {
			_, err := w.Write(data)
			return err
		})
	}
	if err != nil {
		t.Errorf("the run is not saved: %v", err)
		return ""
	}
	return path
}

// holdsOther reports whether there is a file with anything but the data.
func holdsOther(path string, data []byte) bool {
	there, err := os.ReadFile(path)
	return err == nil && !bytes.Equal(there, data)
}

// caseOf returns the run that has failed as a scenario, with all that it has drawn and its seed.
func caseOf(s *scenario.Scenario, failed *lab.Result) *scenario.Scenario {
	drawn := s
	if failed.Stuck == "" { // else it would be so again
		drawn = new(lab.Lab).Drawn(s, failed.Seed)
	}
	one := drawn.Seeded(failed.Seed)
	if failed.Status != lab.Unmet {
		// A run that panics draws no more faults: if the bug is gone, there are fewer than the
		// scenario expects of its runs. Only the judges must let it pass.
		one.Expect = scenario.Expect{Result: s.Expect.Result}
	}
	return one
}

// judge runs a scenario with its seed, and fails the test if the run does: with the verdict, and
// how to see it again from the file at path, if it has one. It runs twice, since a change of the
// protocol may bring chance into it, such as the order of a map.
func judge(t *testing.T, s *scenario.Scenario, path string) (passed bool) {
	t.Helper()
	r, difference := timelimit.Verify(s, *s.Seed, nil)
	if r.Status == lab.Pass && difference == nil {
		return true
	}
	text, event := "", uint64(0)
	if difference != nil {
		text = lab.Describe(difference) + "\n"
	}
	if v := r.Violation; v != nil {
		event = v.Event
	}
	t.Error(text + verdict(&r) + advice(path, event, s.Cluster.Server.Protocol))
	return false
}

func verdict(r *lab.Result) string {
	var text strings.Builder
	_ = r.WriteVerdict(&text, 0) // a text can be written
	return text.String()
}

// advice returns the lines to paste for a run that is saved at path, and failed at that event; 0
// for none. The command needs more modules than the test, and the user's go.mod need not have them:
// with -mod=mod go adds them. A guest has a program of its own.
func advice(path string, event uint64, protocol string) string {
	if path == "" {
		return ""
	}
	name := path
	if full, err := filepath.Abs(path); err == nil {
		name = full // to be pasted in any folder of the module
	}
	name = text.Word(name)
	command := "go run -mod=mod raftkv/sim"
	if module, err := filepath.Abs(protocol); err == nil && guest.IsFile(protocol) {
		name += " -set " + text.Word("protocol="+module)
	} else if p, isGuest := guest.Named(protocol); isGuest {
		command = cmp.Or(p.Command, "SIM")
	}
	line := func(label string, arguments ...string) string {
		return fmt.Sprintf("\n  %-10s %s %s", label, command, strings.Join(arguments, " "))
	}
	lines := fmt.Sprintf("  %-10s %s", "saved", path) + line("reproduce", "-scenario", name)
	if event == 0 {
		return lines + line("look", "replay", name)
	}
	return lines + line("minimise", "shrink", name) +
		line("look", "replay", name, "-event", fmt.Sprint(event))
}
