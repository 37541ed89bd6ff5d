package space_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/space"
	"raftkv/sim/internal/testutil/schemakeys"
)

func TestEveryWorkloadKeyIsOverriddenOrObeyedByAScript(t *testing.T) {
	obeyed := strings.Fields("timeout retry retry_max give_up sessions sequence_base route " +
		"lanes_max finish_backlog after_heal preload random_others")
	for name := range schemakeys.All() {
		key, isOfWorkload := strings.CutPrefix(name, "workload.")
		isKnown := slices.Contains(obeyed, key) || slices.Contains(space.OverriddenBy("workload.script"), name)
		if isOfWorkload && !strings.Contains(key, ".") && !isKnown {
			t.Errorf("add %s to requestKeys or paceKeys, or to obeyed if a script obeys it", name)
		}
	}
}

func TestEveryKeyOfAFaultHasValuesToSample(t *testing.T) {
	booleans := strings.Fields("learner together planned pre_vote")
	skipped := strings.Fields("for file linger") // see sampler.fault
	for _, v := range faultverb.Rows() {
		if schemakeys.NotGenerated["fault.do="+v.Name] != "" {
			continue
		}
		for _, key := range v.Params() {
			value := space.Parameter(v.Name, key)
			isBoolean := value == "true" || value == "false"
			if isBoolean && !slices.Contains(booleans, key) && !slices.Contains(skipped, key) {
				t.Errorf("add the key %s of %v to sampler.parameter, or to booleans", key, v)
			}
		}
	}
}
