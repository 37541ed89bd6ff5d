package scenario

import (
	"regexp"

	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

var guestFields = []toml.Field[Scenario]{
	toml.Key("stalls", `"off"`, "how often and for how long a server's threads stall between "+
		"statements, as if the operating system had preempted them", stalls,
		func(s *Scenario) *world.Stalls { return &s.Cluster.Stalls }),
	toml.Key("settings", "", "values that the implementation can read by name; the simulator "+
		"passes them as text. A changed raft/ receives them in a method Set of its Node", settings,
		func(s *Scenario) *[]guest.Setting { return &s.Cluster.Server.Settings }),
	toml.Key("env", "", "the environment variables of a WebAssembly module or a whole server",
		settings,
		func(s *Scenario) *[]guest.Setting { return &s.Cluster.Server.Env }),
	toml.Key("coverpkg", "", "the packages in which a whole server records statement coverage, "+
		"as for sim sweep -coverpkg", toml.Optional(toml.Text),
		func(s *Scenario) *string { return &s.Cluster.Server.CoverPkg }),
}

var stallsFields = []toml.Field[world.Stalls]{
	toml.Key("every", "1000", "the mean number of statements that a server executes between stalls",
		toml.Integer[uint64](1, maxCount),
		func(s *world.Stalls) *uint64 { return &s.Every }),
	toml.Parts("lasts", `{min = "5ms", max = "500ms"}`,
		"the length of a stall, sampled log-uniformly", stallLength,
		func(s *world.Stalls) random.Distribution {
			return random.UniformBetween(int64(s.Least), int64(s.Most))
		},
		func(s *world.Stalls, d random.Distribution) {
			s.Least, s.Most = vtime.Duration(d.Min), vtime.Duration(d.Max)
		}),
	toml.Key("per_line", "", "make a line less likely to stall the more often it has run, so "+
		"that rare lines stall about as often as common ones. The key every then applies only to "+
		"the first executions of a line, and should be about 100 to 1000",
		toml.Optional(toml.Boolean), func(s *world.Stalls) *bool { return &s.PerLine }),
	toml.Key("locks", "", "stall only before a call of Lock or RLock. The key every then counts "+
		"only those statements, and should be about 3 to 100",
		toml.Optional(toml.Boolean), func(s *world.Stalls) *bool { return &s.Locks }),
}

// stalls parses {every, lasts} or "off".
var stalls = stallsOrOff()

func stallsOrOff() toml.ValueKind[world.Stalls] {
	table := toml.TableOf(stallsFields, nil)
	table.Want = `{every = 1000, lasts = "5ms..500ms"}`
	table.Example = table.Want
	k := toml.OrOff(table, world.Stalls{}, func(s world.Stalls) bool { return s == world.Stalls{} })
	k.Members = table.Members
	return k
}

// stallLength parses a duration or a range of durations.
var stallLength = durationOrRange(minMax(positive))

func durationOrRange(ends toml.ValueKind[random.Distribution]) toml.ValueKind[random.Distribution] {
	k := ends
	k.Want = `a duration such as "50ms", or a range such as "5ms..500ms"`
	k.Range = true
	k.Schema = toml.AnyOf(toml.SchemaOf(positive.Form), toml.SchemaOf(ends.Form))
	k.Members = nil
	k.Read = func(r *toml.Reader, n *toml.Node) (random.Distribution, bool) {
		if n.Shape == toml.Table {
			return ends.Read(r, n)
		}
		if _, isText := n.Value.(string); !isText {
			return random.Distribution{}, r.Refuse(n, "%s", k.Want)
		}
		v, ok := positive.Read(r, n)
		return random.Constantly(int64(v)), ok
	}
	k.Write = func(d random.Distribution) string {
		if d.Min == d.Max {
			return positive.Write(vtime.Duration(d.Min))
		}
		return ends.Write(d)
	}
	return k
}

const exampleLine = `"raft.go:593"`

var linePattern = regexp.MustCompile(`^[^\s:]+:[1-9][0-9]*$`)

// sourceLine parses a source location such as "raft.go:593".
var sourceLine = toml.Optional(toml.ValueKind[string]{
	Form: toml.Form{
		Want: "a source location such as " + exampleLine, Example: exampleLine,
		Schema: toml.JSONSchema{"type": "string", "pattern": linePattern.String()},
	},
	Read: func(r *toml.Reader, n *toml.Node) (string, bool) {
		v, _ := n.Value.(string)
		return v, linePattern.MatchString(v) ||
			r.Refuse(n, "a source location such as %s", exampleLine)
	},
	Write: toml.Quote,
})

// fitStalls rejects thread stalls if the protocol has no preemption points.
func fitStalls(r *toml.Reader, root *toml.Node, p *guest.Protocol) {
	if p.CanFollow(record.Stall.String()) {
		return
	}
	why := fitterOf(p).unsupportedReason(record.Stall)
	if node := root.Child("guest").Child("stalls"); node != nil && node.Value != "off" {
		r.Reject(node, "%s", why)
	}
	if faults := root.Child("fault"); faults != nil {
		for _, f := range faults.Children {
			if f.StringAt("do") == record.Stall.String() {
				r.Reject(f.Child("do"), "%s", why)
			}
		}
	}
}
