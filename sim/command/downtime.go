package command

import (
	"cmp"
	"slices"
	"strings"

	"raftkv/sim/internal/apps/downtime"
	"raftkv/sim/scenario"
)

// runDowntime is sim downtime.
func runDowntime(sh *shell, o *options, _ []string) (int, error) {
	set, err := o.assignments(sh)
	if err = cmp.Or(err, o.rates.Check()); err != nil {
		return exitInvalid, err
	}
	ofRaft := func(a scenario.Assignment) bool { return strings.HasPrefix(a.Key, "raft") }
	asEtcd := o.scenario == "" && !slices.ContainsFunc(set, ofRaft)
	if asEtcd {
		set = append(set, downtime.Timers...)
	}
	s, err := load(cmp.Or(o.scenario, "failover"), set)
	if err == nil && o.scenario != "" {
		s, err = load(o.scenario, append(set, downtime.Crash(s.Scenario)...))
	}
	if err != nil {
		return exitInvalid, err
	}
	if o.rates.Failover, err = downtime.Failover(s.Scenario); err != nil {
		return exitInvalid, err
	}
	measured := downtime.Measured(s.Scenario)
	if asEtcd {
		measured += ", as by default in etcd"
	}
	return exitPass, downtime.NewReport(o.rates, measured).Write(sh.stdout)
}
