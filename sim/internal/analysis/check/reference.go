package check

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
)

// groups lists the categories of checks and their headings, in the order of the help text.
var groups = []struct {
	category Category
	about    string
}{
	{Safety, "Safety properties: what Raft and the key-value store guarantee under all faults"},
	{Progress, "Liveness properties: what they guarantee once the faults have healed"},
	{Rule, "Invariants: per-server rules that together imply the properties above"},
	{Sanity, "Sanity checks: expected of a run, but not guaranteed by any protocol"},
}

// notes follows the list of checks in the help text.
const notes = `
Each violation is labeled with its category and, if the Raft paper or thesis states the rule, with
the section. In JSON, "category" is "safety", "liveness", "invariant", "sanity", or "contract".
A "contract" violation is a breach of the adapter contract: an implementation misused the
simulator's interface. It is reported under no_panic, and its message names the broken rule. The
library may be at fault too: a correct adapter passes on its errors, such as a commit index beyond
the end of the log. A leader that denies being the leader is reported under sessions, in the
category "liveness".

With raft/, sessions also fails if the simulated server drops a request without a response, or if a
client keeps using a session that has failed. And liveness fails if a healed member keeps a request
waiting forever, or if a client has stopped with requests left. If the leader has appended no entry,
a request that needs another commit violates only server_complies. The verdict counts under
"exempt" the requests that still wait at non-members, and the clients that keep being evicted after
healing.

Some completed requests are exempt from linearizability. The verdict counts them under "exempt":
  - reads with raft.reads = "stale", unless the scenario sets checks.exempt_stale_reads = false or
    expects linearizability to fail. Each must still return what its server had applied
  - the clients' reads from a whole server whose description sets stale_reads
  - requests that a cluster answered before an operator replaced it, if the response arrives later
  - mismatches of a compare-and-set on a whole server, after a write to the key whose outcome is
    unknown and whose value no read returns

While it starts, any Raft implementation may recover its commit index from disk, or write bootstrap
entries to an empty disk and treat them as committed. Other implementations may also do the
following, which only invariants forbid in raft/:
  - append no entry when they become leader, and so commit nothing until a request arrives
  - keep a stale leader hint, and reject requests for reasons of their own
  - as the only voter, become leader without an election or a new term
  - commit an entry from an earlier term once every voter has persisted it
  - probe with empty requests, repeat a rejected request up to 20 times, and respond late
  - advance the commit index late
  - make a server a voter before it has caught up
`

// Reference returns the help text that lists all checks and their rules.
func Reference() string {
	var b strings.Builder
	b.WriteString("A run is subject to these checks. Its verdict lists those that cannot apply " +
		"to the implementation.\nA scenario can disable checks in its [checks] table. For an " +
		"implementation's own assertions, see\n\"sim help assertion\".\n")
	for _, g := range groups {
		fmt.Fprintf(&b, "\n%s\n", g.about)
		for _, c := range Checks() {
			if table[c].category == g.category {
				b.WriteString(text.Hanging("  "+c.String(), 24, text.Width, c.Rule()))
			}
		}
	}
	return b.String() + notes
}
