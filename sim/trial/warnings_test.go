package trial

import (
	"testing"
	"time"

	"raftkv/sim/record"
)

func TestCluster_WarnsOnlyOfSettingsThatNoCallMakesEffective(t *testing.T) {
	readAtFollower := func(t *testing.T, c *Cluster) {
		if _, outcome := c.Send("c2", `get = "x", via = "n2"`).Wait(); outcome != record.OK {
			t.Errorf("got %v from a follower, want %v", outcome, record.OK)
		}
	}
	addServer := func(_ *testing.T, c *Cluster) {
		c.Fault(`do = "add_node"`)
		c.Advance(2 * time.Second)
	}
	for _, test := range []struct {
		name     string
		set      []string
		use      func(*testing.T, *Cluster)
		warnings int
	}{
		{"follower reads", []string{"raft.reads=read_index", "raft.follower_reads=true"}, readAtFollower, 0},
		{"limit of a change", []string{"expect.max_change_time=5s"}, addServer, 0},
		{"follower reads through the log", []string{"raft.follower_reads=true"}, addServer, 1},
		{"limit of stale reads", []string{"expect.max_stale=1s"}, addServer, 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := Set(append(test.set, "num_nodes=3")...).NewCluster(t)
			c.Put("c1", "x", "1")
			test.use(t, c)
			var got []any
			for warning := range stateOf(t).warnings.Range {
				got = append(got, warning)
			}
			if len(got) != test.warnings {
				t.Errorf("got the warnings %q, want %d", got, test.warnings)
			}
		})
	}
}
