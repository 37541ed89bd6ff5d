package command

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/deeptest"
)

// written is the commands that write files, each in two variants with the same names and other contents.
var written = map[string][]string{
	"run": {
		"run -q -scenario default -seed 1 -out kept -jsonl-trace trace.jsonl",
		"run -q -scenario default -seed 2 -out kept -jsonl-trace trace.jsonl"},
	"fail": {
		"run -q -scenario canary -seed 1 -set expect={}",
		"run -q -scenario canary -seed 1 -set expect={} -set num_clients=2"},
	"sweep": {
		"sweep -q canary -seeds 1-8 -set expect={} -junit report.xml",
		"sweep -q canary -seeds 1-8 -set expect={} -junit report.xml -set num_clients=2"},
	"export": {
		"export html default@1 -o page.html",
		"export html default@2 -o page.html"},
	"shrink": {
		"shrink canary@1 -o case.toml",
		"shrink canary@2 -known -o case.toml"},
	"cause": {
		"cause canary@1 -o case.toml",
		"cause canary@2 -o case.toml"},
	"merge": {
		"sweep -q default -seeds 1-100 -resume lines.jsonl",
		"merge -q lines.jsonl -o lines.jsonl"},
}

// TestKilled: a command that is killed at any moment leaves each file and each folder as it was before, or
// as it is afterwards; and the next one clears what is left of the attempt. One that is interrupted clears
// that itself.
func TestKilled(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts processes")
	}
	for name, variants := range written {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(1, uint64(len(name))))
			dir := t.TempDir()
			whole := map[string][]string{} // what each item can be
			var span time.Duration
			for _, arguments := range variants {
				begin := time.Now()
				start(t, dir, arguments).Wait()
				span = time.Since(begin)
				for item, is := range itemsIn(t, dir) {
					whole[item] = append(whole[item], is)
				}
			}
			before := itemsIn(t, dir)
			for i := range deeptest.Of(2, 50) {
				command := start(t, dir, variants[i%2])
				moment := time.Duration(random.Int64N(int64(span)))
				time.Sleep(moment)
				command.Process.Kill()
				command.Wait()
				after := itemsIn(t, dir)
				for item := range before {
					if after[item] == "" {
						t.Errorf("sim %s, killed after %v: %s is gone", variants[i%2], moment, item)
					}
				}
				for item, is := range after {
					if !slices.Contains(whole[item], is) {
						t.Errorf("sim %s, killed after %v: %s is not whole", variants[i%2], moment, item)
					}
				}
				before = after
			}
			start(t, dir, variants[1]).Wait()
			if left := draftsIn(dir); len(left) > 0 {
				t.Errorf("the next run leaves %v", left)
			}
			signals := []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
			for _, signal := range signals[:deeptest.Of(1, 3)] {
				command := start(t, dir, variants[0])
				time.Sleep(time.Duration(random.Int64N(int64(span))))
				command.Process.Signal(signal)
				command.Wait()
				if left := draftsIn(dir); len(left) > 0 {
					t.Errorf("sim %s, interrupted by %v, leaves %v", variants[0], signal, left)
				}
			}
		})
	}
}

// start starts the command in a folder.
func start(t *testing.T, dir, arguments string) *exec.Cmd {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	command := &exec.Cmd{Path: program, Args: append([]string{"sim"}, strings.Fields(arguments)...), Dir: dir}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	return command
}

// draftsIn returns what is in a folder, and in that of results, and has no name yet.
func draftsIn(dir string) []string {
	here, _ := filepath.Glob(filepath.Join(dir, ".*"))
	below, _ := filepath.Glob(filepath.Join(dir, "results", ".*"))
	return append(here, below...)
}

var wallTime = regexp.MustCompile(`"wall_ns":\d+`)

// itemsIn returns a hash of all that has a name in a folder, and in that of results: of a folder with all
// that is in it.
func itemsIn(t *testing.T, dir string) map[string]string {
	t.Helper()
	items := map[string]string{}
	here, _ := filepath.Glob(filepath.Join(dir, "[^.]*"))
	below, _ := filepath.Glob(filepath.Join(dir, "results", "[^.]*"))
	for _, item := range append(here, below...) {
		if filepath.Base(item) == "results" {
			continue
		}
		hash := sha256.New()
		err := filepath.WalkDir(item, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || entry.Type() == fs.ModeSymlink {
				return err
			}
			data, err := os.ReadFile(path)
			data = wallTime.ReplaceAll(data, nil)
			fmt.Fprintf(hash, "%s %d %s\n", entry.Name(), len(data), data)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		items[item] = fmt.Sprintf("%x", hash.Sum(nil))
	}
	return items
}
