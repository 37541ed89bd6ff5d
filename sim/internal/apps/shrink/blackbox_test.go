package shrink

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/scenario"
)

// A loneBox applies every command at once if its server is n1, and tells the other servers to do the same. It needs
// the setting "enabled", like a library that needs a configuration. After a restart, it has the bug that the setting
// "bug" names.
type loneBox struct {
	guest.Host
	*guest.Start
	works bool
	last  raft.Index
}

func init() {
	guest.Register(guest.Protocol{Name: "lone-box", Boot: func(s *guest.Start, host guest.Host) guest.BlackBox {
		has := func(name, value string) bool {
			return slices.Contains(s.Settings, guest.Setting{Name: name, Value: value})
		}
		if s.Again && has("bug", "assert") {
			panic(guest.Failure{Name: "restarted", Message: "cannot restart"})
		}
		return &loneBox{Host: host, Start: s, works: has("enabled", "true") && !s.Again}
	}})
}

func (b *loneBox) Submit(request uint64, command string) {
	if b.ID != 1 {
		b.Reject(request)
		return
	}
	b.Deliver(b.ID, command)
	for id := raft.ServerID(2); b.works && b.Founders.Voters.Has(id); id++ {
		b.Send(id, "Apply", command)
	}
}

func (b *loneBox) Deliver(_ raft.ServerID, command string) {
	if b.works {
		b.last++
		b.Applied(b.last, command)
	}
}

func (*loneBox) Lost(raft.ServerID, string) {}
func (*loneBox) Alarm(uint64)               {}
func (*loneBox) Synced()                    {}
func (*loneBox) Describe()                  {}
func (*loneBox) Close()                     {}

const loneScenario = `
protocol = "lone-box"
duration = "2s"
fault = [
	{at = "100ms", do = "slow_disk", node = "n3", by = "5ms", for = "100ms"},
	{at = "500ms", do = "crash", node = "n2", for = "100ms"},
]
raft = {heartbeat = "20ms"}
network = {latency = "100us"}
workload = {requests_per_client = 20, think_time = "50ms"}
guest = {settings = {enabled = true, bug = "BUG"}, env = {GOGC = 50}}
`

func TestShrinkKeepsWhatABlackBoxNeeds(t *testing.T) {
	for bug, failure := range map[string]string{"hang": "liveness", "assert": "assertion restarted"} {
		if bug == "hang" && !deeptest.Deep {
			continue // each of its runs lasts until the time limit
		}
		s, err := scenario.Parse("lone.toml", []byte(strings.Replace(loneScenario, "BUG", bug, 1)))
		if err != nil {
			t.Fatal(err)
		}
		c, ok := Shrink(s, 1, Options{Events: 600_000})
		if !ok {
			t.Fatalf("%s: the run does not fail", bug)
		}
		c.ExpectFailure()
		file := c.TOML("lone", 100)
		path := filepath.Join(t.TempDir(), "small.toml")
		if err := os.WriteFile(path, file, 0o666); err != nil {
			t.Fatal(err)
		}
		small, err := scenario.Load(path)
		if err != nil {
			t.Fatalf("%s: %v\n%s", bug, err, file)
		}
		old := &s.Cluster
		now := &small.Cluster
		if !slices.Equal(now.Server.Settings, old.Server.Settings) || !slices.Equal(now.Server.Env, old.Server.Env) ||
			now.Server.Heartbeat != 20*vtime.Millisecond || !strings.Contains(string(file), "election_timeout") {
			t.Errorf("%s: the case lost a setting:\n%s", bug, file)
		}
		if c.Violation.Check == check.Liveness && (now.Settle != old.SettleBound() || now.Servers != 3 ||
			now.Network.Latency != old.Network.Latency) {
			t.Errorf("%s: the case does not keep the bound of %v, 3 servers, and the latency:\n%s", bug,
				old.SettleBound(), file)
		}
		if len(now.Faults) != 1 || now.Settle == 0 || small.Saved.Failure != failure {
			t.Errorf("%s: want one fault, a healing phase, and the failure %q:\n%s", bug, failure, file)
		}
		if r := new(lab.Lab).Run(small.Scenario, c.Seed, nil); r.Status != lab.Pass || r.Failure() != failure {
			t.Errorf("%s: the case has status %s and failure %q", bug, r.Status, r.Failure())
		}
		now.Faults = nil
		if r := new(lab.Lab).Run(small.Scenario, c.Seed, nil); r.Violation != nil {
			t.Errorf("%s: the case fails without its fault: %s", bug, r.Violation.Message)
		}
	}
}
