package scenario

import "testing"

func TestOperatorErrors(t *testing.T) {
	const (
		force    = `{at = "1s", do = "force_new_cluster", node = "n1"}`
		openLoop = `workload = {arrivals = {rate = 200}, retry = "10ms", requests_per_client = 40}` + "\n"
		// Four attempts take an hour, in which four followers get 2,880,000 heartbeats.
		longWait = "workload.timeout = \"15m\"\nraft.heartbeat = \"5ms\"\n"
	)
	base, err := Parse("base.toml", nil)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		`raft.reads = "lease"`: false,
		"raft.reads = \"lease\"\nfault = [{at = \"1s\", do = \"stand\", node = \"n2\"}]":                     true,
		"raft.reads = \"any\"\nclock.drift = {min = 0, max = 0.1}":                                           true,
		"raft.reads = \"lease\"\nfault = [{at = \"1s\", do = \"clock_jump\", node = \"n1\", jump = \"1s\"}]": true,
		`fault = [{at = "1s", do = "clock_jump", node = "n1", jump = "1s"}]`:                                 false,
		`fault = [` + force + `, {at = "0s", do = "crash", node = "n2"}]`:                                    false,
		`fault = [` + force + `, {at = "0s", do = "crash", node = "n2", for = "500ms"}]`:                     false,
		`fault = [` + force + `, {at = "0s", do = "crash", node = "n1", for = "2s"}]`:                        false,
		`fault = [` + force + `, {at = "0s", do = "crash", node = "n2", for = "2s"}]`:                        true,
		`fault = [` + force + `, {at = "2s", do = "restart", node = "random"}]`:                              true,
		`fault = [` + force + `, {when = "written n1 #1", do = "reinstall", node = "n1"}]`:                   true,
		`fault = [` + force + `, {at = "0s", do = "add_node"}]`:                                              true,
		`fault = [` + force + "]\n[nemesis]":                                                                 true,
		`fault = [` + force + "]\nworkload.retry = \"20ms\"":                                                 false,
		openLoop + `storage = {fsync = "50ms", fsync_blocks = true}`:                                         true,
		openLoop + `storage = {fsync = "50ms", fsync_blocks = true, group_commit = true}`:                    false,
		openLoop + `storage = {fsync = "50ms", serial_writes = "random"}`:                                    true,
		openLoop + `storage = {fsync = "1ms", fsync_blocks = true}`:                                          false,

		longWait:                               false,
		longWait + `heal = "core"`:             true,
		longWait + `heal = ["n1", "n2", "n3"]`: true,
		`heal = "core"`:                        false,

		"heal = 'core'\nsettle = '1h'\nraft.heartbeat = '5ms'": false,
	} {
		s, err := Parse("test.toml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := addsOperatorError(base, s); got != want {
			t.Errorf("addsOperatorError = %v, want %v for\n%s", got, want, text)
		}
		if addsOperatorError(s, s) {
			t.Errorf("an error in the caller's own settings rejects every fragment:\n%s", text)
		}
	}
}
