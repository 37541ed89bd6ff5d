package engine

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

// TestRead checks that logs produce a report and a valid scenario.
func TestRead(t *testing.T) {
	paths, _ := filepath.Glob("../../../../../testdata/logs/deposed/*.log")
	var logs []Log
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, Log{path, strings.NewReader(string(text))})
	}
	var e Engine
	var events strings.Builder
	got := e.Read(logs, &events)
	if got.Error != "" || len(got.Parts) == 0 {
		t.Fatalf("the answer is %+v", got)
	}
	elected := got.Parts[3].Lines[1]
	for _, want := range []string{"n2", "98", "n1.log:6"} {
		if elected.At != "12:00:00.587" || !strings.Contains(elected.Text, want) {
			t.Errorf("the second event is %+v, want %s at 12:00:00.587", elected, want)
		}
	}
	golden.Printf(t, "%s\n%s %s", got.Parts[3].Title, elected.At, elected.Text)
	for _, want := range []string{`"kind":"became_leader"`, `"who":"n2"`} {
		if !strings.Contains(events.String(), want) {
			t.Errorf("the events have no %s:\n%s", want, &events)
		}
	}
	c := e.Case()
	if _, err := scenario.Parse("case.toml", []byte(c.Text)); err != nil || c.Text == "" || len(c.Advice) == 0 {
		t.Errorf("the case is %+v, with the mistake %v", c, err)
	}
}

// TestReadNothing checks that logs without Raft events produce an error and no scenario.
func TestReadNothing(t *testing.T) {
	var e Engine
	got := e.Read([]Log{{"web.log", strings.NewReader("12:00:00 GET /\n12:00:01 GET /\n")}}, io.Discard)
	if got.Error == "" || len(got.Parts) > 0 {
		t.Errorf("the answer is %+v", got)
	}
	golden.Printf(t, "%s", got.Error)
	if c := e.Case(); c.Text != "" || c.Remark == "" {
		t.Errorf("there is the case %+v", c)
	}
}
