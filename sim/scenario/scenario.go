// Package scenario reads scenario files: TOML in, a [Scenario] out, or errors that say where in the
// file something is wrong, what would be right, and what was perhaps meant.
//
// Start reading at the schema, in schema.go: it names every key, its default and where it goes. How
// a schema reads a file is the affair of sim/internal/encoding/toml.
package scenario

import (
	"fmt"
	"io"
	"math"
	"os"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/latencyfile"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
)

// MaxBytes is the longest scenario file that is read. No scenario is longer either, once it was
// read, with every value said, a seed, and all that its run can draw: what is kept of a run can be
// read again.
const MaxBytes = 16 << 20

// drawnBytes is the most that a fault takes which a nemesis draws.
const drawnBytes = 1 << 10

// recordedBytes is the most that [Recorded] adds to a file.
const recordedBytes = 1 << 7

// stallBytes is the most that a stall takes which a run draws.
const stallBytes = 1 << 8

// Scenario is a world, and what is expected of its runs.
type Scenario struct {
	Name        string
	Description string
	Seed        *uint64 // nil where the file has none
	Cluster     world.Config
	ChecksOff   []string // names of judges switched off
	Expect      Expect

	tables         []string // see Has
	impliedSilence bool     // SilentCrashes follows from the file's simulation version
}

// Has reports whether the scenario's file has a table of that name, such as workload: it can have
// but one.
func (s *Scenario) Has(table string) bool { return slices.Contains(s.tables, table) }

// Expect has the requirements for a run, besides that no judge fails it.
type Expect struct {
	Result string // "pass" or "fail": whether a judge must convict
	Check  string // which judge, if Result is "fail"; "" for any

	// MinAnsweredRatio is how many of all requests must be answered. [SomeAnswered] asks nothing of
	// a run without requests, or one that a judge must convict.
	MinAnsweredRatio random.Ratio
	MinLeaders       int // elections won, at least
	MaxLeaders       int // and at most; 0 for any number

	// MaxUnavailable is the longest time that may pass from a request, or from when a client begins
	// to wait for a leader, to the next answer, whatever fails in between; 0 for any.
	MaxUnavailable vtime.Duration
	MaxStale       vtime.Duration // how old reads may be that any server answers

	// MaxChangeTime limits the time from the fault that requests a membership change until the
	// change is committed; 0 for no limit.
	MaxChangeTime vtime.Duration

	// MinMargin is how many more voters may fail at any moment, at least, whichever they are, while
	// the others can still elect a leader and commit; nil for any number, and for no majority.
	MinMargin *int

	MaxCost []CostLimit // in the order of the measures, each once

	AtLeast []MarkTimes // how often the run must show marks, in their order, each once
	AtMost  []MarkTimes // and how often it may, likewise

	// Sometimes has the marks that must occur in some run of a sweep. A single run passes without.
	Sometimes []coverage.Mark
}

// MarkTimes is a mark, and how often it is to occur.
type MarkTimes struct {
	Mark  coverage.Mark
	Times uint64
}

// CostLimit is how much a run may cost by a measure: in nanoseconds, or else in thousandths.
type CostLimit struct {
	Measure string
	Most    uint64
}

// Copy returns a scenario with its own faults, requests and steps, and its own times for servers
// and messages. These can be changed without a change of s.
func (s *Scenario) Copy() *Scenario {
	own := *s
	c := &own.Cluster
	c.Faults, c.Own = slices.Clone(c.Faults), slices.Clone(c.Own)
	c.Network.Exceptions = slices.Clone(c.Network.Exceptions)
	c.Client.Script = slices.Clone(c.Client.Script)
	c.Waits, c.ByHand.Steps = slices.Clone(c.Waits), slices.Clone(c.ByHand.Steps)
	for i := range c.Waits {
		c.Waits[i].Spans = slices.Clone(c.Waits[i].Spans)
	}
	return &own
}

// checked reports whether the check of that name is on.
func (s *Scenario) checked(name string) bool { return !slices.Contains(s.ChecksOff, name) }

// Error has the mistakes in a scenario file, and in the values that are set besides it:
// [MaxMistakes] of them at most.
type Error = toml.Error

// Mistake is one thing that is wrong in a scenario, and where.
type Mistake = toml.Mistake

// MaxMistakes is how many mistakes an [Error] lists.
const MaxMistakes = toml.MaxMistakes

// Assignment gives a key of a scenario a value, from outside its file.
type Assignment = toml.Assignment

// ParseAssignment reads an assignment such as network.loss=0.1, which that flag was given. The
// error is a sentence.
func ParseAssignment(text, flag string) (Assignment, error) {
	return toml.ParseAssignment(text, flag)
}

// Input is a scenario file, and what is set besides it.
type Input struct {
	// Name is the file's: mistakes are told with it, files that the scenario names are sought in
	// its folder, and a scenario without a name has its last element, without .toml and what no
	// title can have.
	Name string
	Data []byte
	// Set is carried out in its order: a later assignment goes before an earlier one.
	Set []toml.Assignment
	// Open returns what a file that the scenario names holds; nil if none can be read.
	Open func(path string) ([]byte, error)
}

// Resolved is a scenario in which every key has a value, and knows where from.
type Resolved struct {
	*Scenario
	Study Study // zero where the file says nothing of one
	Saved Saved // zero for a hand-written file
	root  *toml.Node
}

// Says reports whether the file, or what is set besides, has a key of a table, be it the default.
func (r Resolved) Says(table, key string) bool {
	return r.root != nil && r.root.Child(table).Child(key) != nil
}

// Read reads a scenario. What the input leaves out has its default. The error, if any, is an
// [*Error] with all that is wrong.
func Read(in Input) (Resolved, error) {
	wrong := func(format string, args ...any) (Resolved, error) {
		return Resolved{}, &toml.Error{Mistakes: []toml.Mistake{{
			Source: text.Line(in.Name), Line: 1, Column: 1, Text: fmt.Sprintf(format, args...),
		}}}
	}
	if len(in.Data) > MaxBytes {
		return wrong("the file is too large; the limit is %d bytes", MaxBytes)
	}
	_, shrunk := marker.ReleasedShrinkCheck(in.Data)
	read := reading{
		open: in.Open, builtIn: isBuiltIn(&in), shrunk: shrunk,
		measurements: map[origin]*measurement{},
	}
	r := toml.Reader{Top: toml.FormOf(schema).Members, Hint: otherShape, Into: &read}
	root := r.Open(in.Name, in.Data)
	if root != nil {
		if !read.builtIn {
			read.saved = inferSaved(in.Data, root)
		}
		// In a file of testdata/zoo it is the bug that the scenario shows: no run depends on it.
		root.Children = slices.DeleteFunc(root.Children, func(n *toml.Node) bool {
			return n.Key == "bug"
		})
		r.Hidden(root, in.Set, func() { read.document(&r, root) })
		r.Assign(root, in.Set)
		fitProtocol(&r, root)
		fitDuration(&r, root)
		read.document(&r, root)
		checkSettle(&r, root)
		checkRetransmit(&r, root.Child("network"))
		checkWaits(&r, root.Child("raft").Child("waits"))
	}
	if err := r.Err(); err != nil {
		return Resolved{}, err
	}
	s := read.finish(in.Name, root)
	if much := s.tooMuch(); much != "" {
		return wrong("%s", much)
	}
	if read.saved.MayHaveFailed() || read.saved.Hash != "" {
		read.saved.Overridden = changesRun(&in, s)
	}
	return Resolved{s, read.study, read.saved, root}, nil
}

// finish returns the scenario with the defaults that depend on the whole document.
func (in *reading) finish(file string, root *toml.Node) *Scenario {
	s := in.scenario
	if s.Name == "" {
		s.Name = titleOf(file)
	}
	keepMeaning(s, in.saved, root)
	if !namesFirstLeader(root) {
		s.Cluster.FirstLeader = s.Cluster.Eligible().Next(raft.None)
	}
	if hand := &s.Cluster.ByHand; len(hand.Steps) > 0 {
		hand.After = max(hand.After, 1)
	}
	for _, n := range root.Children {
		if n.Begins() {
			s.tables = append(s.tables, n.Key)
		}
	}
	return s
}

// namesFirstLeader reports whether a document says which server stands first.
func namesFirstLeader(root *toml.Node) bool {
	return root.Child("raft").Child("first_leader") != nil
}

// reading is a scenario that is being read, and what its values depend on besides.
type reading struct {
	scenario *Scenario
	study    Study
	saved    Saved
	joiners  int                   // how many servers its faults let join
	named    map[string]*toml.Node // faults, by their names
	circular map[*toml.Node]bool   // whether a fault comes after itself, where that is known
	strays   int                   // how many faults come after one that there is not
	shrunk   bool                  // the file is a case from a released sim shrink
	builtIn  bool                  // see isBuiltIn
	open     func(path string) ([]byte, error)

	measurements map[origin]*measurement // each is read, and its mistakes are told, once
}

// document reads a document into a scenario of its own.
func (in *reading) document(r *toml.Reader, root *toml.Node) {
	in.scenario, in.joiners = &Scenario{}, countJoiners(root)
	in.readNames(root)
	toml.ReadTable(r, schema, root, in.scenario)
}

// of returns the reading that r belongs to.
func of(r *toml.Reader) *reading { return r.Into.(*reading) }

// Seeded returns the scenario with that seed as its own: what a run of it is kept as.
func (s *Scenario) Seeded(seed uint64) *Scenario {
	seeded := *s
	seeded.Seed = &seed
	return &seeded
}

// tooMuch tells which limit the file that keeps a run of the scenario might exceed, so that it
// could not be read again; "" for none.
func (s *Scenario) tooMuch() string {
	const most = toml.TablesMax - fault.DrawnMax - world.StallsMax
	own, others := len(s.Cluster.Faults), "a nemesis"
	if s.Cluster.Nemesis == nil {
		others = "stalls"
	}
	if own > most && (s.Cluster.Nemesis != nil || s.Cluster.Stalls != world.Stalls{}) {
		return fmt.Sprintf("too many faults (%d) in a scenario with %s; the limit is %d",
			own, others, most)
	}
	if kept := s.keptBytes(); kept > MaxBytes {
		return fmt.Sprintf("the scenario is too large to save: with all defaults and random "+
			"faults written out, it could take %d bytes, and the limit is %d", kept, MaxBytes)
	}
	return ""
}

// keptBytes is how long the file can be in which a run of the scenario is kept.
func (s *Scenario) keptBytes() int {
	bytes := len(s.Seeded(math.MaxUint64).TOML()) + recordedBytes
	if s.Cluster.Nemesis != nil {
		bytes += fault.DrawnMax * drawnBytes
	}
	if s.Cluster.Stalls != (world.Stalls{}) {
		bytes += world.StallsMax * stallBytes
	}
	return bytes
}

// Parse reads a scenario from what its file holds, as [Read] does.
func Parse(name string, data []byte) (*Scenario, error) {
	r, err := Read(Input{Name: name, Data: data})
	return r.Scenario, err
}

// Load reads the scenario file at path, and the files that it names. The error is an [*Error] for
// mistakes in the file, or the operating system's error if the file cannot be read.
func Load(path string, set ...toml.Assignment) (Resolved, error) {
	in, err := inputFrom(path)
	if err != nil {
		return Resolved{}, err
	}
	in.Set = set
	return Read(in)
}

func inputFrom(path string) (Input, error) {
	data, err := readUpTo(path, MaxBytes)
	return Input{Name: path, Data: data, Open: OpenFile}, err
}

// OpenFile is an [Input.Open] for files of this machine. Of one that is too long it reads one byte
// more than is allowed.
func OpenFile(path string) ([]byte, error) { return readUpTo(path, latencyfile.MaxBytes) }

// readUpTo returns what a file holds, or, if that is longer than most, one byte more.
func readUpTo(path string, most int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, most+1))
}
