package shrink

import (
	"slices"
	"strings"

	"raftkv/sim/scenario"
)

// pinDefaults has the case say the defaults that it relies on: those with which it fails, and not
// with half or twice as much. So it still fails when the defaults have changed.
func (h *search) pinDefaults() {
	changed := h.best.Scenario.Changed()
	for _, d := range h.best.Scenario.Settings() {
		if strings.HasPrefix(d.Table, "[[") || slices.Contains(changed, d) {
			continue
		}
		for _, value := range d.Varied() {
			if h.options.GoOn != nil && !h.options.GoOn() {
				return
			}
			if s := h.with(d, value); s != nil && !h.stillFails(s) {
				h.best.Relies = append(h.best.Relies, d.Path())
				break
			}
		}
	}
}

// with returns the best with another value in the place of a default; nil if it cannot have that.
func (h *search) with(d scenario.Setting, value string) *scenario.Scenario {
	settings := h.best.Scenario.Changed(d.Path())
	settings[slices.Index(settings, d)].Value = value
	s, _ := scenario.Of(settings)
	return s
}

func (h *search) stillFails(s *scenario.Scenario) bool {
	most := 10*h.best.Events + 10_000 // with other values it can take many more
	v := h.lab.Convict(s, h.best.Seed, most).Violation
	return v != nil && v.IsLike(&h.best.Violation)
}
