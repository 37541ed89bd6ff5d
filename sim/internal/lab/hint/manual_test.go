package hint

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

func TestManualListsEveryRemark(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/hints.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range remarks {
		if row := fmt.Sprintf("\n\\| `%s` .* %d%% \\|\n", m.kind, m.percent); !regexp.MustCompile(row).Match(page) {
			t.Errorf("hints.md lacks %q with a share of %d%%", m.kind, m.percent)
		}
	}
}
