package scenario

import (
	"strings"

	"raftkv/sim/internal/encoding/toml"
)

// Study is the plan in a file for a study of its scenario. It is no part of the scenario: no run
// depends on it.
type Study struct {
	Vary []Axis
	By   string // the measure by which settings are compared; "" for the usual one
}

// Axis is a key of a scenario, and values to try for it, as assignments have them.
type Axis struct {
	Key    string   `json:"key"`
	Values []string `json:"values"`
}

// String returns the axis as -vary has it.
func (a Axis) String() string { return a.Key + "=" + strings.Join(a.Values, ",") }

var studyFields = []toml.Field[Study]{
	toml.Key("vary", "", "a list of values for each key to vary; all combinations are run",
		axes, func(s *Study) *[]Axis { return &s.Vary }),
	toml.Key("by", "",
		"the metric to optimize, optionally followed by a tie-breaker; see sim help study",
		toml.Text,
		func(s *Study) *string { return &s.By }),
}

// studyField is [study]. Of the scenario it says nothing, so it is written only with its origins.
func studyField() toml.Field[Scenario] {
	f := toml.Field[Scenario]{Member: toml.Member{
		Name: "study", About: "the settings that sim study compares; other commands ignore this " +
			"table",
		Form: toml.FormOf(studyFields),
	}}
	read := func(r *toml.Reader, n *toml.Node) (s Study) {
		if n != nil && (n.Shape == toml.Table || r.Refuse(n, "a table, [study]")) {
			toml.ReadTable(r, studyFields, n, &s)
		}
		return s
	}
	f.Read = func(r *toml.Reader, n *toml.Node, _ *Scenario) { of(r).study = read(r, n) }
	f.Write = func(w *toml.Writer, n *toml.Node, _ *Scenario) {
		if n != nil {
			s := read(new(toml.Reader), n)
			w.Header("[study]")
			toml.WriteTable(w, studyFields, n, &s)
		}
	}
	return f
}

const axesWant = `a table of keys and lists of values, such as {"raft.heartbeat" = ["50ms", ` +
	`"100ms"]}`

// axes is {"raft.heartbeat" = ["50ms", "100ms"], num_nodes = [3, 5]}.
var axes = toml.Kind[[]Axis]{
	Form: toml.Form{Want: axesWant, Example: `{num_nodes = [3, 5]}`,
		Schema: toml.JSONSchema{"type": "object"}},
	Read: func(r *toml.Reader, n *toml.Node) ([]Axis, bool) {
		if n.Shape != toml.Table {
			return nil, r.Refuse(n, "%s", axesWant)
		}
		return axesIn(r, n, "")
	},
	Write: func(all []Axis) string {
		if len(all) == 0 {
			return ""
		}
		return "{" + joined(all, func(a Axis) string {
			return toml.Quote(a.Key) + " = [" + joined(a.Values, toml.Literal) + "]"
		}) + "}"
	},
}

// axesIn reads the keys of a table. Without quotes raft.heartbeat is a key in a table.
func axesIn(r *toml.Reader, n *toml.Node, path string) (all []Axis, ok bool) {
	ok = true
	for _, c := range n.Children {
		switch {
		case c.Shape == toml.Table:
			inner, fine := axesIn(r, c, path+c.Key+".")
			all, ok = append(all, inner...), ok && fine
		case c.Shape != toml.Array || len(c.Children) == 0 || c.Text == "":
			ok = r.Refuse(c, "a list of values, such as [3, 5]")
		default:
			a := Axis{Key: path + c.Key}
			for _, value := range c.Children {
				a.Values = append(a.Values, value.Assigned())
			}
			all = append(all, a)
		}
	}
	return all, ok
}
