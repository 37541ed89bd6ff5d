package against

import (
	"fmt"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/scenario"
)

func TestReadToRun_KeepsTheScenarioAndItsChosenKeys(t *testing.T) {
	const own = `duration = "3s"
		workload = {timeout = "50ms", retry = "1s", retry_max = "9s", route = "discover"}
		fault = [{at = "1s", do = "crash", node = "n1"}]`
	read := func(file []byte, set ...scenario.Assignment) []byte {
		r, err := scenario.Read(scenario.Input{Name: "own.toml", Data: file, Set: set})
		if err != nil {
			t.Fatal(err)
		}
		return r.Said()
	}
	// The override leaves retry_max without effect, which is an error in a file.
	overridden := read([]byte(own), scenario.Assignment{Key: "workload.route", Value: "leader"})
	crash, _ := scenarios.Read("leader-crash")
	stress, _ := scenarios.Read("stress")
	for _, version := range []string{"", scenario.VersionLine()} {
		for i, said := range [][]byte{overridden, read(crash), read(stress)} {
			text := fmt.Appendf(nil, "%s%s", version, said)
			want, err1 := parsePortable(text)
			got, err2 := readToRun(text)
			if err1 != nil || err2 != nil {
				t.Fatalf("%s\ngot the errors %v and %v", text, err1, err2)
			}
			if got.ForSeed(1).Digest() != want.ForSeed(1).Digest() {
				t.Errorf("%s\ndescribes another run", text)
			}
			for key, isSet := range map[string]bool{
				"duration": true, "workload.timeout": true, "workload.give_up": false,
			} {
				if i == 0 && got.Has(key) != isSet {
					t.Errorf("%s\nHas(%q) is not %t", text, key, isSet)
				}
			}
		}
	}
}
