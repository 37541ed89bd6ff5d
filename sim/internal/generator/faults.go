package generator

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// Faults begin at a multiple of tick milliseconds, up to lastTick ticks.
const (
	tick     = 25
	lastTick = 63
)

func instant(t *rapid.T) string { return milliseconds(tick * number(t, 0, lastTick)) }

// A verb describes how to generate one type of fault. A scenario selects the type with the key
// "do".
type verb struct {
	do       record.Verb
	target   value // draws the line that selects the servers or links; nil if there is none
	required []key
	optional []key
}

// verbs returns all verbs that are generated, the most useful ones first.
func (c cluster) verbs() []verb {
	node := key{"node", either(c.server, words("leader", "follower", "random", "candidate"),
		either(c.server, c.joiner))}.line
	nodes := either(node, node, key{"nodes", c.group(1, c.servers)}.line)
	// anyRole selects a server by name or at random, never by role. Some faults need this: a
	// stopped server has no role, and a leader cannot be made to start an election.
	anyRole := key{"node", either(c.server, words("random"))}.line
	link := key{"link", c.link}.line
	links := either(nodes, link)
	by := func(limit int) []key { return []key{{"by", distribution(limit)}} }
	rate := []key{{"rate", literals("0.3", "0.1", "0.9")}}
	preVote, spare := key{"pre_vote", boolean}, key{"spare_majority", boolean}
	return []verb{
		{record.Crash, nodes, nil, []key{spare, preVote, {"planned", boolean}}},
		{record.Isolate, nodes, nil, nil},
		{record.PowerLoss, nodes, nil, []key{spare, preVote}},
		{record.Partition, key{"groups", c.partition}.line, nil, nil},
		{record.Pause, nodes, nil, []key{spare}},
		{record.Cut, link, nil, nil},
		{record.TransferLeader, node, nil, nil},
		{record.AddNode, nil, nil, []key{{"learner", boolean}, {"count", integer(1, 2)}}},
		{record.RemoveNode, nodes, nil, nil},
		{record.ReplaceNode, node, nil, nil},
		{record.Promote, either(anyRole, key{"node", c.joiner}.line), nil, nil},
		{record.Demote, nodes, nil, nil},
		{record.Restart, anyRole, nil, []key{preVote}},
		{record.Resume, anyRole, nil, nil},
		{record.Heal, nil, nil, nil},
		{record.Stand, either(anyRole, literals(`node = "follower"`)), nil, nil},
		{record.SlowLink, links, by(300), rate},
		{record.Clog, links, nil, nil},
		{record.Loss, links, rate, nil},
		{record.Duplicate, links, rate, nil},
		{record.SlowDisk, nodes, by(300), nil},
		{record.StallDisk, nodes, nil, nil},
		{record.StallStore, nodes, nil, nil},
		{record.SlowCPU, nodes, by(20), nil},
		{record.ClockDrift, nodes, []key{{"drift", drift}}, nil},
		{record.ClockJump, nodes, []key{{"jump", words("30ms", "-20ms", "1m", "-2s")}}, nil},
		{record.DiskFull, nodes, nil, nil},
		{record.IOError, nodes, nil, nil},
		{record.Rot, nodes, nil, nil},
		{record.LoseWrite, nodes, nil, nil},
		{record.Misdirect, nodes, nil, nil},
		{record.LoseDisk, nodes, nil, nil},
		{do: record.Reinstall},
	}
}

func (c cluster) link(t *rapid.T) string {
	from, to := c.pair(t)
	return fmt.Sprintf(oneOf(t, "{between = [%s, %s]}", "{from = %s, to = %s}"), from, to)
}

// partition draws one group or two. Two groups may overlap.
func (c cluster) partition(t *rapid.T) string {
	group := c.group(1, c.servers-1)
	return "[" + strings.Join(append([]string{group(t)}, listOf(t, 1, group)...), ", ") + "]"
}

// A drawnFault holds the lines of a fault.
type drawnFault struct {
	lines   []string
	trigger string // the line that sets its start; "" to start after the previous fault
}

// faults draws the faults that the scenario lists.
func (c cluster) faults(t *rapid.T) (all []fragment) {
	verbs := c.verbs()
	drawn := listOf(t, 16, func(t *rapid.T) drawnFault { return c.fault(t, oneOf(t, verbs...)) })
	for i, f := range drawn {
		if f.trigger == "" && i == 0 {
			f.trigger = `at = "0s"`
		} else if f.trigger == "" {
			f.trigger = fmt.Sprintf(`after = "fault %d"`, i)
		}
		lines := append([]string{f.trigger}, f.lines...)
		if i+1 < len(drawn) && drawn[i+1].trigger == "" {
			lines = append(lines, fmt.Sprintf(`as = "fault %d"`, i+1))
		}
		all = append(all, fragment{table("fault", lines...)})
	}
	return all
}

func (c cluster) fault(t *rapid.T, v verb) drawnFault {
	f := drawnFault{lines: []string{fmt.Sprintf("do = %q", v.do)}}
	if v.do == record.Reinstall {
		// Erasing a disk is safe only before the server's first write is durable, because the
		// server has promised nothing until then.
		i := c.index(t)
		f.trigger = fmt.Sprintf(`when = "written n%d #1"`, i+1)
		f.lines = append(f.lines, "node = "+serverName(i))
		return f
	}
	at := key{"at", instant}.line
	f.trigger = oneOf(t, at, at, key{"when", c.condition}.line, key{"at", window}.line,
		literals(""))(t)
	if v.target != nil {
		f.lines = append(f.lines, v.target(t))
	}
	for _, k := range v.required {
		f.lines = append(f.lines, k.line(t))
	}
	if len(v.optional) > 0 {
		f.lines = append(f.lines, someOf(t, 0, v.optional...)...)
	}
	if v.do.Lasts() {
		// Some faults last until another fault or the healing phase ends them.
		length := key{"for", either(duration(tick, 800), distribution(1000))}.line(t)
		if number(t, 0, 7) > 0 {
			f.lines = append(f.lines, length)
		}
	}
	return f
}

// window draws a range of times from which each run chooses one.
func window(t *rapid.T) string {
	first := tick * number(t, 0, lastTick)
	return between(milliseconds(first), milliseconds(first+10*tick))
}

// condition draws a coverage point that triggers a fault.
func (c cluster) condition(t *rapid.T) string {
	server := fmt.Sprintf(" n%d", c.index(t)+1)
	frequent := oneOf(t, "written", "persisted"+server, "held", "sent"+server, "committed",
		"applied"+server, "answered", "snapshot_taken", "message_lost")
	rare := oneOf(t, "leader_elected", "became_candidate", "restarted", "snapshot_sent",
		"snapshot_installed", "change_begun", "log_truncated", "handed_over", "fault_began")
	nth := number(t, 1, 30)
	return oneOf(t, fmt.Sprintf(`"%s #%d"`, frequent, nth), fmt.Sprintf(`"%s #%d"`, rare, 1+nth%2))
}

// forcedCluster draws a fault that makes one server the whole cluster.
func (c cluster) forcedCluster(t *rapid.T) fragment {
	return fragment{table("fault", key{"at", instant}.line(t),
		fmt.Sprintf("do = %q", record.ForceCluster), key{"node", c.server}.line(t))}
}

func nemesis(t *rapid.T) fragment {
	// When rapid shrinks a scenario, it lowers the stop time, which removes faults. The time is a
	// sum of three draws so that it is seldom small to begin with.
	stop := 100 * (1 + number(t, 0, 7) + number(t, 0, 7) + number(t, 0, 7))
	f := fragment{
		"nemesis.stop = " + milliseconds(stop),
		key{"nemesis.every", either(duration(50, 300), distribution(600))}.line(t),
		key{"nemesis.lasts", distribution(1000)}.line(t),
	}
	return append(f, someOf(t, 0,
		key{"nemesis.kinds", nemesisKinds},
		key{"nemesis.max_down", words("any", "minority")},
		key{"nemesis.swarm", boolean},
		key{"nemesis.start", duration(50, 200)},
	)...)
}

func nemesisKinds(t *rapid.T) string {
	var kinds []key
	for _, k := range fault.Kinds() {
		kinds = append(kinds, key{k.String(), integer(1, 3)})
	}
	return "{" + strings.Join(someOf(t, 1, kinds...), ", ") + "}"
}

func messageType(t *rapid.T) string {
	last := int(raft.MessageTypeCount) - 1
	return fmt.Sprintf("%q", raft.MessageType(number(t, int(raft.RequestVote), last)))
}

// message draws a fault that affects a single message.
func (c cluster) message(t *rapid.T) fragment {
	from, to := c.pair(t)
	client, optional := c.client(t), []key{{"since", duration(tick, 1000)}}
	switch number(t, 0, 3) {
	case 2:
		from = client
	case 3:
		to = client
	default:
		optional = append(optional, key{"type", messageType})
	}
	by := key{"by", duration(tick, 500)}.line(t)
	return fragment{table("message", slices.Concat([]string{
		fmt.Sprintf("link = {from = %s, to = %s}", from, to),
		key{"nth", integer(1, 10)}.line(t),
		oneOf(t, `do = "drop"`, "do = \"delay\"\n"+by, "do = \"copy\"\n"+by),
	}, someOf(t, 0, optional...))...)}
}

// steps draws manual steps. They begin within the first few events, so that even the shortest run
// reaches them. The run ends at the first step that cannot be performed.
func (c cluster) steps(t *rapid.T) fragment {
	f := fragment{
		key{"by_hand_after", integer(1, 3)}.line(t), key{"by_hand_syncs", boolean}.line(t),
		"by_hand_may_end = true",
	}
	return append(f, listOf(t, 10, c.step)...)
}

func (c cluster) step(t *rapid.T) string {
	node, other := c.pair(t)
	do := oneOf(t, "timeout", "deliver", "crash", "restart", "sync", "sync_first", "put", "get",
		"snapshot", "transfer", "change", "early_timeout", "unreachable", "begin_snapshot",
		"finish_snapshot")
	lines := []string{fmt.Sprintf("do = %q", do), "node = " + node}
	switch do {
	case "timeout":
		timer := words("election", "minimum", "heartbeat", "transfer", "lease")
		lines = append(lines, key{"timer", timer}.line(t))
	case "deliver":
		lines = append(lines, "from = "+other, key{"type", messageType}.line(t),
			key{"nth", integer(1, 2)}.line(t))
	case "begin_snapshot":
		lines = append(lines, key{"index", integer(1, 3)}.line(t))
	case "transfer", "unreachable":
		lines = append(lines, "to = "+other)
	case "change":
		lines = append(lines, "voters = ["+node+"]", "learners = ["+other+"]")
	}
	return table("step", lines...)
}
