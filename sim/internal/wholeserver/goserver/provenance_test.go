package goserver

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestRevision(t *testing.T) {
	dir := t.TempDir()
	git := func(line string) string {
		args := append([]string{"-C", dir, "-c", "user.name=a", "-c", "user.email=a@b"}, strings.Fields(line)...)
		out, err := exec.Command("git", args...).Output()
		if err != nil {
			t.Skipf("git %s: %v", line, err)
		}
		return strings.TrimSpace(string(out))
	}
	git("init")
	git("commit --allow-empty -m first")
	if err := os.WriteFile(dir+"/main.go", nil, 0o666); err != nil {
		t.Fatal(err)
	}
	for _, modified := range []bool{false, true} {
		if s := newSource("package", dir, "."); s.Revision != git("rev-parse HEAD") || s.Modified != modified {
			t.Errorf("got %+v, want HEAD with modified = %v", s, modified)
		}
		git("add main.go")
	}
}
