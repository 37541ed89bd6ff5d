package lab_test

import (
	"strconv"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/traffic"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A faultyBox is a primaryBox with one more bug. With "echo", a server responds to every message with two. With
// "forget", the primary sends only its first state to n3.
type faultyBox struct {
	guest.BlackBox
	guest.Host
	bug string
}

func (b *faultyBox) Deliver(from raft.ServerID, data string) {
	if b.bug != "echo" {
		b.BlackBox.Deliver(from, data)
		return
	}
	b.Send(from, "Echo", "")
	b.Send(from, "Echo", "")
}

func (b *faultyBox) Send(to raft.ServerID, name, data string) {
	if b.bug == "forget" && to == 3 && name != "State 1" {
		b.Print("skipping " + name)
		return
	}
	b.Host.Send(to, name, data)
}

type sizeDescriber struct{}

func (sizeDescriber) Describe(_, data string) string { return "size=" + strconv.Itoa(len(data)) }
func (sizeDescriber) Close()                         {}

func init() {
	for _, bug := range []string{"echo", "forget"} {
		guest.Register(guest.Protocol{
			Name: "primary-" + bug, Roles: true,
			NewDescriber: func([]guest.Setting) guest.Describer { return sizeDescriber{} },
			Boot: func(s *guest.Start, host guest.Host) guest.BlackBox {
				b := &faultyBox{Host: host, bug: bug}
				b.BlackBox = bootPrimary(s, b, true)
				return b
			},
		})
	}
}

func parseDiagnosed(t *testing.T, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("diagnosed.toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const faultyScenario = `
num_nodes = 3
num_clients = 1
duration = "1s"
settle = "40s"
network = {latency = "1ms"}
workload = {route = "discover", retry = "off", script = [
	{at = "10ms", client = "c1", put = "a", value = "1", via = "n1"},
	{at = "50ms", client = "c1", put = "b", value = "2", via = "n1"},
]}
`

func TestSilentLinkIsReported(t *testing.T) {
	s := parseDiagnosed(t, `protocol = "primary-forget"`+faultyScenario)
	r := new(lab.Lab).Run(s, 1, nil)
	log := traffic.NewLog(s.Cluster.Server.Protocol, nil)
	defer log.Close()
	r.Repeat(s, log.Observe, nil)
	if p := log.Progress(); p.Leader != 1 || p.Subject != 3 || len(p.Links) != 1 || p.Links[0].To != 2 {
		t.Errorf("got leader %v, subject %v, and links %+v; want n1, n3, and one link to n2",
			p.Leader, p.Subject, p.Links)
	}
	r.Diagnose(s, 0)
	golden.Printf(t, "%s", r.Diagnosis)
}

func TestMessageStormIsAViolation(t *testing.T) {
	s := parseDiagnosed(t, `protocol = "primary-echo"`+faultyScenario)
	var l lab.Lab
	r := l.Run(s, 1, nil)
	if r.Status != lab.Violated || r.Ending != record.Stormed || r.Violation.Check != check.Liveness {
		t.Fatalf("got status %s, ending %v, and violation %+v; want a message storm that violates liveness",
			r.Status, r.Ending, r.Violation)
	}
	if c := l.Convict(s, 1, s.Cluster.MaxEvents); c.Violation == nil || c.Hash != r.Hash {
		t.Errorf("a second run in the same Lab has the violation %+v and hash %v, want a violation and %v",
			c.Violation, c.Hash, r.Hash)
	}
	r.Diagnose(s, 0)
	golden.Printf(t, "%s", r.Violation.Message+"\n"+r.Diagnosis)
}

// TestMessageStorm_NotReportedUnderHeavyLoad keeps the links of correct implementations busy while
// nothing can be applied.
func TestMessageStorm_NotReportedUnderHeavyLoad(t *testing.T) {
	for _, protocol := range []string{"raft", "multipaxos"} {
		s := parseDiagnosed(t, `protocol = "`+protocol+`"
num_nodes = 5
num_clients = 100
duration = "4s"
raft = {heartbeat = "1ms"}
network = {latency = "1ms"}
workload = {requests_per_client = 100, timeout = "100ms"}
expect = {min_answered_ratio = 0}
fault = [
	{at = "100ms", do = "crash", node = "follower", for = "3s"},
	{at = "101ms", do = "crash", node = "follower", for = "3s"},
	{at = "102ms", do = "crash", node = "follower", for = "3s"},
]
`)
		if r := new(lab.Lab).Run(s, 1, nil); r.Ending.CutShort() || r.Violation != nil || r.Messages < 20_000 {
			t.Errorf("%s: got ending %v, violation %+v, and %d messages; want a complete run, none, and at least 20000",
				protocol, r.Ending, r.Violation, r.Messages)
		}
	}
}

// A run that reaches max_events may be making progress, as this one is.
func TestEventLimitIsNotLackOfProgress(t *testing.T) {
	s := parseDiagnosed(t, "num_nodes = 3\nmax_events = 150\n")
	r := new(lab.Lab).Run(s, 1, nil)
	if r.Ending != record.Exhausted || r.Violation != nil {
		t.Fatalf("got ending %v and violation %+v, want the event limit and none", r.Ending, r.Violation)
	}
	r.Diagnose(s, 0)
	if r.LacksProgress() || r.Diagnosis != "" {
		t.Errorf("the run is diagnosed as stuck:\n%s", r.Diagnosis)
	}
	s.Cluster.MaxEvents = lab.EventsNeeded(&r)
	if again := new(lab.Lab).Run(s, 1, nil); again.Status != lab.Pass {
		t.Errorf("with the suggested limit of %d events, got %s, want a pass", s.Cluster.MaxEvents, again.Status)
	}
}

func TestEventLimitKeepsDiagnosisOfStuckRun(t *testing.T) {
	for name, text := range map[string]string{
		"storm":  "protocol = 'primary-echo'",
		"outage": "fault = [{at = '80ms', do = 'crash', nodes = ['n1', 'n2']}]",
	} {
		s := parseDiagnosed(t, "num_nodes = 3\nmax_events = 400\n"+text+"\n")
		r := new(lab.Lab).Run(s, 1, nil)
		r.Diagnose(s, 0)
		if r.Ending != record.Exhausted || lab.EventsNeeded(&r) != 0 || r.Diagnosis == "" {
			t.Errorf("%s: got ending %v, suggested limit %d, and diagnosis %q; "+
				"want the event limit, 0, and a diagnosis", name, r.Ending, lab.EventsNeeded(&r), r.Diagnosis)
		}
	}
}
