package export_test

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// runs are runs in which much happens that a picture has to do with.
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
		Play: trace.FromRun(func(sink record.Sink) { new(lab.Lab).Run(s, seed, sink) }),
	}
}

// withGap is a run in a file that leaves out its middle.
func withGap(t *testing.T, of *export.Run) *export.Run {
	t.Helper()
	var text bytes.Buffer
	w := trace.NewWriter(&text, of.Header)
	w.LeaveOut(2000, 5000)
	if err := of.Play(w.Observe, nil); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	file := bytes.NewReader(text.Bytes())
	return &export.Run{Name: "gap.jsonl", Header: of.Header, Play: trace.FromFile(file), File: file}
}

func write(t *testing.T, format string, run *export.Run) string {
	t.Helper()
	f, known := export.Named(format)
	if !known {
		t.Fatalf("there is no format %s", format)
	}
	var text bytes.Buffer
	if err := f.Write(&text, run); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// TestSameBytes: a run gives the same file each time, and so does a file of its records.
func TestSameBytes(t *testing.T) {
	for _, name := range []string{"retries", "canary"} {
		run := runOf(t, name, 5)
		file := strings.NewReader(write(t, "jsonl", run))
		kept := &export.Run{Name: run.Name, Header: run.Header, Play: trace.FromFile(file), File: file}
		for _, format := range export.Names() {
			if format == "html" {
				continue // it is made elsewhere, of more than records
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

// full is a writer with room for so many bytes.
type full struct{ room int }

func (f *full) Write(data []byte) (int, error) {
	if f.room -= len(data); f.room < 0 {
		return 0, io.ErrShortWrite
	}
	return len(data), nil
}

func TestWritesThatFailAreErrors(t *testing.T) {
	run := runOf(t, "default", 5)
	for _, f := range export.Formats() {
		if err := f.Write(&full{room: 100}, run); err == nil {
			t.Errorf("%s does not tell that there was no room for it", f.Name)
		}
	}
}
