package main

import (
	"fmt"
	"go/ast"
	"go/build"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Limits on the size of a solution.
const (
	packagesMax = 200
	sourceMax   = 16 << 20 // bytes in all Go files
)

// A pkg is a package of the solution.
type pkg struct {
	dir   string // "" for a stub
	path  string // import path in the copy
	name  string
	files []*file

	constructor string              // the name of func Make
	testerNames map[string]bool     // all identifiers in the tester's files
	arguments   map[string][]string // see mitlab.Lab.Arguments
}

// A loader finds the packages of a solution.
type loader struct {
	root   string // the directory of go.mod, or the parent of package raft
	goMod  string
	module string

	packages []*pkg
	external []string
	read     []string // the paths of the source files
	size     int64
}

var moduleDirective = regexp.MustCompile(`(?m)^\s*module\s+"?([^\s"]+)`)

func newLoader(dir string) *loader {
	l := &loader{root: filepath.Dir(dir)}
	d := dir
	for range 4 {
		if text, err := os.ReadFile(filepath.Join(d, "go.mod")); err == nil {
			l.root = d
			l.goMod = string(text)
			break
		}
		d = filepath.Dir(d)
	}
	if m := moduleDirective.FindStringSubmatch(l.goMod); m != nil {
		l.module = m[1]
	}
	return l
}

// loadAll loads package raft and the packages that it needs, without the tester's code.
func (l *loader) loadAll(dir string) (*pkg, error) {
	raft, err := l.load(dir, "")
	if err != nil {
		return nil, err
	}

	raft.constructor = raft.findConstructor()
	if raft.constructor == "" {
		return nil, fmt.Errorf("%s: want the lab's func Make(peers, me, persister, applyCh)", dir)
	}
	raft.pruneTester()
	raft.files[0].suffix += "var Sim__Make = " + raft.constructor + "\n"

	// The tester package comes last, because what remains of it depends on the others.
	done := map[*pkg]bool{}
	for len(done) < len(l.packages) {
		i := slices.IndexFunc(l.packages, func(p *pkg) bool { return !done[p] && !p.isTester() })
		if i < 0 {
			i = slices.IndexFunc(l.packages, func(p *pkg) bool { return !done[p] })
			l.packages[i].keepOnly(l.selectedFrom(l.packages[i]))
		}
		done[l.packages[i]] = true
		if err := l.loadImports(l.packages[i]); err != nil {
			return nil, err
		}
	}

	if !slices.ContainsFunc(l.packages, func(p *pkg) bool { return p.declares("Persister") }) {
		f, _ := parse("persister.go", "package "+raft.name+"\n"+persisterStub)
		raft.files = append(raft.files, f)
	}
	return raft, nil
}

func (p *pkg) isTester() bool { return p.name == "tester" }

// load returns the package in a directory or, if dir is "", the stub with the given name.
func (l *loader) load(dir, stub string) (*pkg, error) {
	p := &pkg{dir: dir, path: "lab/" + stub}
	if dir != "" {
		p.path = "lab/" + unusualLetters.ReplaceAllString(filepath.Base(dir), "_")
	}
	for _, other := range l.packages {
		if other.dir == dir && (dir != "" || other.path == p.path) {
			return other, nil
		}
	}

	collides := func(other *pkg) bool { return strings.EqualFold(other.path, p.path) }
	if slices.ContainsFunc(l.packages, collides) {
		p.path += "_" + strconv.Itoa(len(l.packages))
	}
	l.packages = append(l.packages, p)
	if len(l.packages) > packagesMax {
		return nil, fmt.Errorf("the solution imports more than %d packages", packagesMax)
	}

	if dir == "" {
		f, _ := parse("stub.go", stubs[stub])
		p.files = []*file{f}
	} else if err := l.readFiles(p); err != nil {
		return nil, err
	}
	p.name = p.files[0].syntax.Name.Name
	return p, nil
}

var unusualLetters = regexp.MustCompile(`[^A-Za-z0-9]`)

// loadImports loads the packages that p imports, and changes the imports to refer to the copies.
func (l *loader) loadImports(p *pkg) error {
	for _, f := range p.files {
		for _, spec := range f.syntax.Imports {
			name, _ := strconv.Unquote(spec.Path.Value)
			if f.isRemoved(spec) {
				continue
			}

			dir, stub := l.resolve(p, name)
			first, _, _ := strings.Cut(name, "/")
			switch {
			case name == "encoding/gob" && p.name == "labgob":
				f.replace(spec.Path, strconv.Quote(harness+"/gob"))
			case dir != "" || stub != "":
				imported, err := l.load(dir, stub)
				if err != nil {
					return err
				}
				f.replace(spec.Path, strconv.Quote(imported.path))
			case isStandard(name):
			case isDomain.MatchString(first) && first != l.module:
				l.external = append(l.external, name)
			default:
				return fmt.Errorf("%v: cannot find package %q in or below %s",
					f.positions.Position(spec.Pos()), name, l.root)
			}
		}
	}
	return nil
}

var isDomain = regexp.MustCompile(`\.[a-z]+$`)

func isStandard(name string) bool {
	return !build.IsLocalImport(name) && isPackage(filepath.Join(os.Getenv("GOROOT"), "src", name))
}

// resolve returns the directory of an imported package or the name of its stub. It returns neither
// for a package of the standard library or of another module.
func (l *loader) resolve(from *pkg, name string) (dir, stub string) {
	base := path.Base(name)
	if base == "go-deadlock" {
		return "", base // the simulator finds deadlocks itself
	}
	if isStandard(name) || portableVersions[name] != "" { // a vendored version may be too old
		return "", ""
	}
	parent := filepath.Dir(l.packages[0].dir)
	candidates := []string{
		filepath.Join(l.root, "vendor", name), filepath.Join(l.root, name),
		filepath.Join(parent, name), // a GOPATH
	}
	first, rest, _ := strings.Cut(name, "/")
	if build.IsLocalImport(name) {
		candidates = []string{filepath.Join(from.dir, name)}
	} else if inside, ok := strings.CutPrefix(name, l.module+"/"); ok {
		candidates = []string{filepath.Join(l.root, inside), filepath.Join(parent, inside)}
	} else if dir := l.replacementOf(name); dir != "" {
		candidates = []string{dir}
	} else if !isDomain.MatchString(first) || !l.requires(name) {
		// The go.mod file is missing or is that of another module, so the module's name is unknown.
		for ; rest != ""; _, rest, _ = strings.Cut(rest, "/") {
			candidates = append(candidates, filepath.Join(parent, rest))
		}
	}
	for _, dir := range candidates {
		if isPackage(dir) && dir != from.dir {
			return dir, ""
		}
	}
	if stubs[base] != "" {
		return "", base
	}
	return "", ""
}

// requires reports whether go.mod requires the module of a package.
func (l *loader) requires(name string) bool {
	all := requirement.FindAllStringSubmatch(l.goMod, -1)
	return slices.ContainsFunc(all, func(m []string) bool {
		return strings.HasPrefix(name+"/", strings.Fields(m[1])[0]+"/")
	})
}

var localReplacement = regexp.MustCompile(`(?m)^(?:replace)?[ \t]*(\S+)(?: v\S+)? => (\.\S*)`)

// replacementOf returns the directory of a package that go.mod replaces with a local one, or "".
func (l *loader) replacementOf(name string) string {
	for _, m := range localReplacement.FindAllStringSubmatch(l.goMod, -1) {
		if inside, ok := strings.CutPrefix(name+"/", m[1]+"/"); ok {
			return filepath.Join(l.root, m[2], inside)
		}
	}
	return ""
}

// function returns the declaration of a function if receiver is "", and otherwise of a method of
// any type. It prefers the methods of type Raft.
func (p *pkg) function(receiver, name string) (found *ast.FuncDecl) {
	for _, f := range p.files {
		for _, d := range f.syntax.Decls {
			d, ok := d.(*ast.FuncDecl)
			isMatch := ok && d.Name.Name == name && (d.Recv == nil) == (receiver == "") &&
				!f.isRemoved(d)
			if isMatch && (found == nil || receiverOf(d) == "Raft") {
				found = d
			}
		}
	}
	return found
}

// declares reports whether the package declares a name at its top level.
func (p *pkg) declares(name string) bool {
	return slices.ContainsFunc(p.files, func(f *file) bool { return f.declares(name) })
}

func (f *file) declares(name string) bool { return f.syntax.Scope.Lookup(name) != nil }

// receiverOf returns the name of a method's receiver type, or "" for a function.
func receiverOf(d *ast.FuncDecl) (name string) {
	if d.Recv.NumFields() == 1 {
		ast.Inspect(d.Recv.List[0].Type, func(n ast.Node) bool {
			if id, ok := n.(*ast.Ident); ok && name == "" {
				name = id.Name
			}
			return true
		})
	}
	return name
}
