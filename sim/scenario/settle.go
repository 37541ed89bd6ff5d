package scenario

import (
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
)

const autoWord = "auto"

// settle is how long the second phase lasts: as long as it may take, by itself.
var settle = func() toml.Kind[vtime.Duration] {
	span := positive
	span.Want += `, "auto"`
	spanOrOff := toml.OrOff(span, 0, isOff)
	k := spanOrOff
	k.Schema = toml.JSONSchema{
		"anyOf": []toml.JSONSchema{{"enum": []string{autoWord, "off"}}, positive.JSONSchema()},
	}
	k.Read = func(r *toml.Reader, n *toml.Node) (vtime.Duration, bool) {
		if n.Value == autoWord {
			return world.AutoSettle, true
		}
		return spanOrOff.Read(r, n)
	}
	k.Write = func(d vtime.Duration) string {
		if d == world.AutoSettle {
			return toml.Quote(autoWord)
		}
		return spanOrOff.Write(d)
	}
	return k
}()

// settleField adds comments to an explained scenario: the time that "auto" stands for, and why a
// run may fail to settle.
func settleField() toml.Field[Scenario] {
	f := toml.Key("settle", `"auto"`, "the time allowed after healing for the cluster to "+
		`converge and finish its requests. "auto" derives a bound from the timeouts and latencies`,
		settle,
		func(s *Scenario) *vtime.Duration { return &s.Cluster.Settle })
	write := f.Write
	f.Write = func(w *toml.Writer, n *toml.Node, s *Scenario) {
		if s.Cluster.Settle == world.AutoSettle {
			w.Aside = s.Cluster.SettleBound().String()
		}
		switch e := s.Cluster.Excuse(); {
		case s.Cluster.Settle == 0, e.Why == "":
		case e.Elections:
			w.Remark("elections are not required to succeed: " + e.Why)
		default:
			w.Remark("liveness is not required: " + e.Why)
		}
		write(w, n, s)
	}
	return f
}

// checkSettle notes a second phase in which a correct cluster may not settle. It depends on all
// that the scenario says of latencies and timeouts.
func checkSettle(r *toml.Reader, root *toml.Node) {
	c := &of(r).scenario.Cluster
	if core := root.Child("heal"); core != nil && c.Settle == 0 && c.Heal.Kind != world.HealAll {
		r.Reject(core, `heal has no effect with settle = "off", because nothing heals`)
	}
	said := root.Child("settle")
	if said == nil || len(r.Mistakes) > 0 || c.Settle <= 0 {
		return
	}
	if bound := c.SettleBound(); c.Settle < bound {
		r.Refuse(said, "at least %s, the time that a correct cluster may need with these "+
			"timeouts and latencies", bound)
	}
}

var healWords = []string{
	world.HealAll: "all", world.HealCore: "core", world.HealRandom: "random",
}

const healWant = `"all", "core", "random", or a majority such as ["n1", "n2", "n3"]`

// heal is a word, or the servers of the core by name.
var heal = toml.Kind[world.Heal]{
	Form: toml.Form{
		Want: healWant, Example: `"core"`,
		Schema: toml.JSONSchema{"anyOf": []toml.JSONSchema{
			{"enum": healWords[1:]}, serverGroup.JSONSchema(),
		}},
	},
	Read: func(r *toml.Reader, n *toml.Node) (world.Heal, bool) {
		if n.Shape != toml.Array {
			name, _ := n.Value.(string)
			if which := slices.Index(healWords, name); which > 0 {
				return world.Heal{Kind: world.HealKind(which)}, true
			}
			return world.Heal{}, r.Refuse(n, "%s%s", healWant, text.DidYouMean(name, healWords[1:]))
		}
		core, ok := serverGroup.Read(r, n)
		if majority := (servers(r)-of(r).joiners)/2 + 1; ok && !r.Apart && core.Len() < majority {
			return world.Heal{}, r.Refuse(n, "a majority (at least %d servers)", majority)
		}
		return world.Heal{Kind: world.HealNamed, Core: core}, ok
	},
	Write: func(h world.Heal) string {
		if h.Kind == world.HealNamed {
			return groupText(h.Core)
		}
		return toml.Quote(healWords[max(h.Kind, world.HealAll)])
	},
}
