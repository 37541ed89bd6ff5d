package command

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

// readmeNemesis returns the README's scenario with a nemesis.
func readmeNemesis(t *testing.T) string {
	blocks := fenced(contents(t, "../../README.md"))
	i := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, "\nnemesis") })
	if i < 0 {
		t.Fatal("the README has no scenario with a nemesis")
	}
	return blocks[i]
}

func TestReadmeNemesis_Passes(t *testing.T) {
	example := readmeNemesis(t)
	t.Chdir(t.TempDir())
	mustWrite(t, "nemesis.toml", example)
	line := fmt.Sprintf("sweep nemesis.toml -seeds 1-%d", deeptest.Of(5, 1000))
	if code, stdout, stderr := typed(line); code != exitPass {
		t.Errorf("sim %s: exit code %d\n%s%s", line, code, stdout, stderr)
	}
}

func TestReadmeNemesis_DetectsBugs(t *testing.T) {
	deeptest.Only(t, "it builds sim with bugs")
	shareZooBuild(t)
	clone := copyModule(t, repository(t))
	writeBelow(t, clone, "testdata/zoo/hunts/readme.toml", readmeNemesis(t))
	t.Chdir(clone)
	type results struct {
		Findings []struct {
			Bug    string
			Caught []int
		} `json:"hunts"`
	}
	found := outputOf[results](t, exitPass,
		"zoo hunt read-without-round votes-counted-twice -strategy hunts/readme.toml -runs 1 -seeds 20")
	if len(found.Findings) != 2 {
		t.Fatalf("got %+v, want a result for each bug", found)
	}
	for _, f := range found.Findings {
		if f.Caught[0] == 0 {
			t.Errorf("20 seeds do not detect %s", f.Bug)
		}
	}
}
