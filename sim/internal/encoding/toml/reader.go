package toml

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/text"
)

// A Reader decodes a document according to a schema. It continues after an error in order to report
// all of them. An invalid value is left zero and is excluded from further checks, so that it causes
// only one error.
type Reader struct {
	Top []Member // keys allowed at the top level

	// Hint, if not nil, is called for an unknown key in a table with the given members. It returns
	// a suffix for the error message, such as ` (did you mean "a"?)`, or "" if it has no
	// suggestion.
	Hint func(key string, members []Member) string

	// Into is the value being decoded. A schema may consult it when the validity of a value depends
	// on values decoded earlier.
	Into any

	// SkipCrossChecks is true while values are validated individually, without consistency checks.
	// See [Reader.CheckOverridden].
	SkipCrossChecks bool

	Warnings     Warnings
	Errors       []Mistake
	hidden       []Mistake // errors found by CheckOverridden, before the assignments were applied
	syntaxErrors []Mistake // errors in the TOML syntax
	parsed       bool      // the parser reached the end of the file

	extended       map[string]string // the longest result of extend, by its argument
	hasTooMuchData bool              // see [Reader.LimitData]
}

// Open parses a file and returns its root table, or nil if the file is not UTF-8 text.
func (r *Reader) Open(name string, data []byte) *Node {
	root, errs, parsed := parseFile(&source{name: name, dir: filepath.Dir(name)}, data)
	for _, s := range errs {
		m := newMistake(s.at, s.message)
		m.replacement = s.replacement
		r.syntaxErrors = append(r.syntaxErrors, m)
	}
	r.parsed = parsed
	if root != nil {
		root.expandRanges(&Form{Members: r.Top})
	}
	return root
}

// CheckOverridden validates the values that the assignments will replace, by calling read on the
// original document. It skips consistency checks between keys, because an assignment could change
// their outcome. The exception is a table that an assignment replaces entirely: its keys are still
// checked against each other.
func (r *Reader) CheckOverridden(root *Node, set []Assignment, read func()) {
	if !r.parsed || !root.markReplaced(set) {
		return
	}
	r.SkipCrossChecks = true
	read()
	r.SkipCrossChecks = false
	r.hidden = r.Errors
	r.Errors = nil
}

// ShouldCrossCheck reports whether consistency checks should run on the table n, which is nil if
// the file omits the table.
func (r *Reader) ShouldCrossCheck(n *Node) bool {
	isOverridden := n != nil && n.replaced
	isDefault := n != nil && n.At.source == nil // defaults are always valid
	return !r.SkipCrossChecks || isOverridden || isDefault
}

// Assign applies the assignments to a document in order.
func (r *Reader) Assign(root *Node, set []Assignment) {
	if !r.parsed {
		return
	}
	for i, a := range set {
		r.assign(root, a, i+1)
	}
}

// Err returns an [*Error] that lists all errors, or nil if there are none.
func (r *Reader) Err() error {
	if mistakes := r.mergeErrors(); len(mistakes) > 0 {
		return newError(mistakes)
	}
	return nil
}

// Errorf reports an error at the given position.
func (r *Reader) Errorf(at Position, format string, args ...any) {
	r.Errors = append(r.Errors, newMistake(at, fmt.Sprintf(format, args...)))
}

// Warnf reports a problem that leaves the document valid.
func (r *Reader) Warnf(at Position, format string, args ...any) {
	r.Warnings = append(r.Warnings, newMistake(at, fmt.Sprintf(format, args...)))
}

// WarnProvisionally is like [Reader.Warnf] for a warning for which [IsProvisional] is true.
func (r *Reader) WarnProvisionally(at Position, format string, args ...any) {
	m := newMistake(at, fmt.Sprintf(format, args...))
	m.provisional = true
	r.Warnings = append(r.Warnings, m)
}

// ErrorWithDetails reports one error whose message may have several lines, such as the output of a
// compiler.
func (r *Reader) ErrorWithDetails(at Position, message string) {
	first, details, _ := strings.Cut(message, "\n")
	m := newMistake(at, first)
	m.details = details
	r.Errors = append(r.Errors, m)
}

// ErrorInFile reports an error in another file to which the document refers.
func (r *Reader) ErrorInFile(file string, line, column int, text string) {
	r.Errorf(Position{&source{name: file, order: otherFileOrder}, line, column}, "%s", text)
}

// Refuse reports that n is invalid. The format describes the expected value. Refuse always returns
// false, so a ValueKind's Read function can return its result.
func (r *Reader) Refuse(n *Node, format string, args ...any) bool {
	r.Errorf(n.ValueAt, "%s, want %s", Describe(n), fmt.Sprintf(format, args...))
	return false
}

// Reject reports an error in a value, with a reason that is a complete clause. Like
// [Reader.Refuse], it always returns false.
func (r *Reader) Reject(n *Node, format string, args ...any) bool {
	r.Errorf(n.ValueAt, "%s: %s", Describe(n), fmt.Sprintf(format, args...))
	return false
}

// Missing reports that the table n lacks a required key, and suggests a value for it.
func (r *Reader) Missing(n *Node, key, example string) {
	if !r.parsed && len(r.syntaxErrors) > 0 {
		return // the key may follow the syntax error
	}
	r.Errorf(n.ValueAt, "%s is missing the key %q; add it, for example %s = %s",
		cmp.Or(n.Label(), "the file"), key, key, example)
}

// A location is the position of an error.
type location struct {
	source       string
	line, column int
}

func locations(mistakes []Mistake) map[location]bool {
	all := map[location]bool{}
	for _, m := range mistakes {
		all[m.location()] = true
	}
	return all
}

func (m *Mistake) location() location { return location{m.Source, m.Line, m.Column} }

// mergeErrors combines syntax errors and schema errors. After a syntax error, the parser may guess
// the intended value; if the schema rejects that guess, only the schema's message is kept. If
// parsing stopped before the end of the file, all other schema errors are dropped, since they could
// be spurious.
func (r *Reader) mergeErrors() []Mistake {
	mistakes := r.Errors
	if !r.parsed {
		syntax := locations(r.syntaxErrors)
		mistakes = slices.DeleteFunc(mistakes, func(m Mistake) bool {
			return !syntax[m.location()]
		})
	}
	// Values that no assignment replaced were validated twice, once by CheckOverridden. Report each
	// of their errors only once.
	mistakes = appendAtNewLocations(mistakes, r.hidden)
	return appendAtNewLocations(mistakes, r.syntaxErrors)
}

// appendAtNewLocations appends errors to list, skipping those at a location that already has one.
func appendAtNewLocations(list, more []Mistake) []Mistake {
	seen := locations(list)
	for _, m := range more {
		if !seen[m.location()] {
			list = append(list, m)
		}
	}
	return list
}

// RejectUnknownKeys reports the keys of table n that are not in members. If several unknown keys
// are aliases of the same member, it reports only the first. For example, "from" and "to" are both
// aliases of "link".
func (r *Reader) RejectUnknownKeys(n *Node, members []Member) {
	var hints []string
	unknown := 0
	for _, c := range n.Children {
		if slices.ContainsFunc(members, func(m Member) bool { return m.Name == c.Key }) {
			continue
		}
		n.HasUnknownKeys = true
		unknown++
		if unknown > MaxErrors {
			r.Errorf(c.At, "unknown key %q", Truncate(c.Key)) // not shown, so skip the suggestion
			continue
		}
		hint := r.suggestKey(n, c.Key, members)
		isAlias := slices.ContainsFunc(members, func(m Member) bool { return hasAlias(&m, c.Key) })
		if isAlias && slices.Contains(hints, hint) {
			continue
		}
		hints = append(hints, hint)
		if hint == "" {
			hint = "; valid keys: " + strings.Join(namesOf(members), ", ")
		}
		r.Errorf(c.At, "unknown key %q%s", Truncate(c.Key), hint)
	}
}

func namesOf(members []Member) []string {
	var names []string
	for _, m := range members {
		names = append(names, m.Name)
	}
	return names
}

// suggestKey returns a suggestion for an unknown key. It prefers keys of the same table, and then
// tries other tables in case a header is missing or wrong.
func (r *Reader) suggestKey(table *Node, key string, members []Member) string {
	for _, m := range members {
		if hasAlias(&m, key) && (m.suits == nil || m.suits(table)) {
			return fmt.Sprintf(" (did you mean %q?)", m.Name)
		}
	}
	if r.Hint != nil {
		if text := r.Hint(key, members); text != "" {
			return text
		}
	}
	if text := text.DidYouMean(key, namesOf(members)); text != "" {
		return text
	}
	for _, is := range []func(m *Member) bool{
		func(m *Member) bool { return m.Name == key },
		func(m *Member) bool { return hasAlias(m, key) },
	} {
		if text := r.suggestOtherTable(is); text != "" {
			return text
		}
	}
	return ""
}

// hasAlias reports whether key is one of the aliases of m, ignoring case.
func hasAlias(m *Member, key string) bool {
	return slices.Contains(m.aliases, strings.ToLower(key))
}

// suggestOtherTable suggests the first top-level key or table member that satisfies the predicate.
func (r *Reader) suggestOtherTable(is func(m *Member) bool) string {
	for i := range r.Top {
		m := &r.Top[i]
		if is(m) && m.Form.Members == nil {
			return fmt.Sprintf(" (did you mean %q at the top of the file, before any table?)",
				m.Name)
		}
		if is(m) {
			return fmt.Sprintf(" (did you mean the table %s?)", TableHeader(m, m.Name))
		}
		for j := range m.Form.Members {
			inner := &m.Form.Members[j]
			switch {
			case !is(inner):
			case m.Form.isArray:
				return fmt.Sprintf(" (did you mean %q in %s?)", inner.Name, TableHeader(m, m.Name))
			default:
				return fmt.Sprintf(" (did you mean %q?)", m.Name+"."+inner.Name)
			}
		}
	}
	return ""
}

// TableHeader returns the header line for the table m, either [path] or [[path]]. The argument path
// is the table's dotted name.
func TableHeader(m *Member, path string) string {
	if m.Form.isArray {
		return "[[" + path + "]]"
	}
	return "[" + path + "]"
}
