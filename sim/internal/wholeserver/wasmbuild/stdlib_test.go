package wasmbuild

import (
	"bytes"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/system/gobuild"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

func TestStandardLibraryEdits(t *testing.T) {
	goroot, err := gobuild.Go(t.Context(), ".", nil, "env", "GOROOT")
	if err != nil {
		t.Fatal(err)
	}
	files, err := standardFiles(goroot)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if _, err := parser.ParseFile(token.NewFileSet(), name, text, 0); err != nil {
			t.Error(err)
		}
		old, err := os.ReadFile(filepath.Join(goroot, "src", name))
		if _, added := additions[name]; added != os.IsNotExist(err) {
			t.Errorf("%s: is an addition = %v, but reading the original returns %v", name, added, err)
		} else if !added && bytes.Count(old, []byte("\n")) != bytes.Count(text, []byte("\n")) {
			t.Errorf("%s: the edits change the number of lines", name)
		}
	}
}

func TestEditsAssertTheirText(t *testing.T) {
	goroot := t.TempDir()
	gobuild.WriteFiles(goroot, map[string][]byte{"src/" + edits[0].file: []byte("package other")})
	if _, err := standardFiles(goroot); err == nil || !strings.Contains(err.Error(), edits[0].old) {
		t.Errorf("got error %v, want one that quotes %q", err, edits[0].old)
	}
}
