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
)

// TestASearchIsKeptNowAndThen: as often as is due, and its file goes if it is not needed any more, and was not there
// before.
func TestASearchIsKeptNowAndThen(t *testing.T) {
	t.Chdir(t.TempDir())
	var stderr bytes.Buffer
	writes := 0
	write := func(to io.Writer) error {
		writes++
		_, err := io.WriteString(to, "raftkv-explore 1\n")
		return err
	}
	k := keptSearch{sh: &shell{stderr: &stderr}, path: "search"}
	for range 3 {
		k.pause(write)
	}
	if got := contents(t, "search"); writes != 1 || got != "raftkv-explore 1\n" {
		t.Errorf("written %d times: %q", writes, got)
	}
	k.next = time.Time{}
	k.pause(func(io.Writer) error { return errors.New("no space left") })
	if !mentions(stderr.String(), "-resume", "no space left") || contents(t, "search") != "raftkv-explore 1\n" {
		t.Errorf("it says %s", &stderr)
	}
	goldenOutput(t, "explore -resume search", stderr.String())
	k.isOld = true
	k.forget()
	contents(t, "search")
	k.isOld = false
	k.forget()
	if _, err := os.Stat("search"); err == nil {
		t.Error("a search that has ended leaves a file")
	}
}

// cleaner is a terminal whose user removes a folder as soon as something is said.
type cleaner struct{ bytes.Buffer }

func (c *cleaner) Write(text []byte) (int, error) {
	os.RemoveAll("gone")
	return c.Buffer.Write(text)
}

// TestASearchThatCannotBeKept: it says so, and so does the exit code.
func TestASearchThatCannotBeKept(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("gone", 0o777); err != nil {
		t.Fatal(err)
	}
	var stdout bytes.Buffer
	var stderr cleaner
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
