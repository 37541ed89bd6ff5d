package lab

import (
	"slices"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestLagAndResentMatchOracle recounts lag, catch_up, and resent entry by entry.
func TestLagAndResentMatchOracle(t *testing.T) {
	const (
		load = "num_nodes = 3\nduration = '4s'\nworkload = {stop = 'end', think_time = '20ms', retry = '50ms'}\n"
		logs = load + "raft = {snapshot_every = 30, trailing_entries = 5}\n"
	)
	for _, test := range []struct {
		name, text string
		needs      []record.Kind // that some run must have
	}{
		{"snapshot", logs + "fault = [{at = '1s', do = 'crash', node = 'n3', for = '2s'}]",
			[]record.Kind{record.SnapshotInstalled, record.SnapshotRecovered}},
		{"restart of all", load + "fault = [{at = '1s', do = 'power_loss', nodes = ['n1', 'n2', 'n3'], for = '1s'}]",
			[]record.Kind{record.Recovered}},
		{"never back", load + "settle = 'off'\nchecks.finished = false\n" +
			"fault = [{at = '1s', do = 'crash', node = 'n3'}]", []record.Kind{record.Crashed}},
		{"new server", load + "fault = [{at = '2s', do = 'add_node'}]", nil},
		{"new server with a snapshot", logs + "fault = [{at = '2s', do = 'add_node'}, " +
			"{at = '2010ms', do = 'crash', node = 'n4', for = '1s'}]", []record.Kind{record.SnapshotInstalled}},
		{"losses", load + "network = {loss = 0.1, duplicate = 0.1}", []record.Kind{record.Lost}},
		{"nemesis", logs + "network.loss = 0.02\n" +
			"nemesis = {every = '100ms..500ms', kinds = {crash = 2, partition = 2, add_node = 1, remove_node = 1}}",
			[]record.Kind{record.SnapshotInstalled, record.Restarted}},
		{"deposed leader", load + "fault = [{at = '1s', do = 'isolate', node = 'leader', for = '1s'}]",
			[]record.Kind{record.Truncated}},
	} {
		t.Run(test.name, func(t *testing.T) {
			s, err := scenario.Parse("test.toml", []byte(test.text))
			if err != nil {
				t.Fatal(err)
			}
			var meter cost.Meter
			missing := slices.Clone(test.needs)
			for seed := range deeptest.Of[uint64](5, 100) {
				var records []record.Record
				meter.Reset()
				new(Lab).Run(s, seed+1, func(r *record.Record) {
					meter.Observe(r)
					records = append(records, *r)
					missing = slices.DeleteFunc(missing, func(k record.Kind) bool { return k == r.Kind })
				})
				// The figures stop if the run is extended to wait for a leader.
				isExtension := func(r record.Record) bool { return r.Kind == record.Healed && r.Ending != 0 }
				if i := slices.IndexFunc(records, isExtension); i >= 0 {
					records = records[:i]
				}
				c := meter.Counts(0)
				lags := slowLags(records)
				all := slowPercentiles(lags, len(lags))
				got := [3]int64{c[cost.Lag], c[cost.CatchUp], c[cost.Resent]}
				if want := [3]int64{int64(all.P50), int64(all.Longest), slowResent(records)}; got != want {
					t.Errorf("seed %d: lag, catch_up, and resent are %v, want %v", seed+1, got, want)
				}
			}
			if len(missing) > 0 {
				t.Errorf("no run has a record of the kinds %v", missing)
			}
		})
	}
}

// slowLags returns a lag for each entry and each server that gets it, except the first.
func slowLags(records []record.Record) (lags []vtime.Duration) {
	type copyOfEntry struct {
		server raft.ServerID
		index  raft.Index
	}
	started := map[raft.ServerID]vtime.Time{}
	firstApplied := map[raft.Index]vtime.Time{}
	has := map[copyOfEntry]bool{}
	get := func(r record.Record, index raft.Index) {
		first, isLater := firstApplied[index]
		if !isLater {
			firstApplied[index] = r.At
		} else if !has[copyOfEntry{r.Server, index}] {
			lags = append(lags, r.At.Sub(max(first, started[r.Server])))
		}
		has[copyOfEntry{r.Server, index}] = true
	}
	for _, r := range records {
		switch r.Kind {
		case record.Started:
			started[r.Server] = r.At
		case record.Applied:
			get(r, r.Index)
		case record.SnapshotInstalled:
			for index := range r.Index {
				get(r, index+1)
			}
		}
	}
	return lags
}

// slowResent counts the entries that a leader has already sent to the same server in the same term.
func slowResent(records []record.Record) (count int64) {
	type delivery struct {
		from, to raft.ServerID
		term     raft.Term
		index    raft.Index
	}
	isSent := map[delivery]bool{}
	for _, r := range records {
		if r.Kind != record.Sent || r.Message != raft.AppendEntries {
			continue
		}
		for i := range raft.Index(r.Count) {
			d := delivery{r.Server, r.Peer, r.Term, r.Index + 1 + i}
			if isSent[d] {
				count++
			}
			isSent[d] = true
		}
	}
	return count
}
