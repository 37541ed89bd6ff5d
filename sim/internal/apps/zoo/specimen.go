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

	"github.com/pelletier/go-toml/v2"

	"raftkv/sim/internal/atomicfile"
)

// Specimen is the smallest case in which a bug is found.
type Specimen struct {
	Bug  string
	Text string // the bug's file, with the case that was found
}

// Keys returns the keys that the specimen's file sets at the top level or directly in a table, such
// as raft.heartbeat.
func (s Specimen) Keys() (keys []string) {
	var top map[string]any
	toml.Unmarshal([]byte(s.Text), &top) // the simulator has written it
	for name, value := range top {
		keys = append(keys, name)
		table, _ := value.(map[string]any)
		for key := range table {
			keys = append(keys, name+"."+key)
		}
	}
	return keys
}

// Specimens shrinks, for each bug, the first run in its scenario that finds it; so many bugs at a
// time. It calls tell for each, one at a time. Bugs that only an expectation shows have none, and
// are passed over where there are others.
func Specimens(
	ctx context.Context, root string, bugs []Bug, workers int, tell func(Specimen) error,
) error {
	var telling sync.Mutex
	return each(bugs, workers, func(b *Bug) error {
		if ctx.Err() != nil || b.Expects() && len(bugs) > 1 {
			return nil
		}
		s, err := b.specimen(ctx, root)
		if err != nil || ctx.Err() != nil {
			return err
		}
		telling.Lock()
		defer telling.Unlock()
		return tell(s)
	})
}

// specimenEvents is how many events a search may take: a bug can make runs very long. A limit of
// time would give another case on a slow machine.
const specimenEvents = "50000000"

func (b *Bug) specimen(ctx context.Context, root string) (s Specimen, err error) {
	if b.Expects() {
		return s, fmt.Errorf("%s: nothing to shrink, because no check detects this bug; it only "+
			"fails an expectation of %s", b.file(), b.Scenario)
	}
	bench, err := atomicfile.NewFolder(os.TempDir())
	if err != nil {
		return s, err
	}
	defer bench.Remove()
	p, err := Build(ctx, root, b, bench.Path)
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
	shrink.Dir = filepath.Join(p.root, Folder) // from where the scenario is seen
	var said strings.Builder
	shrink.Stderr = &said
	output, err := shrink.Output()
	if err != nil && ctx.Err() == nil {
		return s, fmt.Errorf("%s: %w\n%s", b.file(), err, &said)
	}
	return Specimen{b.Name, string(output) + b.table}, nil
}

// Harm returns a small case in which the bug breaks a theorem, or if there is none, the smallest.
func (b *Bug) Harm(root string) string {
	text, err := os.ReadFile(FileOf(filepath.Join(root, Folder, theorems), b.Name))
	if err != nil {
		return b.Case
	}
	return string(text)
}

// FileOf returns the file of a bug in a folder such as [Folder].
func FileOf(folder, bug string) string { return filepath.Join(folder, bug+extension) }
