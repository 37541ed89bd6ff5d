package disks

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/testutil/deeptest"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/internal/world/server"
)

func exportOf(m server.Image) *Export {
	m.Program = "SERVER"
	m.Dir = "/srv"
	m.Files = append([]server.File{{Path: "/srv", Mode: fs.ModeDir}}, m.Files...)
	return &Export{machines: []inspect.Machine{{ID: 1, Image: m}}}
}

func data(yield func(int64, []byte) bool) { yield(0, []byte("a")) }

func TestLinksStayInside(t *testing.T) {
	dir := t.TempDir()
	e := exportOf(server.Image{Files: []server.File{
		{Path: "/data", Data: data, Size: 3},
		{Path: "/srv/hard", Target: "/data"},
		{Path: "/srv/absolute", Mode: fs.ModeSymlink, Target: "/data"},
		{Path: "/srv/above", Mode: fs.ModeSymlink, Target: "../../../../data"},
		{Path: "/srv/top", Mode: fs.ModeSymlink, Target: "/.."},
		{Path: "/srv/chain", Mode: fs.ModeSymlink, Target: "top/../../data"},
		{Path: "/srv/releases", Mode: fs.ModeDir},
		{Path: "/srv/releases/v1", Mode: fs.ModeDir},
		{Path: "/srv/releases/shared", Target: "/data"},
		{Path: "/srv/current", Mode: fs.ModeSymlink, Target: "releases/v1"},
		{Path: "/srv/beside", Mode: fs.ModeSymlink, Target: "current/../shared"},
		{Path: "/srv/loop", Mode: fs.ModeSymlink, Target: "loop/../loop"},
	}})
	if err := e.Write(dir); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"hard", "absolute", "above", "top/data", "chain", "beside"} {
		if got, err := os.ReadFile(filepath.Join(dir, "n1/root/srv", name)); string(got) != "a\x00\x00" {
			t.Errorf("%s holds %q; error %v", name, got, err)
		}
	}
	if e.Write(dir) == nil || CheckDir(dir) == nil {
		t.Error("a second export may overwrite the first")
	}
}

func TestNamesStayInside(t *testing.T) {
	dir := t.TempDir()
	err := exportOf(server.Image{Files: []server.File{{Path: "/../../../../../x", Data: data}}}).Write(dir + "/out")
	if entries, _ := os.ReadDir(dir); err == nil || len(entries) != 1 {
		t.Errorf("the parent holds %v; error %v", entries, err)
	}
}

// TestUnfinishedExport looks at the directory in the middle of an export, which then fails.
func TestUnfinishedExport(t *testing.T) {
	dir := t.TempDir()
	inspectDir := func(func(int64, []byte) bool) {
		if _, err := os.Stat(dir + "/n1"); err == nil || CheckDir(dir) != nil {
			t.Error("an interrupt now leaves a part of n1, or a directory that cannot be used again")
		}
	}
	err := exportOf(server.Image{Files: []server.File{
		{Path: "/a", Data: inspectDir}, {Path: "/missing/b", Data: data},
	}}).Write(dir)
	if entries, _ := os.ReadDir(dir); err == nil || len(entries) != 0 {
		t.Errorf("the directory holds %v; error %v", entries, err)
	}
}

func TestDataAfterHole(t *testing.T) {
	dir := t.TempDir()
	footer := func(yield func(int64, []byte) bool) { yield(3, []byte("a")) }
	if err := exportOf(server.Image{Files: []server.File{{Path: "/f", Data: footer, Size: 5}}}).Write(dir); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(dir + "/n1/root/f"); string(got) != "\x00\x00\x00a\x00" {
		t.Errorf("the file holds %q; error %v", got, err)
	}
}

func TestScriptQuotes(t *testing.T) {
	deeptest.OnlyUnix(t, "shell scripts")
	dir := filepath.Join(t.TempDir(), "a b")
	words := []string{"", "it's", "$(echo x) *", "two\nlines"}
	e := exportOf(server.Image{
		Args: append([]string{"-c", `printf '%s|' "$A" "$@"`, "sh"}, words...), Env: []string{"A=$first;", "A=2"},
	})
	if err := e.Write(dir); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SERVER", "sh")
	got, err := exec.Command("sh", dir+"/n1/run.sh").Output()
	if want := "$first;|" + strings.Join(words, "|") + "|"; string(got) != want {
		t.Errorf("the program got %q, want %q; error %v", got, want, err)
	}
}
