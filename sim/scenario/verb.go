package scenario

import (
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// verb is an action of faults, with the keys that a file needs for it.
type verb struct {
	does    record.Verb
	strikes []string // the keys that can say what it strikes, one of them needed; none if empty
	needs   []string // the keys that say how much it does
	may     []string // and those that can
	about   string
	also    string // what others call it, in words
}

const (
	exampleNode   = `"n1"`
	exampleLink   = `{between = ["n1", "n2"]}`
	exampleGroups = `[["n1", "n2"], ["n3"]]`
)

var (
	onNode = []string{"node", "nodes"}
	onLink = []string{"link", "node", "nodes"}

	onStart = []string{"pre_vote"} // the settings that a server can start with again
)

var verbTable = []verb{
	{record.Crash, onNode, nil, onStart,
		"a server's process ends: it loses what is not durable, and refuses connections",
		"kill stop die"},
	{record.PowerLoss, onNode, nil, onStart,
		"a server's machine is off: as crash, but its clients hear nothing and wait",
		"power_off outage blackout"},
	{record.Restart, onNode, nil, onStart,
		"a crashed server starts with what its disk holds; with for, as crash: it goes down and " +
			"comes back after that time", "start reboot recover"},
	{record.Pause, onNode, nil, nil,
		"a server does nothing; what arrives waits", "freeze suspend sigstop"},
	{record.Resume, onNode, nil, nil, "a paused server goes on", "continue unfreeze"},
	{record.Partition, []string{"groups"}, nil, nil,
		"nothing gets from one group to another; a server in two is a bridge", "split bridge"},
	{record.Isolate, onNode, nil, nil, "nothing gets to a server or from it", "disconnect"},
	{record.Cut, []string{"link"}, nil, nil, "nothing gets through a link", "sever"},
	{record.Heal, nil, nil, nil, "all that is wrong with links ends", "repair reconnect"},
	{record.SlowLink, onLink, []string{"by"}, []string{"rate"},
		"messages take longer", "delay latency"},
	{record.Clog, onLink, nil, nil, "messages wait until it ends", "block"},
	{record.Loss, onLink, []string{"rate"}, nil, "messages are lost", "drop lose"},
	{record.Duplicate, onLink, []string{"rate"}, nil, "messages arrive twice", "copy"},
	{record.SlowDisk, onNode, []string{"by"}, nil, "syncs take longer", ""},
	{record.StallDisk, onNode, nil, nil, "no sync is done until it ends", ""},
	{record.StallStore, onNode, nil, nil,
		"a server applies and reads nothing until it ends, and Raft goes on: as etcd defragments",
		"defrag defragment compact stall_apply"},
	{record.SlowCPU, onNode, []string{"by"}, nil, "each step of a server takes time", ""},
	{record.ClockDrift, onNode, []string{"drift"}, nil,
		"a server's clock runs faster or slower", ""},
	{record.ClockJump, onNode, []string{"jump"}, nil, "a server's clock jumps", "clock_skew"},
	{record.Stall, []string{"node"}, []string{"at_line"}, nil,
		"the first thread of a server that comes to a line is held before it, and the others go on",
		"preempt hold stall_thread"},
	{record.DiskFull, onNode, nil, nil,
		"writes fail, and the server stops; it is started again after 1s", "enospc full_disk"},
	{record.IOError, onNode, nil, nil,
		"syncs fail, and the server stops; it is started again after 1s", "eio fsync_error"},
	{record.Rot, onNode, nil, nil,
		"a bit changes on its disk, which shows when it starts again", "bit_rot corrupt"},
	{record.LoseWrite, onNode, nil, nil,
		"its next write goes nowhere, and seems to be done", "lost_write phantom_write"},
	{record.Misdirect, onNode, nil, nil,
		"its next write goes to the place of another, and seems to be done", "misdirected_write"},
	{record.LoseDisk, onNode, nil, nil,
		"a server loses its disk, and never serves again", "wipe_disk"},
	{record.Reinstall, onNode, nil, nil,
		"a server starts again with an empty disk, under its old name, which no Raft survives: " +
			"it forgets what it has voted for and acknowledged", "wipe reset format new_disk"},
	{record.RevertDisk, onNode, []string{"for"}, nil,
		"a server's disk is copied, and the copy is put back after that time, as a backup or a " +
			"snapshot of a machine: no Raft survives that either",
		"restore_backup restore rollback roll_back vm_snapshot"},
	{record.Stand, onNode, nil, nil,
		"a server waits no longer for a leader, and stands for election, or with pre_vote asks " +
			"first; no leader does, nor who is down, paused or a learner",
		"elect election campaign candidate timeout"},
	{record.TransferLeader, []string{"node"}, nil, nil,
		"the leader hands over to a server, or without node to any that can lead",
		"transfer transfer_leadership"},
	{record.AddNode, nil, nil, []string{"learner", "count"},
		"a new server joins, called by the next name, n63 at most", "join grow"},
	{record.RemoveNode, onNode, nil, nil,
		"a server leaves, unless it has the last vote, and is switched off", "leave shrink"},
	{record.ReplaceNode, onNode, nil, nil,
		"a new server joins in the place of one that leaves", "swap"},
	{record.Promote, onNode, nil, nil, "a learner gets a vote", ""},
	{record.Demote, onNode, nil, nil,
		"a server loses its vote, unless it is the last one, and is a learner from then on", ""},
	{record.ForceCluster, []string{"node"}, nil, nil,
		"a server becomes the whole cluster with all of its log, as a majority is gone for good; " +
			"the others are switched off, and with restart come back as a second cluster",
		"peers_json recover_cluster unsafe_recovery unsafe_recover"},
}

// String returns the name of the verb in files.
func (v verb) String() string { return v.does.String() }

// amounts returns the keys that can say how much the verb does.
func (v verb) amounts() []string { return append(slices.Clone(v.needs), v.may...) }

// verbNamed returns the verb of that name, false if there is none.
func verbNamed(name string) (verb, bool) {
	i := slices.IndexFunc(verbTable, func(v verb) bool { return v.String() == name })
	if i < 0 {
		return verb{}, false
	}
	return verbTable[i], true
}

func verbNames() []string { return names(verbTable) }

// exampleOf returns an example value of a key for the target or the amount of a fault.
func exampleOf(key string) string {
	switch key {
	case "by":
		return `"100ms"`
	case "for":
		return `"1s"`
	case "rate":
		return "0.1"
	case "drift":
		return "0.01"
	case "jump":
		return `"2s"`
	case "at_line":
		return exampleLine
	case "groups":
		return exampleGroups
	case "link":
		return exampleLink
	}
	return exampleNode
}

// verbMeant suggests the verb that a name resembles, if any.
func verbMeant(name string) string {
	for _, v := range verbTable {
		if slices.Contains(strings.Fields(v.also), strings.ToLower(name)) {
			name = v.String()
		}
	}
	return text.DidYouMean(name, verbNames())
}

// verbs is the kind of do.
var verbs = toml.Kind[record.Verb]{
	Form: toml.Form{
		Want: text.Either(toml.Quoted(verbNames())), Example: `"crash"`,
		Schema: toml.JSONSchema{"enum": verbNames()},
	},
	Read: func(r *toml.Reader, n *toml.Node) (record.Verb, bool) {
		name, _ := n.Value.(string)
		v, known := verbNamed(name)
		if !known {
			return 0, r.Refuse(n, "%s%s", text.Either(toml.Quoted(verbNames())), verbMeant(name))
		}
		return v.does, true
	},
	Write: func(v record.Verb) string { return toml.Quote(v.String()) },
}
