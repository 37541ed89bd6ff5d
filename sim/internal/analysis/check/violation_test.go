package check

import (
	"testing"

	"raftkv/sim/record"
)

// TestAlike checks that violations are alike if they have the same check and record kind, and that
// panics are also distinguished by their messages.
func TestAlike(t *testing.T) {
	panicked := Violation{Check: NoPanic, Record: record.Panicked, Message: "n1 panicked: truncating entry 7"}
	for _, test := range []struct {
		what  string
		other Violation
		alike bool
	}{
		{"panics that differ only in server and index are alike",
			Violation{Check: NoPanic, Record: record.Panicked, Message: "n2 panicked: truncating entry 12"}, true},
		{"panics with different messages are not alike",
			Violation{Check: NoPanic, Record: record.Panicked, Message: "n1 panicked: index out of range"}, false},
		{"violations of different checks are not alike",
			Violation{Check: Durability, Record: record.Panicked, Message: panicked.Message}, false},
	} {
		if panicked.IsLike(&test.other) != test.alike {
			t.Errorf("%s: alike is %v", test.what, !test.alike)
		}
	}
	vote := Violation{Check: VoteOnce, Record: record.Sent, Message: "n1 votes for n2"}
	again := Violation{Check: VoteOnce, Record: record.Sent, Message: "n1 asks for votes"}
	if !vote.IsLike(&again) {
		t.Error("judges say the same in many words")
	}
	again.Record = record.Persisted
	if vote.IsLike(&again) {
		t.Error("a vote that is sent is no vote that is written")
	}
}
