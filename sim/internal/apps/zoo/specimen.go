package zoo

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/system/atomicfile"
)

// A Specimen is a minimal scenario that detects a bug.
type Specimen struct {
	Bug  string
	Text string // contents of the bug's file, with the minimal scenario
}

// Keys returns the keys that the specimen's file sets at the top level or directly in a table, such
// as raft.heartbeat.
func (s Specimen) Keys() (keys []string) {
	var r toml.Reader
	root := r.Open(s.Bug, []byte(s.Text)) // the simulator wrote the text, so it is valid
	for _, top := range root.Children {
		keys = append(keys, top.Key)
		if top.Shape == toml.Table {
			for _, n := range top.Children {
				keys = append(keys, top.Key+"."+n.Key)
			}
		}
	}
	return keys
}

// Specimens produces a minimal scenario for each bug by shrinking the first run that detects the
// bug. The argument workers limits how many bugs are processed concurrently. Specimens calls report
// with each result, one call at a time. Shrinking needs a violation, so Specimens skips a bug that
// only causes an unmet expectation, or returns an error if that is the only bug.
func Specimens(
	ctx context.Context, root string, bugs []Bug, workers int, report func(Specimen) error,
) error {
	var mu sync.Mutex
	return forEach(bugs, workers, func(b *Bug) error {
		if ctx.Err() != nil || (b.Expects() && len(bugs) > 1) {
			return nil
		}
		s, err := b.specimen(ctx, root)
		if err != nil || ctx.Err() != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		return report(s)
	})
}

// specimenEvents is the event budget for shrinking, which is needed because a bug can make runs
// very long. A time limit would make the result depend on the speed of the machine.
const specimenEvents = "50000000"

func (b *Bug) specimen(ctx context.Context, root string) (s Specimen, err error) {
	if b.Expects() {
		return s, fmt.Errorf("%s: nothing to shrink, because no check detects this bug; it only "+
			"fails an expectation of %s", b.file(), b.Scenario)
	}

	workDir, err := atomicfile.NewDir(os.TempDir())
	if err != nil {
		return s, err
	}
	defer workDir.Remove()
	p, err := BuildShared(ctx, root, b, workDir.Path)
	if err != nil {
		return s, err
	}

	from := *b
	from.Scenario = cmp.Or(b.ShrunkFrom, b.Scenario)
	seed, err := from.Seek(ctx, p, 1, SeekMax)
	if err != nil {
		return s, err
	}

	shrink := p.command(ctx, "shrink", "-known", "-events", specimenEvents,
		"-seed", strconv.FormatUint(seed, 10), from.Scenario)
	shrink.Dir = filepath.Join(p.root, Dir) // the scenario's path is relative to this directory
	var stderr strings.Builder
	shrink.Stderr = &stderr
	output, err := shrink.Output()
	if err != nil && ctx.Err() == nil {
		return s, fmt.Errorf("%s: %w\n%s", b.file(), err, &stderr)
	}
	return Specimen{b.Name, string(output) + b.table}, nil
}

// Harm returns a small scenario in which the bug violates a safety or liveness property. If the zoo
// has none, it returns b.Case.
func (b *Bug) Harm(root string) string {
	text, err := os.ReadFile(FileOf(filepath.Join(root, Dir, theoremsDir), b.Name))
	if err != nil {
		return b.Case
	}
	return string(text)
}

// FileOf returns the path of a bug's file in a directory such as [Dir].
func FileOf(dir, bug string) string { return filepath.Join(dir, bug+extension) }
