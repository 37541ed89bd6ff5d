package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
)

// TestClaims checks what the report may and may not conclude from a few lines. A case in testdata/claims starts
// with "=== " and its name. It consists of log lines and these directives:
//
//	--- file       the following lines are in another file
//	--- from TIME  as the flag of sim read; also "to"
//	--- want TEXT  the report, its compact JSON, or the error contains TEXT
//	--- not TEXT   none of them contains TEXT
func TestClaims(t *testing.T) {
	paths, _ := filepath.Glob("testdata/claims/*.txt")
	if len(paths) == 0 {
		t.Fatal("no cases found")
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for text := range strings.SplitSeq(strings.TrimPrefix(string(data), "=== "), "\n=== ") {
			name, body, _ := strings.Cut(text, "\n")
			t.Run(name, func(t *testing.T) { parseClaim(t, body).check(t) })
		}
	}
}

type claim struct {
	files     []string
	from, to  string
	want, not []string
}

func parseClaim(t *testing.T, text string) *claim {
	c := &claim{files: []string{""}}
	for line := range strings.Lines(text) {
		directive, ok := strings.CutPrefix(line, "--- ")
		if !ok {
			c.files[len(c.files)-1] += line
			continue
		}
		switch verb, argument, _ := strings.Cut(strings.TrimSpace(directive), " "); verb {
		case "file":
			c.files = append(c.files, "")
		case "from":
			c.from = argument
		case "to":
			c.to = argument
		case "want":
			c.want = append(c.want, argument)
		case "not":
			c.not = append(c.not, argument)
		default:
			t.Fatalf("unknown directive %q", verb)
		}
	}
	return c
}

func (c *claim) check(t *testing.T) {
	out, err := c.output(t)
	if err != nil {
		out = err.Error()
	}
	if len(c.want) == 0 && (err != nil || len(c.not) == 0) {
		t.Fatalf("the case checks nothing in\n%s", out)
	}
	unwrapped := strings.Join(strings.Fields(out), " ")
	for _, text := range c.want {
		if !strings.Contains(unwrapped, text) {
			t.Errorf("want %q in\n%s", text, out)
		}
	}
	for _, text := range c.not {
		if strings.Contains(unwrapped, text) {
			t.Errorf("want no %q in\n%s", text, out)
		}
	}
}

// output returns the report as text, followed by its compact JSON.
func (c *claim) output(t *testing.T) (string, error) {
	var reader lines.Reader
	for i, file := range c.files {
		_ = reader.Read(fmt.Sprintf("f%d.log", i+1), strings.NewReader(file)) // reads from memory
	}
	all, err := cluster.New(reader.Log())
	if err != nil {
		return "", err
	}
	timeOr := func(text string, otherwise time.Time) time.Time {
		if text == "" {
			return otherwise
		}
		at, err := all.ParseTime(text)
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	r := New(incident.Analyze(all, timeOr(c.from, all.Start), timeOr(c.to, all.End)))
	out := bytes.NewBufferString(render(r))
	err = json.Compact(out, r.JSON())
	return out.String(), err
}
