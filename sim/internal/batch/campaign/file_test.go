package campaign

import (
	"os"
	"testing"
)

// TestAFileThatIsReplacedHasNoName: what another process has begun in its place is not written
// over.
func TestAFileThatIsReplacedHasNoName(t *testing.T) {
	t.Chdir(t.TempDir())
	file, err := os.Create("lines")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if !hasName(file) {
		t.Error("it has lost its name")
	}
	if err := os.Rename("lines", "elsewhere"); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("lines", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if hasName(file) {
		t.Error("it has the name of another file")
	}
}
