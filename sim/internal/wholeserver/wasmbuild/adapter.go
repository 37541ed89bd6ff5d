package wasmbuild

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	guest "raftkv/sim/guest/api"
)

// adapters maps directories to their results, so that a process ignores later changes to them.
var adapters sync.Map

func init() {
	guest.RegisterDirectories(func(dir string) (string, error) {
		once, _ := adapters.LoadOrStore(dir, sync.OnceValues(func() (string, error) {
			return Adapter(context.Background(), dir)
		}))
		return once.(func() (string, error))()
	})
}

// adapterPackages lists the packages that connect a Go library to the simulator.
var adapterPackages = []string{"raftkv/sim/guest/wasm/blackbox", "raftkv/sim/guest/wasm/server"}

var (
	errNoProgram = errors.New("want a .wasm file, the directory of a Go main package, or the " +
		"directory of a solution of the MIT 6.5840 Raft lab, with func Make")
	errWholeServer = fmt.Errorf("the program imports neither %s nor %s; a whole server needs a "+
		`description file, as in protocol = "server.toml" (see sim/docs/testing/servers.md)`,
		adapterPackages[0], adapterPackages[1])
)

// Adapter returns the path of the module for the main package in dir, which must import one of the
// adapterPackages. The module has preemption points in the packages that the main package lists in
// a line of the form "//points:in PATTERN,...". Caching is as for [Server.Build].
func Adapter(ctx context.Context, dir string) (module string, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	if _, err := os.Stat(dir); err != nil {
		return "", err
	}
	text := mainSource(dir)
	if text == nil {
		return "", errNoProgram
	}
	var patterns []string
	for _, match := range pointsLine.FindAllSubmatch(text, -1) {
		patterns = append(patterns, string(bytes.TrimSpace(match[1])))
	}
	b, err := newBuilder(ctx, Server{Dir: dir, Package: ".", Preempt: patterns != nil})
	if err != nil {
		return "", err
	}
	b.key = append(b.key, "adapter"...)
	return b.module(func() (string, error) { return b.buildAdapter(strings.Join(patterns, ",")) })
}

var (
	mainClause = regexp.MustCompile(`(?m)^package main\b`)
	pointsLine = regexp.MustCompile(`(?m)^//points:in (.+)`)
)

// mainSource returns the concatenated files of package main in dir, or nil if there are none.
func mainSource(dir string) (all []byte) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".go" || strings.HasSuffix(e.Name(), "_test.go") {
			continue
		}
		if text, _ := os.ReadFile(filepath.Join(dir, e.Name())); mainClause.Match(text) {
			all = append(append(all, text...), '\n')
		}
	}
	return all
}

// buildAdapter compiles the program with an unchanged standard library, and with preemption points
// in the packages that match a comma-separated list of patterns.
func (b *builder) buildAdapter(patterns string) (entry string, err error) {
	if err := b.prepareModules(); err != nil {
		return "", err
	}
	if b.packages, err = b.list(nil, "-deps", b.Package); err != nil {
		return "", err
	}

	i := slices.IndexFunc(b.packages, func(p *goPackage) bool {
		return slices.Contains(adapterPackages, p.ImportPath)
	})
	switch {
	case i < 0:
		return "", errWholeServer
	case b.packages[i].Dir == "":
		return "", fmt.Errorf("cannot find package %s: in %s, run go mod edit -require "+
			"raftkv@v0.0.0 -replace raftkv=PATH/TO/CLONE", b.packages[i].ImportPath, b.Dir)
	}

	entry, err = b.fill(func(module string) error {
		if patterns != "" {
			return b.runPoints(patterns, module)
		}
		_, err := b.goCommand(nil, "build", "-buildmode=c-shared", "-o", module, b.Package)
		return err
	})
	if failed, ok := errors.AsType[*compileError](err); ok {
		return "", b.explain(failed.failures[0])
	}
	return entry, err
}
