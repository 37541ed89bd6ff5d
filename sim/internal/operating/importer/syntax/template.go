package syntax

import (
	"regexp"
	"strings"
)

// Placeholder replaces a template expression in a value.
const Placeholder = "{{...}}"

// mask stands for an expression while a template is parsed. A number is valid in every format,
// both inside and outside quotes.
const mask = "7090807060504"

var (
	// These patterns cover Jinja, Go templates, ERB, and Terraform.
	blockDirective = regexp.MustCompile(`(?m)^[^#\n]*(\{%|<%[^=]|%\{[~ ]*(if|for) )|` +
		`^[ \t]*\{\{-?\s*(if|range|with|define)\b`)
	directive = regexp.MustCompile(`(?s)\{\{.*?\}\}|\{%.*?%\}|\{# .*?#\}|<%.*?%>|%\{.*?\}`)
	opening   = regexp.MustCompile(`^(\{\{|\{%|<%|%\{)[-~+\s]*(if|for|range|with|define|block|` +
		`unless|case|macro)\b|^<%.*\bdo\b`)
	closing    = regexp.MustCompile(`^(\{\{|\{%|<%|%\{)[-~+\s]*end(if|for|block|macro|with)?\b`)
	variable   = regexp.MustCompile(`\$\{[^}\n]*\}|\$\([^)\n]*\)|\$[A-Za-z_]\w*`)
	expression = regexp.MustCompile(`\{\{|<%|\$[{(A-Za-z_]`)
	onlyMasks  = regexp.MustCompile(`(?m)^([ \t]*` + mask + `)+[ \t]*$`)
)

// marker matches a script's argument, and text that a person or sed replaces, such as <NAME>.
var marker = regexp.MustCompile(
	`\$[0-9@*]|<[A-Za-z_][\w -]*>|(##|__|@|%)[A-Z][A-Z0-9_]*(##|__|@|%)`)

// IsUnresolved reports whether a value contains a variable, a template expression, or a marker.
func IsUnresolved(value string) bool {
	return expression.MatchString(value) || strings.Contains(value, "`") ||
		marker.MatchString(value)
}

// inlineChoice matches a value that a Jinja conditional selects within one line.
var inlineChoice = regexp.MustCompile(
	`(?m)^([ \t]*"?[\w.-]+"?[ \t]*[=:][ \t]*)\{%-?\s*if\b.*\{%-?\s*endif\s*-?%\}`)

// maskTemplate replaces expressions by mask and removes directives, keeping line numbers. It also
// returns the lines that a conditional or loop controls.
func maskTemplate(src string) (string, map[int]bool) {
	src = inlineChoice.ReplaceAllString(src, "${1}"+Placeholder)
	var b strings.Builder
	conditional := map[int]bool{}
	lines := lineCounter{src: src}
	depth := 0
	end := 0
	for _, at := range directive.FindAllStringIndex(src, -1) {
		s := src[at[0]:at[1]]
		first := lines.at(end)
		last := lines.at(at[0])
		for line := first; depth > 0 && line <= last; line++ {
			conditional[line] = true
		}

		b.WriteString(src[end:at[0]])
		switch {
		case opening.MatchString(s):
			depth++
		case closing.MatchString(s):
			depth = max(0, depth-1)
		case strings.HasPrefix(s, "{{"), strings.HasPrefix(s, "<%="):
			b.WriteString(mask)
		}
		b.WriteString(strings.Repeat("\n", strings.Count(s, "\n")))
		end = at[1]
	}

	masked := b.String() + src[end:]
	if format := sniff(masked); format == HCL || format == JSON || format == TOML {
		masked = variable.ReplaceAllString(masked, mask)
	}
	return onlyMasks.ReplaceAllString(masked, ""), conditional
}

// unmask replaces each mask in f by [Placeholder].
func (f *File) unmask() {
	var visit func(n *Node)
	visit = func(n *Node) {
		n.Value = strings.ReplaceAll(n.Value, mask, Placeholder)
		for _, child := range n.Children {
			visit(child)
		}
	}
	for _, root := range f.Documents {
		visit(root)
	}
	for i := range f.Commands {
		c := &f.Commands[i]
		c.Input.Text = strings.ReplaceAll(c.Input.Text, mask, Placeholder)
		for j := range c.Words {
			c.Words[j].Text = strings.ReplaceAll(c.Words[j].Text, mask, Placeholder)
		}
	}
}
