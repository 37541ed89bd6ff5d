package lab_test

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

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A primaryBox replicates by sending snapshots from n1, which is the primary forever. The setting "bug" makes a
// restarted server fail an assertion or ignore all messages, or the primary reject all commands after the 20th.
type primaryBox struct {
	guest.Host
	*guest.Start
	last raft.Index
	deaf bool
}

func init() {
	for name, roles := range map[string]bool{"primary": true, "mute-primary": false} {
		guest.Register(guest.Protocol{
			Name: name, Roles: roles, Follows: []string{"snapshot_every", "trailing_entries"},
			Boot: func(s *guest.Start, host guest.Host) guest.BlackBox { return bootPrimary(s, host, roles) },
		})
	}
}

func bootPrimary(s *guest.Start, host guest.Host, roles bool) guest.BlackBox {
	hasBug := func(bug string) bool {
		return s.Again && slices.Contains(s.Settings, guest.Setting{Name: "bug", Value: bug})
	}
	if hasBug("assert") {
		panic(guest.Failure{Name: "log_gap", Message: "the log has a gap"})
	}
	if roles && s.ID == 1 {
		host.ReportRole(raft.Leader, 7)
	} else if roles {
		host.ReportRole(raft.Follower, 7)
	}
	host.Restore(host.Load("state"))
	return &primaryBox{Host: host, Start: s, deaf: hasBug("deaf")}
}

func (b *primaryBox) Submit(request uint64, command string) {
	if b.ID != 1 || (b.last == 20 && slices.Contains(b.Settings, guest.Setting{Name: "bug", Value: "stall"})) {
		b.Reject(request)
		return
	}
	b.last++
	b.Append("log", command)
	b.Sync()
	b.Applied(b.last, command)
	snapshot := b.Snapshot()
	for id := raft.ServerID(2); b.Founders.Voters.Has(id); id++ {
		b.Send(id, "State "+strconv.Itoa(int(b.last)), snapshot)
	}
}

func (b *primaryBox) Deliver(_ raft.ServerID, snapshot string) {
	if !b.deaf {
		b.Restore(snapshot)
		b.Replace("state", snapshot) // never synced
	}
}

func (b *primaryBox) Describe()                { b.Print("1 goroutine is blocked in receive\nwaiting for n1") }
func (*primaryBox) Lost(raft.ServerID, string) {}
func (*primaryBox) Alarm(uint64)               {}
func (*primaryBox) Synced()                    {}
func (*primaryBox) Close()                     {}

const primaryScenario = `
name = "box"
num_nodes = 3
num_clients = 1
duration = "1s"
network = {latency = "1ms"}
storage = {fsync = "1ms", torn = 0, reorder = 0}
workload = {route = "discover", retry = "off", script = [
	{at = "10ms", client = "c1", put = "a", value = "1", via = "n1"},
	{at = "50ms", client = "c1", put = "b", value = "2", via = "n1"},
	{at = "70ms", client = "c1", get = "a", via = "n2"},
]}

[[fault]]
at = "100ms"
do = "crash"
node = "n2"
for = "100ms"

[[fault]]
at = "110ms"
do = "crash"
node = "n3"
for = "100ms"
`

func parseBox(protocol, more string) (*scenario.Scenario, error) {
	return scenario.Parse("box.toml", fmt.Appendf(nil, "protocol = %q\n%s\n%s", protocol, primaryScenario, more))
}

// A boxRun is a run of primaryScenario.
type boxRun struct {
	lab.Result
	scenario *scenario.Scenario
	records  []record.Record
}

func runBox(t *testing.T, protocol, more string) *boxRun {
	t.Helper()
	s, err := parseBox(protocol, more)
	if err != nil {
		t.Fatal(err)
	}
	run := &boxRun{scenario: s}
	run.Result = new(lab.Lab).Run(s, 1, func(r *record.Record) { run.records = append(run.records, *r) })
	return run
}

func (b *boxRun) play(sink record.Sink) {
	for i := range b.records {
		sink(&b.records[i])
	}
}

func (b *boxRun) timeline(verbose bool) string {
	var out strings.Builder
	p := timeline.New(&out, timeline.Options{Servers: 3, Clients: 1, Protocol: b.Guest.Protocol, Verbose: verbose})
	b.play(p.Observe)
	p.Close()
	return out.String()
}

func (b *boxRun) verdict() string {
	var out strings.Builder
	b.WriteVerdict(&out, 0)
	verdict, _, _ := strings.Cut(out.String(), "  trace hash")
	return verdict
}

func (b *boxRun) json(t *testing.T) (fields map[string]any) {
	if err := json.Unmarshal(b.JSON(0), &fields); err != nil {
		t.Fatal(err)
	}
	return fields
}

const deafBug, assertBug = "[guest.settings]\nbug = 'deaf'\n", "[guest.settings]\nbug = 'assert'\n"

func TestBlackBoxOutput(t *testing.T) {
	for _, c := range [][3]string{
		{"with roles", "primary", ""}, {"stuck, without roles", "mute-primary", deafBug},
		{"failed assertion", "primary", assertBug},
	} {
		run := runBox(t, c[1], c[2])
		golden.Printf(t, "== %s\n%s%s", c[0], run.timeline(false), run.verdict())
	}
	run := runBox(t, "primary", assertBug)
	golden.Printf(t, "== verbose\n%s", run.timeline(true))
}

// No output may mention what a black box does not show. The exports read a trace whose protocol is not registered.
func TestBlackBox_OutputOmitsUnobservableState(t *testing.T) {
	run := runBox(t, "mute-primary", "")
	var state strings.Builder
	moment := new(lab.Lab).RunUntil(run.scenario, 1, lab.AfterInstant(vtime.Time(52*vtime.Millisecond)), nil)
	moment.World.WriteText(&state, 0)
	golden.Printf(t, "%s", state.String())
	outputs := map[string]string{
		"timeline": run.timeline(false), "verbose": run.timeline(true),
		"state": strings.ReplaceAll(state.String(), "its log, votes, or commit index", ""),
	}
	header := results.HeaderOf(run.scenario, 1)
	header.Protocol = "elsewhere.wasm"
	for _, name := range []string{"perfetto", "shiviz", "mermaid", "svg"} {
		var out strings.Builder
		format, _ := export.Lookup(name)
		if err := format.Write(&out, &export.Run{Header: header, Play: trace.FromRun(run.play)}); err != nil {
			t.Fatal(err)
		}
		outputs[name] = out.String()
	}
	golden.Printf(t, "%s", outputs["mermaid"])
	_, outputs["svg"], _ = strings.Cut(outputs["svg"], "</style>")
	for name, out := range outputs {
		if !strings.Contains(out, "State ") && name != "state" {
			t.Errorf("%s does not name the messages", name)
		}
		out = strings.NewReplacer("cf-follower", "", "cs-vote", "", "cf-vote", "").Replace(out) // classes of colors
		for _, word := range []string{"follower", "leader", "term ", "vote", "commit", "entry", "tolera", "quorum"} {
			if i := strings.Index(out, word); i >= 0 {
				t.Errorf("%s mentions %q: %s", name, word, out[max(0, i-60):min(len(out), i+60)])
			}
		}
	}
	n1 := moment.World.Servers[0]
	if n1.Role != "" || n1.Applied != 2 || len(n1.Files) != 1 || n1.Files[0].Bytes != len("#1 put a=1#2 put b=2") {
		t.Errorf("got the state %+v for n1, want no role, 2 applied commands, and one file with both", n1)
	}
}

func TestBlackBoxTraceRoundTrip(t *testing.T) {
	for protocol, level := range map[string]frozen.Level{
		"primary": frozen.BlackBoxWithRoles, "mute-primary": frozen.BlackBox,
	} {
		run := runBox(t, protocol, deafBug)
		var file bytes.Buffer
		w := trace.NewWriter(&file, results.HeaderOf(run.scenario, 1))
		run.play(w.Observe)
		if err := w.Close(); err != nil || !bytes.Contains(file.Bytes(), []byte(`"version":4`)) {
			t.Fatalf("error %v, or not version 4: %.100s", err, file.Bytes())
		}
		var read []record.Record
		reader, err := trace.NewReader(&file)
		if err != nil {
			t.Fatal(err)
		}
		header := reader.Header()
		err = reader.Play(func(r *record.Record) { read = append(read, *r) }, nil)
		if err != nil || header.Level != level || !slices.Equal(read, run.records) {
			t.Errorf("%s: read %d of %d records at level %q: %v", protocol, len(read), len(run.records),
				header.Level, err)
		}
	}
}

func TestBlackBoxCoverageAndMetrics(t *testing.T) {
	for protocol, roles := range map[string]uint64{"primary": 1, "mute-primary": 0} {
		run := runBox(t, protocol, "")
		for m, want := range map[coverage.Mark]uint64{
			coverage.CrashUnsynced: 2, coverage.MajorityDown: 1, coverage.ReadAnswered: 0, coverage.StaleMessage: 0,
			coverage.LeaderElected: roles, coverage.OfFaultOn(record.Crash, raft.Follower): 2 * roles,
		} {
			if run.Marks[m] != want {
				t.Errorf("%s: %v occurred %d times, want %d", protocol, m, run.Marks[m], want)
			}
		}
		for _, m := range coverage.All() {
			if why := scenario.Never(protocol, m); why != "" && run.Marks[m] > 0 {
				t.Errorf("%s: %v occurred%s", protocol, m, why)
			}
		}
		fields := run.json(t)
		if run.Status != lab.Pass || fields["margin"] != nil || (fields["elections"] != nil) != (roles == 1) {
			t.Errorf("%s: got status %s, margin %v, and elections %v; "+
				"want a pass, no margin, and elections only with roles",
				protocol, run.Status, fields["margin"], fields["elections"])
		}
		if gaps := run.Numbers.Leaderless; (len(gaps) > 0) != (roles == 1) {
			t.Errorf("%s: got the periods without a leader %v, want some only with roles", protocol, gaps)
		}
		var meter cost.Meter
		meter.Reset()
		run.play(meter.Observe)
		if c := meter.Counts(0); c[cost.Entries] != cost.Unknown || (c[cost.Elections] == 1) != (roles == 1) {
			t.Errorf("%s: got the counters %v, want unknown entries, and one election only with roles", protocol, c)
		}
	}
}

func TestBlackBox_PrintsItsStateWhenStuck(t *testing.T) {
	got := runBox(t, "mute-primary", deafBug).Printed
	if len(got) != 1 || got[0].Servers != "n2 n3" ||
		!slices.Equal(got[0].Lines, []string{"1 goroutine is blocked in receive", "waiting for n1"}) {
		t.Errorf("got the output %q, want the two lines of Describe, once for n2 and n3", got)
	}
}

func TestAssertionName(t *testing.T) {
	run := runBox(t, "primary", assertBug)
	if name := run.json(t)["violation"].(map[string]any)["assertion"]; name != "log_gap" {
		t.Errorf("got the assertion %v in the JSON, want log_gap", name)
	}
	path := filepath.Join(t.TempDir(), "saved.toml")
	if err := os.WriteFile(path, run.Record(run.scenario), 0o666); err != nil {
		t.Fatal(err)
	}
	saved, err := scenario.Load(path)
	if err != nil || saved.Saved.Failure != "assertion log_gap" || run.Compare(saved.Saved) != nil {
		t.Fatalf("the saved run differs: %v\n%s", err, run.Record(run.scenario))
	}
	saved.Saved.Failure = "assertion other"
	if c := run.Compare(saved.Saved); c == nil || c.SameFailure {
		t.Errorf("another assertion counts as the same failure: %+v", c)
	}
	const expect = "[expect]\nresult = 'fail'\ncheck = 'assertion'\n"
	for more, want := range map[string]lab.Status{
		assertBug + expect:                           lab.Pass,
		assertBug + expect + "assertion = 'log_gap'": lab.Pass,
		assertBug + expect + "assertion = 'other'":   lab.Unmet,
		expect: lab.Unmet,
	} {
		if got := runBox(t, "primary", more).Status; got != want {
			t.Errorf("status %s, want %s, with\n%s", got, want, more)
		}
	}
}

func TestBlackBoxFaultsThatCannotApply(t *testing.T) {
	const pause = "[[fault]]\ndo = 'pause'\nfor = '1ms'\n"
	more := pause + "at = '20ms'\nnode = 'leader'\n" + pause + "at = '30ms'\nnode = 'follower'\n" +
		pause + "when = 'compacted'\nnode = 'n1'\n"
	for _, c := range []struct {
		protocol          string
		pauses, unapplied int
	}{{"primary", 2, 1}, {"mute-primary", 2, 1}} { // the second one has an inferred leader
		run := runBox(t, c.protocol, more)
		pauses := int(run.Marks[coverage.OfKind(record.Paused)])
		if pauses != c.pauses || len(run.Unapplied) != c.unapplied {
			t.Errorf("%s: got %d pauses and the unapplied faults %q, want %d and %d",
				c.protocol, pauses, run.Unapplied, c.pauses, c.unapplied)
		}
		golden.Printf(t, "%s\n", strings.Join(run.Unapplied, "\n"))
	}
}

func TestBlackBoxExpectations(t *testing.T) {
	for _, expect := range []string{
		"min_margin = 0", "min_leaders = 1", "max_leaders = 1", "at_most = {log_truncated = 0}",
		"at_most = {leader_changed = 0}", "max_cost = {resent = 0}", "assertion = 'log_gap'",
	} {
		_, err := parseBox("mute-primary", "[expect]\n"+expect)
		if err == nil {
			t.Errorf("%s is accepted", expect)
		}
		golden.Printf(t, "%v\n", err)
	}
	if _, err := parseBox("primary", "[expect]\nmax_leaders = 1\nat_most = {leader_changed = 0}"); err != nil {
		t.Error(err)
	}
	for _, name := range []string{"snapshot-crash", "slow-follower-snapshot"} {
		s, err := scenario.Find(name, scenario.Assignment{Key: "protocol", Value: `"primary"`})
		if err != nil || s.Pointless() != "" || s.Expect.MinAnsweredRatio != scenario.SomeAnswered {
			t.Errorf("%s does not fit a black box: %v", name, err)
		}
	}
}

// TestBlackBoxKeepsCommitting uses a stall that begins after every server has applied a probe.
func TestBlackBoxKeepsCommitting(t *testing.T) {
	const file = `
protocol = "mute-primary"
num_nodes = 3
duration = "10ms"
workload = {requests_per_client = 100, think_time = "50ms", after_heal = %d}
expect.min_answered_ratio = 0
guest.settings.bug = %q`
	for _, test := range []struct {
		afterHeal int
		bug       string
		fails     bool
	}{{50, "none", false}, {0, "stall", false}, {50, "stall", true}} {
		s, err := scenario.Parse("load.toml", fmt.Appendf(nil, file, test.afterHeal, test.bug))
		if err != nil {
			t.Fatal(err)
		}
		r := new(lab.Lab).Run(s, 1, func(*record.Record) {})
		stalled := r.Violation != nil && r.Violation.Check.String() == "keeps_committing"
		if stalled != test.fails || (!stalled && r.Status != lab.Pass) {
			t.Errorf("%+v: got %v with %+v, want keeps_committing violated if it fails, and otherwise a pass",
				test, r.Status, r.Violation)
		}
	}
}

// TestBlackBox_FaultBetweenRequestsIsAnOutage stops the primary, which nothing replaces, for 2s.
func TestBlackBox_FaultBetweenRequestsIsAnOutage(t *testing.T) {
	s, err := scenario.Parse("gap.toml", []byte(`protocol = "mute-primary"
num_nodes = 3
fault = [{at = "1s", do = "pause", node = "n1", for = "2s"}]
expect.max_unavailable = "1s"
workload = {route = "discover", retry = "off", script = [
	{at = "500ms", client = "c1", put = "a", value = "1", via = "n1"},
	{at = "5s", client = "c1", put = "b", value = "2", via = "n1"},
]}`))
	if err != nil {
		t.Fatal(err)
	}
	r := new(lab.Lab).Run(s, 1, nil)
	isHidden := slices.ContainsFunc(r.Caveats, func(c lab.Caveat) bool { return c.Kind == "hidden outage" })
	if r.Status != lab.Undecided || !isHidden {
		t.Errorf("got %v with %v, want a hidden outage", r.Status, r.Caveats)
	}
}
