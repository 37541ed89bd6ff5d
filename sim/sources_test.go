package main_test

import (
	"os/exec"
	"path"
	"strings"
	"testing"
)

// decidesNothing are packages behind sweeps and studies whose text is not part of the program, each with the reason.
var decidesNothing = map[string]string{
	module + "scenarios":                     "the header of a sweep holds its scenarios",
	module + "sim/internal/render/chart":     "it draws what has been decided",
	module + "sim/internal/filelock":         "it keeps others from a file",
	module + "sim/internal/analysis/history": "sim help formats has its comments",
	module + "sim/internal/apps/against":     "sim help formats has its comments",
	module + "sim/internal":                  "it holds text, and does nothing with it",
}

// TestRulesNameAllSources: the program has the text of all that decides what the lines of sweeps and studies say, and
// of nothing else. So packages and files that are new get into its hash.
func TestRulesNameAllSources(t *testing.T) {
	const each = `{{range .GoFiles}}code {{$.ImportPath}} {{.}}{{"\n"}}{{end}}` +
		`{{range .IgnoredGoFiles}}code {{$.ImportPath}} {{.}}{{"\n"}}{{end}}` + // for other systems
		`{{range .EmbedFiles}}text {{$.ImportPath}} {{.}}{{"\n"}}{{end}}`
	out, err := exec.Command("go", "list", "-deps", "-f", each, "./internal/apps/sweep", "./internal/apps/study",
		"./internal").Output()
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]map[string]bool{"code": {}, "text": {}}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		if len(fields) < 3 || !strings.HasPrefix(fields[1], module) || !isCode(fields[2]) {
			continue
		}
		if file := path.Join(fields[1], fields[2]); decidesNothing[path.Dir(file)] == "" {
			files[fields[0]][file] = true
		}
	}
	for file := range files["code"] {
		if !files["text"][file] {
			t.Errorf("%s decides what runs show: name it in go:embed in source.go, there or in sim/internal", file)
		}
	}
	for file := range files["text"] {
		if !files["code"][file] {
			t.Errorf("%s decides nothing: take it out of go:embed in source.go, there or in sim/internal", file)
		}
	}
	if len(files["code"]) == 0 {
		t.Error("there is no code")
	}
}

func isCode(file string) bool { return path.Ext(file) == ".go" && !strings.HasSuffix(file, "_test.go") }
