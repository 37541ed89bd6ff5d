package wasmbuild

import (
	"cmp"
	"fmt"
	"go/build/constraint"
	"go/scanner"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A target is a platform whose files a port can use.
type target struct{ os, arch string }

func (t target) String() string { return t.os + "/" + t.arch }
func (t target) env() []string  { return []string{"GOOS=" + t.os, "GOARCH=" + t.arch} }

// targets lists the platforms whose files a port tries, in order. All of them are 64-bit,
// little-endian Unix systems, on which a library syncs its files. Few packages have assembly for
// the second one.
var targets = []target{
	{"linux", "amd64"}, {"linux", "mips64le"}, {"freebsd", "amd64"}, {"solaris", "amd64"},
}

// A port is the state of a package that is compiled from the files of another platform.
type port struct {
	native   []string          // the files for wasip1
	tried    [][]string        // the other sets of files that have been selected
	next     int               // index in targets
	platform string            // the target whose files are selected, or "" for the native ones
	original map[string]string // the entries of the overlay that the current selection has changed
	failure  string            // the messages of the first failed compilation

	// mayRevert reports that the native files are the last resort, and have not been tried.
	mayRevert bool
	isBlocked bool // nothing is left to try

	// isOptional reports that the files for Linux are selected only because they may work. The
	// native files are tried before those of any other system.
	isOptional bool
	obstacle   string // what the files for Linux use that the machine may lack, or ""

	stubs []string // an optional port keeps these files; see [builder.stubsOf]

	hasLinuxFiles bool // the files for linux/amd64 differ from the native ones
}

func (b *builder) portOf(p *goPackage) *port {
	if b.ports[p.ImportPath] == nil {
		b.ports[p.ImportPath] = &port{native: ownFiles(p)}
	}
	return b.ports[p.ImportPath]
}

// ownFiles returns the Go files of a package without those that the build has added.
func ownFiles(p *goPackage) []string {
	return slices.DeleteFunc(slices.Clone(p.GoFiles), func(name string) bool {
		return strings.HasPrefix(name, "sim__")
	})
}

// contains reports whether one of the named files of a package, other than a test, has a match.
func (b *builder) contains(p *goPackage, names []string, pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		if strings.HasSuffix(name, "_test.go") {
			return false
		}
		text, _ := b.read(filepath.Join(p.Dir, name)) // the go command reports an unreadable file
		return pattern.Match(text)
	})
}

// portNext selects the files that a package has for the next target that makes a difference. If
// nothing is left to try, it restores the package and returns false.
func (b *builder) portNext(p *goPackage) (ok bool, err error) {
	state := b.portOf(p)
	for path, actual := range state.original {
		b.overlay[path] = actual
		if actual == "" {
			delete(b.overlay, path)
		}
	}
	state.original = map[string]string{}

	for state.next < len(targets) {
		if state.isOptional && targets[state.next].os != "linux" {
			state.isOptional = false
			state.platform = ""
			return true, nil
		}

		args := []string{"-find", p.ImportPath}
		if state.isOptional && len(state.stubs) > 0 {
			args = slices.Insert(args, 0, "-tags="+b.Tags+",wasip1")
		}
		found, err := b.list(targets[state.next].env(), args...)
		if err != nil {
			return false, err
		}
		state.next++

		files := ownFiles(found[0])
		isOld := slices.ContainsFunc(append(state.tried, state.native), func(old []string) bool {
			return slices.Equal(old, files)
		})
		if state.next == 1 {
			state.hasLinuxFiles = len(files) > 0 && !isOld
		}
		if len(files) > 0 && !isOld && !b.contains(found[0], found[0].SFiles, assemblyFunc) {
			state.tried = append(state.tried, files)
			state.platform = targets[state.next-1].String()
			return true, b.selectFiles(p, state, files)
		}
	}

	ok = state.mayRevert
	state.mayRevert = false
	state.platform = ""
	return ok, nil
}

// constraintLine matches a line with a build constraint.
var constraintLine = regexp.MustCompile(`(?m)^(//go:build|//\s*\+build)\s.*`)

// unconstrained returns a file without its build constraints. It keeps only the version of Go that
// one implies, because that selects the language of the file.
func unconstrained(text []byte) []byte {
	var s scanner.Scanner
	file := token.NewFileSet().AddFile("", -1, len(text))
	s.Init(file, text, nil, scanner.ScanComments)
	var result []byte
	done := 0
	for at, kind, comment := s.Scan(); kind == token.COMMENT; at, kind, comment = s.Scan() {
		expr, err := constraint.Parse(comment)
		if err != nil {
			continue
		}
		kept := "//"
		if v := constraint.GoVersion(expr); v != "" && constraint.IsGoBuild(comment) {
			kept = "//go:build " + v
		}
		result = append(append(result, text[done:file.Offset(at)]...), kept...)
		done = file.Offset(at) + len(comment)
	}
	return append(result, text[done:]...)
}

// portSuffix ends the name of a ported file, which then implies no constraint.
const portSuffix = "_.go"

// selectFiles changes the overlay so that the package consists of the given files.
func (b *builder) selectFiles(p *goPackage, state *port, files []string) error {
	dir, err := b.editableDir(p)
	if err != nil {
		return err
	}

	for _, name := range state.native {
		if !slices.Contains(files, name) {
			path := filepath.Join(dir, name)
			state.original[path] = b.overlay[path]
			b.overlay[path] = ""
		}
	}

	for _, name := range files {
		if slices.Contains(state.native, name) {
			continue
		}
		text, err := b.read(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		path := filepath.Join(dir, strings.TrimSuffix(name, ".go")+portSuffix)
		state.original[path] = ""
		if err := b.put(path, unconstrained(text)); err != nil {
			return err
		}
	}
	return nil
}

// portFailed changes the port of one suspect for each package that failed. It marks a package as
// blocked if nothing is left to try.
func (b *builder) portFailed(failed *compileError) (err error) {
	ported := map[*goPackage]bool{}
	for _, f := range failed.failures {
		state := b.portOf(f.goPackage)
		state.failure = cmp.Or(state.failure, f.messages)
		ok := false
		for _, p := range append(b.suspects(f), b.optionalImporters(f.goPackage)...) {
			if !ported[p] {
				if ported[p], err = b.portNext(p); err != nil {
					return err
				}
			}
			if ported[p] {
				ok = true
				break
			}
		}
		state.isBlocked = !ok
	}
	return nil
}

// suspects returns the packages that may lack files for wasip1 if a package fails: the package
// itself, and then the imports in which it finds names undefined.
func (b *builder) suspects(f failure) []*goPackage {
	imports := slices.DeleteFunc(b.importsOf(f.goPackage), func(p *goPackage) bool {
		return !strings.Contains(f.messages, "undefined: "+p.Name+".")
	})
	return slices.DeleteFunc(slices.Insert(imports, 0, f.goPackage), func(p *goPackage) bool {
		return p.Standard || p.Dir == "" || isClient(p) || shimOf(p) != nil
	})
}

// optionalImporters returns the packages whose optional ports may have added p to the program.
func (b *builder) optionalImporters(p *goPackage) []*goPackage {
	return slices.DeleteFunc(b.importers(p), func(q *goPackage) bool {
		return b.ports[q.ImportPath] == nil || !b.ports[q.ImportPath].isOptional
	})
}

// portWarnings returns a line for each package whose files for linux/amd64 do not compile.
func (b *builder) portWarnings() (lines string) {
	for _, p := range b.packages {
		state := b.ports[p.ImportPath]
		if state != nil && state.hasLinuxFiles && state.platform != targets[0].String() {
			lines += fmt.Sprintf("the linux/amd64 files of %s do not compile for "+
				"WebAssembly; its files for %s are tested instead\n",
				p.ImportPath, cmp.Or(state.platform, "wasip1"))
		}
	}
	return lines
}

// stubWarnings returns a line for each file only for wasip1 that the port of p has replaced.
func (b *builder) stubWarnings(p *goPackage) (lines string) {
	for _, name := range cmp.Or(b.ports[p.ImportPath], new(port)).stubs {
		if !slices.Contains(p.GoFiles, name) {
			lines += fmt.Sprintf("%s/%s is not used, because the package needs its files for %s; "+
				"move it to a package without storage code\n",
				p.ImportPath, name, b.ports[p.ImportPath].platform)
		}
	}
	return lines
}

// unported returns a line for each package that keeps its native files because of an obstacle.
func (b *builder) unported() (lines string) {
	for _, p := range b.packages {
		if state := b.ports[p.ImportPath]; state != nil && state.obstacle != "" && state.next == 0 {
			lines += fmt.Sprintf("%s: its Linux files use %s\n", p.ImportPath, state.obstacle)
		}
	}
	return lines
}

var (
	// linuxTest matches code that starts with a test for Linux. A test for another system, such as
	// Windows, has the same result in the simulator as on Linux.
	linuxTest = regexp.MustCompile(`^.*"linux"|^\s*switch (?s:.*)\bcase .*"linux"`)
	// syncMention also matches the names of options and wrappers, such as NoSync.
	syncMention = regexp.MustCompile(syncCall.String() + `|(\wS|\b[Ff](data)?s)ync\b`)
)

// syncWarnings returns a line for each test of runtime.GOOS in a package that may skip a sync.
func (b *builder) syncWarnings(p *goPackage) (warnings string) {
	const reach = 15 // the number of lines in which the sync must follow
	for _, name := range ownFiles(p) {
		text, _ := b.read(filepath.Join(p.Dir, name)) // the file has been compiled
		lines := strings.Split(string(text), "\n")
		for i, line := range lines {
			if !strings.Contains(line, "runtime.GOOS") {
				continue
			}
			code := strings.Join(lines[i:min(i+reach, len(lines))], "\n")
			code, _, _ = strings.Cut(code, "\n}") // the end of the function
			if linuxTest.MatchString(code) && syncMention.MatchString(code) {
				warnings += fmt.Sprintf("%s/%s:%d: runtime.GOOS is \"wasip1\" in the simulator; "+
					"if this code then skips a sync, lost writes may be false alarms\n",
					p.ImportPath, strings.Replace(name, portSuffix, ".go", 1), i+1)
			}
		}
	}
	return warnings
}
