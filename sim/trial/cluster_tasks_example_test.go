package trial_test

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/record"
	"raftkv/sim/trial"
)

func lostUpdate(t *testing.T, compares bool) {
	c := trial.Set("num_nodes=3").NewCluster(t)
	c.Put("c3", "x", "")
	add := func(me string) {
		for {
			old, _ := c.Get(me, "x")
			if !compares {
				c.Write(me, "x", old+me)
				return
			} else if c.CompareAndSet(me, "x", old, old+me) == record.OK {
				return
			}
		}
	}
	c.Concurrently(time.Minute, func() { add("c1") }, func() { add("c2") })
	if value, _ := c.Get("c3", "x"); len(value) != 4 {
		t.Errorf("x is only %q", value)
	}
}

func mustGet(c *trial.Cluster, me, key string) string {
	for {
		if value, outcome := c.Get(me, key); outcome == record.OK { // the key must exist
			return value
		}
	}
}

func acquire(c *trial.Cluster, me string) (token time.Duration) {
	for ; ; c.Advance(200 * time.Millisecond) {
		old := mustGet(c, me, "lock")
		expiry, _ := time.ParseDuration(old)
		token = c.Now() + 500*time.Millisecond
		if c.Now() > expiry && c.CompareAndSet(me, "lock", old, token.String()) == record.OK {
			return token
		}
	}
}

// leasedLock lets each holder of a lock add its name to the key list. The key lock holds the lease's
// expiry, which is also the fencing token. A holder that pauses beyond its lease corrupts the list.
// With fences, each holder first stamps the list with its token, so an earlier holder's write fails.
func leasedLock(t *testing.T, fences bool) {
	trial.Set("num_nodes=3").CheckCluster(t, func(t *rapid.T, c *trial.Cluster) {
		pause := func() { c.Advance(time.Duration(rapid.IntRange(0, 1000).Draw(t, "ms")) * time.Millisecond) }
		c.Put("c3", "lock", "0s")
		c.Put("c3", "list", "0s:") // token:names
		var added []string
		add := func(me string) {
			token := acquire(c, me)
			old := mustGet(c, me, "list")
			stamp, names, _ := strings.Cut(old, ":")
			newest, _ := time.ParseDuration(stamp)
			mine := token.String() + ":" + names
			if fences && (newest > token || c.CompareAndSet(me, "list", old, mine) != record.OK) {
				return
			}
			pause()
			if (fences && c.CompareAndSet(me, "list", mine, mine+me) == record.OK) ||
				(!fences && c.Write(me, "list", mine+me) == record.OK) {
				added = append(added, me)
			}
		}
		c.Concurrently(time.Minute, func() { add("c1") }, func() { add("c2") }, func() {
			pause()
			c.Fault(`do = "crash", node = "leader", for = "300ms"`)
		})
		for _, name := range added {
			if list := mustGet(c, "c3", "list"); !strings.Contains(list, name) {
				t.Fatalf("%s is lost from %q", name, list)
			}
		}
	})
}

func TestCompareAndSetLosesNoUpdate(t *testing.T) { lostUpdate(t, true) }

func TestFencedLockLosesNoUpdate(t *testing.T) { leasedLock(t, true) }

func init() {
	userClusters["lost update"] = func(t *testing.T) { lostUpdate(t, false) }
	userClusters["unfenced lock"] = func(t *testing.T) { leasedLock(t, false) }
}

func TestWriteLosesAnUpdate(t *testing.T) {
	output, _ := runUser(t, t.TempDir(), "lost update", false)
	expect(t, output, `x is only "c`, `f1: Get("c1", "x") => "", ok`, `f2: Get("c2", "x") => "", ok`)
}

func TestUnfencedLockLosesAnUpdate(t *testing.T) {
	output, _ := runUser(t, t.TempDir(), "unfenced lock", false, "-rapid.checks=100")
	expect(t, output, " is lost from ", `f1: Write("c1", "list", `, `f2: Write("c2", "list", `)
}

func TestConcurrentExamplesAreDocumented(t *testing.T) {
	source := read(t, "cluster_tasks_example_test.go")
	between := func(first, next string) string {
		return "```go" + source[strings.Index(source, "\nfunc "+first):strings.Index(source, "\nfunc "+next)] + "```"
	}
	expect(t, read(t, "../docs/testing/properties.md"), between("lostUpdate", "mustGet"))
}
