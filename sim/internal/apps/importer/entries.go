package importer

import (
	"cmp"
	"regexp"
	"strings"
)

// place is where a program has a setting from. Later ones count more.
type place uint8

const (
	inFile place = iota + 1
	inEnvironment
	inArguments
)

// entry is a setting as it stands in a file.
type entry struct {
	place      place
	key, value string
	line       int
	file       int  // of which of several
	server     int  // of which, from 1, if the files tell servers apart; 0 for all
	first      bool // of an object, or of an item in a list
	apart      bool // an argument without =, of which a switch takes no value
}

// A setting looks alike in YAML, JSON, HCL, TOML, properties, units of systemd and the lines of a
// shell: a name, a mark or a gap, and a value. What is around it does not matter.
const (
	begins = `(?:^|[\s"'\[{(,])`
	quoted = `"(?:[^"\\\n]|\\.)*"`
	given  = `(?:"([^"\n]*)"|'([^'\n]*)'|((?:\$?\{\{?[^}\n]*\}+|,?[^\s"',;\[\]{}-]|-)+))?`
	// --name=n1, --name n1, and "--name", "n1" in a list.
	argument = begins + `(?:--?|–|—)([a-zA-Z][\w.-]*)` +
		`(?:=|["']?,\s*|[ \t]*\\\r?\n\s*|["']?\s*\n\s*-[ ]+|[ \t]+|["']|\r?$)` + given
	// name = n1, name: n1, "name":"n1", NAME=n1, and in YAML the value below its key.
	named = begins + `([a-zA-Z_][\w.-]*)(?:["']?[ \t]*=|["'][ \t]*:|[ \t]*:(?:[ \t]|\r?$))[ \t]*` +
		`(?:>-?\r?\n\s*)?` + given
)

var (
	setting  = regexp.MustCompile(`(?m)(?:` + argument + `|` + named + `)`)
	variable = regexp.MustCompile(`^[A-Z][A-Z0-9]*_[A-Z0-9_]+$`)
	comment  = regexp.MustCompile(`(?m)` + quoted +
		`|(?:^|[ \t])(?:#|//).*$|^[ \t]*[!;].*$|/\*(?s:.*?)\*/`)
	opening = regexp.MustCompile(`(?:\{|(?:^|\n)[ \t]*-)\s*["']?$`)
	// A list of addresses that goes on in the next line.
	broken = regexp.MustCompile(`,[ \t]*\\?\r?\n[ \t]*([\w.-]+[=@])`)
)

// withoutComments returns a text with as many lines.
func withoutComments(text string) string {
	return comment.ReplaceAllStringFunc(text, func(s string) string {
		if s[0] == '"' {
			return s
		}
		return strings.Repeat("\n", strings.Count(s, "\n"))
	})
}

var braces = regexp.MustCompile(quoted + `|[{}\n]`)

// unclosed returns the line of the first brace that nothing closes, 0 if there is none.
func unclosed(text string) int {
	line, open := 1, []int{}
	for _, s := range braces.FindAllString(text, -1) {
		switch {
		case s == "\n":
			line++
		case s == "{":
			open = append(open, line)
		case s == "}" && len(open) > 0:
			open = open[:len(open)-1]
		}
	}
	return append(open, 0)[0]
}

var tight = regexp.MustCompile(`\$\{[^}\n]*\}|[{,]\s*[a-zA-Z_]\w*:/?|[{}]`)

// spaced puts blanks around the keys of objects, as in {a:1,b:2}. Outside of braces that is a list
// of hosts with their ports.
func spaced(text string) string {
	depth := 0
	return tight.ReplaceAllStringFunc(text, func(s string) string {
		depth += strings.Count(s, "{") - strings.Count(s, "}")
		if depth > 0 && strings.HasSuffix(s, ":") {
			return s[:1] + " " + s[1:] + " "
		}
		return s
	})
}

// within stands for the end of a line within a value.
const within = "\x00"

// entriesOf returns all settings in a text, whatever its notation, also those within values: a unit
// has variables and a command there.
func entriesOf(text string) (all []entry) {
	text = strings.ReplaceAll(text, `\"`, "'") // a string within one
	text = broken.ReplaceAllString(spaced(text), ","+within+"$1")
	line, name := 1, "" // Kubernetes has {name: ETCD_NAME, value: n1}
	for {
		m := setting.FindStringSubmatchIndex(text)
		if m == nil {
			return all
		}
		e, end := entry{place: inFile}, m[1]
		for i := 2; i < len(m); i += 2 {
			switch part := text[max(0, m[i]):max(0, m[i+1])]; {
			case m[i] < 0:
			case e.key == "":
				e.key, e.line = part, line+lines(text[:m[i]])
				e.first = opening.MatchString(text[:m[i]])
			default:
				e.value, end = strings.ReplaceAll(part, within, ""), m[i]
			}
		}
		e.apart = m[2] >= 0 && !strings.HasPrefix(text[m[3]:], "=")
		line, text = line+lines(text[:end]), text[end:]
		switch {
		case m[2] >= 0:
			e.place = inArguments
			if e.value == "" || e.value[0] == '-' || strings.HasSuffix(e.value, ":") {
				e.value = "true"
			}
		case e.key == "name":
			name = e.value
		case e.key == "value" && name != "":
			e.key, name = name, ""
		}
		if variable.MatchString(e.key) {
			e.place = inEnvironment
		}
		all = append(all, e)
	}
}

var reference = regexp.MustCompile(`\$(?:(\w+)|[{(](\w+)(?::?-([^})]*))?[})])`)

// expand puts the values of variables in, or their defaults. A setting that is nothing but a
// variable stands where that is set.
func expand(all []entry) {
	const longest = 1 << 13
	known := map[string]*entry{}
	for i := range all {
		known[all[i].key] = &all[i]
	}
	for range 2 { // some are made of others
		for i := range all {
			e, from := &all[i], &all[i]
			value := reference.ReplaceAllStringFunc(e.value, func(s string) string {
				m := reference.FindStringSubmatch(s)
				set := known[m[1]+m[2]]
				if set == nil || set.value == "" {
					return cmp.Or(m[3], s)
				}
				if s == e.value {
					from = set
				}
				return set.value
			})
			if len(value) < longest {
				e.value, e.line, e.file = value, from.line, from.file
			}
		}
	}
}

// lines counts how many lines end in a part of a text.
func lines(part string) int { return strings.Count(part, "\n") + strings.Count(part, within) }
