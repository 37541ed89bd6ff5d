package course

import (
	"bytes"
	"go/format"
	"regexp"
	"strings"
	"testing"
)

func TestStarterCodeIsFormatted(t *testing.T) {
	for step := 1; step <= len(Steps)+1; step++ {
		unformatted, _ := expand(Solution(".go"), step)
		want, err := format.Source([]byte(unformatted))
		if err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
		if got := Start(".go", step); !bytes.Equal(got, want) {
			t.Errorf("step %d: the starter code differs from the output of gofmt:\n%s", step, got)
		}
	}
}

// TestHintsNameOnlyGivenFunctions checks the tasks of every step against the starter code of every
// step, because a student may keep working in any of those files.
func TestHintsNameOnlyGivenFunctions(t *testing.T) {
	// A task names a function in its prefix, or by a name that is not an English word.
	named := regexp.MustCompile(`^in (\w+):|\b([a-z]+[A-Z_]\w*)`)
	for extension, start := range map[string]string{".go": `func (\(.*?\) )?`, ".c": `\w[^(\n]*\b`} {
		declares := func(step int, name string) bool {
			return regexp.MustCompile(`(?m)^` + start + name + `\(`).Match(Start(extension, step))
		}
		for step := 1; step <= len(Steps); step++ {
			_, todos := expand(Solution(extension), step)
			tasks := hints("raft"+extension, step)
			if len(tasks) != len(todos) {
				t.Fatalf("%s, step %d: got %d tasks, want %d", extension, step, len(tasks), len(todos))
			}
			for i, task := range tasks {
				if f := todos[i].function; f != "" && declares(1, f) && !strings.Contains(task, f) {
					t.Errorf("%s, step %d: %q does not name %s", extension, step, task, f)
				}
				for _, m := range named.FindAllStringSubmatch(task, -1) {
					for first := 1; first <= step; first++ {
						if name := m[1] + m[2]; declares(len(Steps)+1, name) && !declares(first, name) {
							t.Errorf("%s, step %d: %q names %s, which the starter code of step %d lacks",
								extension, step, task, name, first)
						}
					}
				}
			}
		}
	}
}
