package rules

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

// TestEveryTestBinaryDefinesGoldenFlags checks that every test binary has the flags without which
// go test ./sim/... -update -rebaseline fails.
func TestEveryTestBinaryDefinesGoldenFlags(t *testing.T) {
	for _, r := range repository(t).sorted() {
		if r.path == packagePath("testutil/golden") || !slices.ContainsFunc(r.files, (*file).isTest) {
			continue
		}
		importsGolden := r.testsContain(`"` + module + packagePath("testutil/golden") + `"`)
		for _, name := range []string{"update", "rebaseline"} {
			if !importsGolden && !r.testsContain(`("`+name+`", `) {
				t.Errorf("the tests of %s do not define -%s: import testutil/golden", r.path, name)
			}
		}
	}
}

func TestEveryGoldenFileHasATest(t *testing.T) {
	for _, r := range repository(t).sorted() {
		names, _ := filepath.Glob(filepath.Join(root, r.path, "testdata", "golden", "*.txt"))
		for _, name := range names {
			if !r.testsContain("\nfunc " + strings.TrimSuffix(filepath.Base(name), ".txt") + "(") {
				t.Errorf("%s belongs to no test: delete it", name)
			}
		}
	}
}

func (r *sourcePackage) testsContain(s string) bool {
	return slices.ContainsFunc(r.files, func(f *file) bool { return f.isTest() && strings.Contains(f.text, s) })
}
