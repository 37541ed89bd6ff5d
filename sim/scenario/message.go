package scenario

import (
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

// messageFields are the keys of a [[message]], which selects one message to drop, delay, or
// duplicate.
var messageFields = []toml.Field[network.Exception]{
	toml.Required(toml.Parts("link", "", "the sender and receiver of the message", endpointsKind,
		func(e *network.Exception) endpoints { return endpoints{e.From, e.To} },
		func(e *network.Exception, w endpoints) { e.From, e.To = w.from, w.to })),
	toml.Key("type", "", "the message type; by default, any type matches", enum(messageTypes()...),
		func(e *network.Exception) *raft.MessageType { return &e.Type }),
	toml.Key("request", "", "for a client's link, count only the requests with this operation, or "+
		"the responses to them. By default, those that open a session count too",
		enum(requestTypes()...), func(e *network.Exception) *record.Action { return &e.Request }),
	toml.Required(toml.Key("nth", "",
		"which matching message to affect, counting from 1", toml.Integer[uint64](1, maxCount),
		func(e *network.Exception) *uint64 { return &e.Nth })),
	toml.Key("since", "", "the time at which counting starts; by default, the start of the run",
		toml.Optional(instant), func(e *network.Exception) *vtime.Time { return &e.Since }),
	toml.Required(toml.Key("do", "",
		"what to do with the message. If several tables copy it, only the last copy arrives. The "+
			"copy of a client's message arrives only in a session",
		enum([]option[network.ExceptionKind]{
			{"drop", network.Drop}, {"delay", network.Delay}, {"copy", network.Copy},
		}...), func(e *network.Exception) *network.ExceptionKind { return &e.Do })),
	toml.Key("by", "",
		"the extra delay of the message, or of its duplicate", toml.Optional(positive),
		func(e *network.Exception) *vtime.Duration { return &e.By }),
}

func messageTypes() (types []option[raft.MessageType]) {
	for t := raft.RequestVote; t < raft.MessageTypeCount; t++ {
		types = append(types, option[raft.MessageType]{t.String(), t})
	}
	return types
}

func requestTypes() (types []option[record.Action]) {
	for _, row := range operation.Scripted() {
		types = append(types, option[record.Action]{row.Name, record.Action(row.Number)})
	}
	return types
}

// enum returns a parser that maps each of a few words to a value. A value that is not among the
// options, such as zero, is not written.
func enum[V comparable](options ...option[V]) toml.ValueKind[V] {
	var names []string
	for _, o := range options {
		names = append(names, o.literal.(string))
	}
	words := toml.Enum(names...)
	k := toml.ValueKind[V]{Form: words.Form}
	k.Read = func(r *toml.Reader, n *toml.Node) (v V, ok bool) {
		name, ok := words.Read(r, n)
		if ok {
			v = options[slices.Index(names, name)].value
		}
		return v, ok
	}
	k.Write = func(v V) string {
		i := slices.IndexFunc(options, func(o option[V]) bool { return o.value == v })
		if i < 0 {
			return ""
		}
		return options[i].text()
	}
	return k
}

// endpoints holds the sender and the receiver of a message.
type endpoints struct{ from, to network.Party }

// endpointsKind parses {from, to}: two servers, or a client and a server.
var endpointsKind = toml.TableOf([]toml.Field[endpoints]{
	toml.Required(toml.Key("from", "", "the sender", party,
		func(w *endpoints) *network.Party { return &w.from })),
	toml.Required(toml.Key("to", "", "the receiver", party,
		func(w *endpoints) *network.Party { return &w.to })),
}, func(r *toml.Reader, n *toml.Node, w *endpoints) bool {
	if w.from == w.to || (w.from.Client != 0 && w.to.Client != 0) {
		return r.Reject(n.Child("to"),
			"a message must go between two different servers, or between a client and a server")
	}
	return true
})

// party parses the name of a server or a client.
var party = toml.ValueKind[network.Party]{
	Form: toml.Form{
		Want: `a server or a client, such as "n1" or "c1"`, Example: exampleNode,
		Schema: toml.JSONSchema{
			"type": "string", "pattern": "^(" + serverPattern + "|" + clientPattern + ")$"},
	},
	Read: func(r *toml.Reader, n *toml.Node) (network.Party, bool) {
		name, _ := n.Value.(string)
		p, known := partyNamed(r, name)
		return p, known || r.Refuse(n, "%s", text.JoinOr(partyWords(r)))
	},
	Write: func(p network.Party) string { return toml.Quote(p.String()) },
}

// checkMessage validates a [[message]] table. A delay requires a duration, and a drop must not have
// one. A message to or from a client must not have a type, and any other no request.
func checkMessage(r *toml.Reader, n *toml.Node, e *network.Exception) {
	by := n.Child("by")
	switch {
	case e.Do == network.Delay && by == nil:
		r.Missing(n, "by", `"100ms"`)
	case e.Do == network.Drop && by != nil:
		r.Errorf(by.At, `drop does not accept the key "by"; remove it`)
	}
	if t := n.Child("type"); t != nil && e.From.Client+e.To.Client != 0 {
		r.Errorf(t.At, "client messages have no type; to name an operation, use the key request")
	}
	request := n.Child("request")
	if request != nil && e.From.Server != raft.None && e.To.Server != raft.None {
		r.Errorf(request.At, "request applies only to the messages of a client; remove this key")
	}
	if request != nil && stateOf(r).claims != nil {
		r.Errorf(request.At, "a rule cannot name a request to a whole server, whose clients may "+
			"substitute another operation; remove this key")
	}
}

// checkLostCopies reports the duplicates that clients without sessions never meet. A rate of
// duplicates still applies between servers, so it gets a warning only if sessions are turned off.
func checkLostCopies(r *toml.Reader, root *toml.Node, s *Scenario) {
	c := &s.Cluster
	if c.Client.UsesSessions() || s.generate {
		return
	}

	const why = "the network duplicates the messages of a client only in a session"
	report := func(table string, i int) {
		if n := root.Child(table).Children[i].Child("do"); isChosen(r, n) {
			ineffective(r, n, strings.Fields(sessionKeys)...)(n.At, "%v has no effect (%s); turn "+
				"on workload.retry and workload.sessions, or remove this [[%s]]",
				n.Value, why, table)
		}
	}

	for i, e := range c.Network.Exceptions {
		if e.Do == network.Copy && e.From.Client+e.To.Client != 0 {
			report("message", i)
		}
	}
	for i := range c.Faults {
		if f := &c.Faults[i]; f.Do == record.Duplicate && len(f.NamedClients()) > 0 {
			report("fault", i)
		}
	}

	duplicates := c.Network.Duplicate != 0 || c.Ranges.Duplicate.Max != 0
	n := nodeAt(root, "network.duplicate")
	if duplicates && c.Client.NoSessions && isChosen(r, n) {
		r.Warnf(n.At, "network.duplicate affects only the messages between servers (%s)", why)
	}
}
