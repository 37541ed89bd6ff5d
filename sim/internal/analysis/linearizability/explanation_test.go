package linearizability

import (
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/oracle"
	"raftkv/sim/record"
)

// TestExplain_NamesTheWritesOfAWrongRead has histories in which c9's write explains the last read.
func TestExplain_NamesTheWritesOfAWrongRead(t *testing.T) {
	write := func(value string, o record.Outcome) record.Operation {
		return record.Operation{Action: record.Write, Value: value, Outcome: o}
	}
	swap := record.Operation{Action: record.CompareAndSet, Expected: "7", Value: "8", Outcome: ok}
	add := func(value string, o record.Outcome) record.Operation {
		return record.Operation{Action: record.Append, Value: value, Outcome: o}
	}
	for _, test := range []struct {
		name, want string
		history    []record.Operation
	}{
		{"failed concurrently", `concurrently, c9's write of "5"`, []record.Operation{
			from(1, 1, 4, get("5")), from(9, 2, 3, write("5", record.Rejected))}},
		{"failed in an earlier segment", `before it, c9's write of "5"`, []record.Operation{
			from(9, 1, 2, write("5", record.Rejected)), from(2, 3, 4, write("6", ok)),
			from(2, 5, 6, get("6")), from(1, 7, 8, get("5"))}},
		{"found the key", `before it, c9's put of "5"`, []record.Operation{
			from(2, 1, 2, put("6", ok)), from(9, 3, 4, put("5", record.KeyExists)),
			from(2, 5, 6, get("6")), from(1, 7, 8, get("5"))}},
		{"overwritten in an earlier segment", `before it, c9's write of "5"`, []record.Operation{
			from(9, 1, 2, write("5", ok)), from(2, 3, 4, write("6", ok)), from(1, 5, 6, get("5"))}},
		{"the only possible value", `before it, c9's write of "9"`, []record.Operation{
			from(1, 1, 2, write("7", ok)), from(2, 3, 6, swap), from(9, 4, 5, write("9", ok)),
			from(2, 7, 8, get("8"))}},
		{"among many", `concurrently, c9's write of "5"`, []record.Operation{
			from(1, 1, 20, get("5")), from(9, 2, 3, write("5", record.Rejected)),
			from(2, 4, 5, getNone()), from(2, 6, 7, getNone()), from(2, 8, 9, getNone()),
			from(2, 10, 11, getNone()), from(2, 12, 13, getNone())}},
		{"failed append", `c9's append (`, []record.Operation{
			from(2, 1, 2, add("4", ok)), from(9, 3, 4, add("5", record.Rejected)), from(1, 5, 6, get("45"))}},
	} {
		h := History{Model: oracle.Model, Requests: test.history, Label: label}
		h.Tokens = func(value string) []string { return strings.Split(value, "") }
		v, _ := h.FirstFailure()
		if v == nil || strings.Count(v.Message, "c9's") != 1 || !strings.Contains(v.Message, test.want) {
			t.Errorf("%s: got %+v, want a message with %q", test.name, v, test.want)
		}
	}
}
