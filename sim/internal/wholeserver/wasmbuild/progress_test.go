package wasmbuild

import (
	"strings"
	"testing"

	"raftkv/sim/internal/system/gobuild"
)

func TestSlowLoadIsAnnounced(t *testing.T) {
	limit := slowLoad
	progress := gobuild.Progress
	t.Cleanup(func() { slowLoad, gobuild.Progress = limit, progress })
	lines := make(chan string)
	slowLoad, gobuild.Progress = 0, func(line string) { lines <- line }
	defer WatchLoad(120_000_000)()
	if line := <-lines; !strings.Contains(line, "120 MB") {
		t.Errorf("got %q, want a line with the size", line)
	}
}
