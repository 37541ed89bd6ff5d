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
	changed := h.best.Scenario.Changed(h.best.Pinned...)
	for _, d := range h.best.Scenario.Settings() {
		if strings.HasPrefix(d.Table, "[[") || slices.Contains(changed, d) {
			continue
		}
		for _, value := range d.Varied() {
			if h.options.Continue != nil && !h.options.Continue() {
				return
			}
			if s := h.with(d, value); s != nil && !h.stillFails(s) {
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

func (h *shrinker) stillFails(s *scenario.Scenario) bool {
	limit := 10*h.best.Events + 10_000 // other values can delay the failure considerably
	v := h.lab.Convict(s, h.best.Seed, limit).Violation
	return v != nil && v.IsLike(&h.best.Violation)
}
