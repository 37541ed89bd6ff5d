package goserver_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
)

func TestIncompletePreloadGetsARemark(t *testing.T) {
	t.Parallel()
	const text = "num_nodes = 2\nduration = '5s'\nexpect.min_answered_ratio = 0\n" +
		"workload.pool = [{name = 'load', num_clients = 2, preload = true, keys = {count = "
	for rest, want := range map[string]bool{
		"20}}]":     false,
		"100000}}]": true,
		"20}}]\nmessage = [{link = {from = 'c4', to = 'n1'}, nth = 2, do = 'drop'}]": true,
	} {
		r := new(lab.Lab).Run(load(t, describe(t, "", ""), text+rest), 1, nil)
		if r.Status != lab.Pass || hasCaveat(&r, "preload") != want || (len(r.Hints) > 0) != want {
			t.Errorf("%s: %v with %v", rest, r.Status, r.Caveats)
		}
	}
}

func TestHintNamesAnEarlyStop(t *testing.T) {
	t.Parallel()
	r := new(lab.Lab).Run(load(t, describe(t, "", ""), "num_nodes = 2\nworkload.stop = '1ms'"), 1, nil)
	if len(r.Hints) != 1 || !strings.Contains(r.Hints[0].Says, "workload.stop") {
		t.Errorf("%v with the hints %v", r.Status, r.Hints)
	}
}
