// Package results is the folder that a run is kept in: all that is needed to run it again, to look
// at it and to compare it, as files that people and programs can read.
//
//	result.json    the verdict, as -json prints it
//	scenario.toml  the scenario with every value, its seed among them: it needs no other file
//	trace.jsonl    every record of the run; of a huge run the
//	               beginning and the end
//	history.jsonl  what the clients saw; of a huge run the end
//	index.html     all of it, to be looked at in a browser
//	latency.svg    pictures for reports, and the numbers behind each: latency.csv and so on, as
//	               [chart.Names] names them
package results

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/atomicfile"
	"raftkv/sim/internal/batch/fingerprint"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/viewer/page"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// The files of a folder.
const (
	ResultFile   = "result.json"
	ScenarioFile = "scenario.toml"
	TraceFile    = "trace.jsonl"
	HistoryFile  = "history.jsonl"
	PageFile     = "index.html"
)

// isOurs reports whether a folder of results may have a file of that name.
func isOurs(name string) bool {
	switch name {
	case ResultFile, ScenarioFile, TraceFile, HistoryFile, PageFile:
		return true
	}
	picture, isSVG := strings.CutSuffix(name, ".svg")
	picture, isCSV := strings.CutSuffix(picture, ".csv")
	return isSVG != isCSV && slices.Contains(chart.Names(), picture)
}

// Of a huge run a folder keeps so many records, half of them from the beginning and half from the
// end, in a file of some 60 MB; and so many requests.
const (
	TraceRecords    = 400_000
	HistoryRequests = 100_000
)

// Write keeps a run in a folder, in place of an earlier run that it holds. It runs the scenario
// once more, so that the run itself need not be kept in memory, and returns the result of that: its
// hash must be the same. wall is how long the first took, in nanoseconds. A folder is there as a
// whole or not at all, whatever happens meanwhile. The error names the file that could not be
// written, or the mistake that [Check] finds in the folder.
func Write(
	dir string, s *scenario.Scenario, first *lab.Result, wall int64,
) (again lab.Result, err error) {
	if err := Check(dir, s.Name); err != nil {
		return again, err
	}
	place := linked(filepath.Clean(dir))
	if err := os.MkdirAll(filepath.Dir(place), 0o777); err != nil {
		return again, err
	}
	d, err := atomicfile.NewFolder(filepath.Dir(place))
	if err != nil {
		return again, named(err, nil, dir)
	}
	defer d.Remove()
	again, err = fill(d.Path, s, first, wall)
	if info, missing := os.Stat(place); err == nil && missing == nil {
		err = os.Chmod(d.Path, info.Mode().Perm())
	}
	if err == nil {
		err = d.Place(place, func(earlier string) error { return Check(earlier, s.Name) })
	}
	return again, named(err, d, dir)
}

// fill writes the files of a run.
func fill(
	dir string, s *scenario.Scenario, first *lab.Result, wall int64,
) (again lab.Result, err error) {
	saw := record.NewTail(HistoryRequests)
	header := HeaderOf(s, first.Seed)
	// The digest must be that of the file, which spells out what an old version only implied.
	if reread, err := scenario.Parse("", s.TOML()); err == nil {
		header.Digest = reread.Digest()
	}
	view := page.New(s, first, 0)
	add := func(name string, write func(io.Writer) error) {
		if err == nil {
			err = create(filepath.Join(dir, name), write)
		}
	}
	put := func(name string, data []byte) {
		add(name, func(w io.Writer) error { _, err := w.Write(data); return err })
	}
	put(ScenarioFile, first.Record(s))
	add(TraceFile, func(w io.Writer) error {
		records := trace.NewWriter(w, header)
		if first.Records > TraceRecords {
			records.LeaveOut(TraceRecords/2+1, first.Records-TraceRecords/2)
		}
		l := lab.Lab{OnElectionTimer: view.ObserveTimer}
		again = l.Run(s, first.Seed, func(r *record.Record) {
			records.Observe(r)
			saw.Observe(r)
			view.Observe(r)
		})
		return records.Close()
	})
	add(HistoryFile, func(w io.Writer) error {
		return trace.WriteHistory(w, header, saw.Operations(), saw.Omitted())
	})
	result := *first
	result.Saved = nil                                            // it is the saved run from now on
	result.Sources, _ = fingerprint.Of(s.Cluster.Server.Protocol) // optional
	put(ResultFile, append(result.JSON(wall), '\n'))
	add(PageFile, view.Write)
	for _, p := range view.Pictures() {
		put(p.Name+".svg", p.SVG)
		put(p.Name+".csv", p.CSV)
	}
	return again, err
}

func create(path string, write func(io.Writer) error) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	buffer := bufio.NewWriter(file)
	return cmp.Or(write(buffer), buffer.Flush(), file.Sync(), file.Close())
}

// Check returns a [Refusal] if a run of the scenario of that name cannot be kept in a folder: it
// must be new, empty, or hold nothing but an earlier run of that scenario, as it was kept.
func Check(dir, scenario string) (err error) {
	if filepath.Clean(dir) == "." {
		return &Refusal{"cannot overwrite the working directory; choose another"}
	}
	const attempts = 3 // another may be replacing it
	for range attempts {
		if err = check(dir, scenario); err == nil {
			return nil
		}
	}
	return err
}

func check(dir, scenario string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0 {
		return nil
	}
	if err != nil {
		return err
	}
	const want = "choose a new or empty directory, or one that contains a saved run"
	for _, e := range entries {
		if !isOurs(e.Name()) {
			return &Refusal{fmt.Sprintf("%s contains %s, which is not part of a saved run; %s",
				dir, e.Name(), want)}
		}
	}
	earlier, err := readResult(dir)
	switch {
	case err != nil:
		return &Refusal{fmt.Sprintf("%s contains %s but is not a saved run; %s",
			dir, entries[0].Name(), want)}
	case earlier.name != scenario:
		return &Refusal{fmt.Sprintf("%s contains a run of another scenario, %s; move it or "+
			"choose another directory",
			dir, earlier.name)}
	}
	if _, err = Read(dir); errors.Is(err, errChanged) {
		return &Refusal{fmt.Sprintf("%s/%s %v; move the directory or choose another one",
			dir, ScenarioFile, errChanged)}
	}
	return nil
}

// HeaderOf is the header of the files of a run.
func HeaderOf(s *scenario.Scenario, seed uint64) trace.Header {
	return trace.Header{
		Scenario: s.Name, Seed: seed, Nodes: s.Cluster.Servers, Clients: s.Cluster.Clients,
		Digest: s.Digest(), Protocol: s.Cluster.Server.Protocol,
	}
}

// Link makes results/latest, beside the folder, lead to it. Where there are no links, it does
// nothing.
func Link(dir string) {
	latest := filepath.Join(filepath.Dir(dir), "latest")
	if info, err := os.Lstat(latest); err == nil && info.Mode()&fs.ModeSymlink == 0 {
		return // not ours
	}
	if d, err := atomicfile.New(filepath.Dir(dir)); err == nil {
		defer d.Remove()
		if os.Symlink(filepath.Base(dir), d.Path) == nil {
			_ = d.Place(latest, nil)
		}
	}
}

// Folder is a run that was kept.
type Folder struct {
	Scenario scenario.Resolved
	Seed     uint64
	Hash     string // of its trace, as the result has it
	Sources  string // identifies the program that saved the run; "" if that is unknown

	name      string // of the scenario
	status    lab.Status
	version   int        // the simulation version; 0 in the results of early releases
	violation *Violation // nil for none
}

// Violation is the first violation in the result of a run that was kept.
type Violation struct {
	Check   string     `json:"check"`
	Event   uint64     `json:"event"`
	At      vtime.Time `json:"time_ns"` // of that event
	Message string     `json:"message"`
}

// ViolationIn returns the first violation of the run in a folder; nil if there is none.
func ViolationIn(dir string) (*Violation, error) {
	folder, err := readResult(dir)
	return folder.violation, err
}

// Read reads a folder that [Write] has written. The error names the file that is wrong, and the
// mistake.
func Read(dir string) (Folder, error) {
	folder, err := readResult(dir)
	if err != nil {
		return folder, err
	}
	path := filepath.Join(dir, ScenarioFile)
	folder.Scenario, err = scenario.Load(path)
	if errors.Is(err, fs.ErrNotExist) {
		return folder, fmt.Errorf("incomplete saved run: %s has no %s", dir, ScenarioFile)
	}
	if err != nil {
		return folder, err
	}
	return folder, folder.isOf(dir)
}

// Saved returns the version and the outcome of the run. It takes the outcome from the result,
// because early releases did not record it in the scenario.
func (f *Folder) Saved() scenario.Saved {
	saved := scenario.Saved{Version: f.Scenario.Saved.Version, Hash: f.Hash}
	if f.violation != nil {
		saved.Failure = f.violation.Check
	} else if f.status == lab.Unmet {
		saved.Failure = scenario.FailureUnmet
	}
	return saved
}

// errChanged is the error for a scenario that no longer belongs to the run beside it.
var errChanged = errors.New("was modified after the run was saved")

// isOf reports whether the kept run still is a run of the scenario, as the trace shows.
func (f *Folder) isOf(dir string) error {
	path := filepath.Join(dir, TraceFile)
	file, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("incomplete saved run: %s has no %s", dir, TraceFile)
	}
	defer file.Close()
	reader, err := trace.NewReader(file)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	otherVersion := f.version != 0 && f.version != f.Scenario.Saved.Version
	if otherVersion || reader.Header().Digest != f.Scenario.Digest() {
		return fmt.Errorf("%s/%s %w; undo the change, or run the modified scenario with sim "+
			"-scenario %s",
			dir, ScenarioFile, errChanged, text.Word(filepath.Join(dir, ScenarioFile)))
	}
	return nil
}

// readResult reads what the result says of a run.
func readResult(dir string) (Folder, error) {
	path := filepath.Join(dir, ResultFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Folder{}, fmt.Errorf("%s is not a saved run: it has no %s (sim run -out DIR saves "+
			"a run)",
			dir, ResultFile)
	}
	if err != nil {
		return Folder{}, err
	}
	var result struct {
		Format     string     `json:"format"`
		Version    int        `json:"version"`
		Scenario   string     `json:"scenario"`
		Seed       string     `json:"seed"`
		Status     lab.Status `json:"status"`
		Sources    string     `json:"sources"`
		Simulation int        `json:"simulation_version"`
		TraceHash  string     `json:"trace_hash"`
		Violation  *Violation `json:"violation"`
	}
	if err := json.Unmarshal(data, &result); err != nil || result.Format != lab.ResultFormat {
		return Folder{}, fmt.Errorf("%s is not a valid result file", path)
	}
	if result.Version > lab.ResultVersion {
		return Folder{}, fmt.Errorf("%s has format version %d; this version of sim reads up to "+
			"version %d",
			path, result.Version, lab.ResultVersion)
	}
	seed, ok := scenario.ParseSeed(result.Seed)
	if !ok {
		return Folder{}, fmt.Errorf("%s: invalid seed %q: want a 64-bit number",
			path, result.Seed)
	}
	return Folder{
		Seed: seed, Hash: result.TraceHash, Sources: result.Sources,
		name: result.Scenario, status: result.Status, version: result.Simulation,
		violation: result.Violation,
	}, nil
}

// Is reports whether a path leads to a folder.
func Is(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
