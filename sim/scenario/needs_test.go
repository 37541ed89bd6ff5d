package scenario

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

func warningsOfText(t *testing.T, text string, overrides ...string) []Mistake {
	t.Helper()
	errs, warnings := problemsOf(inputOfText(t, text, overrides...))
	if errs != nil {
		t.Fatalf("%s\nwith %v: %v", text, overrides, errs)
	}
	return warnings
}

func TestNeeds_ErrorUntilMet(t *testing.T) {
	const regions = "regions = {n1 = 'us', n2 = 'eu'}\n"
	const link = "network.link = [{between = ['us', 'eu'], latency = '40ms'}]\n"
	const patient = "workload.script = [{at = '1s', client = 'c1', get = 'x', timeout = '10ms'},\n" +
		"{at = '2s', client = 'c1', get = 'x', timeout = '5s'}]\n"
	var reported []string
	for _, test := range []struct {
		text     string
		remedies []string // each meets the need by itself
	}{
		{"raft.follower_reads = true\nworkload = {route = 'discover'}",
			[]string{"raft.reads=lease", "raft.reads=random", "raft.follower_reads=false"}},
		{"raft = {follower_reads = true, reads = 'read_index'}", []string{
			"workload={route='nearest',retry='1ms'}", "workload.route=discover",
			"workload.script=[{at='1s',client='c1',get='x',via='n2'}]", "by_hand_after=5"}},
		{regions + "raft.follow_clients = true", []string{
			"regions.c1=eu", "raft.follow_clients=false",
			"workload.pool=[{name='a',num_clients=1,requests_per_client=1,region='eu'}]"}},
		{"raft.shutdown_delay = '1s'", []string{"raft.graceful_shutdown=true"}},
		{"storage.group_commit = true", []string{
			"storage.fsync_blocks=true", "server=[{name='n1',fsync_blocks=true}]", "storage.group_commit=false"}},
		{"storage.group_commit = true\nfault = [{at = '0s', do = 'slow_cpu', node = 'n1', by = '1ms'}]", nil},
		{"storage.rot = 0.5", []string{
			"fault=[{at='1s',do='crash',node='n2',for='1s'}]", "nemesis.every=1s", "storage.io_error=0.01",
			"storage.capacity=1MB", "storage.rot=0"}},
		{"storage.rot = 0.5\nfault = [{at = '1s', do = 'isolate', node = 'n1', for = '1s'}]", nil},
		{"store.sessions_max = 1", []string{"workload.retry=50ms"}},
		{"store.sessions_max = 1\nworkload = {retry = '50ms', sessions = false}", []string{"workload.sessions=true"}},
		{"groups = {count = 100, writes = 1000, value_size = '64KB'}\n" +
			"network.link = [{between = ['n1', 'n2'], bandwidth = 'off'}]",
			[]string{"network.bandwidth=1MB", "network.server_bandwidth=1MB", "network.link[0].bandwidth=1MB"}},
		{link + "regions = {n1 = 'us', n2 = 'eu', c1 = 'EU', c2 = 'EU'}", []string{
			"regions={n1='us',n2='eu',c1='eu'}", "regions.n3=EU", "network.link[0].between=['us','EU']",
			"network.link[0].between=['n1','n2']"}},
		{link + regions + "workload.pool = [{name = 'a', num_clients = 1, requests_per_client = 1, region = 'EU'}]",
			[]string{"workload.pool[0].region=eu"}},
		{"num_clients = 0\nexpect.max_cost.p99 = '1ns'", []string{"num_clients=1", "expect.max_cost={elections=1}"}},
		{"num_clients = 0\nexpect.max_cost.messages = 1", []string{"num_clients=1"}},
		{"num_clients = 0\nexpect.max_unavailable = '1s'", []string{"num_clients=1"}},
		{"workload = {retry = '1s', retry_max = '9s'}\nfault = [{at = '1s', do = 'crash', node = 'n1'}]", []string{
			"workload.route=discover", "workload.retry_max=off", "fault=[]",
			"fault=[{at='0s',do='slow_cpu',node='n1',by='1ms'}]", "fault=[{at='1s',do='isolate',node='c1'}]",
			"fault=[{at='1s',do='cut',link={from='c1',to='n1'}}]"}},
		{"storage.rot = 0.1", []string{"fault=[{at='1s',do='lose_disk',node='n1'}]"}},
		{"expect.max_stale = '1s'", []string{"raft.reads=stale", "raft.reads=any"}},
		{"expect.max_change_time = '1s'", []string{"fault=[{at='1s',do='add_node'}]", "nemesis.every=1s"}},
		{patient, []string{"workload.retry=50ms", "workload.timeout=5s", "workload.script[1].timeout=1s"}},
		{patient + "workload.retry = '50ms'\nworkload.give_up = '2s'",
			[]string{"workload.give_up=5s", "workload.script[1].timeout=2s"}},
	} {
		got, _ := problemsOf(inputOfText(t, test.text))
		if len(got) != 1 {
			t.Errorf("%s\ngot the errors %v, want one", test.text, got)
			continue
		}
		reported = append(reported, got[0].Text)
		golden.Printf(t, "%s", got[0].Text)
		for _, remedy := range test.remedies {
			if got := warningsOfText(t, test.text, remedy); len(got) > 0 {
				t.Errorf("%s\nwith %s: got the warnings %v, want none", test.text, remedy, got)
			}
		}
		for _, head := range []string{VersionLine(), "generate = true\n"} {
			if got := warningsOfText(t, head+test.text); len(got) > 0 {
				t.Errorf("%s%s\ngot the warnings %v, want none", head, test.text, got)
			}
		}
	}
	for _, need := range needs {
		if !slices.ContainsFunc(reported, func(text string) bool { return strings.Contains(text, need.what) }) {
			t.Errorf("no case shows that %s needs %s", need.key, need.what)
		}
	}
}

func TestNeeds_HelpNamesThem(t *testing.T) {
	help := map[string]string{}
	for _, d := range Definitions() {
		for _, name := range d.Names {
			help[name] += strings.Join(strings.Fields(d.Text), " ")
		}
	}
	for _, need := range needs {
		if key := strings.ReplaceAll(need.key, ".*", ""); !strings.Contains(help[key], need.what) {
			t.Errorf("the help of %s lacks %q: %s", key, need.what, help[key])
		}
	}
}

func TestDelay_ZeroIsNotTakenForOff(t *testing.T) {
	for _, text := range []string{
		"workload.retry = '0s'", "network.retransmit = '0ms'",
		"network.link = [{between = ['n1', 'n2'], retransmit = '0s'}]",
	} {
		_, err := Parse("test.toml", []byte(text))
		if err == nil || strings.Contains(err.Error(), "off") {
			t.Errorf("%s: got the error %v, want one that does not suggest off", text, err)
		}
		golden.Printf(t, "%v", err)
	}
}

func TestRetransmit_WarnsOfLossesOfClients(t *testing.T) {
	const text = "network = {loss = 0.1, retransmit = '200ms'}"
	for override, want := range map[string]int{
		"num_clients=1": 1, "network.loss={min=0,max=0.1}": 1,
		"num_clients=0": 0, "network.loss=0": 0, "network.retransmit=off": 0,
	} {
		if got := warningsOfText(t, text, override); len(got) != want {
			t.Errorf("%s: got the warnings %v, want %d", override, got, want)
		}
	}
	golden.Printf(t, "%v", warningsOfText(t, text))
}

func TestLimitOnLag_IsAnErrorForAWholeServer(t *testing.T) {
	for metric, want := range map[string]int{"lag": 1, "catch_up": 1, "p99": 0} {
		got, _ := problemsOf(inputOfText(t, "protocol = 'whole'\nexpect.max_cost."+metric+" = '1s'"))
		if len(got) != want {
			t.Errorf("%s: got the errors %v, want %d", metric, got, want)
		}
	}
}
