//go:build ignore

// Properties repeats each rapid property of the named packages with new seeds:
//
//	go run .ci/properties.go [flags] ./...
//
// A test counts as a property if it, or a helper in its package, calls rapid.Check or
// rapid.MakeCheck, or mentions both testing.T and rapid.T, as the users of package trial do. The
// property that has used the least CPU time runs next, so slow properties get fewer seeds, but each
// gets at least one.
//
// Properties prints each failure with the command that repeats it, and then the number of seeds of
// each property. It exits with 1 if any run failed.
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var (
	seed  = flag.Uint64("seed", rand.Uint64(), "the seed from which those of the runs are derived")
	seeds = flag.Int("seeds", 100, "the maximum number of seeds for one property")
	each  = flag.Duration("each", 2*time.Minute, "the CPU time for one property")
	total = flag.Duration("total", 13*time.Minute,
		"the CPU time for all properties, without compiling")
)

// A testPackage is a package as go list describes it.
type testPackage struct {
	ImportPath, Dir           string
	TestGoFiles, XTestGoFiles []string
}

// A property is a test, and the results of its runs so far.
type property struct {
	testPackage
	name, binary string
	deep         string // the value of RAFTKV_DEEP
	runs, failed int
	isSkipped    bool
	cpu          time.Duration
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := check(flag.Args()); err != nil {
		log.Fatal("properties: ", err)
	}
}

// check repeats the properties of the packages that match patterns, and prints the results.
func check(patterns []string) error {
	dir, err := os.MkdirTemp("", "properties")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	all, err := build(patterns, dir)
	if err != nil {
		return err
	}
	if err := repeat(slices.Clone(all)); err != nil {
		return err
	}

	runs, failed := 0, 0
	for _, p := range all {
		result := fmt.Sprintf("%d seeds, %d failed, %.1f CPU s", p.runs, p.failed, p.cpu.Seconds())
		if p.isSkipped {
			result = "skipped"
		}
		fmt.Printf("%s %s: %s\n", p.ImportPath, p.name, result)
		runs += p.runs
		failed += p.failed
	}

	if runs == 0 {
		return errors.New("no property ran")
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d runs failed", failed, runs)
	}
	return nil
}

// build returns the properties of the packages that match patterns, and compiles them into dir.
func build(patterns []string, dir string) (all []*property, err error) {
	list := exec.Command("go", append([]string{"list", "-json"}, patterns...)...)
	list.Stderr = os.Stderr
	listed, err := list.Output()
	if err != nil {
		return nil, err
	}

	for d := json.NewDecoder(bytes.NewReader(listed)); d.More(); {
		var pkg testPackage
		if err := d.Decode(&pkg); err != nil {
			return nil, err
		}
		names, err := pkg.properties()
		if err != nil {
			return nil, err
		}
		if len(names) == 0 {
			continue
		}

		binary := filepath.Join(dir, fmt.Sprint(len(all), ".test"))
		compile := exec.Command("go", "test", "-c", "-o", binary, pkg.ImportPath)
		if out, err := compile.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("%w\n%s", err, out)
		}
		for _, name := range names {
			all = append(all, &property{testPackage: pkg, name: name, binary: binary})
		}
	}
	return all, nil
}

// properties returns the sorted names of the package's properties.
func (pkg testPackage) properties() ([]string, error) {
	users := make(map[string][]string) // for each name, the declarations that mention it
	for _, name := range slices.Concat(pkg.TestGoFiles, pkg.XTestGoFiles) {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(pkg.Dir, name), nil, 0)
		if err != nil {
			return nil, err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv == nil {
					addUser(users, n.Name.Name, n)
				}
			case *ast.ValueSpec:
				addUser(users, n.Names[0].Name, n)
			default:
				return true
			}
			return false
		})
	}

	names := []string{"rapid.Check", "rapid.MakeCheck"}
	for _, name := range users["rapid.T"] {
		if slices.Contains(users["testing.T"], name) {
			names = append(names, name)
		}
	}
	for i := 0; i < len(names); i++ {
		names = append(names, users[names[i]]...)
		delete(users, names[i])
	}

	names = slices.DeleteFunc(names, func(name string) bool {
		return !strings.HasPrefix(name, "Test") || name == "TestMain"
	})
	slices.Sort(names)
	return slices.Compact(names), nil
}

// addUser adds user to the users of each name that its declaration mentions.
func addUser(users map[string][]string, user string, declaration ast.Node) {
	ast.Inspect(declaration, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			users[n.Name] = append(users[n.Name], user)
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok {
				name := x.Name + "." + n.Sel.Name
				users[name] = append(users[name], user)
			}
			addUser(users, user, n.X)
			return false // a field or method may have the name of a function
		}
		return true
	})
}

// repeat runs the pending properties until they reach the limits that the flags set.
func repeat(pending []*property) error {
	var used time.Duration
	for len(pending) > 0 {
		p := slices.MinFunc(pending, func(a, b *property) int { return cmp.Compare(a.cpu, b.cpu) })
		before := p.cpu
		if err := p.run(); err != nil {
			return err
		}
		used += p.cpu - before
		pending = slices.DeleteFunc(pending, func(p *property) bool {
			isOutOfTime := p.cpu >= *each || used >= *total
			isDone := p.isSkipped || p.runs >= *seeds
			return isDone || (p.runs > 0 && isOutOfTime) // each property runs at least once
		})
	}
	return nil
}

// run runs the property with its next seed. If the test skips itself, the next run sets
// RAFTKV_DEEP.
func (p *property) run() error {
	// Consecutive seeds would share cases, because rapid adds small numbers to its seed.
	next := rand.NewPCG(*seed, uint64(p.runs)).Uint64()
	env := []string{"RAFTKV_FULL=1", "RAFTKV_DEEP=" + p.deep, fmt.Sprint("RAPID_SEED=", next)}
	cmd := exec.Command(p.binary, "-test.run=^"+p.name+"$", "-test.v", "-test.timeout=10m",
		"-rapid.nofailfile")
	cmd.Dir = p.Dir
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return err
	}
	p.cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	if err != nil {
		p.failed++
		fmt.Printf("%s\nFAIL: %s go test %s -count=1 -run '^%s$'\n",
			out, strings.Join(env, " "), p.ImportPath, p.name)
	} else if bytes.Contains(out, []byte("\n--- SKIP: "+p.name+" ")) {
		p.isSkipped = p.deep != ""
		p.deep = "1"
		return nil
	}
	p.runs++
	return nil
}
