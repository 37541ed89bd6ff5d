package goserver

import (
	"sync"

	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/wholeserver/kernel"
	"raftkv/sim/internal/wholeserver/wasmbuild"
)

// prepareCoverage lets scenarios request builds of the server b with counters.
func (s *subject) prepareCoverage(b wasmbuild.Server) {
	var builds sync.Map // by patterns
	s.covered = func(patterns string) (*program, error) {
		b := b
		b.CoverPkg = patterns
		b.CoverDir = b.Dir
		once, _ := builds.LoadOrStore(patterns,
			sync.OnceValues(func() (*program, error) { return compile(b) }))
		return once.(func() (*program, error))()
	}
	s.BuildCovered = func(patterns string) error {
		_, err := s.covered(patterns)
		return err
	}
}

// startCommand starts a process, with counters if the scenario requests them. A second version gets
// none, because a profile can describe only one version of a file.
func (m *machine) startCommand(c kernel.Command) *kernel.Process {
	patterns, set := m.host.Coverage()
	if patterns == "" || m.row.Program != claims.Original {
		return m.Start(c)
	}
	covered, err := m.covered(patterns)
	if err != nil { // the scenario was changed after it was parsed
		panic(misuse(err.Error()))
	}
	c.Program = covered
	set.Source = covered.source
	p := m.Start(c)
	p.OnCovered = set.Add
	return p
}
