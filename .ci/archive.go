// Command archive builds sim, and packs it with what somebody without Go needs:
//
//	go run .ci/archive.go                  for this platform, into results/sim-linux-amd64.tar.gz
//	go run .ci/archive.go darwin/arm64     for others, as many as there are
//
// An archive is the same, byte for byte, wherever the same version of Go builds it from the same
// commit.
package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

// A file is one of the archive. The program comes before these, and the licences after them.
type file struct{ name, from string }

var files = []file{
	{"README.txt", ".ci/archive.txt"},
	{"completions/sim.bash", "sim/command/completion/sim.bash"},
	{"completions/_sim", "sim/command/completion/sim.zsh"},
	{"completions/sim.fish", "sim/command/completion/sim.fish"},
}

// packed is when all files of an archive were changed, so that its bytes do not depend on the clock.
var packed = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

func main() {
	log.SetFlags(0)
	log.SetPrefix("archive: ")
	folder := flag.String("o", "results", "the `folder` for the archives")
	flag.Parse()
	platforms := flag.Args()
	if len(platforms) == 0 {
		platforms = []string{runtime.GOOS + "/" + runtime.GOARCH}
	}
	for _, platform := range platforms {
		path, err := archive(*folder, platform)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(path)
	}
}

// archive writes the archive for a platform, and returns its path.
func archive(folder, platform string) (path string, err error) {
	system, processor, ok := strings.Cut(platform, "/")
	if !ok {
		return "", fmt.Errorf("%q is no platform, want for example linux/arm64", platform)
	}
	target := []string{"GOOS=" + system, "GOARCH=" + processor, "CGO_ENABLED=0"}
	work, err := os.MkdirTemp("", "archive-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)
	program := "sim"
	if system == "windows" {
		program += ".exe"
	}
	built := filepath.Join(work, program)
	overlay, err := forBrowsers(work)
	if err != nil {
		return "", err
	}
	_, err = run(target, "go", "build", "-trimpath", "-overlay", overlay, "-o", built, "./sim")
	if err != nil {
		return "", err
	}
	licences, err := licences(target)
	if err != nil {
		return "", err
	}
	name := "sim-" + system + "-" + processor
	var packed bytes.Buffer
	zip := gzip.NewWriter(&packed)
	t := tar.NewWriter(zip)
	data, err := os.ReadFile(built)
	err = errors.Join(err, add(t, name+"/"+program, 0o755, data))
	for _, f := range files {
		data, wrong := os.ReadFile(f.from)
		err = errors.Join(err, wrong, add(t, name+"/"+f.name, 0o644, data))
	}
	err = errors.Join(err, add(t, name+"/LICENCES.txt", 0o644, licences), t.Close(), zip.Close(),
		os.MkdirAll(folder, 0o777))
	if err != nil {
		return "", err
	}
	path = filepath.Join(folder, name+".tar.gz")
	return path, os.WriteFile(path, packed.Bytes(), 0o666)
}

// carried is where sim looks for the simulator for browsers, which is a part of sim play.
const carried = "sim/internal/apps/play/archived"

// forBrowsers builds the simulator for browsers in the folder work, and returns the overlay with
// which the go tool makes it a part of sim.
func forBrowsers(work string) (overlay string, err error) {
	archived := filepath.Join(work, "archived")
	if err = os.Mkdir(archived, 0o777); err != nil {
		return "", err
	}
	if _, err = run(nil, "go", "run", "./sim/internal/apps/play/archive", archived); err != nil {
		return "", err
	}
	files, err := os.ReadDir(archived)
	here, lost := os.Getwd()
	if err = errors.Join(err, lost); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for _, f := range files {
		replace[filepath.Join(here, carried, f.Name())] = filepath.Join(archived, f.Name())
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	overlay = filepath.Join(work, "overlay.json")
	return overlay, errors.Join(err, os.WriteFile(overlay, text, 0o666))
}

// add packs a file, which belongs to nobody.
func add(t *tar.Writer, name string, mode int64, data []byte) error {
	err := t.WriteHeader(&tar.Header{
		Name: name, Mode: mode, Size: int64(len(data)), ModTime: packed, Format: tar.FormatUSTAR,
	})
	_, wrong := t.Write(data)
	return errors.Join(err, wrong)
}

// licences returns those of this repository, if it has one, of the modules in the program, and of
// Go: most ask to be passed on with it.
func licences(target []string) ([]byte, error) {
	const owners = "{{with .Module}}{{.Path}}\t{{.Dir}}{{end}}"
	listed, err := run(target, "go", "list", "-deps", "-f", owners, "./sim")
	if err != nil {
		return nil, err
	}
	root, err := run(target, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	lines := strings.Split(strings.TrimSpace(listed), "\n")
	slices.Sort(lines)
	var all bytes.Buffer
	for _, line := range append(slices.Compact(lines), "Go\t"+strings.TrimSpace(root)) {
		owner, folder, _ := strings.Cut(line, "\t")
		found, _ := filepath.Glob(filepath.Join(folder, "LICEN[CS]E*"))
		for _, path := range found {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(&all, "== %s\n\n%s\n", owner, text)
		}
	}
	return all.Bytes(), nil
}

// run runs a program with more in its environment, and returns what it prints.
func run(environment []string, program string, arguments ...string) (string, error) {
	command := exec.Command(program, arguments...)
	command.Env = append(os.Environ(), environment...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w", program, strings.Join(arguments, " "), err)
	}
	return string(output), err
}
