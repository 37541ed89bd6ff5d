package client_test

import (
	"testing"
	"unsafe"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/client"
)

// TestValueSharesMemoryWithCommand fails if a new encoding makes a run keep each value twice.
func TestValueSharesMemoryWithCommand(t *testing.T) {
	const size = 1000
	c := config(1, client.Mix{Write: 1})
	c.ValueSize = random.Constantly(size)
	r := newClient(1, c, 1).Begin()
	if unsafe.StringData(r.Operation.Value) != unsafe.StringData(r.Command[len(r.Command)-size:]) {
		t.Error("got a separate copy of the value, want it to share memory with the command")
	}
}
