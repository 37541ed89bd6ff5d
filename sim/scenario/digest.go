package scenario

import (
	"slices"
	"strings"
	"unicode/utf8"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
)

// Digest returns a hash of the settings that define the simulated cluster and its faults. It
// excludes the seed, name, checks, and expectations.
//
// The digest is stable across releases, so that each release recognizes runs saved by earlier ones.
// A key added after the first release therefore affects the digest only if it has a non-default
// value.
func (s *Scenario) Digest() uint64 {
	world := Scenario{Cluster: s.Cluster}
	world.Cluster.Client.DropExpectations()
	world.Cluster.Client.Outlasts = s.Cluster.OutlastsFaults() // otherwise "auto" means 5
	if s.impliedSilence {
		// The release that saved the run had no silent_crashes key.
		world.Cluster.Network.SilentCrashes = false
	}
	if s.impliedHolding {
		world.Cluster.Server.Deposed = 0 // nor did it have deposed_leader
	}
	settings := world.Settings()
	left := laterDefaults(settings)
	settings = slices.DeleteFunc(settings, func(d Setting) bool {
		// Earlier releases always dropped the backlog, without a key.
		return left[idOf(d)] || d.Path() == "workload.finish_backlog"
	})
	quoted := map[string]string{}
	for i := range settings {
		spellOut(&settings[i], &world.Cluster.Client, quoted)
	}
	return record.Digest(toml.FileText(settings))
}

// spellOut undoes the abbreviation of long keys and values in d, which earlier releases lack. Equal
// ones share their text in quoted.
func spellOut(d *Setting, c *client.Config, quoted map[string]string) {
	quote := func(data string) string {
		if !utf8.ValidString(data) {
			return scriptedValue.Write(data)
		}
		if quoted[data] == "" {
			quoted[data] = toml.Quote(data)
		}
		return quoted[data]
	}
	path := d.Path()
	switch {
	case path == "workload.keys" && len(c.Keys) > 0:
		d.Value = "[" + joined(c.Keys, quote) + "]"
	case path == "workload.script.value":
		d.Value = quote(c.Script[d.Element].Value)
	case path == "workload.script.old_value":
		d.Value = quote(c.Script[d.Element].OldValue)
	}
}

// laterDefaults returns the settings that the digest omits. A setting is omitted if its key was
// added after the first release and it has the default value. The defaults are found by parsing the
// scenario without those keys.
func laterDefaults(settings []Setting) map[settingID]bool {
	first := slices.DeleteFunc(slices.Clone(settings), func(d Setting) bool {
		return !isFirst(d) || (d.Table == "" && d.Key == "name") // a file cannot set the empty name
	})
	s, err := Of(first)
	if err != nil {
		return nil // the scenario is invalid without the keys added since the first release
	}
	defaults := map[settingID]bool{}
	world := Scenario{Cluster: s.Cluster}
	for _, d := range world.Settings() {
		defaults[idOf(d)] = !isFirst(d)
	}
	return defaults
}

// isFirst reports whether the key of a setting existed in the first release; see firstKeys.
func isFirst(d Setting) bool {
	return slices.ContainsFunc(firstKeys, func(first struct{ header, keys string }) bool {
		return first.header == d.Table &&
			(first.keys == "" || slices.Contains(strings.Fields(first.keys), d.Key))
	})
}

// firstKeys lists the keys that every digest covers, by table header. The list is part of the file
// format: saved runs contain the digest, so no key may be added or removed.
var firstKeys = []struct{ header, keys string }{
	{"", "num_nodes num_clients name description seed duration settle heal max_events"},
	{"[raft]", "heartbeat election_timeout waits first_leader batch_max pre_vote check_quorum " +
		"inflight_max inflight_bytes proposals_max reads snapshot_every trailing_entries " +
		"snapshot_chunk"},
	{"[regions]", ""}, // any server or client name
	{"[network]", "latency tail loss duplicate bandwidth fifo"},
	{"[[network.link]]", "between from to latency tail loss duplicate bandwidth fifo"},
	{"[storage]", "fsync lose_unsynced torn reorder rot lost_write misdirect io_error lie_sync " +
		"capacity seed unrestricted"},
	{"[clock]", "drift rho"},
	{"[[server]]", "name election_timeout fsync drift pre_vote check_quorum"},
	{"[store]", "sessions_max"},
	{"[workload]", "keys requests_per_client think_time arrivals lanes_max timeout retry give_up " +
		"route mix value_size script"},
	{"[[fault]]", "do at when after node nodes groups link spare_majority by rate drift jump " +
		"learner for as"},
	{"[nemesis]", "start stop every lasts kinds max_down swarm"},
	{"[checks]", firstChecks},
	{"[expect]", "result check min_answered_ratio min_leaders max_leaders at_least at_most " +
		"max_unavailable sometimes"},
	{"[[message]]", "link type nth do by"},
}

// firstChecks lists the checks of the first release. The list is part of the file format.
const firstChecks = "election_safety leader_append_only log_matching leader_completeness " +
	"state_machine_safety acknowledged agreement linearizability finished no_panic " +
	"durability monotonic vote_once vote_up_to_date elected_by_majority commit_own_term " +
	"commit_durable commit_verified append_agrees sessions validity read_current " +
	"change_in_turn liveness vote_loyal append_goes_on"
