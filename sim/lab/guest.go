package lab

import (
	"fmt"
	"strings"

	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/scenario"
)

// Guest describes the guest of a run, that is, an implementation other than raftkv/raft. It lists
// the features and checks that do not apply to that implementation.
type Guest struct {
	Protocol string `json:"protocol"` // the implementation's name
	// SHA-256 hash of the module file; only for a WebAssembly implementation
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
		if reason := uncheckedReason(&p, c); reason != "" {
			g.Unchecked = append(g.Unchecked, c.String()+": "+reason)
		}
	}
	return g
}

// uncheckedReason returns the reason why check c does not apply to the guest, or "" if it applies.
func uncheckedReason(p *guest.Protocol, c check.Check) string {
	switch {
	case p.Boot != nil && c.NeedsLog():
		return "a black box does not show its log, votes, or messages"
	case p.Boot != nil && c == check.ElectionSafety && !p.Roles:
		return "this black box does not report its role and term"
	case c == check.ValidState:
		return "it needs the internal state of raftkv/raft"
	}
	return p.Unchecked[c.String()]
}

// unreachableReason returns the reason why the guest can never reach coverage point m, or "" if it
// can.
func (g *Guest) unreachableReason(m coverage.Mark) string {
	if g == nil {
		return ""
	}
	return scenario.Never(g.Protocol, m)
}

// String returns the guest's name, its unsupported features, and the checks that were skipped.
func (g *Guest) String() string {
	summary := g.Protocol
	if g.SHA256 != "" {
		summary += fmt.Sprintf(" (SHA-256 %.12s)", g.SHA256)
	}
	if len(g.Without) > 0 {
		summary += "; unsupported: " + strings.Join(g.Without, " ")
	}
	if len(g.Unchecked) > 0 {
		summary += fmt.Sprintf("; not checked: %s", strings.Join(g.Unchecked, "; "))
	}
	return summary
}

// Stuck returns the result for a run that hung for the given reason.
func Stuck(s *scenario.Scenario, seed uint64, reason string) Result {
	return Result{
		Scenario: s.Name, Seed: seed, Nodes: s.Cluster.Servers, Clients: s.Cluster.Clients,
		Guest: guestOf(s), Status: Undecided, Stuck: reason,
	}
}
