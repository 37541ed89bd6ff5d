package zoo

import "testing"

// The last steps and the state include the values of a user's method Show.
func TestShow_AddsValuesToReports(t *testing.T) {
	p := builtAlone(t, nodeField("asked map[ServerID]int"),
		whenStarting("n.asked = map[ServerID]int{}"), atVoteRequest("n.asked[m.From]++"),
		insertAfter("raft/invariants.go", "checkState(n *Node) error {",
			`if n.role == Leader { return fmt.Errorf("mine") }`),
		insertAfter("raft/accessors.go", "package raft", `
			func (n *Node) Show(show func(name string, value any)) {
				show("asked", n.asked)
				show("text", "a\nb")
				show("text", "%d")
				if n.id == 1 {
					panic("oops")
				}
			}`))
	const run = "default@42 -set num_nodes=2"
	for _, want := range []string{
		"asked map[] -> map[n1:1]",
		`n2  asked map[n1:1]; text a\nb %d`,
		"Show panicked: oops",
		"replication progress",
		"VIOLATION: default",
	} {
		p.expectExit(t, run, 1, want)
	}
	p.expectExit(t, "replay "+run+" -event 1", 0, "asked map[]")
}
