package check

import (
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// commitsRequest makes a client send a request that n1 appends at index and commits. It returns the
// command.
func (s *script) commitsRequest(
	client, operation uint32, action record.Action, key, value string, index raft.Index,
) string {
	command := string(rune('a'+index)) + key
	s.invokes(client, operation, command, key, 0, 0)
	r := &s.records[len(s.records)-1]
	r.Action = action
	r.Value = value
	s.commitsCommand(client, operation, index, command)
	return command
}

// TestAWrongAnswerIsExplained checks that the message for a wrong response names the request and
// the entry that last changed its key.
func TestAWrongAnswerIsExplained(t *testing.T) {
	for _, test := range []struct {
		name  string
		named []string // the requests that the message must name
		steps func(*script)
	}{
		{
			"the message names the put that created the key", []string{"get a", "put a=1"},
			func(s *script) {
				s.commitsRequest(1, 1, record.Put, "b", "0", 2)
				s.commitsRequest(1, 2, record.Put, "a", "1", 3)
				read := s.commitsRequest(2, 1, record.Get, "a", "", 4)
				s.answers(2, 1, 4, read, record.KeyMissing, "")
			},
		},
		{
			"the message names the delete that removed the key", []string{"delete a"},
			func(s *script) {
				s.commitsRequest(1, 1, record.Put, "a", "1", 2)
				s.commitsRequest(1, 2, record.Delete, "a", "", 3)
				s.commitsRequest(1, 3, record.Delete, "a", "", 4)
				gone := s.commitsRequest(2, 1, record.Delete, "a", "", 5)
				s.answers(2, 1, 5, gone, record.OK, "")
			},
		},
		{
			"the message names only the request if its key never existed", []string{"delete a"},
			func(s *script) {
				gone := s.commitsRequest(2, 1, record.Delete, "a", "", 2)
				s.answers(2, 1, 2, gone, record.OK, "")
			},
		},
		{
			"the message names the successful put, not a later failed one", []string{"put a=3", "put a=1"},
			func(s *script) {
				s.commitsRequest(1, 1, record.Put, "a", "1", 2)
				s.commitsRequest(2, 1, record.Put, "a", "2", 3)
				put := s.commitsRequest(3, 1, record.Put, "a", "3", 4)
				s.answers(3, 1, 4, put, record.OK, "")
			},
		},
		{
			"the message for a retry names the put that preceded its first execution", []string{"put k=y", "put k=z"},
			func(s *script) {
				s.opensSession(1, 1, 2)
				s.invokes(1, 2, "y", "k", 2, 1)
				s.commitsRequest(2, 1, record.Put, "k", "z", 3)
				s.commitsCommand(1, 2, 4, "y")
				s.commitsRequest(2, 2, record.Delete, "k", "", 5)
				s.commitsCommand(1, 2, 6, "y")
				s.answers(1, 2, 6, "y", record.OK, "")
			},
		},
		{
			"the message escapes keys and truncates long values", []string{`a\n=` + strings.Repeat("1", 37) + "..."},
			func(s *script) {
				put := s.commitsRequest(1, 1, record.Put, "a\n", strings.Repeat("1", maxValueLen+1), 2)
				s.answers(1, 1, 2, put, record.KeyExists, "")
			},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			records := build(func(s *script) { s.begins(); test.steps(s) })
			checker := checkProperties(records)
			wantFirst(t, checker, records, site{Acknowledged, record.Answered, n1})
			for _, request := range test.named {
				if first := checker.First(); first != nil && !strings.Contains(first.Message, request) {
					t.Errorf("%q does not name %s", first.Message, request)
				}
			}
		})
	}
}
