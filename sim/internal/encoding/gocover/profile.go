package gocover

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
)

// A Profile counts the runs that have entered each block. The zero value is empty.
type Profile struct {
	blocks []Block // without duplicates, although programs may share packages
	runs   map[Block]uint64
	err    error
}

// Add adds one run. It ignores the zero Set.
func (p *Profile) Add(s Set) {
	if s.Source == "" {
		return
	}
	blocks, ok := sources.Load(s.Source)
	if !ok {
		p.err = errors.New("the server's source is missing, or has changed since the sweep ran")
		return
	}
	if p.runs == nil {
		p.runs = map[Block]uint64{}
	}
	for i, b := range blocks.([]Block) {
		if _, ok := p.runs[b]; !ok {
			p.blocks = append(p.blocks, b)
			p.runs[b] = 0
		}
		if s.has(i) {
			p.runs[b]++
		}
	}
}

// Err returns an error if the source of a run was not registered, so that p is incomplete.
func (p *Profile) Err() error { return p.err }

// Write writes p in the format of go test -coverprofile.
func (p *Profile) Write(w io.Writer) error {
	out := bufio.NewWriter(w)
	out.WriteString("mode: count\n")
	for _, b := range p.blocks {
		fmt.Fprintf(out, "%s:%s %d %d\n", b.File, b.Range, b.Statements, p.runs[b])
	}
	return out.Flush()
}

// Statements returns the number of statements that have run, and the number of all.
func (p *Profile) Statements() (covered, all uint64) {
	for _, b := range p.blocks {
		all += uint64(b.Statements)
		if p.runs[b] > 0 {
			covered += uint64(b.Statements)
		}
	}
	return covered, all
}

// A Func is a function or a method, including its function literals.
type Func struct {
	Name, File       string
	Line, Statements int
}

// Unreached returns the functions that no run has entered, largest first. It omits empty functions
// and those of generated files.
func (p *Profile) Unreached() (funcs []Func) {
	sizes := map[Func]int{}
	entered := map[Func]bool{}
	for _, b := range p.blocks {
		f := Func{Name: b.Func, File: b.File, Line: b.FuncLine}
		sizes[f] += b.Statements
		entered[f] = entered[f] || p.runs[b] > 0
	}
	for f, size := range sizes {
		if f.Name != "" && size > 0 && !entered[f] {
			f.Statements = size
			funcs = append(funcs, f)
		}
	}
	slices.SortFunc(funcs, func(a, b Func) int {
		return cmp.Or(b.Statements-a.Statements, cmp.Compare(a.File, b.File), a.Line-b.Line,
			cmp.Compare(a.Name, b.Name))
	})
	return funcs
}
