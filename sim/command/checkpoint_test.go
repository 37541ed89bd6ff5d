package command

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/deeptest"
)

// TestASearchIsKeptNowAndThen checks that a checkpoint is saved only when it is due, and that a
// completed search removes the file unless it existed before.
func TestASearchIsKeptNowAndThen(t *testing.T) {
	t.Chdir(t.TempDir())
	var stderr bytes.Buffer
	writes := 0
	write := func(to io.Writer) error {
		writes++
		_, err := io.WriteString(to, "raftkv-explore 1\n")
		return err
	}
	k := checkpointer{sh: &shell{stderr: &stderr}, path: "search"}
	for range 3 {
		k.saveIfDue(write)
	}
	if got := contents(t, "search"); writes != 1 || got != "raftkv-explore 1\n" {
		t.Errorf("written %d times: %q", writes, got)
	}
	k.next = time.Time{}
	k.saveIfDue(func(io.Writer) error { return errors.New("no space left") })
	if !mentions(stderr.String(), "-resume", "no space left") || contents(t, "search") != "raftkv-explore 1\n" {
		t.Errorf("it says %s", &stderr)
	}
	goldenOutput(t, "explore -resume search", stderr.String())
	k.existed = true
	k.remove()
	contents(t, "search")
	k.existed = false
	k.remove()
	if _, err := os.Stat("search"); err == nil {
		t.Error("a search that has ended leaves a file")
	}
}

// A dirRemover is a writer that removes the directory "gone" on every write.
type dirRemover struct{ bytes.Buffer }

func (c *dirRemover) Write(text []byte) (int, error) {
	os.RemoveAll("gone")
	return c.Buffer.Write(text)
}

// TestASearchThatCannotBeKept checks that a failure to save the checkpoint is reported in a message
// and in the exit code.
func TestASearchThatCannotBeKept(t *testing.T) {
	deeptest.OnlyUnix(t, "the text of ENOENT")
	t.Chdir(t.TempDir())
	if err := os.Mkdir("gone", 0o777); err != nil {
		t.Fatal(err)
	}
	var stdout bytes.Buffer
	var stderr dirRemover
	sh := &shell{stdout: &stdout, stderr: &stderr}
	const args = "explore -terms 1 -budget 1ns -resume gone/search"
	code := sim(sh, strings.Fields(args))
	lost := linesWith(stderr.String(), "gone/search")
	undecided, report, _ := typed("explore -terms 1 -budget 1ns -resume search")
	if undecided != exitUndecided {
		t.Errorf("with a writable file: exit code %d, want %d", undecided, exitUndecided)
	}
	if code != exitOutput || !mentions(lost, "-resume", syscall.ENOENT.Error()) || stdout.String() != report {
		t.Errorf("exit code %d, it says %s%s", code, &stdout, &stderr)
	}
	goldenOutput(t, args, lost)
}
