package scenario

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
)

// script returns the [[workload.script]] array.
func script() toml.Field[Scenario] {
	f := toml.List("workload.script", "a scripted request; a script replaces the random workload",
		scriptFields, checkRequest,
		func(s *Scenario) *[]client.Scripted { return &s.Cluster.Client.Script })
	f.Name = "script"
	return f
}

// scriptFields are the keys of a [[workload.script]].
var scriptFields = []toml.Field[client.Scripted]{
	toml.Required(toml.Key("at", "",
		"when to send the request. If the client's previous request is still outstanding, this "+
			"one is sent when that request finishes",
		instant,
		func(s *client.Scripted) *vtime.Time { return &s.At })),
	toml.Required(toml.Key("client", "", "the client that sends the request", clientName,
		func(s *client.Scripted) *uint32 { return &s.Client })),
	scriptKey("put", "the key to create; a put fails if the key exists", record.Put),
	scriptKey("write", "the key to create or overwrite", record.Write),
	valueField(),
	scriptKey("get", "the key to read", record.Get),
	scriptKey("delete", "the key to delete", record.Delete),
	toml.Key("via", "", "the server to try first", toml.Optional(serverName()),
		func(s *client.Scripted) *raft.ServerID { return &s.Via }),
}

// scriptKey returns a field that is named after an operation and whose value is the key in the
// store, as in get = "a".
func scriptKey(name, about string, action record.Action) toml.Field[client.Scripted] {
	return toml.Parts(name, "", about, toml.Optional(toml.Label),
		func(s *client.Scripted) string {
			if s.Action != action {
				return ""
			}
			return s.Key
		},
		func(s *client.Scripted, key string) { s.Action, s.Key = action, key })
}

// valueField returns the field for the value of a put or write, which may be empty.
func valueField() toml.Field[client.Scripted] {
	f := toml.Key("value", "", "the value of a put or write", toml.Text,
		func(s *client.Scripted) *string { return &s.Value })
	f.Write = func(w *toml.Writer, n *toml.Node, s *client.Scripted) {
		if s.Action.SetsValue() {
			w.Line("value", toml.Quote(s.Value), n)
		}
	}
	return f
}

// checkRequest checks that a request has exactly one operation, and a value only if the operation
// needs one.
func checkRequest(r *toml.Reader, n *toml.Node, s *client.Scripted) {
	switch ops := n.ChildrenNamed("put", "get", "delete", "write"); {
	case len(ops) == 0:
		r.Errorf(n.ValueAt, "%s has no operation; add put, get, delete, or write", n.Label())
	case len(ops) > 1:
		r.Errorf(ops[1].At, "cannot use %s and %s in the same request", ops[0].Key, ops[1].Key)
	case s.Action.SetsValue() && n.Child("value") == nil:
		r.Errorf(ops[0].At, `%s requires a value; add one, for example value = "x"`, ops[0].Key)
	case !s.Action.SetsValue() && n.Child("value") != nil:
		r.Errorf(n.Child("value").At, "%s does not accept a value; remove it", ops[0].Key)
	case len(s.Value) > client.MaxValueSize:
		r.Refuse(n.Child("value"), "at most %d bytes", client.MaxValueSize)
	}
}

// clientName parses a client name such as "c1".
var clientName = toml.ValueKind[uint32]{
	Form: toml.Form{Want: `a client such as "c1"`, Example: `"c1"`,
		Schema: toml.JSONSchema{"type": "string", "pattern": `^c[1-9][0-9]*$`}},
	Read: func(r *toml.Reader, n *toml.Node) (uint32, bool) {
		name, _ := n.Value.(string)
		if number, ok := parseClient(name); ok && isClient(r, number) {
			return number, true
		}
		return 0, r.Refuse(n, "c1 to c%d", stateOf(r).scenario.Cluster.Clients)
	},
	Write: func(number uint32) string { return fmt.Sprintf("\"c%d\"", number) },
}
