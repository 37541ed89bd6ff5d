package scenario

import (
	"slices"

	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

// A fitter knows which scenarios a protocol can run; see [fitterOf].
type fitter interface {
	// fit adapts a document, and rejects what cannot be adapted.
	fit(r *toml.Reader, root *toml.Node)
	// fixes reports whether a generated scenario must leave a key alone.
	fixes(key string) bool
	supportsFault(verb record.Verb) bool
	unsupportedReason(verb record.Verb) string
	// stopsGracefully reports whether a planned stop differs from a crash.
	stopsGracefully(c *world.Config) bool
	// savedSettings returns the settings that the file of a saved run lists.
	savedSettings(s *Scenario) []Setting

	// These methods apply to black boxes. unseenKinds returns the value of [fault.Plan].Unseen, and
	// hiddenReason the reason why no run reaches m, or "".
	unseenKinds() uint64
	hiddenReason(m coverage.Mark) string
}

// supportsFault reports whether a fault can be injected into the servers of a guest.
func supportsFault(p *guest.Protocol, verb record.Verb) bool {
	return fitterOf(p).supportsFault(verb)
}

// A libraryFitter is the fitter of a protocol that uses the simulator's store, disk, and network.
type libraryFitter struct{ p *guest.Protocol }

func (f libraryFitter) fit(r *toml.Reader, root *toml.Node) {
	if f.p.Boot != nil {
		fitBlackBox(r, root, f.p, "rot", "lost_write")
	}
}

func (f libraryFitter) fixes(key string) bool {
	return f.p.Boot != nil && slices.Contains(notForBlackBoxes, key)
}

func (f libraryFitter) supportsFault(verb record.Verb) bool {
	switch faultverb.Of(verb).Support {
	case faultverb.Declared:
		return f.p.CanFollow(verb.String())
	case faultverb.NoBlackBox:
		return f.p.Boot == nil
	case faultverb.Described:
		return false
	}
	return true // fitStalls handles faultverb.Threads
}

func (f libraryFitter) unsupportedReason(verb record.Verb) string {
	switch {
	case verb != record.Stall:
		return f.p.Name + " does not support this fault"
	case f.p.Threads:
		return f.p.Name + " was built without preemption points; add a //points:in line, or " +
			"use `go run raftkv/sim/guest/wasm/points` (see sim/docs/testing/webassembly.md)"
	}
	return "this implementation has no threads to stall; use the pause fault instead"
}

func (libraryFitter) stopsGracefully(c *world.Config) bool { return c.GracefulShutdown }

func (libraryFitter) savedSettings(s *Scenario) []Setting { return s.Settings() }

func (f libraryFitter) unseenKinds() uint64 {
	const ofLog = 1<<record.Held | 1<<record.Appended | 1<<record.Truncated | 1<<record.Committed
	const ofRoles = 1<<record.BecameCandidate | 1<<record.BecameLeader
	if f.p.Roles {
		return ofLog
	}
	return ofLog | ofRoles
}

func (f libraryFitter) hiddenReason(m coverage.Mark) string { return hiddenByBlackBox(f.p, m) }
