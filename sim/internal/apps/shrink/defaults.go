package shrink

import (
	"slices"
	"strings"

	"raftkv/sim/scenario"
)

// pinDefaults records the default settings that the failure depends on. A setting qualifies if
// halving or doubling its value makes the failure disappear. The shrunk scenario sets these values
// explicitly, so that it still fails after the defaults change.
func (h *shrinker) pinDefaults() {
	if h.best.Scenario.Cluster.Server.IsBlackBox() {
		h.best.Pinned = slices.Clone(blackBoxTimeouts)
	}

	// Pinning follows even a search that has reached its limit, so it has a limit of its own.
	limit := max(h.options.Events, DefaultEvents/EventCost(h.best.Scenario, h.best.Seed)) / 2
	var spent uint64
	changed := h.best.Scenario.Changed(h.best.Pinned...)
	for _, d := range h.best.Scenario.Settings() {
		if strings.HasPrefix(d.Table, "[[") || slices.Contains(changed, d) {
			continue
		}
		for _, value := range d.Varied() {
			if h.options.Continue != nil && !h.options.Continue() {
				return
			}
			if spent > limit {
				h.stopped = true
				return
			}

			s := h.with(d, value)
			if s == nil {
				continue
			}
			fails, events := h.stillFails(s)
			spent += events
			if !fails {
				h.best.Pinned = append(h.best.Pinned, d.Path())
				break
			}
		}
	}
}

// with returns the current scenario with setting d set to value, or nil if that is invalid.
func (h *shrinker) with(d scenario.Setting, value string) *scenario.Scenario {
	settings := h.best.Scenario.Changed(d.Path())
	settings[slices.Index(settings, d)].Value = value
	s, _ := scenario.Of(settings)
	return s
}

// stillFails reports whether s fails like the current case, and returns the events that it has
// simulated.
func (h *shrinker) stillFails(s *scenario.Scenario) (fails bool, events uint64) {
	limit := 10*h.best.Events + 10_000 // other values can delay the failure considerably
	run := h.runToFailure(&h.lab, s, h.best.Seed, limit)
	fails = run.Violation != nil && run.IsLike(&h.best.Violation)
	return fails, run.Events + h.lab.RepeatedEvents()
}
