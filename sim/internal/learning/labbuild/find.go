package labbuild

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// places lists where package raft may be, relative to the directory that the user names.
var places = []string{".", "raft1", "raft", "src/raft1", "src/raft"}

var (
	declaresMake = regexp.MustCompile(`(?m)^func Make\(`)
	// renamedMake matches a function with the parameters of Make.
	renamedMake = regexp.MustCompile(
		`(?m)^func \w+\([^(){}]*ClientEnd[^(){}]*Persister[^(){}]*chan[^(){}]*ApplyMsg`)
)

// headMax is the number of bytes of a file that Find reads.
const headMax = 1 << 20

// Find returns the directory of package raft, and reports whether path holds a lab solution. The
// path may be that directory, a Go file in it, the lab's src directory, or the parent of src.
func Find(path string) (dir string, ok bool) {
	if filepath.Ext(path) == ".go" && isSolution(path) {
		return filepath.Dir(path), true
	}
	for _, place := range places {
		dir = filepath.Join(path, filepath.FromSlash(place))
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			if strings.HasSuffix(e.Name(), ".go") && isSolution(filepath.Join(dir, e.Name())) {
				return dir, true
			}
		}
	}
	return "", false
}

// isSolution reports whether a file declares the lab's Make function, under any name.
func isSolution(name string) bool {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, headMax))
	return (declaresMake.Match(text) && bytes.Contains(text, []byte("ClientEnd"))) ||
		renamedMake.Match(text)
}
