package goserver

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/claims"
)

const choicesExample = "{snapshot_count = [10000, 50, 5]}"

var choiceName = regexp.MustCompile(`^[a-z]\w*$`)

// choicesKind is the kind of the table that lists the alternatives for each placeholder.
var choicesKind = toml.ValueKind[[]claims.Choice]{
	Form: toml.Form{Want: "a table of lists", Example: choicesExample},
	Read: func(r *toml.Reader, n *toml.Node) (all []claims.Choice, ok bool) {
		if n.Shape != toml.Table {
			return nil, r.Refuse(n, "a table of lists, such as %s", choicesExample)
		}
		for _, c := range n.Children {
			switch {
			case !choiceName.MatchString(c.Key):
				r.Errorf(c.At, "the name of a choice must begin with a lowercase letter, and "+
					"consist of letters, digits, and _")
			case simplePlaceholder.MatchString("{" + c.Key + "}"):
				r.Errorf(c.At, "{%s} is a built-in placeholder; choose another name", c.Key)
			default:
				all = append(all, readChoice(r, c))
			}
		}
		slices.SortFunc(all, func(a, b claims.Choice) int { return cmp.Compare(a.Name, b.Name) })
		return all, true
	},
}

func readChoice(r *toml.Reader, n *toml.Node) claims.Choice {
	c := claims.Choice{Name: n.Key}
	list := n
	if n.Shape == toml.Table && len(n.Children) == 1 && n.Child("per_server") != nil {
		c.IsPerServer = true
		list = n.Children[0]
	}
	if list.Shape == toml.Array && len(list.Children) > 0 {
		c.Alternatives = readAlternatives(r, list)
	} else if !rejectMisplaced(r, n) {
		r.Refuse(n, "a list of at least one alternative, such as [10000, 50, 5], or "+
			"{per_server = [...]}")
	}
	return c
}

var alternativeKind = textKind(`"10s", a number, or a boolean`, func(value string) (string, error) {
	return value, checkPlaceholders(value)
})

func readAlternatives(r *toml.Reader, list *toml.Node) (all []string) {
	for _, n := range list.Children {
		value := strings.ReplaceAll(n.Text, "_", "")
		_, isBoolean := n.Value.(bool)
		if _, isNumber := n.Number(); !isNumber && !isBoolean {
			value, _ = alternativeKind.Read(r, n)
		}
		all = append(all, value)
	}
	return all
}

// withoutChoices removes the choices of the file that contains n from a template.
func withoutChoices(template string, n *toml.Node) string {
	for n.Parent != nil {
		n = n.Parent
	}
	if table := n.Child("choices"); table != nil {
		for _, c := range table.Children {
			template = strings.ReplaceAll(template, "{"+c.Key+"}", " ")
		}
	}
	return template
}

// checkChoices rejects a choice that no placeholder uses, because the search would not vary it.
func (d *description) checkChoices(r *toml.Reader, root *toml.Node) {
	if len(r.Errors) > 0 {
		return // a template may be missing
	}
	templates := d.words()
	for _, s := range slices.Concat(d.env, d.files, d.headers) {
		templates = append(templates, s.Value)
	}
	for _, f := range d.files {
		templates = append(templates, f.Name)
	}
	all := strings.ReplaceAll(strings.Join(templates, " "), "${", "")
	for _, c := range d.Choices {
		n := root.Child("choices").Child(c.Name)
		if !strings.Contains(all, "{"+c.Name+"}") && !rejectMisplaced(r, n) {
			r.Errorf(n.At,
				"no placeholder uses the choice %s; put {%[1]s} into args, env, or files", c.Name)
		}
	}
}

// chosen returns what replaces each choice on a machine with a scenario's value, or else with its
// default.
func (d *description) chosen(values []guest.Setting, id raft.ServerID) *strings.Replacer {
	var pairs []string
	chosen := d.Chosen(values)
	for _, c := range d.Choices {
		variable := "${" + c.Name + "}" // the server's own, which stays
		value, isOwn := chosen[c.KeyFor(id)]
		if !isOwn {
			value = chosen[c.Name]
		}
		pairs = append(pairs, variable, variable, variable[1:], value)
	}
	return strings.NewReplacer(pairs...)
}
