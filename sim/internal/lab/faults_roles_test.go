package lab

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
)

// In these tests, n1 leads until the first fault.
const fiveWithLoad = `num_nodes = 5
workload = {stop = "1500ms", think_time = "200ms", retry = "50ms"}
`

// TestRoles_SelectServersWhenTheFaultBegins checks each form of target against the names that its
// roles can stand for. The fault must end for the same servers, although the leader has changed.
func TestRoles_SelectServersWhenTheFaultBegins(t *testing.T) {
	for _, test := range []struct{ fault, want string }{
		{`do = "partition", groups = [["leader", "follower"]]`, `partition n1 n[2-5]`},
		{`do = "partition", groups = [["follower", "follower"], ["n2", "n3"]]`, `partition n4 n5 \| n2 n3`},
		{`do = "partition", groups = [["follower", "n2"], ["follower", "n3"]]`,
			`partition (n2 n4 \| n3 n5|n2 n5 \| n3 n4)`},
		{`do = "partition", groups = [["leader", "c1"], ["n1", "n2"]]`, `partition n1 c1 \| n2`},
		{`do = "partition", groups = [["n1"], ["leader", "n2"]]`, `partition n1 n2`},
		{`do = "partition", groups = [["leader", "n2"], ["leader", "n3"]]`,
			`partition n1 n2 \| n1 n3, bridged by n1`},
		{`do = "crash", nodes = ["leader", "follower"]`, `crash n1 n[2-5]`},
		{`do = "pause", nodes = ["follower", "n3", "follower", "follower", "c1"]`, `pause n2 n3 n4 n5 c1`},
		{`do = "isolate", nodes = ["leader", "n1"]`, `isolate n1`},
		{`do = "cut", link = {from = "leader", to = "follower"}`, `cut n1 *-> *n[2-5]`},
		{`do = "cut", link = {from = "follower", to = "n2"}`, `cut n[3-5] *-> *n2`},
		{`do = "clog", link = {between = ["follower", "follower"]}`, `clog n[2-5] *<-> *n[2-5]`},
		{`do = "cut", link = {from = "c1", to = "leader"}`, `cut c1 *-> *n1`},
	} {
		s := parse(t, "f", fiveWithLoad+faults(`at = "500ms", for = "700ms", `+test.fault))
		for seed := range uint64(5) {
			var texts []string
			r := new(Lab).Run(s, seed, func(r *record.Record) {
				if r.Kind == record.FaultBegan || r.Kind == record.FaultEnded {
					texts = append(texts, vocabulary.FaultText(r.Text))
				}
			})
			if r.Status != Pass || len(texts) != 2 || texts[0] != texts[1] ||
				!regexp.MustCompile("^"+test.want+"$").MatchString(texts[0]) {
				t.Errorf("%s, seed %d: got %v and the faults %q, want %s to begin and end",
					test.fault, seed, r.Status, texts, test.want)
			}
		}
	}
}

// TestRoles_RunEqualsThatWithNames checks that a run with roles is the run with the chosen names,
// and that its saved scenario keeps the roles.
func TestRoles_RunEqualsThatWithNames(t *testing.T) {
	const fault = `do = "partition", groups = [["leader", "follower"]], for = "600ms", at = `
	s := parse(t, "f", fiveWithLoad+`nemesis = {every = "300ms", kinds = {duplicate = 1}}`+"\n"+
		`duration = "3s"`+"\n"+faults(fault+`"200ms"`, fault+`"1200ms"`))
	var followers raft.ServerSet
	for seed := range uint64(40) {
		var l Lab
		saved := parse(t, "f", string(l.Drawn(s, seed).Short()))
		leader := raft.None
		leaders := []raft.ServerID(nil)
		want := l.Run(s, seed, func(r *record.Record) {
			if r.Kind == record.BecameLeader {
				leader = r.Server
			} else if r.Kind == record.FaultBegan && r.Number <= 2 {
				leaders = append(leaders, leader)
			}
		})
		named := saved.Copy()
		for i, leader := range leaders {
			named.Cluster.Faults[i] = BoundFault(&l, i)
			if group := named.Cluster.Faults[i].Groups[0]; group.Len() != 2 || !group.Has(leader) {
				t.Errorf("seed %d: fault %d isolates %v, want %v and a follower", seed, i+1, group, leader)
			}
		}
		followers |= named.Cluster.Faults[0].Groups[0].Without(1)
		if !saved.Cluster.Faults[1].HasRoles() || l.Run(saved, seed, nil).Hash != want.Hash ||
			l.Run(named, seed, nil).Hash != want.Hash || want.Elections < 3 {
			t.Errorf("seed %d: the saved or named scenario differs, or %d elections are too few",
				seed, want.Elections)
		}
	}
	if followers.Len() != 4 {
		t.Errorf("the seeds chose the followers %v, want all four", followers)
	}
}

func TestRoles_FaultWithoutServersIsSkippedAndReported(t *testing.T) {
	const down = `at = "500ms", do = "crash", for = "300ms", `
	for _, test := range []struct{ first, second, want string }{
		{`node = "n1"`, `do = "partition", groups = [["leader", "n2", "c1"]]`, "(no leader)"},
		{`nodes = ["n2", "n3"]`, `do = "pause", nodes = ["follower", "follower", "follower"]`,
			"(too few eligible followers)"},
		{`node = "n2"`, `do = "cut", link = {from = "leader", to = "n1"}`, "or n1 was the leader)"},
	} {
		s := parse(t, "f", fiveWithLoad+faults(down+test.first, `at = "510ms", `+test.second))
		var began []bool
		r := new(Lab).Run(s, 1, func(r *record.Record) {
			if r.Kind == record.FaultBegan {
				began = append(began, r.Success)
			}
			if r.Kind == record.FaultBegan && !r.Success &&
				!strings.HasSuffix(vocabulary.FaultText(r.Text), ": no server affected") {
				t.Errorf("the timeline shows %q", vocabulary.FaultText(r.Text))
			}
		})
		if !slices.Equal(began, []bool{true, false}) || len(r.Spared) != 1 ||
			!strings.HasSuffix(r.Spared[0], test.want) {
			t.Errorf("%s: got %v and %q, want it skipped with %q", test.second, began, r.Spared, test.want)
		}
	}
}

func TestRoles_MembershipChangeChoosesEligibleFollowers(t *testing.T) {
	s := parse(t, "f", fiveWithLoad+faults(`at = "100ms", do = "demote", nodes = ["n2", "n4"]`,
		`at = "500ms", do = "promote", nodes = ["follower", "follower"]`,
		`at = "900ms", do = "replace_node", nodes = ["follower", "follower"]`))
	var l Lab
	r := l.Run(s, 1, nil)
	if got := BoundFault(&l, 1).Node.Servers; got != raft.SetOf(2, 4) || r.Status != Pass ||
		len(r.Spared) > 0 || s.Cluster.Identities() != 7 {
		t.Errorf("promoted %v with %v, %q, and %d servers; want n2 n4, a pass, and 7",
			got, r.Status, r.Spared, s.Cluster.Identities())
	}
}
