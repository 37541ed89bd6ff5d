package world

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/network"
)

// fixedLatency returns a configuration in which a round trip takes 20 ms and a sync takes 1 ms.
func fixedLatency(changes ...func(*Config)) *Config {
	c := defaultWorld(func(c *Config) { c.Network.Latency = constantly(10 * ms) })
	for _, change := range changes {
		change(c)
	}
	return c
}

func withOwn(o Own) func(*Config) {
	return func(c *Config) { o.Server = 2; c.Own = []Own{o} }
}

// TestSettleBound checks that each term of the bound matches a value computed by hand.
func TestSettleBound(t *testing.T) {
	const (
		sec      = vtime.Second
		trip     = 20 * ms
		carry    = trip + ms
		asking   = 4 * sec // four attempts, each a timeout
		electing = 40 * (300 + 20) * ms
		// The log has 15 entries for requests and 400 for elections (60 s / 150 ms). Sending them
		// in batches of 64 takes 7 exchanges.
		log  = 7 * carry
		none = carry // one empty batch, since no client retries
		rest = asking + electing + log + none
	)
	slow := constantly(40 * ms)
	longTimeout := between(600*ms, 900*ms)
	half := -int64(random.One) / 2
	for _, test := range []struct {
		name   string
		config *Config
		want   vtime.Duration
	}{
		{"defaults", fixedLatency(), rest},
		{"clients wait longer", fixedLatency(func(c *Config) { c.Client.Timeout = 3 * sec }),
			rest + 8*sec},
		{"clients discover the leader", fixedLatency(func(c *Config) { c.Client.Route = client.Discover }),
			rest + 16*sec},
		{"elections take longer", fixedLatency(func(c *Config) { c.Server.ElectionTimeout = between(150*ms, 400*ms) }),
			rest + 4*sec},
		{"candidates wait longer",
			fixedLatency(func(c *Config) { c.Server.CandidateTimeout = between(150*ms, 400*ms) }),
			rest + 4*sec},
		{"one long election timeout", fixedLatency(withOwn(Own{ElectionTimeout: &longTimeout})), rest + 24*sec},
		{"one clock is slow", fixedLatency(withOwn(Own{Drift: &half})), rest + 12*sec},
		{"all clocks may be slow", fixedLatency(func(c *Config) { c.Drift.Min = half }), rest + 12*sec},
		{"one link is slow", fixedLatency(func(c *Config) {
			c.Network.Differences = []network.Difference{{From: network.End{Server: 1}, To: network.End{Server: 2},
				Latency: &slow}}
		}), rest + 40*60*ms + 8*60*ms},
		{"one disk is slow", fixedLatency(withOwn(Own{Fsync: &slow})), rest + 8*39*ms},
		// Each exchange includes two syncs, and all 15 requests may be queued. With retries, each of 3
		// clients makes 71 attempts in 77s, and each attempt may be duplicated. That makes 426 entries,
		// with one sync each.
		{"one server blocks on syncs", fixedLatency(withOwn(Own{SyncsBlock: new(true)})), rest + 8*ms + 15*ms},
		{"all servers block on syncs, and clients retry", fixedLatency(func(c *Config) {
			c.Server.SyncsBlock = true
			c.Client.Retry = 100 * ms
		}), asking + 400*ms + electing + 15*(carry+ms) + 426*ms},
		{"batches of one entry", fixedLatency(func(c *Config) { c.Server.Raft.BatchMax = 1 }),
			rest + (416-7)*carry},
		{"batches of one entry in some seeds", fixedLatency(func(c *Config) { c.Ranges.BatchMax.Min = 1 }),
			rest + (416-7)*carry},
		{"a shorter run leaves fewer entries", fixedLatency(func(c *Config) { c.Duration = 3 * sec }),
			rest - 6*carry},
		{"many requests", fixedLatency(func(c *Config) { c.Client.Requests = 1000 }),
			rest + (54-7)*carry}, // 3,400 entries
		// There are 15 requests and 15 session openings. In 60 s, each of 3 clients also makes 55
		// attempts of 1.1 s. With a duplicate of each and the elections, that is about 800 entries.
		// During convergence, 16 more attempts per client add 96 entries.
		{"clients retry", fixedLatency(func(c *Config) { c.Client.Retry = 100 * ms }),
			asking + 400*ms + electing + 13*carry + 2*carry},
		{"huge client timeout", fixedLatency(func(c *Config) { c.Client.Timeout = 1 << 62 }), SettleMax},
		{"huge number of retries",
			fixedLatency(func(c *Config) { c.Client.Timeout, c.Client.Retry = 1, 1 }), SettleMax},
	} {
		if got := test.config.SettleBound(); got != test.want {
			t.Errorf("%s: SettleBound() = %v, want %v", test.name, got, test.want)
		}
	}
}

// TestExcuse checks that Excuse waives the liveness requirement exactly when even a correct Raft
// implementation may make no progress.
func TestExcuse(t *testing.T) {
	timeouts := func(low, high vtime.Duration) func(*Config) {
		return func(c *Config) { c.Server.ElectionTimeout = between(low, high) }
	}
	candidates := func(low, high vtime.Duration) func(*Config) {
		return func(c *Config) { c.Server.CandidateTimeout = between(low, high) }
	}
	type tolerance int // which liveness failures are tolerated
	const none, elections, all tolerance = 0, 1, 2
	values := regexp.MustCompile(`\b(n\d+|\d\w*s)\b`)
	reasons := map[string]string{}
	short := between(20*ms, 300*ms)
	fixed := constantly(300 * ms)
	off := constantly(0)
	for _, test := range []struct {
		name   string
		change func(*Config)
		kind   tolerance
		data   string // the servers and durations in the reason, in any order
	}{
		{"nothing", func(*Config) {}, none, ""},
		{"no heartbeats", func(c *Config) { c.Server.Heartbeat = 0 }, all, ""},
		{"election timeouts disabled", timeouts(0, 0), all, ""},
		{"timeout long enough", timeouts(71*ms, 300*ms), none, ""},
		{"timeout below two round trips", timeouts(41*ms, 300*ms), elections, "41ms 42ms"},
		{"spread of two round trips", timeouts(150*ms, 192*ms), none, ""},
		{"spread below two round trips", timeouts(150*ms, 191*ms), elections, "42ms"},
		{"small spread, single server", func(c *Config) { c.Servers = 1; timeouts(150*ms, 151*ms)(c) }, none, ""},
		{"timeout too close to the heartbeat", timeouts(70*ms, 300*ms), elections, "70ms 50ms 21ms"},
		{"timeout too short for blocking syncs", func(c *Config) {
			c.Server.SyncsBlock = true
			timeouts(43*ms, 300*ms)(c)
		}, elections, "43ms 44ms"},
		{"one server has a short timeout", withOwn(Own{ElectionTimeout: &short}), elections, "20ms n2 42ms"},
		{"one server has a fixed timeout", withOwn(Own{ElectionTimeout: &fixed}), none, ""},
		{"a majority has a fixed timeout", func(c *Config) {
			for id := raft.ServerID(2); id <= 4; id++ {
				c.Own = append(c.Own, Own{Server: id, ElectionTimeout: &fixed})
			}
		}, elections, "n2 n3 n4 42ms"},
		{"one server has no election timeout", withOwn(Own{ElectionTimeout: &off}), all, "n2"},
		{"separate candidate timeout", candidates(42*ms, 84*ms), none, ""},
		{"candidate timeout below two round trips", candidates(41*ms, 300*ms), elections, "41ms 42ms"},
		{"small spread of candidate timeouts", candidates(100*ms, 141*ms), elections, "42ms"},
		{"candidate timeout disabled", candidates(0, 0), elections, ""},
		{"client timeout too long", func(c *Config) { c.Client.Timeout = 3600 * vtime.Second }, all, "1h0m0s"},
	} {
		got := fixedLatency(test.change).Excuse()
		data, want := values.FindAllString(got.Why, -1), strings.Fields(test.data)
		slices.Sort(data)
		slices.Sort(want)
		if (got.Why == "") != (test.kind == none) || got.Elections != (test.kind == elections) ||
			!slices.Equal(data, want) {
			t.Errorf("%s: got %+v, want kind %d with %q", test.name, got, test.kind, want)
		}
		if got.Why == "" {
			continue
		}
		if other, seen := reasons[got.Why]; seen {
			t.Errorf("%q and %q have the same reason, want different ones: %s", test.name, other, got.Why)
		}
		reasons[got.Why] = test.name
		golden.Printf(t, "%s\n\t%s", test.name, got.Why)
	}
}

func TestSnapshotBytesCountLongKeys(t *testing.T) {
	bytesWith := func(key string) uint64 {
		return fixedLatency(func(c *Config) { c.Client.Keys = []string{"a", key} }).snapshotBytes()
	}
	if got, want := bytesWith(strings.Repeat("k", 1000)), bytesWith("b")+1000; got != want {
		t.Errorf("a snapshot with a key of 1,000 bytes has at most %d bytes, want %d", got, want)
	}
}
