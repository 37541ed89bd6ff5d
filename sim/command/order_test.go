package command

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
)

// votersChanged runs a scenario, and returns the servers that stop or start being voters from 1s
// on, in order. It omits the servers that the run adds.
func votersChanged(t *testing.T, file string) (changed []string) {
	t.Helper()
	if code, stdout, stderr := typed(file + " -seed 1 -q -jsonl-trace trace.jsonl"); code != exitPass {
		t.Fatalf("%s: exit code %d\n%s%s", file, code, stdout, stderr)
	}
	founders := []string{"n1", "n2", "n3", "n4", "n5"}
	before := founders
	for line := range strings.Lines(linesWith(contents(t, "trace.jsonl"), `"change_asked"`)) {
		var asked struct {
			At     int64 `json:"at_ns"`
			Voters string
		}
		if err := json.Unmarshal([]byte(line), &asked); err != nil {
			t.Fatal(err)
		}
		now := strings.Fields(asked.Voters)
		for _, name := range founders {
			if asked.At >= 1e9 && slices.Contains(before, name) != slices.Contains(now, name) {
				changed = append(changed, name)
			}
		}
		before = now
	}
	return changed
}

// TestNodesKeepTheirOrder checks the order of membership changes in a scenario, in its saved run,
// and in the output of sim explain. The leader is n1.
func TestNodesKeepTheirOrder(t *testing.T) {
	const demoted = `{at = "300ms", do = "demote", nodes = ["n2", "n3", "n4"]}, `
	for _, test := range []struct {
		earlier, verb, nodes string
		want                 string // with ? for any follower
	}{
		{"", "remove_node", `["n4", "n2", "n3"]`, "n4 n2 n3"},
		{"", "replace_node", `["n3", "n2"]`, "n3 n2"},
		{"", "demote", `["n4", "n2", "n3"]`, "n4 n2 n3"},
		{demoted, "promote", `["n4", "n2", "n3"]`, "n4 n2 n3"},
		{"", "remove_node", `["follower", "leader"]`, "n? n1"},
		{"", "replace_node", `["follower", "leader"]`, "n? n1"},
		{"", "demote", `["n5", "leader", "follower"]`, "n5 n1 n?"},
	} {
		t.Run(test.verb+test.nodes, func(t *testing.T) {
			t.Chdir(t.TempDir())
			mustWrite(t, "order.toml", fmt.Sprintf("workload.requests_per_client = 1\n"+
				`fault = [%s{at = "1s", do = %q, nodes = %s}]`, test.earlier, test.verb, test.nodes))
			_, explained, _ := typed("explain order.toml")
			mustWrite(t, "explained.toml", explained)
			typed("order.toml -seed 1 -q -out saved")
			for _, file := range []string{"order.toml", "explained.toml", "saved/scenario.toml"} {
				if text := contents(t, file); !mentions(text, "nodes = "+test.nodes) {
					t.Errorf("%s lacks the list:\n%s", file, linesWith(text, "nodes"))
				}
				got := strings.Join(votersChanged(t, file), " ")
				if matches, _ := path.Match(test.want, got); !matches {
					t.Errorf("%s changes %s, want %s", file, got, test.want)
				}
			}
		})
	}
}

// TestNodesOfACrashAreSorted checks a fault whose servers are affected at once, so that the same
// run has one file.
func TestNodesOfACrashAreSorted(t *testing.T) {
	t.Chdir(t.TempDir())
	mustWrite(t, "crash.toml", `fault = [{at = "1s", do = "crash", nodes = ["n3", "n2"], for = "1s"}]`)
	if _, stdout, stderr := typed("explain crash.toml"); !mentions(stdout, `nodes = ["n2", "n3"]`) {
		t.Errorf("got %s%s, want n2 before n3", linesWith(stdout, "nodes"), stderr)
	}
}
