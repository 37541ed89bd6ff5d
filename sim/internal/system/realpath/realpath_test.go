package realpath

import (
	"os"
	"path/filepath"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

func TestRel(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.MkdirAll("a/b", 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("a/b", "link"); err != nil {
		t.Skipf("no symbolic links: %v", err)
	}
	for _, c := range []struct{ base, target, want string }{
		{"a", ".", ".."},
		{"link", ".", "../.."},
		{"link/missing/too", ".", "../../../.."},
		{".", "link/..", "a"},
	} {
		if got, err := Rel(c.base, c.target); err != nil || filepath.ToSlash(got) != c.want {
			t.Errorf("Rel(%q, %q) = %q, %v; want %q", c.base, c.target, got, err, c.want)
		}
	}
}
