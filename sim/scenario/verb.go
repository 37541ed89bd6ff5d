package scenario

import (
	"cmp"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

const (
	exampleNode   = `"n1"`
	exampleLink   = `{between = ["n1", "n2"]}`
	exampleGroups = `[["n1", "n2"], ["n3"]]`
)

func verbNames() []string { return names(faultverb.Rows()) }

// exampleOf returns an example value for a target key or a parameter of a fault.
func exampleOf(key string) string {
	switch key {
	case "by":
		return `"100ms"`
	case "for":
		return `"1s"`
	case "call":
		return `"snapshot"`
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

// suggestVerb returns a "did you mean" suffix for the verb that name resembles, or "".
func suggestVerb(name string) string {
	for _, v := range faultverb.Rows() {
		if slices.Contains(v.Synonyms, strings.ToLower(name)) {
			name = v.String()
		}
	}
	return text.DidYouMean(name, verbNames())
}

// verbs parses the "do" key of a fault.
var verbs = toml.ValueKind[record.Verb]{
	Form: toml.Form{
		Want: text.JoinOr(toml.Quoted(verbNames())), Example: `"crash"`,
		Schema: toml.JSONSchema{"enum": verbNames()},
	},
	Read: func(r *toml.Reader, n *toml.Node) (record.Verb, bool) {
		name, _ := n.Value.(string)
		v, known := faultverb.Named(name)
		if !known { // the list is long, so a suggestion replaces it
			r.Errorf(n.ValueAt, "%s%s", toml.Describe(n), cmp.Or(suggestVerb(name),
				", want "+text.JoinOr(toml.Quoted(verbNames()))))
			return 0, false
		}
		return record.Verb(v.Number), true
	},
	Write: func(v record.Verb) string { return toml.Quote(v.String()) },
}
