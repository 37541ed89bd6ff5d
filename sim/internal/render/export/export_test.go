package export_test

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// runs returns sample runs that together exercise most features of the export formats.
func runs(t *testing.T) map[string]*export.Run {
	t.Helper()
	all := map[string]*export.Run{}
	for _, name := range []string{
		"default", "canary", "election-storm", "paused-leader", "retries", "lost-disk",
	} {
		all[name] = runOf(t, name, 5)
	}
	all["with a gap"] = withGap(t, all["paused-leader"])
	return all
}

func runOf(t *testing.T, name string, seed uint64) *export.Run {
	t.Helper()
	data, _ := scenarios.Read(name)
	s, err := scenario.Parse(name+".toml", data)
	if err != nil {
		t.Fatal(err)
	}
	return &export.Run{
		Name: name + "@5",
		Header: trace.Header{
			Scenario: name, Seed: seed, Nodes: s.Cluster.Servers, Clients: s.Cluster.Clients,
		},
		Play: trace.FromRun(func(sink record.Sink) {
			l := lab.Lab{Blind: true, Unread: lab.Unread{Hash: true, Marks: true}}
			l.Run(s, seed, sink)
		}),
	}
}

// withGap returns a run that is read from a trace file whose middle is omitted.
func withGap(t *testing.T, source *export.Run) *export.Run {
	t.Helper()
	var text bytes.Buffer
	w := trace.NewWriter(&text, source.Header)
	w.OmitRange(2000, 5000)
	if err := source.Play(w.Observe, nil); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	file := bytes.NewReader(text.Bytes())
	return &export.Run{Name: "gap.jsonl", Header: source.Header, Play: trace.FromFile(file), File: file}
}

func write(t *testing.T, format string, run *export.Run) string {
	t.Helper()
	f, known := export.Lookup(format)
	if !known {
		t.Fatalf("there is no format %s", format)
	}
	var text bytes.Buffer
	if err := f.Write(&text, run); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// TestSameBytes checks that exports are deterministic, and that a run and its trace file produce
// the same output.
func TestSameBytes(t *testing.T) {
	for _, name := range []string{"retries", "canary"}[deeptest.Of(1, 0):] {
		run := runOf(t, name, 5)
		file := strings.NewReader(write(t, "jsonl", run))
		kept := &export.Run{Name: run.Name, Header: run.Header, Play: trace.FromFile(file), File: file}
		for _, format := range export.Names() {
			if format == "html" {
				continue // the HTML report needs more than the records
			}
			first := write(t, format, run)
			if write(t, format, run) != first {
				t.Errorf("%s gives another file for the same run of %s", format, name)
			}
			if write(t, format, kept) != first {
				t.Errorf("%s gives another file for the records of %s", format, name)
			}
		}
	}
}

// limitedWriter is a writer that fails after a given number of bytes.
type limitedWriter struct{ remaining int }

func (f *limitedWriter) Write(data []byte) (int, error) {
	if f.remaining -= len(data); f.remaining < 0 {
		return 0, io.ErrShortWrite
	}
	return len(data), nil
}

func TestWritesThatFailAreErrors(t *testing.T) {
	run := runOf(t, "default", 5)
	for _, f := range export.Formats() {
		if err := f.Write(&limitedWriter{remaining: 100}, run); err == nil {
			t.Errorf("%s does not tell that there was no room for it", f.Name)
		}
	}
}
