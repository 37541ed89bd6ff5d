package lab

import (
	"fmt"
	"strings"

	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/scenario"
)

// Guest is the protocol of a run that is not that of raftkv/raft, and what its verdict leaves out.
type Guest struct {
	Protocol string `json:"protocol"` // the implementation's name
	// hash of its file, if it is a WebAssembly module
	SHA256  string   `json:"sha256,omitempty"`
	Without []string `json:"without"` // scenario features that it does not support
	// checks that do not apply to it, as "name: reason"
	Unchecked []string `json:"unchecked"`
}

func guestOf(s *scenario.Scenario) *Guest {
	p, isGuest := guest.Named(s.Cluster.Server.Protocol)
	if !isGuest {
		return nil
	}
	g := &Guest{Protocol: p.Name, SHA256: p.Sum, Without: s.Without(), Unchecked: []string{}}
	for _, c := range check.Checks() {
		if why := unchecked(&p, c); why != "" {
			g.Unchecked = append(g.Unchecked, c.String()+": "+why)
		}
	}
	return g
}

// unchecked says why a check rests for a guest; "" if it does not.
func unchecked(p *guest.Protocol, c check.Check) string {
	if c == check.ValidState {
		return "it needs the internal state of raftkv/raft"
	}
	return p.Unchecked[c.String()]
}

// never says why no run of the protocol has a mark; "" if one can.
func (g *Guest) never(m coverage.Mark) string {
	if g == nil {
		return ""
	}
	return scenario.Never(g.Protocol, m)
}

// String says what the verdict leaves out.
func (g *Guest) String() string {
	words := g.Protocol
	if g.SHA256 != "" {
		words += fmt.Sprintf(" (SHA-256 %.12s)", g.SHA256)
	}
	if len(g.Without) > 0 {
		words += "; unsupported: " + strings.Join(g.Without, " ")
	}
	if len(g.Unchecked) > 0 {
		words += fmt.Sprintf("; not checked: %s", strings.Join(g.Unchecked, "; "))
	}
	return words
}

// Stuck is the result of a run that never ended, for that reason.
func Stuck(s *scenario.Scenario, seed uint64, why string) Result {
	return Result{
		Scenario: s.Name, Seed: seed, Nodes: s.Cluster.Servers, Clients: s.Cluster.Clients,
		Guest: guestOf(s), Status: Undecided, Stuck: why,
	}
}
