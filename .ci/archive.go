// Command archive builds sim and packages it for users who do not have Go:
//
//	go run .ci/archive.go                  for this platform, into results/sim-linux-amd64.tar.gz
//	go run .ci/archive.go darwin/arm64     for one or more other platforms
//
// Archives are reproducible: the same commit and Go version produce identical bytes on any machine.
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

// A file pairs a name in the archive with the path of its source. The archive contains the binary,
// then the files listed below, then the licenses.
type file struct{ name, from string }

var files = []file{
	{"README.txt", ".ci/archive.txt"},
	{"completions/sim.bash", "sim/command/completion/sim.bash"},
	{"completions/_sim", "sim/command/completion/sim.zsh"},
	{"completions/sim.fish", "sim/command/completion/sim.fish"},
}

// exampleServer is the directory of the server that the README tests. In the archive, it is a
// module of its own.
const (
	exampleServer = "sim/guest/quorumkv"
	exampleModule = "module quorumkv\n\ngo 1.27.0\n"
)

// manualFiles returns the files of the repository, to which the manual links. They keep their
// relative paths under manual/.
func manualFiles() (found []file, err error) {
	names, err := run(nil, "git", "ls-files", "-z")
	for name := range strings.SplitSeq(strings.TrimSuffix(names, "\x00"), "\x00") {
		found = append(found, file{"manual/" + name, name})
	}
	return found, err
}

// modTime is the modification time of every file in an archive. It is fixed for reproducibility.
var modTime = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

func main() {
	log.SetFlags(0)
	log.SetPrefix("archive: ")
	dir := flag.String("o", "results", "the `directory` for the archives")
	flag.Parse()
	platforms := flag.Args()
	if len(platforms) == 0 {
		platforms = []string{runtime.GOOS + "/" + runtime.GOARCH}
	}
	for _, platform := range platforms {
		path, err := archive(*dir, platform)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(path)
	}
}

// archive writes the archive for a platform to dir and returns its path.
func archive(dir, platform string) (path string, err error) {
	goos, goarch, ok := strings.Cut(platform, "/")
	if !ok {
		return "", fmt.Errorf("invalid platform %q; want one such as linux/arm64", platform)
	}
	target := []string{"GOOS=" + goos, "GOARCH=" + goarch, "CGO_ENABLED=0"}

	work, err := os.MkdirTemp("", "archive-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)

	program := "sim"
	if goos == "windows" {
		program += ".exe"
	}
	built := filepath.Join(work, program)
	overlay, err := buildBrowserSimulator(work)
	if err != nil {
		return "", err
	}
	_, err = run(target, "go", "build", "-trimpath", "-overlay", overlay, "-o", built, "./sim")
	if err != nil {
		return "", err
	}

	licenseText, err := licenses(target)
	if err != nil {
		return "", err
	}

	name := "sim-" + goos + "-" + goarch
	var packed bytes.Buffer
	zip := gzip.NewWriter(&packed)
	t := tar.NewWriter(zip)
	data, err := os.ReadFile(built)
	err = errors.Join(err, add(t, name+"/"+program, 0o755, data))
	pages, manualErr := manualFiles()
	err = errors.Join(err, manualErr,
		add(t, name+"/manual/"+exampleServer+"/go.mod", 0o644, []byte(exampleModule)))
	for _, f := range slices.Concat(files, pages) {
		data, readErr := os.ReadFile(f.from)
		err = errors.Join(err, readErr, add(t, name+"/"+f.name, 0o644, data))
	}
	err = errors.Join(err, add(t, name+"/LICENSES.txt", 0o644, licenseText), t.Close(),
		zip.Close(), os.MkdirAll(dir, 0o777))
	if err != nil {
		return "", err
	}

	path = filepath.Join(dir, name+".tar.gz")
	return path, os.WriteFile(path, packed.Bytes(), 0o666)
}

// embedDir is the directory from which sim play embeds the precompiled WebAssembly simulator.
const embedDir = "sim/internal/learning/play/archived"

// buildBrowserSimulator builds the WebAssembly simulator in the directory work. It returns the path
// of a file for go build -overlay that embeds the result in sim.
func buildBrowserSimulator(work string) (overlay string, err error) {
	archived := filepath.Join(work, "archived")
	if err = os.Mkdir(archived, 0o777); err != nil {
		return "", err
	}
	_, err = run(nil, "go", "run", "./sim/internal/learning/play/archive", archived)
	if err != nil {
		return "", err
	}
	files, err := os.ReadDir(archived)
	here, getwdErr := os.Getwd()
	if err = errors.Join(err, getwdErr); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for _, f := range files {
		replace[filepath.Join(here, embedDir, f.Name())] = filepath.Join(archived, f.Name())
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	overlay = filepath.Join(work, "overlay.json")
	return overlay, errors.Join(err, os.WriteFile(overlay, text, 0o666))
}

// add writes a file to the archive, leaving its user and group unset.
func add(t *tar.Writer, name string, mode int64, data []byte) error {
	err := t.WriteHeader(&tar.Header{
		Name: name, Mode: mode, Size: int64(len(data)), ModTime: modTime, Format: tar.FormatUSTAR,
	})
	_, writeErr := t.Write(data)
	return errors.Join(err, writeErr)
}

// licenses returns the license texts of this repository (if it has one), of the modules linked into
// sim, and of Go. Most licenses require their text to be distributed with the binary.
func licenses(target []string) ([]byte, error) {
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
		owner, dir, _ := strings.Cut(line, "\t")
		found, _ := filepath.Glob(filepath.Join(dir, "LICEN[CS]E*"))
		notices, _ := filepath.Glob(filepath.Join(dir, "NOTICE*")) // for the Apache License
		for _, path := range append(found, notices...) {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(&all, "== %s\n\n%s\n", owner, text)
		}
	}
	return all.Bytes(), nil
}

// run runs a program with additional environment variables and returns its standard output.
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
