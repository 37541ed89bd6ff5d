package against

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/record"
)

// Trace has the program of a version run a scenario with a seed. It returns the path of the trace,
// which is in a folder of its own, and what the run has failed.
func (v *Version) Trace(
	ctx context.Context, text []byte, seed uint64,
) (path, failed string, err error) {
	file, err := v.place(text)
	if err != nil {
		return "", "", err
	}
	path = filepath.Join(filepath.Dir(file), "trace.jsonl")
	said, _, err := v.execute(ctx, nil, "run", "-scenario", file, "-seed",
		strconv.FormatUint(seed, 10), "-json", "-jsonl-trace", path)
	if errors.As(err, new(refusal)) && !v.legacy { // only [Command] reports the position
		one, _ := campaign.ParseSeeds(strconv.FormatUint(seed, 10))
		if _, why := v.ask(ctx, job{text: text, seeds: one}); errors.As(why, new(refusal)) {
			err = why
		}
	}
	var result struct {
		Status    string
		Violation struct{ Check string }
	}
	if err == nil {
		err = json.Unmarshal(said, &result)
	}
	if failed = result.Violation.Check; result.Status == "undecided" {
		failed = result.Status
	}
	return path, failed, err
}

// place writes a scenario into a new folder, and returns its path.
func (v *Version) place(text []byte) (string, error) {
	folder, err := os.MkdirTemp(v.scratch, "")
	if err != nil {
		return "", err
	}
	file := filepath.Join(folder, "scenario.toml")
	return file, os.WriteFile(file, text, 0o666)
}

// readTraces counts the runs of a program by their traces. That takes five times as long as to ask.
func (v *Version) readTraces(ctx context.Context, j job) (b batch, err error) {
	meter := new(cost.Meter)
	for place := range j.seeds.Count() {
		run := Run{Seed: j.seeds.At(place)}
		var path string
		if path, run.Failed, err = v.Trace(ctx, j.text, run.Seed); err == nil {
			run.Counts, err = count(meter, path)
		}
		if err != nil {
			return b, err
		}
		os.RemoveAll(filepath.Dir(path))
		b.runs = append(b.runs, run)
	}
	return b, nil
}

// count returns the counts of the run in a trace.
func count(meter *cost.Meter, path string) (cost.Counts, error) {
	file, err := os.Open(path)
	if err != nil {
		return lost(), err
	}
	defer file.Close()
	meter.Reset()
	sizes := newScale()
	err = trace.FromFile(file)(func(r *record.Record) { meter.Observe(r); sizes.observe(r) }, nil)
	return meter.Counts(sizes.bytes), err
}

// scale adds up the bytes of all messages of a run, as those programs have counted them. No record
// has them; but records say which entries a message has, and which request an entry is.
type scale struct {
	bytes    int64            // or cost.Unknown
	commands map[uint64]int64 // the length of each, by its digest
	entries  map[entry]int64
}

type entry struct {
	server raft.ServerID
	index  raft.Index
}

// How many bytes a message has without its entries, an entry without its command, and the command
// of a configuration.
const headerBytes, entryBytes, configurationBytes = 100, 20, 24

func newScale() *scale {
	return &scale{commands: map[uint64]int64{0: 0}, entries: map[entry]int64{}}
}

func (s *scale) observe(r *record.Record) {
	switch {
	case s.bytes == cost.Unknown:
	case r.Kind == record.Invoked:
		command := commandOf(r)
		s.commands[record.Digest(command)] = int64(len(command))
	case r.Kind == record.Appended || r.Kind == record.Recovered:
		length, known := s.commands[r.Digest]
		if r.Entry == raft.Configuration {
			length = configurationBytes
		} else if !known {
			s.bytes = cost.Unknown
		}
		s.entries[entry{r.Server, r.Index}] = entryBytes + length
	case r.Kind == record.Accepted:
		s.bytes = cost.Unknown // what Paxos sends is in no log
	case r.Kind == record.Sent && r.Message == raft.AppendEntries:
		s.bytes += headerBytes
		for i := range raft.Index(r.Count) {
			s.bytes += s.entries[entry{r.Server, r.Index + 1 + i}]
		}
	case r.Kind == record.Sent:
		s.bytes += headerBytes + int64(r.Count)
	}
}

// commandOf returns the command that a client has made of a request; "" if it is of another kind.
func commandOf(r *record.Record) string {
	op := map[record.Action]kv.Op{
		record.Put: kv.Put, record.Get: kv.Get, record.Delete: kv.Delete,
		record.OpenSession: kv.OpenSession,
	}[r.Action]
	if op == 0 {
		return ""
	}
	return kv.Command{
		Op: op, Key: r.Key, Value: r.Value, Session: uint64(r.Index), Sequence: r.Number,
	}.Encode()
}

// A sweep is timed with each batch of the first sweptSeeds seeds, and has sweptEvents events.
const sweptSeeds, sweptEvents = 100, 400_000

// timeSweep returns the processor time that a program takes for some events of a scenario, whose
// runs have about so many each. What a sweep of one seed takes is taken off: that is its start.
func (v *Version) timeSweep(
	ctx context.Context, j job, each int64,
) (took time.Duration, events int64, err error) {
	file, err := v.place(j.text)
	sweep := func(seeds int64) (time.Duration, int64) {
		said, took, wrong := v.execute(ctx, nil, "sweep", file, "-j", "1", "-keep", "0", "-json",
			"-seeds", fmt.Sprintf("1-%d", seeds))
		var report struct{ Scenarios [1]struct{ Events int64 } }
		err = cmp.Or(err, wrong, json.Unmarshal(said, &report))
		return took, report.Scenarios[0].Events
	}
	start, first := sweep(1)
	took, events = sweep(2 + sweptEvents/max(each, 1000))
	return took - start, events - first, err
}
