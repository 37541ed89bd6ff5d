package wasmbuild

import (
	"bytes"
	"cmp"
	"go/scanner"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
)

// The calls for which a package gets its files for Linux, whatever else they need.
var (
	syncCall = regexp.MustCompile(`\.(Sync|Syncfs|SyncFileRange|(F|Fdata|M)sync|` +
		`O_[DF]?SYNC|SYS_((F|FDATA|M)SYNC|SYNCFS|SYNC_FILE_RANGE))\b`)
	storageCall = regexp.MustCompile(syncCall.String() + `|\.(Flock|FcntlFlock|Mmap|Fallocate|` +
		`SYS_(FLOCK|MMAP|FALLOCATE)|F_(OFD_)?SETLKW?|MAP_[A-Z]+)\b`)
)

// portToLinux gives packages their files for Linux, and reports whether it has changed any.
func (b *builder) portToLinux(packages []*goPackage) (changed bool, err error) {
	if len(packages) == 0 {
		return false, nil
	}
	amd64, err := b.listFor(targets[0], packages)
	if err != nil {
		return false, err
	}
	generic, err := b.listFor(targets[1], packages)
	if err != nil {
		return false, err
	}
	for _, p := range packages {
		if b.prefersLinux(p, amd64[p.ImportPath], generic[p.ImportPath]) {
			b.portOf(p).stubs = b.stubsOf(p)
			if _, err := b.portNext(p); err != nil {
				return false, err
			}
			changed = true
		}
	}
	return changed, nil
}

// listFor returns packages as they are on a target, by import path.
func (b *builder) listFor(t target, packages []*goPackage) (map[string]*goPackage, error) {
	args := []string{"-find"}
	for _, p := range packages {
		args = append(args, p.ImportPath)
	}
	found, err := b.list(t.env(), args...)
	byPath := map[string]*goPackage{}
	for _, p := range found {
		byPath[p.ImportPath] = p
	}
	return byPath, err
}

// prefersLinux reports whether to try the Linux files of p before those for wasip1, and notes the
// reason in its port. The other arguments are the same package on the two Linux targets.
func (b *builder) prefersLinux(p, amd64, generic *goPackage) bool {
	if amd64 == nil || generic == nil || slices.Equal(ownFiles(amd64), ownFiles(p)) {
		return false
	}
	linuxOnly := func(q *goPackage) []string {
		return slices.DeleteFunc(ownFiles(q), func(name string) bool {
			return slices.Contains(p.GoFiles, name)
		})
	}
	if b.contains(p, linuxOnly(amd64), storageCall) {
		b.portOf(p).mayRevert = !b.contains(p, linuxOnly(amd64), syncCall)
		return true
	}
	// What a library has only for amd64 is an optimization, which may generate machine code.
	linux := amd64
	hasAssembly := b.contains(amd64, amd64.SFiles, assemblyFunc)
	if slices.Equal(ownFiles(generic), ownFiles(p)) && (hasAssembly || !b.isOwn(p)) {
		return false
	}
	if hasAssembly {
		linux = generic
	}
	state := b.portOf(p)
	state.obstacle = b.obstacleIn(p.Dir, linuxOnly(linux))
	state.isOptional = state.obstacle == ""
	return state.isOptional
}

var (
	stubName       = regexp.MustCompile(`_wasip1(_wasm)?\.go$`)
	stubConstraint = regexp.MustCompile(`(?m)^//go:build\s+wasip1\s*$`)
)

// stubsOf returns the files that the server's authors have written only for wasip1, and so probably
// for the simulator. A file for all of WebAssembly, like the signal handler of NATS, is not one.
func (b *builder) stubsOf(p *goPackage) []string {
	if !b.isOwn(p) {
		return nil
	}
	return slices.DeleteFunc(ownFiles(p), func(name string) bool {
		return !stubName.MatchString(name) && !b.contains(p, []string{name}, stubConstraint)
	})
}

// obstacleIn returns the name of something that the named files in dir use and that the simulated
// machine may lack, or "". It includes the packages that the files would add to the program.
func (b *builder) obstacleIn(dir string, names []string) string {
	obstacle, imports := b.examine(dir, names)
	imports = slices.DeleteFunc(imports, b.hasPackage)
	if obstacle != "" || len(imports) == 0 {
		return obstacle
	}
	added, err := b.list(targets[1].env(), append([]string{"-deps"}, imports...)...)
	if err != nil {
		return imports[0]
	}
	for _, p := range added {
		if p.Standard || b.hasPackage(p.ImportPath) || shimOf(p) != nil {
			continue
		}
		if obstacle, _ := b.examine(p.Dir, p.GoFiles); obstacle != "" || p.Error != nil {
			return p.ImportPath
		}
	}
	return ""
}

func (b *builder) hasPackage(path string) bool {
	return slices.ContainsFunc(b.packages, func(p *goPackage) bool { return p.ImportPath == path })
}

// kernelPath matches a string literal with a path in a file system that the machine lacks.
var kernelPath = regexp.MustCompile("^[\"`](/proc|/sys)\\b")

// examine returns the first obstacle in the named files in dir, and the paths that they import.
func (b *builder) examine(dir string, names []string) (obstacle string, imports []string) {
	for _, name := range names {
		text, _ := b.read(filepath.Join(dir, name)) // the compiler reports an unreadable file
		if bytes.Contains(text, []byte("\n//go:linkname ")) {
			obstacle = cmp.Or(obstacle, "go:linkname")
		}
		words := tokens(text)
		paths, systemNames := importsIn(words)
		imports = append(imports, paths...)
		for i := range words {
			obstacle = cmp.Or(obstacle, b.obstacleAt(words[i:], systemNames))
		}
	}
	return obstacle, imports
}

// tokens returns the tokens of a Go file, without comments. Package go/parser would slow the build
// of sim itself.
func tokens(text []byte) (words []string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(text)), text, nil, 0)
	for {
		_, kind, literal := s.Scan()
		switch {
		case kind == token.EOF:
			return words
		case kind.IsLiteral():
			words = append(words, literal)
		default:
			words = append(words, kind.String())
		}
	}
}

// importsIn returns the paths that a file imports, and its names for the packages syscall and unix.
func importsIn(words []string) (paths, systemNames []string) {
	for i, word := range words {
		if slices.Contains([]string{"const", "func", "type", "var"}, word) {
			break
		}
		imported, err := strconv.Unquote(word)
		if err != nil || i == 0 {
			continue
		}
		name := path.Base(imported)
		if token.IsIdentifier(words[i-1]) {
			name = words[i-1]
		}
		paths = append(paths, imported)
		if imported == "syscall" || imported == unixPackage {
			systemNames = append(systemNames, name)
		}
	}
	return paths, systemNames
}

// obstacleAt returns the obstacle with which words start, or "".
func (b *builder) obstacleAt(words, systemNames []string) string {
	if match := kernelPath.FindStringSubmatch(words[0]); match != nil {
		return match[1]
	}
	isCall := len(words) > 3 && words[1] == "." && words[3] == "("
	if isCall && slices.Contains(systemNames, words[0]) && !b.implemented[words[2]] {
		return words[0] + "." + words[2]
	}
	return ""
}

// partialCalls lists the functions of package syscall that work only for some arguments: few
// calls can be made by number, and Unix and UDP sockets have no descriptors.
var partialCalls = []string{"Syscall", "Syscall6", "RawSyscall", "RawSyscall6", "Read", "Write"}

// noteImplemented adds the types and working functions in a file of package syscall to
// b.implemented.
func (b *builder) noteImplemented(name string) error {
	text, err := os.ReadFile(name)
	words := tokens(text)
	function := ""
	for i := 2; i < len(words); i++ {
		isDeclared := words[i-2] == ";"
		switch {
		case isDeclared && words[i-1] == "type": // a conversion looks like a call
			b.implemented[words[i]] = true
		case isDeclared && words[i-1] == "func":
			function = words[i]
			b.implemented[function] = !slices.Contains(partialCalls, function)
		case words[i] == "SimNotImplemented":
			b.implemented[function] = false
		}
	}
	return err
}
