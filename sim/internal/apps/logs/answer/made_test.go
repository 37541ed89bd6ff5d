package answer_test

import (
	"bufio"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

var made = flag.String("made", "../../../../../testdata/logs", "the folder with the clusters to try")

// logsIn returns the names of the logs in a folder.
func logsIn(t testing.TB, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.log*"))
	if err != nil || len(names) == 0 {
		t.Fatalf("%s has no logs (%v)", dir, err)
	}
	return names
}

// read returns the answer for some logs.
func read(t testing.TB, names []string) (*cluster.Cluster, *answer.Answer) {
	t.Helper()
	var r lines.Reader
	for _, name := range names {
		file, err := os.Open(name)
		if err == nil {
			err = r.Read(name, file)
			file.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := cluster.Of(r.Log())
	if err != nil {
		t.Fatal(err)
	}
	return c, answer.Of(c)
}

// reign is a line of leaders.txt: who led which term, and when, as the servers themselves said while
// they ran.
type reign struct {
	leader      string
	term        raft.Term
	from, until time.Time // until is zero if it led to the end
	why         string
}

func leadersIn(t *testing.T, name string, day time.Time) (all []reign) {
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	clock := func(text string) time.Time {
		at, err := time.Parse("15:04:05.000", text)
		if err != nil {
			return time.Time{}
		}
		return at.AddDate(day.Year(), int(day.Month())-1, day.Day()-1)
	}
	for in := bufio.NewScanner(file); in.Scan(); {
		f := strings.SplitN(in.Text(), " ", 5)
		if f[0] == "#" {
			continue
		}
		term, _ := strconv.ParseUint(f[1], 10, 64)
		all = append(all, reign{f[0], raft.Term(term), clock(f[2]), clock(f[3]), f[4]})
	}
	return all
}

// causes are those that an answer may find for what was done to a leader. What looks alike in the
// logs has the same.
var causes = map[string][]answer.Cause{
	"killed":       {answer.Crashed, answer.Gone},
	"stands still": {answer.StoodStill, answer.Unheard},
	"cut off":      {answer.Unheard, answer.NoQuorum},
	"told to stop": {answer.Stopped, answer.NoQuorum},
	"removed":      {answer.TakenOut},
	"deposed":      {answer.Outranked},
	"gives up":     {answer.NoQuorum},
	"handed over":  {answer.HandedOver},
	"slow disk":    {answer.StoodStill},
}

// TestMadeClusters: the answer has the leaders that real clusters had, when they were lost, and why.
func TestMadeClusters(t *testing.T) {
	names, _ := filepath.Glob(filepath.Join(*made, "*/leaders.txt"))
	if len(names) == 0 {
		t.Fatal("there are no clusters to try")
	}
	for _, name := range names {
		dir := filepath.Dir(name)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			c, a := read(t, logsIn(t, dir))
			want := leadersIn(t, name, c.Began)
			if len(a.Leaderships) != len(want) {
				t.Errorf("%d leaders, want %d", len(a.Leaderships), len(want))
			}
			for i := range min(len(want), len(a.Leaderships)) {
				compare(t, c, &a.Leaderships[i], &want[i])
			}
		})
	}
}

// compare reports what is wrong with a leadership. Servers notice within two election timeouts that
// a leader is lost, and were asked some time after one was elected.
func compare(t *testing.T, c *cluster.Cluster, l *answer.Leadership, want *reign) {
	t.Helper()
	const soon = 100 * time.Millisecond
	late := 2*c.Timeout() + time.Second
	if name := c.Servers[l.Leader-1].Name; name != want.leader || l.Term != want.term {
		t.Errorf("%s led term %d, want %s and %d", name, l.Term, want.leader, want.term)
		return
	}
	if l.From.After(want.from.Add(soon)) {
		t.Errorf("%s led term %d from %v, want %v", want.leader, want.term, l.From, want.from)
	}
	if want.until.IsZero() {
		if l.End.Cause != answer.LogsEnd {
			t.Errorf("%s was lost (%d), and led to the end", want.leader, l.End.Cause)
		}
		return
	}
	if d := l.To.Sub(want.until); d < -c.Grain-soon || d > late {
		t.Errorf("%s led term %d until %v, want %v", want.leader, want.term, l.To, want.until)
	}
	if !slices.Contains(causes[want.why], l.End.Cause) {
		t.Errorf("%s was lost by %d, want one of %d: %s", want.leader, l.End.Cause,
			causes[want.why], want.why)
	}
}

// TestFewerLogs: with the logs of some servers only, the answer may say less, and nothing else.
func TestFewerLogs(t *testing.T) {
	names, _ := filepath.Glob(filepath.Join(*made, "*/leaders.txt"))
	for _, name := range names {
		dir := filepath.Dir(name)
		logs := logsIn(t, dir)
		for given := 1; given < 1<<len(logs)-1; given++ {
			var some []string
			for i := range logs {
				if given>>i&1 == 1 {
					some = append(some, logs[i])
				}
			}
			c, a := read(t, some)
			for i := range a.Leaderships {
				for _, want := range leadersIn(t, name, c.Began) {
					if l := &a.Leaderships[i]; l.Term == want.term {
						contradict(t, strings.Join(some, " "), c, l, &want)
					}
				}
			}
		}
	}
}

// contradict reports what a leadership says that is not so.
func contradict(t *testing.T, logs string, c *cluster.Cluster, l *answer.Leadership, want *reign) {
	t.Helper()
	switch l.End.Cause {
	case answer.LogsEnd:
		if !want.until.IsZero() && want.until.Before(c.Ended) && c.Servers[l.Leader-1].Logged {
			t.Errorf("%s: who led term %d still does, and was lost", logs, l.Term)
		}
	case answer.Unsaid:
	default:
		if want.until.IsZero() {
			t.Errorf("%s: who led term %d was lost (%d), and led to the end", logs, l.Term, l.End.Cause)
		} else if want.until.Sub(l.To) > 2*c.Timeout()+c.Grain {
			t.Errorf("%s: term %d ends at %v, and ended at %v", logs, l.Term, l.To, want.until)
		}
	}
}

// TestPrograms: Consul, Nomad and Vault are no etcd, and their timeouts show in their logs. Those of Consul and Vault
// were 5 s, and Nomad's 1 s.
func TestPrograms(t *testing.T) {
	for dir, want := range map[string][2]time.Duration{
		"consul": {2500 * time.Millisecond, 5 * time.Second}, "nomad": {time.Second, time.Second},
		"vault": {5 * time.Second, 5 * time.Second},
	} {
		c, a := read(t, logsIn(t, "../../../../../testdata/logs/"+dir))
		if c.IsEtcd() || c.Timeout() < want[0] || c.Timeout() > want[1] {
			t.Errorf("%s: etcd: %v; timeout %v, want %v", dir, c.IsEtcd(), c.Timeout(), want)
		}
		killed := slices.IndexFunc(a.Faults, func(f answer.Fault) bool {
			return f.Server == 2 && f.What == answer.Crash && !f.Told
		})
		if at := a.Faults[killed].From.Format("15:04:05"); dir == "nomad" && at != "18:47:49" {
			t.Errorf("s2 ended at %s, and was killed at 18:47:49", at)
		}
		alone := func(one answer.Attempt) bool { return one.Won && one.Unreached.Len() == 2 }
		if !slices.ContainsFunc(a.Attempts, alone) {
			t.Errorf("%s: nobody stood in vain while two servers were down", dir)
		}
	}
}
