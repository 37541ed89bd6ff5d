package edn

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// depthMax is the maximum nesting depth.
const depthMax = 100

// A reader holds the state of the parser.
type reader struct {
	text   string // unread input
	line   int
	inJSON bool // expect a colon after each map key
}

// An Error describes malformed input.
type Error struct {
	Line    int
	Problem Problem
	text    string
}

// Error returns the line number and a description of the problem.
func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.text) }

// A Problem classifies an [Error].
type Problem uint8

const (
	Unterminated Problem = iota + 1 // a closing bracket or quote is missing
	TrailingText                    // text follows the outermost closing bracket
	TooDeep                         // brackets are nested too deeply
	MissingValue                    // a key, tag, or other prefix is not followed by a value
	DuplicateKey                    // a map has the same key twice
)

// errorf returns an [*Error] at the current line.
func (r *reader) errorf(p Problem, format string, args ...any) error {
	return &Error{Line: r.line, Problem: p, text: fmt.Sprintf(format, args...)}
}

// skip consumes the given number of bytes and returns them.
func (r *reader) skip(bytes int) string {
	skipped := r.text[:bytes]
	r.line += strings.Count(skipped, "\n")
	r.text = r.text[bytes:]
	return skipped
}

// whitespace lists the characters that separate values. In EDN, these include the comma.
const whitespace = " \t\r\n\f\v,"

// skipBlanks consumes white space and comments.
func (r *reader) skipBlanks() {
	for {
		r.skip(len(r.text) - len(strings.TrimLeft(r.text, whitespace)))
		if !strings.HasPrefix(r.text, ";") {
			return
		}
		end := strings.IndexByte(r.text, '\n')
		if end < 0 {
			end = len(r.text)
		}
		r.skip(end)
	}
}

// enter consumes the opening bracket of a top-level vector or list and returns the matching closing
// bracket. It returns "" if the input starts with anything else.
func (r *reader) enter() (end string) {
	r.skipBlanks()
	switch {
	case strings.HasPrefix(r.text, "["):
		end = "]"
	case strings.HasPrefix(r.text, "("):
		end = ")"
	}
	r.skip(len(end))
	return end
}

// leave consumes the closing bracket that enter returned and checks that no input follows.
func (r *reader) leave(end string) error {
	if !strings.HasPrefix(r.text, end) {
		return r.errorf(Unterminated, "unexpected end of file: missing %s", end)
	}
	r.skip(len(end))
	r.skipBlanks()
	if r.text != "" {
		return r.errorf(TrailingText, "unexpected %.1q after the last value", r.text)
	}
	return nil
}

// next parses a value at the given nesting depth. It returns the zero Value at a closing bracket or
// at the end of the input.
func (r *reader) next(depth int) (v Value, err error) {
	if depth > depthMax {
		return v, r.errorf(TooDeep, "brackets are nested more than %d levels deep", depthMax)
	}

	r.skipBlanks()
	line := r.line
	switch {
	case r.text == "" || strings.IndexByte(")]}", r.text[0]) >= 0:
		return v, nil
	case r.text[0] == '"':
		v, err = r.readString()
	case r.text[0] == '(':
		v, err = r.items(Sequence, "(", ")", depth)
	case r.text[0] == '[':
		v, err = r.items(Sequence, "[", "]", depth)
	case r.text[0] == '{':
		v, err = r.items(Map, "{", "}", depth)
	case r.text[0] == '#':
		v, err = r.dispatch(depth)
	case r.text[0] == '^': // metadata, which is discarded
		r.skip(1)
		if _, err = r.required(depth); err == nil {
			v, err = r.required(depth)
		}
	default:
		v = r.word()
	}

	if err == nil && v.Kind != 0 && v.Line == 0 {
		v.Line = line
	}
	return v, err
}

// required is like next but returns an error if there is no value.
func (r *reader) required(depth int) (Value, error) {
	v, err := r.next(depth + 1)
	if err == nil && v.Kind == 0 {
		err = r.errorf(MissingValue, "missing value")
	}
	return v, err
}

// items parses a collection delimited by open and end.
func (r *reader) items(kind ValueKind, open, end string, depth int) (Value, error) {
	v := Value{Kind: kind}
	r.skip(len(open))
	for {
		item, err := r.next(depth + 1)
		if err != nil {
			return v, err
		}
		if item.Kind == 0 {
			break
		}
		if kind == Map && len(v.Items)%2 == 0 {
			if v.hasName(&item) {
				return v, r.errorf(DuplicateKey, "duplicate key %.60q", item.Text)
			}
			r.skipColon()
		}
		v.Items = append(v.Items, item)
	}

	if !strings.HasPrefix(r.text, end) {
		return v, r.errorf(Unterminated, "missing %s", end)
	}
	if kind == Map && len(v.Items)%2 != 0 {
		return v, r.errorf(MissingValue, "map key has no value")
	}
	r.skip(len(end))
	return v, nil
}

// skipColon consumes the colon after a JSON key.
func (r *reader) skipColon() {
	r.skipBlanks()
	if r.inJSON && strings.HasPrefix(r.text, ":") {
		r.skip(1)
	}
}

// dispatch parses a form that starts with #.
func (r *reader) dispatch(depth int) (Value, error) {
	switch {
	case strings.HasPrefix(r.text, "#{"):
		return r.items(Set, "#{", "}", depth)
	case strings.HasPrefix(r.text, "#_"): // discard the next value
		r.skip(2)
		if _, err := r.required(depth); err != nil {
			return Value{}, err
		}
		return r.next(depth + 1)
	case strings.HasPrefix(r.text, `#"`): // a regular expression
		r.skip(1)
		return r.readString()
	case strings.HasPrefix(r.text, "##"): // ##Inf
		r.skip(2)
		return r.word(), nil
	case strings.HasPrefix(r.text, "#<"): // an unreadable object, from older Clojure versions
		end := strings.IndexByte(r.text, '>')
		if end < 0 {
			return Value{}, r.errorf(Unterminated, "missing >")
		}
		return Value{Kind: Word, Text: r.skip(end + 1)}, nil
	}
	r.skip(1)
	r.word() // the tag
	return r.required(depth)
}

// word parses a keyword, number, character, symbol, nil, true, or false.
func (r *reader) word() Value {
	begun := 0
	if strings.HasPrefix(r.text, `\`) && len(r.text) > 1 { // a character, possibly a bracket
		_, size := utf8.DecodeRuneInString(r.text[1:])
		begun = 1 + size
	}
	end := strings.IndexAny(r.text[begun:], whitespace+`;"()[]{}`)
	if end < 0 {
		end = len(r.text) - begun
	}
	word := r.skip(begun + end)
	name, isKeyword := strings.CutPrefix(word, ":")
	switch {
	case word == "nil", r.inJSON && word == "null":
		return Value{Kind: Nil}
	case isKeyword:
		return Value{Kind: Keyword, Text: name}
	}
	return Value{Kind: Word, Text: canonicalNumber(word)}
}

// unescape returns the character that a backslash followed by c denotes.
func unescape(c string) string {
	if at := strings.Index("ntrbf", c); at >= 0 {
		return "\n\t\r\b\f"[at : at+1]
	}
	return c
}

// mapOnNewLine matches a line that begins a map or a record.
var mapOnNewLine = regexp.MustCompile(`\n\s*(#[\w.]+)?\{:`)

// hidesOperation reports whether the source of a string runs from one operation of a history into
// another. It then lacks its closing quote, and has ended at the next opening one.
func hidesOperation(source string) bool {
	at := mapOnNewLine.FindStringIndex(source)
	if at == nil {
		return false
	}
	maps := source[at[0]:]
	endsInMap := strings.Count(maps, "{") > strings.Count(maps, "}")
	return endsInMap || (strings.Contains(source, ":process") && strings.Contains(source, ":type"))
}

func (r *reader) readString() (Value, error) {
	v := Value{Kind: String}
	start := *r
	r.skip(1)
	var b strings.Builder
	for {
		end := strings.IndexAny(r.text, `"\`)
		if end < 0 || (end+1 == len(r.text) && r.text[end] == '\\') {
			return v, r.errorf(Unterminated, "unterminated string")
		}
		part := r.skip(end)
		if r.skip(1) == `"` {
			if hidesOperation(start.text[:len(start.text)-len(r.text)]) {
				return v, start.errorf(Unterminated, "unterminated string")
			}
			v.Text = part
			if b.Len() > 0 {
				v.Text = b.String() + part
			}
			return v, nil
		}

		b.WriteString(part)
		if c, size := r.parseUnicodeEscape(r.text); size > 0 {
			r.skip(size)
			b.Write(c)
			continue
		}
		_, size := utf8.DecodeRuneInString(r.text)
		b.WriteString(unescape(r.skip(size)))
	}
}

// parseUnicodeEscape decodes an escape such as u0041, without its backslash, at the start of text.
// It returns the UTF-8 encoding and the number of bytes consumed, which is 0 if there is no escape.
// A surrogate pair yields one character. A lone surrogate is encoded as in WTF-8, so it differs
// from every valid character. In JSON, udc80 to udcff stand for single bytes, as in traces.
func (r *reader) parseUnicodeEscape(text string) (c []byte, size int) {
	first, isUnit := parseCodeUnit(text)
	if !isUnit {
		return nil, 0
	}
	const one, two = len("u0000"), len(`u0000\u0000`)
	if rest, more := strings.CutPrefix(text[one:], `\`); more && utf16.IsSurrogate(first) {
		second, _ := parseCodeUnit(rest)
		if whole := utf16.DecodeRune(first, second); whole != utf8.RuneError {
			return utf8.AppendRune(nil, whole), two
		}
	}
	if r.inJSON && first >= 0xdc80 && first <= 0xdcff {
		return []byte{byte(first)}, one
	}
	if utf16.IsSurrogate(first) {
		const next, low = 0x80, 0x3f
		c = []byte{0xe0 | byte(first>>12), next | byte(first>>6&low), next | byte(first&low)}
		return c, one
	}
	return utf8.AppendRune(nil, first), one
}

// parseCodeUnit decodes the UTF-16 code unit in an escape such as u0041 at the start of text.
func parseCodeUnit(text string) (unit rune, found bool) {
	if len(text) < len("u0000") || text[0] != 'u' {
		return 0, false
	}
	n, err := strconv.ParseUint(text[1:len("u0000")], 16, 16)
	return rune(n), err == nil
}
