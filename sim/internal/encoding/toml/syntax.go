package toml

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pelletier/go-toml/v2/unstable"
)

// slip is a syntax error.
type slip struct {
	at          Place
	text        string
	replacement string // the value that text suggests, if any
}

const byteOrderMark = "\ufeff"

// parseFile returns the table that a file is, and where it is no TOML. It goes on after a slip that
// leaves no doubt, such as a value without its quotes: that is taken for what was meant. After any
// other it ends: the file is not whole.
func parseFile(from *source, data []byte) (root *Node, slips []slip, whole bool) {
	if offset, text := notText(data); text != "" {
		lines := bytes.Split(data[:offset], []byte("\n"))
		at := Place{from, len(lines), len(lines[len(lines)-1]) + 1}
		return nil, []slip{{at: at, text: text}}, false
	}
	data = bytes.TrimPrefix(data, []byte(byteOrderMark))
	d := document{source: from, text: bytes.Clone(data), shown: string(data)}
	for i, c := range data {
		if c == '\n' {
			d.lineEnds = append(d.lineEnds, i)
		}
	}
	d.root = &Node{Shape: Table, At: d.place(0), ValueAt: d.place(0)}
	d.current = d.root
	whole = d.read()
	return d.root, d.slips, whole
}

// parseDocument returns the table that a valid TOML document is.
func parseDocument(from *source, data []byte) (*Node, error) {
	root, slips, _ := parseFile(from, data)
	if len(slips) > 0 {
		return nil, errors.New(slips[0].text)
	}
	return root, nil
}

// notText reports where a file is not text in UTF-8, if anywhere.
func notText(data []byte) (offset int, text string) {
	if bytes.HasPrefix(data, []byte{0xff, 0xfe}) || bytes.HasPrefix(data, []byte{0xfe, 0xff}) {
		return 0, "the file is encoded as UTF-16; save it as UTF-8"
	}
	for offset < len(data) {
		c, size := utf8.DecodeRune(data[offset:])
		if c == utf8.RuneError && size == 1 {
			return offset, fmt.Sprintf("invalid UTF-8 byte %#x; save the file as UTF-8",
				data[offset])
		}
		offset += size
	}
	return 0, ""
}

// read reads all expressions, and reports whether it came to the end.
func (d *document) read() bool {
	for next := 0; len(d.slips) < MaxMistakes; {
		d.begin = next
		d.parser.Reset(d.text[next:])
		for ok := false; d.parser.NextExpression(); {
			next, ok = d.expression(d.parser.Expression())
			if !ok || len(d.slips) >= MaxMistakes {
				return false
			}
		}
		var wrong *unstable.ParserError
		if !errors.As(d.parser.Error(), &wrong) {
			return true
		}
		if !d.mend(wrong.Message, d.offset(d.parser.Range(wrong.Highlight))) {
			return false
		}
	}
	return false
}

func (d *document) note(offset int, text string) {
	d.slips = append(d.slips, slip{at: d.place(offset), text: text})
}

// mend notes the mistake at an offset, and corrects it in the text. It returns false if the
// correction is not clear.
func (d *document) mend(message string, offset int) bool {
	rest := d.text[offset:]
	ofKey := strings.Contains(message, "start of key")
	switch {
	case strings.Contains(message, "'=' after key") && rest[0] == ':':
		d.note(offset, `unexpected ":" after the key; TOML uses key = value`)
		d.text[offset] = '='
		return true
	case ofKey && (bytes.HasPrefix(rest, []byte("//")) || rest[0] == ';'):
		d.note(offset, fmt.Sprintf("unexpected %q; TOML comments start with #", rest[:1]))
		d.text[offset] = '#'
		return true
	}
	if text := d.explain(message, offset); text != "" {
		d.note(offset, text)
		return false
	}
	from, to := d.wordAt(offset)
	if _, again := d.meant[from]; again || from == to || noWord.MatchString(message) {
		if c, _ := utf8.DecodeRune(rest); c >= utf8.RuneSelf {
			message = fmt.Sprintf("unexpected character %#U",
				c) // the parser names but its first byte
		}
		d.note(offset, message)
		return false
	}
	value, replacement, text := meantBy(string(d.text[from:to]))
	d.slips = append(d.slips, slip{d.place(from), text, replacement})
	if d.meant == nil {
		d.meant = map[int]any{}
	}
	d.meant[from] = value
	copy(d.text[from:to], bytes.Repeat([]byte("1"), to-from))
	return true
}

// noWord matches the parser's messages for mistakes other than a value without quotes.
var noWord = regexp.MustCompile(`strings? (cannot|not)|escape|quotes at|(after|of|expected) key\b` +
	`|incomplete|table name|nested`)

// others are the beginnings of lines in other formats.
var others = []struct{ beginning, sentence string }{
	{"```", "unexpected Markdown code fence; remove this line"},
	{"<<<<<<<", "unexpected merge conflict marker; resolve the conflict"},
	{"{", "the file looks like JSON; use TOML, with one key = value per line and no outer braces"},
}

// header is a line that begins a table.
var header = regexp.MustCompile(`^[ \t]*(\[\w[\w.]*\w\]|\[\[\w[\w.]*\w\]\])\s*$`)

// explain describes a mistake if the parser's message does not help; else it returns "".
func (d *document) explain(message string, offset int) string {
	rest := d.text[offset:]
	c, _ := utf8.DecodeRune(rest)
	switch {
	case c >= utf8.RuneSelf && (unicode.IsSpace(c) || !unicode.IsPrint(c)):
		return fmt.Sprintf("invisible character %U; remove it", c)
	case strings.Contains(message, "have new lines"), strings.Contains(message, "unterminated"):
		return "unterminated string; add the closing quote"
	case strings.Contains(message, "end of input"),
		strings.Contains(message, "start of value") && strings.ContainsRune("\r\n#", c):
		return "missing value; write key = value"
	case header.Match(d.line(offset)):
		return "unexpected table header; an array or inline table above it is not closed"
	case !strings.Contains(message, "start of key"):
		return ""
	}
	for _, o := range others {
		if bytes.HasPrefix(rest, []byte(o.beginning)) {
			return o.sentence
		}
	}
	return ""
}

// line returns the line that an offset is in.
func (d *document) line(offset int) []byte {
	return d.text[bytes.LastIndexByte(d.text[:offset], '\n')+1 : d.lineEnd(offset)]
}

// bareValue is a value without quotes, alone or in an array or a table; decimalComma is a number as
// many languages write it.
var (
	bareValue = regexp.MustCompile(
		`(?:^|[=,\[{])[ \t]*([^\s"'=,\[\]{}#](?:[^"=,\[\]{}#\r]*[^\s"=,\[\]{}#])?)`)
	decimalComma = regexp.MustCompile(`= *([0-9]+,[0-9]+[a-z]*)\s*(?:#|$)`)
)

// farthest is how many bytes from where the parser stopped a value without quotes can begin.
const farthest = 1000

// wordAt returns where the value without quotes is that an offset is in.
func (d *document) wordAt(offset int) (from, to int) {
	line := d.line(offset)
	start := d.lineEnd(offset) - len(line)
	if before := offset - start - farthest; before > 0 {
		line, start = line[before:], start+before
	}
	line = line[:min(len(line), 2*farthest)]
	for _, kind := range []*regexp.Regexp{decimalComma, bareValue} {
		for _, at := range kind.FindAllSubmatchIndex(line, -1) {
			from, to = start+at[2], start+at[3]
			isKey := bytes.HasPrefix(d.text[d.skip(to, " \t"):], []byte("="))
			if from <= offset && offset < to && !isKey {
				return from, to
			}
		}
	}
	return 0, 0
}

const typographic = "\u201c\u201d\u2018\u2019\u201e"

// meantBy returns the value that a malformed word probably stands for, the TOML to write instead
// (if there is one obvious spelling), and the error message.
func meantBy(word string) (value any, replacement, text string) {
	number, err := strconv.ParseFloat(strings.Replace(word, ",", ".", 1), 64)
	switch plain := strings.Trim(word, typographic); {
	case plain != word:
		return plain, "", `typographic quotation mark; use " or ' instead`
	case strings.EqualFold(word, "true"), strings.EqualFold(word, "false"):
		value, replacement = strings.EqualFold(word, "true"), strings.ToLower(word)
	case err == nil && strings.Trim(word, "0123456789.,-+") == "":
		value, replacement = number, strconv.FormatFloat(number, 'f', -1, 64)
		if number == float64(int64(number)) {
			value = int64(number)
		}
	default:
		replacement = strconv.Quote(Brief(word))
		return word, replacement, Brief(word) + " must be quoted: write " + replacement
	}
	return value, replacement, word + " is not a valid TOML value: write " + replacement
}
