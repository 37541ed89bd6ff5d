package server

import (
	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/world/builtin"
)

// A settable is a [raftkv/raft.Node] to which a user has added a method for guest.settings. Unlike
// a new field of [raft.Options], that needs no edit of the simulator, and recompiles little of it.
type settable interface {
	// Set reports whether the node knows the name and accepts the value.
	Set(name, value string) bool
}

// passSettings gives the settings to a node that Init or Restart has just cleared.
func (d *nativeDriver) passSettings() {
	for _, s := range d.config.Settings {
		d.hasSettings = true
		set(d.node, s)
	}
}

func set(n builtin.Node, s guest.Setting) (accepted bool) {
	node, ok := n.Unwrap().(settable)
	return ok && node.Set(s.Name, s.Value)
}

// UnreadSettings returns the settings that the first of the given number of servers of raftkv/raft
// does not accept.
func UnreadSettings(c *Config, servers int) (unread []guest.Setting) {
	defer func() { _ = recover() }() // the run reports a panic of the node
	node := builtin.NewNode()
	node.Init(1, raft.Membership{Voters: raft.Servers(servers)}, c.Raft, new(raft.Output))
	for _, s := range c.Settings {
		if !set(node, s) {
			unread = append(unread, s)
		}
	}
	return unread
}
