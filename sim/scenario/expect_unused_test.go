package scenario

import (
	"encoding/json"
	"strings"
	"testing"
)

// Each key of [expect] either applies to a run with manual steps, or is an error there.
func TestManualSteps_EveryExpectationAppliesOrIsRejected(t *testing.T) {
	const cluster = `num_nodes = 3
raft.reads = "stale"
fault = [
  {at = "100ms", do = "add_node"},
  {at = "1s", do = "crash", nodes = ["n1", "n2"]},
  {at = "1500ms", do = "force_new_cluster", node = "n3"},
]
`
	applying := map[string]string{
		"result":    `result = "fail"`,
		"check":     `result = "fail", check = "durability"`,
		"assertion": `result = "fail", check = "assertion", assertion = "a"`,
		"sometimes": `sometimes = ["split_vote"]`, // a sweep checks it
	}
	rejected := map[string]string{
		"min_answered_ratio": "0.5",
		"min_leaders":        "1",
		"max_leaders":        "3",
		"at_least":           "{split_vote = 1}",
		"at_most":            "{split_vote = 1}",
		"min_margin":         "0",
		"max_cost":           "{elections = 3}",
		"max_unavailable":    `"5s"`,
		"max_stale":          `"5s"`,
		"max_change_time":    `"5s"`,
		"keeps_writes":       "true",
	}
	type object struct{ Properties map[string]*object }
	var root object
	if err := json.Unmarshal(JSONSchema(), &root); err != nil {
		t.Fatal(err)
	}
	keys := root.Properties["expect"].Properties
	if got, want := len(applying)+len(rejected), len(keys); got != want {
		t.Errorf("the test has %d keys, want the %d of the schema", got, want)
	}
	for key := range keys {
		setting, applies := applying[key]
		if !applies {
			setting = key + " = " + rejected[key]
		}
		text := cluster + "expect = {" + setting + "}\n"
		if errs, _ := problemsOf(inputOfText(t, text)); errs != nil {
			t.Errorf("expect.%s needs a valid value in this test: %v", key, errs)
			continue
		}
		errs, _ := problemsOf(inputOfText(t, text+"by_hand_after = 100"))
		isRejected := len(errs) == 1 && strings.HasPrefix(errs[0].Text, "expect."+key)
		if (applies && errs != nil) || (!applies && !isRejected) {
			t.Errorf("expect.%s with manual steps: got %v, want an error: %v", key, errs, !applies)
		}
	}
}
