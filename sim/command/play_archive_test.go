package command

import (
	"io"
	"testing"

	"raftkv/sim/internal/learning/play"
)

// TestAnArchivePlaysWithoutGo runs in a source tree, as the manual of an archive is one.
func TestAnArchivePlaysWithoutGo(t *testing.T) {
	if !inOwnProcess(t) {
		return
	}
	t.Setenv("PATH", t.TempDir())
	archived := func() (play.Program, bool) { return play.Program{Packed: []byte("archived")}, true }
	p, err := playProgram(t.Context(), &shell{stderr: io.Discard}, "", archived)
	if err != nil || string(p.Packed) != "archived" {
		t.Errorf("got %.20q and the error %v, want the archived program", p.Packed, err)
	}
}
