package lab

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/vtime"
)

// TestAMajorityThatCannotAnswer: whatever keeps two of three servers from storing anything for 4 s, nobody is answered
// and nobody can commit for that long, though a server leads on. One alone is missed for as long as an election takes.
func TestAMajorityThatCannotAnswer(t *testing.T) {
	const text = `num_nodes = 3
workload = {requests_per_client = 100, think_time = "50ms", timeout = "500ms"}
[[fault]]
at = "2s"
do = %q
nodes = %s
for = "4s"
`
	for _, protocol := range []string{"raft", "wrapped"} {
		for _, do := range []string{"stall_disk", "crash", "pause", "isolate", "clog", "io_error"} {
			for nodes, least := range map[string]vtime.Duration{
				`["n2", "n3"]`: 3900 * vtime.Millisecond, `["n2"]`: 0,
			} {
				s := parse(t, "f", fmt.Sprintf("protocol = %q\n", protocol)+fmt.Sprintf(text, do, nodes))
				r := new(Lab).Run(s, 1, nil)
				_, longest := r.Numbers.WithoutLeader()
				for what, got := range map[string]vtime.Duration{"answered": r.Unavailable, "able to commit": longest} {
					if got < least || got > least+1200*vtime.Millisecond {
						t.Errorf("%s, %s %s: nobody was %s for %v", protocol, do, nodes, what, got)
					}
				}
				from := r.UnavailableFrom.Sub(0)
				if late := from - 2*vtime.Second; least > 0 && max(late, -late) > 100*vtime.Millisecond {
					t.Errorf("%s, %s %s: that began at %v", protocol, do, nodes, from)
				}
			}
		}
	}
}
