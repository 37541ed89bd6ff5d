package command

import (
	"cmp"
	"fmt"
	"slices"

	"raftkv/sim/internal/operating/downtime"
	"raftkv/sim/scenario"
)

// downtimeOptions holds the flags of sim downtime.
type downtimeOptions struct {
	setOptions
	rates downtime.Rates
	json  bool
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
			`percentage of server failures that affect all servers at once, as a bad release does`},
		{"set", "KEY=VALUE", &o.set, "", `override a scenario key, as in sim run`},
		jsonReportFlag(&o.json),
	}
}

// run estimates annual downtime.
func (o *downtimeOptions) run(sh *shell, operands []string) (int, error) {
	name := cmp.Or(operands...)
	set, err := o.assignments(sh)
	if err = cmp.Or(err, o.rates.Check()); err != nil {
		return exitInvalid, err
	}

	var s scenario.Resolved
	voters := 0 // before Crash raises their number
	if name == "" {
		s, err = loadEtcdFailover(set)
	} else if s, err = sh.load(name, set); err == nil {
		voters = s.Cluster.Founders().Voters.Len()
		s, err = loadLeniently(name, append(set, downtime.Crash(s.Scenario)...))
	}
	if err == nil {
		err = requireFixed(s)
	}
	if err != nil {
		return exitInvalid, err
	}

	measured, err := downtime.Measure(s.Scenario)
	if err != nil {
		return exitInvalid, err
	}
	measured.IsDefault = name == ""
	measured.Study = s.Study
	measured.Voters = cmp.Or(voters, measured.Voters)

	report := downtime.NewReport(o.rates, measured)
	if o.json {
		_, err = fmt.Fprintf(sh.stdout, "%s\n", report.JSON())
		return exitPass, err
	}
	return exitPass, report.Write(sh.stdout)
}

// loadEtcdFailover loads the built-in scenario "failover" and applies etcd's default settings and
// the overrides in set. An etcd default is skipped only if it conflicts with the overrides.
func loadEtcdFailover(set []scenario.Assignment) (scenario.Resolved, error) {
	with := func(defaults []scenario.Assignment) (scenario.Resolved, error) {
		return load("failover", slices.Concat(defaults, set))
	}
	defaults := downtime.EtcdDefaults
	s, err := with(defaults)
	for i := 0; err != nil && i < len(downtime.EtcdDefaults); i++ {
		defaults = slices.Delete(slices.Clone(downtime.EtcdDefaults), i, i+1)
		s, err = with(defaults)
	}
	if err != nil {
		defaults = nil
		if s, err = with(nil); err != nil {
			return s, err
		}
	}
	return with(slices.Concat(defaults, downtime.CrashLength(s.Scenario)))
}
