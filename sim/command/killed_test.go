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
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/deeptest"
)

// writingCommands lists commands that write files. The two variants of each command write different
// contents to the same paths.
var writingCommands = map[string][]string{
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

// TestKilled checks that writes are atomic. A command that is killed at a random time must leave
// each file and directory in either its old or its new state, and the next command must remove any
// leftover temporary files. A command that is interrupted rather than killed must remove its own
// temporary files.
func TestKilled(t *testing.T) {
	deeptest.OnlyUnix(t, "signals")
	if testing.Short() {
		t.Skip("it starts processes")
	}
	for name, variants := range writingCommands {
		t.Run(name, func(t *testing.T) {
			if name != "run" && name != "export" {
				deeptest.Only(t, "each process simulates many runs")
			}
			t.Parallel()
			random := rand.New(rand.NewPCG(1, uint64(len(name))))
			dir := t.TempDir()
			whole := map[string][]string{} // valid hashes of each file or directory
			var elapsed time.Duration
			for _, arguments := range variants {
				begin := time.Now()
				start(t, dir, arguments).Wait()
				elapsed = time.Since(begin)
				for item, hash := range hashEntries(t, dir) {
					whole[item] = append(whole[item], hash)
				}
			}
			before := hashEntries(t, dir)
			for i := range deeptest.Of(2, 50) {
				command := start(t, dir, variants[i%2])
				delay := time.Duration(random.Int64N(int64(elapsed)))
				time.Sleep(delay)
				command.Process.Kill()
				command.Wait()
				after := hashEntries(t, dir)
				for item := range before {
					// Only Linux exchanges two directories atomically. On other systems, the old one
					// may have been moved into the temporary directory of its replacement.
					aside, _ := filepath.Glob(filepath.Join(filepath.Dir(item), ".*", "before", filepath.Base(item)))
					if after[item] == "" && (runtime.GOOS == "linux" || aside == nil) {
						t.Errorf("sim %s, killed after %v: %s is gone", variants[i%2], delay, item)
					}
				}
				for item, hash := range after {
					if !slices.Contains(whole[item], hash) {
						t.Errorf("sim %s, killed after %v: %s is not whole", variants[i%2], delay, item)
					}
				}
				before = after
			}
			start(t, dir, variants[1]).Wait()
			if left := tempFilesIn(dir); len(left) > 0 {
				t.Errorf("the next run leaves %v", left)
			}
			signals := []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
			for _, signal := range signals[:deeptest.Of(1, 3)] {
				command := start(t, dir, variants[0])
				time.Sleep(time.Duration(random.Int64N(int64(elapsed))))
				command.Process.Signal(signal)
				command.Wait()
				if left := tempFilesIn(dir); len(left) > 0 {
					t.Errorf("sim %s, interrupted by %v, leaves %v", variants[0], signal, left)
				}
			}
		})
	}
}

// start starts sim as a child process in dir.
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

// tempFilesIn returns the temporary files and directories in dir and dir/results.
func tempFilesIn(dir string) []string {
	here, _ := filepath.Glob(filepath.Join(dir, ".*"))
	below, _ := filepath.Glob(filepath.Join(dir, "results", ".*"))
	return append(here, below...)
}

var wallTime = regexp.MustCompile(`"wall_ns":\d+`)

// withoutCorrectSums returns the list of checksums of the files in dir, without the sums that are
// correct. Those of files that contain the wall time differ from one run to the next.
func withoutCorrectSums(dir string, list []byte) []byte {
	var rest []byte
	for line := range strings.Lines(string(list)) {
		sum, name, _ := strings.Cut(line, "  ")
		data, _ := os.ReadFile(filepath.Join(dir, strings.TrimSpace(name)))
		if sum == fmt.Sprintf("%x", sha256.Sum256(data)) {
			line = name
		}
		rest = append(rest, line...)
	}
	return rest
}

// hashEntries returns a hash of each entry in dir and dir/results, except temporary files. The hash
// of a directory covers its contents.
func hashEntries(t *testing.T, dir string) map[string]string {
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
			if entry.Name() == "checksums.txt" {
				data = withoutCorrectSums(filepath.Dir(path), data)
			}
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
