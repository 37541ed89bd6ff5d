package cluster_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/testutil/golden"
)

// beside puts the logs of two calls into one.
func beside(logs ...*lines.Log) *lines.Log {
	all := &lines.Log{}
	for i, log := range logs {
		for _, s := range log.Streams {
			s.File = string(rune('a'+i)) + "/" + s.File
			all.Streams = append(all.Streams, s)
		}
		for _, f := range log.Facts {
			f.Stream += len(all.Streams) - len(log.Streams)
			all.Facts = append(all.Facts, f)
		}
		all.Lines += log.Lines
	}
	return all
}

// TestSeveralClusters: logs of two clusters make no story, and the error says which belong
// together.
func TestSeveralClusters(t *testing.T) {
	one := logsOf(t, "etcd-3.6")
	for _, other := range []string{"hashicorp", "hashicorp-json", "paused-in-turn"} {
		_, err := cluster.Of(beside(one, logsOf(t, other)))
		var got *cluster.UnrelatedError
		if !errors.As(err, &got) || len(got.Clusters) != 2 ||
			!slices.Equal(got.Clusters[0], []string{"a/m1.log", "a/m2.log", "a/m3.log"}) ||
			!strings.HasPrefix(got.Clusters[1][0], "b/") {
			t.Errorf("%s: %v", other, err)
		}
		golden.Error(t, "a: etcd-3.6, b: "+other, err)
	}
}

// TestMadeAnew: a cluster that was made anew, with the same servers, has nothing to do with the old
// one.
func TestMadeAnew(t *testing.T) {
	for _, name := range []string{"etcd-3.6", "etcd-3.4", "hashicorp-old"} {
		one, later := logsOf(t, name), logsOf(t, name)
		for i := range later.Facts {
			later.Facts[i].At = later.Facts[i].At.Add(time.Hour)
		}
		alone, err := cluster.Of(later)
		if err != nil {
			t.Fatal(err)
		}
		both, err := cluster.Of(beside(one, later))
		if err != nil {
			t.Fatal(err)
		}
		if !alone.Anew.IsZero() || both.Anew.IsZero() || elections(both) != elections(alone) {
			t.Errorf("%s: made anew at %v, %d elections, want %d", name, both.Anew, elections(both),
				elections(alone))
		}
	}
}

func elections(c *cluster.Cluster) (n int) {
	for i := range c.Events {
		if c.Events[i].Kind == lines.Leads {
			n++
		}
	}
	return n
}
