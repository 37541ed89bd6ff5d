package scenario

import (
	"reflect"
	"strings"
	"testing"
)

func parseFault(keys string) (*Scenario, error) {
	return Parse("f", []byte("num_nodes = 3\nfault = [{at = \"1s\", "+keys+"}]\n"))
}

func TestRoles_RoundTrip(t *testing.T) {
	for _, test := range []struct{ do, target string }{
		{"partition", `groups = [["n1"], ["leader", "c1"], ["follower"]]`},
		{"partition", `groups = [["leader", "follower"], ["leader", "follower"]]`},
		{"crash", `nodes = ["leader"]`},
		{"crash", `nodes = ["leader", "c1"]`},
		{"crash", `nodes = ["follower", "follower", "n1"]`},
		{"cut", `link = {from = "c2", to = "leader"}`},
		{"cut", `link = {between = ["follower", "follower"]}`},
	} {
		s, err := parseFault(`do = "` + test.do + `", ` + test.target)
		if err != nil {
			t.Errorf("%s: %v", test.target, err)
			continue
		}
		s.Cluster.Tidy()
		again, err := Parse("f", s.Short())
		if err != nil || !reflect.DeepEqual(again.Cluster.Faults, s.Cluster.Faults) ||
			!strings.Contains(string(s.Short()), test.target) {
			t.Errorf("%s is written as\n%s\nwhich gives the error %v", test.target, s.Short(), err)
		}
	}
}

func TestRoles_ImpossibleTargetsAreRejected(t *testing.T) {
	for _, test := range []struct{ keys, want string }{
		{`do = "crash", nodes = ["leader", "leader"]`, "only one leader"},
		{`do = "cut", link = {from = "leader", to = "leader"}`, "other than leader"},
		{`do = "crash", nodes = ["follower", "follower", "follower"]`, "needs 4 servers"},
		{`do = "partition", groups = [["n1", "follower"], ["n2", "follower"]]`, "needs 4 servers"},
		{`do = "partition", groups = [["leader", "follower", "follower"]]`, "every server"},
		{`do = "restart", nodes = ["n1", "follower"]`, "by definition running"},
		{`do = "stand", nodes = ["leader"]`, "cannot start an election"},
		{`do = "crash", nodes = ["n1", "folower"]`, "did you mean"},
	} {
		if _, err := parseFault(test.keys); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got the error %v, want %q", test.keys, err, test.want)
		}
	}
}
