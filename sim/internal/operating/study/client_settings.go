package study

import (
	"slices"
	"strings"

	"raftkv/sim/scenario"
)

// clientKeys are the settings of clients: they decide when and where a request is sent again, or
// how many may wait. The other keys of a workload describe the load.
var clientKeys = []string{
	"workload.timeout", "workload.retry", "workload.retry_max", "workload.give_up",
	"workload.route", "workload.sessions", "workload.lanes_max",
}

// A variation says in which kinds of settings the cells of a study differ.
type variation struct{ clients, others bool }

// variation compares the scenarios of the cells, because an axis may set a whole table or file.
func (p *Plan) variation() (v variation) {
	isInvalid := func(c Cell) bool { return c.Scenario == nil }
	valid := slices.DeleteFunc(slices.Clone(p.Cells), isInvalid)
	if len(valid) < 2 {
		return v
	}
	firstClients, firstOthers := splitSettings(valid[0].Scenario)
	for _, c := range valid[1:] {
		clients, others := splitSettings(c.Scenario)
		v.clients = v.clients || !slices.Equal(clients, firstClients)
		v.others = v.others || !slices.Equal(others, firstOthers)
	}
	return v
}

// splitSettings returns the settings of clients, and the others that can affect a study's runs.
func splitSettings(s *scenario.Scenario) (clients, others []string) {
	for _, one := range s.Settings() {
		key := one.Path()
		switch {
		case slices.Contains(clientKeys, key):
			clients = append(clients, key+"="+one.Value)
		case key != "name" && key != "description" && key != "seed" &&
			!strings.HasPrefix(key, "study."):
			others = append(others, key+"="+one.Value)
		}
	}
	return clients, others
}

// comparesClients reports whether only settings of clients vary. Their delay is then the effect
// under study, whereas it can hide the effect of any other setting.
func (r *Report) comparesClients() bool { return r.varies() == variation{clients: true} }

// netWarnings returns a warning if the primary metric excludes the effect of a varied setting.
func (r *Report) netWarnings() []string {
	if r.By.Name != downtime || !r.varies().clients {
		return nil
	}
	return []string{"Warning: net unavailability excludes the delay that the settings of clients " +
		"cause. Compare them in a separate study, with -by " + DefaultMetric + "."}
}
