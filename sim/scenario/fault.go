package scenario

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// faultFields are the keys of a [[fault]]. The verb comes first: others depend on it.
var faultFields = []toml.Field[fault.Fault]{
	toml.Needed(toml.Key("do", "", "what happens", verbs,
		func(f *fault.Fault) *record.Verb { return &f.Do })).
		Called("action", "kind", "type", "verb"),
	atField().
		Called("time", "start"),
	toml.Key("when", "", "right after a mark: \"became_leader n2 #1\"", condition,
		func(f *fault.Fault) *coverage.Condition { return &f.When }),
	toml.Key("after", "", "when the fault of that name is over", toml.Optional(toml.Label),
		func(f *fault.Fault) *string { return &f.After }),
	toml.Key("node", "", "the server that it strikes", target,
		func(f *fault.Fault) *fault.Target { return &f.Node }).
		Called("server", "target"),
	toml.Key("nodes", "",
		"several servers that it strikes, all at once; members change one after another", several,
		func(f *fault.Fault) *fault.Target { return &f.Node }).
		Called("servers", "targets"),
	toml.Key("groups", "", "servers in no common group cannot reach each other; those in none "+
		"are one more group",
		groups, func(f *fault.Fault) *[]raft.ServerSet { return &f.Groups }).
		Called("partitions", "sides"),
	toml.Parts("link", "", "which link it strikes: one direction, or both", linkKind,
		func(f *fault.Fault) link { return link{f.From, f.To, f.Both} },
		func(f *fault.Fault, l link) { f.From, f.To, f.Both = l.from, l.to, l.both }).
		Called("from", "to", "between"),
	toml.Key("spare_majority", "", "whether it is skipped if no majority would be left running",
		toml.Optional(toml.Boolean), func(f *fault.Fault) *bool { return &f.SpareMajority }),
	amount(toml.Key("by", "", "how much longer it takes each time", delay,
		func(f *fault.Fault) *random.Distribution { return &f.By })).
		Called("delay", "extra"),
	amount(toml.Key("rate", "", "how likely a message is struck", rateOfFault,
		func(f *fault.Fault) *random.Ratio { return &f.Rate })).
		Called("probability", "chance", "ratio"),
	amount(toml.Key("drift", "",
		"how much faster the clock runs: 0.01 is a hundredth, -0.01 slower",
		drift, func(f *fault.Fault) *int64 { return &f.Drift })),
	amount(toml.Key("jump", "", "how far the clock jumps: \"2s\", or backwards, \"-2s\"", jump,
		func(f *fault.Fault) *vtime.Duration { return &f.Jump })),
	amount(toml.Key("at_line", "", "before which line of its program a thread is held",
		sourceLine, func(f *fault.Fault) *string { return &f.Line })).
		Called("line", "statement"),
	amount(toml.Key("learner", "false", "whether the new server gets no vote", toml.Boolean,
		func(f *fault.Fault) *bool { return &f.Learns })).
		Called("non_voter"),
	amount(toml.Key("count", "", "how many new servers join, one after another",
		toml.Optional(toml.Integer[int](1, raft.MaxServers-1)),
		func(f *fault.Fault) *int { return &f.Count })),
	amount(toml.Key("pre_vote", "", "as in [raft], from the server's next start on",
		asElsewhere(toml.Boolean), func(f *fault.Fault) **bool { return &f.PreVote })),
	orDrawn(toml.Key("for", "",
		"after what time it ends; without it, with its counterpart, if it has one, and "+
			"of servers that join or leave, when that is done",
		toml.Optional(positive), func(f *fault.Fault) *vtime.Duration { return &f.For }),
		positive, delay, func(f *fault.Fault) *random.Distribution { return &f.ForWithin }).
		Called("duration", "lasts"),
	toml.Key("as", "", "its name, for others to refer to", toml.Optional(toml.Label),
		func(f *fault.Fault) *string { return &f.Name }).
		Called("name"),
}

// amount is a field for the amount of a fault, for verbs that have such an amount.
func amount(f toml.Field[fault.Fault]) toml.Field[fault.Fault] {
	return f.SaidIf(func(from *fault.Fault) bool {
		v, _ := verbNamed(from.Do.String())
		return slices.Contains(v.amounts(), f.Name)
	})
}

// checkFault notes what does not fit together in a fault.
func checkFault(r *toml.Reader, n *toml.Node, f *fault.Fault) {
	checkTriggers(r, n)
	checkMoment(r, n.Child("at"), f)
	do := n.Child("do")
	if do == nil {
		return
	}
	name, _ := do.Value.(string)
	if v, known := verbNamed(name); known {
		checkStrikes(r, n, v)
		checkTarget(r, n, v)
	}
	if after := n.Child("after"); after != nil {
		checkAfter(r, n, after)
	}
	checkName(r, n)
	if f.Do == record.Restart && n.Child("for") != nil {
		f.Do = record.Crash
	}
	if f.Do == record.SlowLink && n.Child("rate") == nil {
		f.Rate = random.One
	}
	if f.Do == record.TransferLeader && n.Child("node") == nil {
		f.Node = fault.Target{Kind: fault.Follower}
	}
}

// checkTriggers notes a fault that nothing begins, or two things do.
func checkTriggers(r *toml.Reader, n *toml.Node) {
	said := n.Those("at", "when", "after")
	if len(said) == 0 && !n.Strange && n.Child("at_line") == nil {
		r.Note(n.ValueAt, "%s has no at, want for example at = \"2s\"", n.Label())
	}
	for i := 1; i < len(said); i++ {
		r.Note(said[0].At, "%s and %s both say when %s begins, want one of them",
			said[0].Key, said[i].Key, n.Label())
	}
}

// checkStrikes notes keys that the verb does not take, and one that it needs.
func checkStrikes(r *toml.Reader, n *toml.Node, v verb) {
	allowed := append(v.amounts(), v.strikes...)
	if v.does.Lasts() || v.does == record.Restart {
		allowed = append(allowed, "for")
	}
	if v.does.TakesDown() || v.does == record.Pause {
		allowed = append(allowed, "spare_majority")
	}
	var said *toml.Node
	wrong := n.Strange
	for _, name := range []string{
		"node", "nodes", "groups", "link", "by", "rate", "drift", "jump", "at_line", "learner",
		"count", "pre_vote", "for", "spare_majority",
	} {
		c := n.Child(name)
		switch {
		case c == nil:
		case !slices.Contains(allowed, name):
			r.Note(c.At, "%s takes no %s, %s", v.String(), name, v.instead(n))
			wrong = true
		case !slices.Contains(v.strikes, name):
		case said != nil:
			r.Note(c.At, "%s and %s both say what it strikes, want one of them", said.Key, name)
		default:
			said = c
		}
	}
	if said == nil && !wrong && len(v.strikes) > 0 && v.does != record.TransferLeader {
		lacks(r, n, v.strikes[0])
	}
	for _, name := range v.needs {
		if n.Child(name) == nil && !wrong {
			lacks(r, n, name)
		}
	}
}

// checkTarget notes a target that is never in the state that the verb ends, and a leader that is to
// stand for election.
func checkTarget(r *toml.Reader, n *toml.Node, v verb) {
	is := map[record.Verb]string{record.Restart: "down", record.Resume: "paused"}[v.does]
	hint := ""
	switch {
	case n.Child("for") != nil:
		is = ""
	case v.does == record.Restart:
		hint = ", and goes down with for = \"1s\""
	}
	switch target := n.Word("node"); target {
	case "leader", "follower", "candidate":
		if is != "" {
			r.Refuse(n.Child("node"), "a server such as \"n1\", or \"random\", which is one that "+
				"is %s: a %s runs%s", is, target, hint)
		}
		if v.does == record.Stand && target == "leader" {
			r.Refuse(n.Child("node"), "a server such as \"n1\", or \"follower\": a leader does "+
				"not stand for election")
		}
	}
}

// lacks notes a key that a fault needs.
func lacks(r *toml.Reader, n *toml.Node, name string) {
	r.Note(n.ValueAt, "%s has no %s, want for example %s = %s",
		n.Label(), name, name, exampleOf(name))
}

// instead suggests a correction for a key that the verb does not take.
func (v verb) instead(n *toml.Node) string {
	if len(v.strikes) == 0 || len(n.Those(v.strikes...)) > 0 {
		return "leave it out"
	}
	return "want for example " + v.strikes[0] + " = " + exampleOf(v.strikes[0])
}

// anybody are the servers that have no name, but are found when a fault begins.
var anybody = []fault.Target{
	{Kind: fault.Leader}, {Kind: fault.Follower}, {Kind: fault.Candidate}, {Kind: fault.Random},
}

// target is the server that a fault strikes.
var target = toml.Kind[fault.Target]{
	Form: toml.Form{
		Want:    `a server such as "n1", "leader", "follower", "candidate" or "random"`,
		Example: exampleNode,
		Schema:  serverSchema(names(anybody)),
	},
	Read: func(r *toml.Reader, n *toml.Node) (fault.Target, bool) {
		for _, t := range anybody {
			if n.Value == t.String() {
				return t, true
			}
		}
		id, ok := serverName(names(anybody)...).Read(r, n)
		return fault.On(id), ok
	},
	Write: func(t fault.Target) string {
		if t.Kind == 0 || t.Kind == fault.Named && t.Servers.Len() != 1 {
			return ""
		}
		return toml.Quote(t.String())
	},
}

// several is the target of a fault that strikes more than one server.
var several = toml.Kind[fault.Target]{
	Form: serverGroup.Form,
	Read: func(r *toml.Reader, n *toml.Node) (fault.Target, bool) {
		group, ok := readGroup(r, n)
		return fault.Target{Kind: fault.Named, Servers: group}, ok
	},
	Write: func(t fault.Target) string {
		if t.Kind != fault.Named || t.Servers.Len() == 1 {
			return ""
		}
		return groupText(t.Servers)
	},
}

// delay is how much longer something takes, which is more than nothing.
var delay = toml.Kind[random.Distribution]{
	Form: dist.Form,
	Read: func(r *toml.Reader, n *toml.Node) (random.Distribution, bool) {
		d, ok := dist.Read(r, n)
		if _, most := d.Bounds(); ok && most == 0 {
			return d, r.Refuse(n, "more than \"0s\", for example \"100ms\"")
		}
		return d, ok
	},
	Write: dist.Write,
}

// groups are sets of servers between which a partition lets nothing through.
var groups = toml.Kind[[]raft.ServerSet]{
	Form: toml.Form{
		Want: "groups of servers, such as " + exampleGroups, Example: exampleGroups,
		Schema: toml.JSONSchema{"type": "array", "minItems": 1, "items": serverGroup.Schema},
	},
	Read: func(r *toml.Reader, n *toml.Node) ([]raft.ServerSet, bool) {
		if n.Shape != toml.Array || len(n.Children) == 0 {
			return nil, r.Refuse(n, "groups of servers, such as %s", exampleGroups)
		}
		return readGroups(r, n)
	},
	Write: func(list []raft.ServerSet) string {
		if list == nil {
			return ""
		}
		return "[" + joined(list, groupText) + "]"
	},
}

func readGroups(r *toml.Reader, n *toml.Node) (list []raft.ServerSet, fine bool) {
	everyone := raft.Servers(servers(r))
	fine = true
	for _, c := range n.Children {
		group, ok := readGroup(r, c)
		if ok && !r.Apart && group == everyone {
			ok = r.Refuse(c, "somebody on the other side")
		}
		fine = fine && ok
		list = append(list, group)
	}
	return list, fine
}
