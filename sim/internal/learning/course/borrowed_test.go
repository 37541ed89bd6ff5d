package course

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestFindLink(t *testing.T) {
	for _, test := range []struct {
		name        string
		links       string // pairs of a link and its target
		class, want string
	}{
		{"no link", "", "a/src b/src a/src", ""},
		{"the whole submission", "c a", "a b c", "c"},
		{"a directory on the way", "c/src ../a/src", "a/src/raft c/src/raft", "c/src/raft"},
		{"to a directory below", "c/src ../a/src/raft", "a/src c/src", "c/src"},
		{"to a directory above", "c/src ../a", "a/src c/src", "c/src"},
		{"one file", "c/raft.go ../a/src/raft/raft.go", "a c", "c"},
		{"within a submission", "a/lab src", "a/lab b/src", ""},
		{"every submission is a link", "in/a ../a in/b ../b", "in/a/src in/b/src", ""},
		{"between linked submissions", "c/src ../a in/a ../a in/c ../c", "in/a/src in/c/src", "in/c/src"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, dir := range []string{"a/src/raft", "b/src/raft"} {
				os.MkdirAll(dir, 0o777)
				if err := os.WriteFile(dir+"/raft.go", []byte("package raft"), 0o666); err != nil {
					t.Fatal(err)
				}
			}
			for pair := range slices.Chunk(strings.Fields(test.links), 2) {
				os.MkdirAll(filepath.Dir(pair[0]), 0o777)
				if err := os.Symlink(filepath.FromSlash(pair[1]), pair[0]); err != nil {
					t.Skip(err)
				}
			}
			var got []string
			class := strings.Fields(test.class)
			for _, path := range class {
				if _, found := FindLink(path, class, 1); found {
					got = append(got, path)
				}
			}
			if !slices.Equal(got, strings.Fields(test.want)) {
				t.Errorf("rejected %q, want %q", got, test.want)
			}
		})
	}
}
