package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/testutil/deeptest"
)

// A trueLeader is a line of leaders.txt, which was recorded by polling the running servers.
type trueLeader struct {
	name        string
	term        raft.Term
	from, until time.Time // until is zero if it led to the end
	fault       string
}

func readTruth(t *testing.T, path string, day time.Time) (all []trueLeader) {
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	clock := func(text string) time.Time {
		at, err := time.Parse("15:04:05.000", text)
		if err != nil {
			return time.Time{}
		}
		return at.AddDate(day.Year(), int(day.Month())-1, day.Day()-1)
	}
	for line := range strings.Lines(string(data)) {
		if f := strings.SplitN(strings.TrimSpace(line), " ", 5); f[0] != "#" {
			term, _ := strconv.ParseUint(f[1], 10, 64)
			all = append(all, trueLeader{f[0], raft.Term(term), clock(f[2]), clock(f[3]), f[4]})
		}
	}
	return all
}

// causes lists what the logs may show for each injected fault.
var causes = map[string][]incident.Cause{
	"killed":       {incident.Crashed, incident.Replaced},
	"stands still": {incident.Replaced},
	"slow disk":    {incident.Replaced},
	"cut off":      {incident.QuorumLost},
	"gives up":     {incident.QuorumLost},
	"deposed":      {incident.HigherTerm},
	"handed over":  {incident.Transferred},
	"removed":      {incident.Removed},
	// Some recordings omit the signal, and Vault restarts its Raft node when it is initialized.
	"told to stop": {incident.Stopped, incident.QuorumLost, incident.Restarted},
	"the logs end": {incident.NotLost},
}

const recordings = "../../../../../testdata/logs"

func forEachRecording(t *testing.T, test func(t *testing.T, truth string, logs []string)) {
	paths, _ := filepath.Glob(recordings + "/*/leaders.txt")
	if len(paths) == 0 {
		t.Fatal("no recordings found")
	}
	for _, path := range paths {
		logs, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "*.log*"))
		t.Run(filepath.Base(filepath.Dir(path)), func(t *testing.T) { test(t, path, logs) })
	}
}

// TestRecordedClusters checks the leaders of real clusters, and when and why each was lost.
func TestRecordedClusters(t *testing.T) {
	// Followers notice a loss within two election timeouts, which are at most 5s here, and may need
	// two more to elect a successor.
	const maxDelay, polling = 20 * time.Second, 100 * time.Millisecond
	forEachRecording(t, func(t *testing.T, truth string, logs []string) {
		in := readFiles(t, logs)
		c := in.Cluster
		want := readTruth(t, truth, in.Cluster.Start)
		if c.Partial {
			t.Error("complete logs were taken for excerpts")
		}
		if len(c.Log.Unparsed)+len(c.Log.Untested) > 0 {
			t.Errorf("got unparsed fields %v and untested versions %v, want none", c.Log.Unparsed, c.Log.Untested)
		}
		if len(in.Leaderships) != len(want) {
			t.Fatalf("got %d leaderships, want %d", len(in.Leaderships), len(want))
		}
		for i, l := range in.Leaderships {
			w := want[i]
			if name := c.Server(l.Leader).Name; name != w.name || l.Term != w.term ||
				l.Start.At.After(w.from.Add(polling)) || !slices.Contains(causes[w.fault], l.Cause) {
				t.Errorf("got %s in term %d from %v, ended by %q; want %+v", name, l.Term, l.Start.At, l.Cause, w)
			}
			if l.End == nil {
				continue
			}
			if delay := l.End.At.Sub(w.until); delay < -c.Resolution-polling || delay > maxDelay {
				t.Errorf("term %d ended at %v, want %v", l.Term, l.End.At, w.until)
			}
		}
	})
}

// TestRecorded_Etcd37 compares the voters and the periods without a quorum with what was done to three clusters.
func TestRecorded_Etcd37(t *testing.T) {
	for _, test := range []struct {
		dir     string
		voters  []int
		outages []string
	}{
		{"etcd-3.7", []int{3, 4, 5, 4, 3}, []string{"10:34:32.870 to 10:34:42.890"}},
		{"grown-to-five", []int{3, 4, 5}, nil},
		{"two-of-three-killed", []int{3}, []string{"05:18:56.944 to 05:19:06.018"}},
	} {
		logs, _ := filepath.Glob(filepath.Join(recordings, test.dir, "*.log*"))
		in := readFiles(t, logs)
		var voters []int
		for _, m := range in.Memberships {
			voters = append(voters, m.Size)
		}
		var outages []string
		for _, o := range in.Outages {
			outages = append(outages, in.Cluster.FormatTime(o.From.At)+" to "+in.Cluster.FormatTime(o.To.At))
		}
		if !slices.Equal(voters, test.voters) || !slices.Equal(outages, test.outages) {
			t.Errorf("%s: got %d voters and no quorum %q, want %d and %q", test.dir, voters, outages,
				test.voters, test.outages)
		}
		for _, e := range New(in).Errors {
			if e.Level == "error" {
				t.Errorf("%s: got the error %q, want only warnings", test.dir, e.Text)
			}
		}
	}
}

// TestRecorded_NewestVersions checks that the tested versions are recorded and documented, and that the same
// recordings get a note if they state a later version.
func TestRecorded_NewestVersions(t *testing.T) {
	reference, err := os.ReadFile("../../../../docs/reference/inputs.md")
	if err != nil {
		t.Fatal(err)
	}
	for program, path := range map[string]string{
		"etcd": "etcd-3.7/m1", "Consul": "consul/s1", "Nomad": "nomad/s1", "Vault": "vault/s1",
	} {
		tested := lines.Tested(program)
		log := strings.Join(linesOfFile(t, filepath.Join(recordings, path+".log.gz")), "")
		got := readText(t, strings.ReplaceAll(log, tested+".", "99.0.")).Cluster.Log.Untested
		if len(got) != 1 || got[0].Program != program || !strings.Contains(got[0].Version, "99.0.") {
			t.Errorf("%s with 99.0 for %s: got the untested versions %v, want %s 99.0", path, tested, got, program)
		}
		if !strings.Contains(string(reference), program+" "+tested) {
			t.Errorf("inputs.md does not name %s %s", program, tested)
		}
	}
}

// TestRecorded_WrappersChangeNothing checks that logs give the same findings if each line is wrapped in JSON.
func TestRecorded_WrappersChangeNothing(t *testing.T) {
	quick := []string{"etcd-3.4", "etcd-3.6", "hashicorp", "hashicorp-json"} // each as text and as JSON
	forEachRecording(t, func(t *testing.T, truth string, paths []string) {
		if !slices.Contains(quick, filepath.Base(filepath.Dir(truth))) {
			deeptest.OnlyFull(t, "it reads the logs once for each wrapper")
		}
		plain := readFiles(t, paths)
		want := findings(plain, New(plain))
		for _, wrapper := range []struct{ format, newline string }{
			{`{"log":%s,"stream":"stderr"}`, "\n"},
			{`{"log":%s,"stream":"stderr"}`, ""},
			{`{"stream":"stderr","log":%s}`, "\n"},
			{`{"PRIORITY":"6","MESSAGE":%s}`, ""},
			{`{ "PRIORITY" : "6", "MESSAGE" : %s }`, ""},
			{`{"PRIORITY": "6", "MESSAGE": %s},`, ""},
			{`  {"PRIORITY": "6", "MESSAGE": %s},`, ""},
			{`{"PRIORITY": "6", "MESSAGE": %s} `, ""},
			{`{"message": %s, "host": "a"}`, ""},
			{`{"level":"info","msg":%s}`, ""},
			{`{"severity": "ERROR", "id": "x", "message": %s, "tags": {"name": "y", "term": 99}}`, "\r\n"},
		} {
			var reader lines.Reader
			for _, path := range paths {
				var wrapped bytes.Buffer
				for _, line := range linesOfFile(t, path) {
					quoted, _ := json.Marshal(strings.TrimSuffix(line, "\n") + wrapper.newline) // cannot fail
					fmt.Fprintf(&wrapped, wrapper.format+"\n", quoted)
				}
				_ = reader.Read(path, &wrapped) // reads from memory
			}
			in := analyze(t, &reader)
			if got := findings(in, New(in)); !slices.Equal(got, want) {
				t.Errorf("%q: got\n%s\nwant\n%s", wrapper, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
			if got := in.Cluster.Log.Unparsed; len(got) > 0 {
				t.Errorf("%q: got unparsed fields %v, want none", wrapper, got)
			}
		}
	})
}

// TestSubsetsOfLogs checks that fewer logs give fewer statements, but no false ones.
func TestSubsetsOfLogs(t *testing.T) {
	forEachRecording(t, func(t *testing.T, truth string, logs []string) {
		for mask := 1; mask < 1<<len(logs)-1; mask++ {
			var some []string
			for i := range logs {
				if mask>>i&1 == 1 {
					some = append(some, logs[i])
				}
			}
			in := readFiles(t, some)
			c := in.Cluster
			want := readTruth(t, truth, in.Cluster.Start)
			if len(in.Leaderships) > len(want) {
				t.Errorf("%s: got %d leaderships, want at most %d", some, len(in.Leaderships), len(want))
			}
			for _, l := range in.Leaderships {
				i := slices.IndexFunc(want, func(w trueLeader) bool { return w.term == l.Term })
				server := c.Server(l.Leader)
				switch {
				case l.Term == 0:
				case i < 0 || (server.HasLog && len(some) > 1 && server.Name != want[i].name):
					t.Errorf("%s: %s did not lead term %d", some, server.Name, l.Term)
				case want[i].until.IsZero() && l.Cause != incident.NotLost:
					t.Errorf("%s: term %d ended by %q, but lasted", some, l.Term, l.Cause)
				case l == in.State.Leader && in.State.Confirmed && !want[i].until.IsZero() &&
					c.End.Sub(want[i].until) > time.Second:
					t.Errorf("%s: term %d is confirmed at the end, but ended at %v", some, l.Term, want[i].until)
				}
			}
		}
	})
}
