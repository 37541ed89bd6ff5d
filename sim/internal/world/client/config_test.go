package client

import (
	"testing"

	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// TestFitOwnStore checks which operation a whole server performs for each one of a scenario.
func TestFitOwnStore(t *testing.T) {
	for deletes, deleteAs := range map[bool]record.Action{true: record.Clear, false: record.Write} {
		var c Config
		c.FitOwnStore(operation.Set{operation.Write: true, operation.Get: true, operation.Clear: deletes})
		for action, want := range map[record.Action]record.Action{
			record.Put: record.Write, record.Write: record.Write, record.Get: record.Get, record.Delete: deleteAs,
		} {
			if got := c.fit(action); got != want {
				t.Errorf("deletes %t: %v becomes %v, want %v", deletes, action, got, want)
			}
		}
	}
}
