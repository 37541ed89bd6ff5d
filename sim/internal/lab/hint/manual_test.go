package hint

import (
	"os"
	"regexp"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

// TestManualNamesOnlyRemarks checks the table of hints.md. The complete list is [Reference].
func TestManualNamesOnlyRemarks(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/hints.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile("(?m)^\\| `(.+?)` \\|").FindAllStringSubmatch(string(page), -1)
	if rows == nil {
		t.Fatal("hints.md has no table of kinds")
	}
	for _, row := range rows {
		if !IsRemark(row[1]) {
			t.Errorf("hints.md describes %q, which is no kind of remark", row[1])
		}
	}
}
