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
			`mean time between failures of a server, and the time that it takes to recover and catch
			up. A partitioned server counts as failed`},
		{"zone", "TIME/TIME", &o.rates.Zone, "10years/4h",
			`mean time between failures of a zone, and how long each failure lasts. A partitioned
			zone counts as failed`},
		{"restart", "TIME/TIME", &o.rates.Restart, "1week/5min",
			`interval between planned rolling restarts, and how long each server is down`},
		{"shared", "PERCENT", &o.rates.Shared, "0%",
			`percentage of server failures that affect all servers at once, such as a bad release`},
		{"set", "KEY=VALUE", &o.set, "", `override a scenario key, as in sim run`},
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
		measured += " (the etcd default)"
	}
	return exitPass, downtime.NewReport(o.rates, measured).Write(sh.stdout)
}
