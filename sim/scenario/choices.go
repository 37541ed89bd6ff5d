package scenario

import (
	"slices"

	"raftkv/sim/guest"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/wholeserver/claims"
)

// choicesField returns the table [choices]. It has a line for each value, so that shrinking and the
// analysis of a cause can remove them one by one.
func choicesField() toml.Field[Scenario] {
	f := toml.Key("choices", "", "the values of the placeholders that the table choices of a "+
		"whole server's description lists; each defaults to its first alternative", settings,
		func(s *Scenario) *[]guest.Setting { return &s.Cluster.Server.Choices })
	f.Write = func(w *toml.Writer, n *toml.Node, s *Scenario) {
		w.Header("[choices]")
		for _, c := range s.Cluster.Server.Choices {
			w.Line(c.Name, toml.Quote(c.Value), n.Child(c.Name))
		}
	}
	return f
}

// checkChoices rejects an assignment to a choice that the protocol lacks. A file gets only a
// warning, because it may have been saved before the description changed.
func checkChoices(r *toml.Reader, root *toml.Node, p *guest.Protocol) {
	table := root.Child("choices")
	if table == nil || table.Shape != toml.Table {
		return
	}
	const format = "the protocol has no choice named %q%s"
	names := claims.Of(p).ChoiceNames()
	for _, n := range table.Children {
		switch suggestion := text.DidYouMean(n.Key, names); {
		case slices.Contains(names, n.Key):
		case n.At.InFile():
			r.Warnf(n.At, format, n.Key, suggestion)
		default:
			r.Errorf(n.At, format, n.Key, suggestion)
		}
	}
}
