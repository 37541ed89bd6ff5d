package command

import (
	"cmp"
	"slices"
	"strings"

	"raftkv/sim/internal/apps/downtime"
	"raftkv/sim/scenario"
)

// downtimeOptions holds the flags of sim downtime.
type downtimeOptions struct {
	setOptions
	rates downtime.Rates
}

func (o *downtimeOptions) flags() []flagDefinition {
	return []flagDefinition{
		{"server", "TIME/TIME", &o.rates.Server, "4months/1h",
			`how often each server fails, and for how long it is away: until it has caught up. One
			that is cut off is away too`},
		{"zone", "TIME/TIME", &o.rates.Zone, "10years/4h",
			`how often each zone fails or is cut off, and for how long`},
		{"restart", "TIME/TIME", &o.rates.Restart, "1week/5min",
			`how often each server restarts as planned, one after another, and for how long`},
		{"shared", "PERCENT", &o.rates.Shared, "0%",
			`how many of the failures of servers hit all of them at once, such as a bad release`},
		{"set", "KEY=VALUE", &o.set, "", `a value of the scenario, as in run`},
	}
}

// run estimates annual downtime.
func (o *downtimeOptions) run(sh *shell, operands []string) (int, error) {
	name := cmp.Or(operands...)
	set, err := o.assignments(sh)
	if err = cmp.Or(err, o.rates.Check()); err != nil {
		return exitInvalid, err
	}
	ofRaft := func(a scenario.Assignment) bool { return strings.HasPrefix(a.Key, "raft") }
	asEtcd := name == "" && !slices.ContainsFunc(set, ofRaft)
	if asEtcd {
		set = append(set, downtime.Timers...)
	}
	s, err := load(cmp.Or(name, "failover"), set)
	if err == nil && name != "" {
		s, err = load(name, append(set, downtime.Crash(s.Scenario)...))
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
