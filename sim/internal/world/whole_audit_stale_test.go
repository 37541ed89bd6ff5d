package world

import (
	"testing"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func TestKeyHistory_IsOutdated(t *testing.T) {
	request := func(action record.Action, value string, outcome record.Outcome, from, to vtime.Time) record.Operation {
		o := record.Operation{Action: action, Value: value, Outcome: outcome, InvokedAt: from, ReturnedAt: to}
		if action == record.Get {
			o.Value = ""
			o.Read = value
		}
		return o
	}
	a := request(record.Write, "a", record.OK, 1, 4)
	unknown := request(record.Write, "b", record.Unknown, 5, 6)
	mismatch := request(record.CompareAndSet, "c", record.Differs, 5, 6)
	mismatch.Expected = "a"
	first := request(record.Append, "c1-1", record.OK, 1, 2)
	second := request(record.Append, "c1-12", record.Unknown, 3, 4)
	for name, c := range map[string]struct {
		history           keyHistory
		current, outdated []string
	}{
		"no write":    {nil, []string{""}, nil},
		"overwritten": {keyHistory{a, request(record.Write, "b", record.OK, 5, 6)}, []string{"b"}, []string{"", "a"}},
		"concurrent":  {keyHistory{a, request(record.Write, "b", record.OK, 2, 6)}, []string{"a", "b"}, []string{""}},
		"rejected":    {keyHistory{a, request(record.Write, "b", record.Rejected, 5, 6)}, []string{"a"}, nil},
		"unknown":     {keyHistory{a, unknown}, []string{"a", "b"}, []string{""}},
		"unknown, but read": {
			keyHistory{a, unknown, request(record.Get, "b", record.OK, 7, 8)}, []string{"b"}, []string{"a"},
		},
		"deleted":        {keyHistory{a, request(record.Clear, "", record.OK, 5, 6)}, []string{""}, []string{"a"}},
		"unknown delete": {keyHistory{a, request(record.Clear, "", record.Unknown, 5, 6)}, []string{"", "a"}, nil},
		"mismatch": {
			keyHistory{a, request(record.Write, "b", record.OK, 2, 3), mismatch}, []string{"b"}, []string{"a"},
		},
		"list": {keyHistory{first, second}, []string{"c1-1", "c1-1c1-12"}, []string{"", "c1-12"}},
		"list that was read": {
			keyHistory{first, second, request(record.Get, "c1-1c1-12", record.OK, 5, 6)},
			[]string{"c1-1c1-12"}, []string{"c1-1"},
		},
	} {
		for want, values := range map[bool][]string{false: c.current, true: c.outdated} {
			for _, value := range values {
				if got := c.history.isOutdated(value); got != want {
					t.Errorf("%s: isOutdated(%q) = %v, want %v", name, value, got, want)
				}
			}
		}
	}
}
