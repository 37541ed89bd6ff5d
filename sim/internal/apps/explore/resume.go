package explore

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// An unfinished search can be saved and resumed later. For the step table, the file stores only the
// inputs: replaying them in the same order rebuilds the same servers and messages.
//
// The file consists of the format line, a [savedHeader] as one line of JSON, and the shards in the
// binary format of shardfile.go.

// ModelVersion identifies the set of executions that a scope represents. Increment it whenever the
// search starts to cover a new input or a new order of events, because earlier results did not
// cover those executions.
const ModelVersion = 4

// savedFormat returns the first line of a saved search.
func savedFormat() string { return fmt.Sprintf("raftkv-explore %d\n", ModelVersion) }

// errOtherModel is the error for a saved search with a different [ModelVersion].
var errOtherModel = errors.New("the search was saved by a version of sim that explores " +
	"different inputs, so it cannot be continued; delete the file to start over")

// errOtherProgram is the error for a search that another binary saved.
var errOtherProgram = errors.New("the search was saved by a binary built from different source " +
	"code; delete the file to start over")

// IsSaved reports whether file starts with the header of a saved search. It also accepts the
// headers of earlier versions, although those searches cannot be resumed.
func IsSaved(file []byte) bool { return bytes.HasPrefix(file, []byte("raftkv-explore ")) }

// A savedHeader is the part of a saved search that precedes the states.
type savedHeader struct {
	Program     string // identifies the binary; another binary may take different steps
	Scope       Scope
	From        []byte // Scope.From, which may not be valid UTF-8
	Moment      []byte
	Assumptions assumptions
	Inputs      []input
	Depth       int
}

// save serializes the search to w.
func (s *search) save(w io.Writer, program string) error {
	if _, err := io.WriteString(w, savedFormat()); err != nil {
		return err
	}
	head := savedHeader{
		Program: program, Scope: *s.scope, Assumptions: s.assumptions, Depth: s.depth,
	}
	head.From = []byte(s.scope.From)
	head.Moment = s.scope.start.state()
	for i := range s.taken {
		head.Inputs = append(head.Inputs, s.taken[i].input)
	}
	out := bufio.NewWriter(w)
	err := json.NewEncoder(out).Encode(head)
	for i := range s.shards {
		s.shards[i].write(out)
	}
	return errors.Join(err, out.Flush())
}

// resume reads a saved search from r.
func resume(r io.Reader, scope *Scope, program string) (*search, error) {
	format := make([]byte, len(savedFormat()))
	if _, err := io.ReadFull(r, format); err != nil || !IsSaved(format) {
		return nil, errors.New("the file is not a search saved by sim explore")
	}
	if string(format) != savedFormat() {
		return nil, errOtherModel
	}

	in := bufio.NewReader(r)
	line, err := in.ReadBytes('\n')
	if len(line) > 0 && line[0] != '{' {
		return nil, errOtherProgram // earlier binaries used encoding/gob
	}
	var head savedHeader
	if err == nil {
		err = json.Unmarshal(line, &head)
	}
	if err != nil {
		return nil, fmt.Errorf("the file is corrupt: %w", err)
	}

	head.Scope.From = string(head.From)
	head.Scope.start = scope.start
	if head.Scope != *scope {
		return nil, fmt.Errorf("the saved search has a different scope: %v", &head.Scope)
	}
	if head.Program != program {
		return nil, errOtherProgram
	}
	if !bytes.Equal(head.Moment, scope.start.state()) {
		return nil, fmt.Errorf("the state at %s has changed since the search was saved", scope.From)
	}

	s := newSearch(scope, head.Assumptions)
	for _, input := range head.Inputs {
		s.compute(input)
	}
	s.depth = head.Depth
	for i := range s.shards {
		if err := s.shards[i].read(in); err != nil {
			return nil, fmt.Errorf("the file is corrupt: %w", err)
		}
	}
	return s, nil
}

// MarshalText implements [encoding.TextMarshaler], so that c can be the key of a JSON object.
func (c messageClass) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%d %t %d %d", c.Type, c.Says, c.Term, c.Role), nil
}

// UnmarshalText implements [encoding.TextUnmarshaler].
func (c *messageClass) UnmarshalText(text []byte) error {
	_, err := fmt.Sscan(string(text), &c.Type, &c.Says, &c.Term, &c.Role)
	return err
}
