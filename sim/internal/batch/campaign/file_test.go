package campaign

import (
	"os"
	"path/filepath"
	"testing"
)

// TestAFileThatIsReplacedHasNoName checks that isAtPath returns false once the path of an open file
// refers to a different file, such as one created by another process.
func TestAFileThatIsReplacedHasNoName(t *testing.T) {
	t.Chdir(t.TempDir())
	file, err := os.Create("lines")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if !isAtPath(file) {
		t.Error("it has lost its name")
	}
	if err := os.Rename("lines", "elsewhere"); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("lines", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if isAtPath(file) {
		t.Error("it has the name of another file")
	}
}

func TestOpenSource_DecodesTheFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "f.jsonl")
	if err := os.WriteFile(name, []byte("\ufeff"+headerPrefix+`f","version":1}`), 0o666); err != nil {
		t.Fatal(err)
	}
	if file, err := OpenSource(name); err != nil || !(Kind{Format: "f"}).Is(file) {
		t.Errorf("a file with a byte order mark is not recognized: %v", err)
	}
}
