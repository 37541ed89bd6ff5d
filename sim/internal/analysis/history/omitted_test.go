package history

import (
	"bytes"
	"testing"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

// TestOmittedRequests checks that a history with omitted requests is inconclusive.
func TestOmittedRequests(t *testing.T) {
	var b bytes.Buffer
	ops := []record.Operation{{Client: 1, Number: 5, Action: record.Get, Key: "k", Read: "v", Outcome: record.OK,
		Invoked: 10, Returned: 12, InvokedAt: 5, ReturnedAt: 6}}
	if err := trace.WriteHistory(&b, trace.Header{Nodes: 1}, ops, 7); err != nil {
		t.Fatal(err)
	}
	if v := verdictFor(t, b.Bytes()); v.Status != Undecided || v.Omitted != 7 || v.Requests.Total != 1 {
		t.Errorf("%s", v.JSON())
	}
	golden.Printf(t, "%s", verdictText(b.Bytes()))
}
