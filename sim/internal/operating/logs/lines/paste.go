package lines

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// noteHeading starts a new stream at a heading or a remark, or if time goes back after other text.
// All separate pasted excerpts, which may come from different servers.
func (r *Reader) noteHeading(record []byte) {
	at, dated := firstTimestamp(record)
	if host, _ := cutColumn(record); host != nil && !dated {
		return // a collector's prefix shows that a server has printed it, as with a banner
	}

	name := heading(record)
	apart := r.standsApart(record)
	isRemark := !dated && apart && name == nil
	goesBack := dated && r.prose && r.latest.endsAfter(at)
	if goesBack || (isRemark && r.startsExcerpt(record)) {
		name = fmt.Append(nil, Excerpt, len(r.streams)+1)
		r.noteGap()
	}
	if len(record) < minWrapWidth && ellipsis.Match(record) {
		r.noteGap()
	}

	isText := len(bytes.Trim(record, " `")) > 0 && record[0] != '{'
	r.prose = !dated && (r.prose || isText)

	if name != nil && (dated || apart) {
		if string(name) == r.heading {
			r.noteGap()
		}
		r.heading = r.names.intern(name)
		r.latest = nil
		r.undated = nil
		r.header.stream = nil
		r.spare.stream = nil
	}
}

// noteGap notes that lines may be missing at the current one.
func (r *Reader) noteGap() {
	line := r.line
	if r.mirror != 0 {
		line = r.mirror - line
	}
	r.gaps = append(r.gaps, Gap{r.file, line})
}

// mayBeRemark is a quick test that rules out most records before noteHeading looks at them.
func (r *Reader) mayBeRemark(record []byte) bool {
	return (len(record) < maxHeader || record[len(record)-1] == ':') && !startsRecord(r.rest, false)
}

func isBlank(line []byte) bool {
	return len(line) < minWrapWidth && len(bytes.Trim(line, " `")) == 0
}

// standsApart reports whether a line is set off from the record before it. Other text that directly
// follows a record is probably the rest of it.
func (r *Reader) standsApart(line []byte) bool {
	introduces := !r.prose && bytes.HasSuffix(bytes.TrimRight(line, " *`"), []byte(":"))
	return isBlank(r.previous) || markup.Match(line) || introduces
}

// startsExcerpt reports whether a line that stands apart introduces a further excerpt of the file.
func (r *Reader) startsExcerpt(line []byte) bool {
	opensBlock := (r.latest != nil || !r.prose) && bytes.HasPrefix(line, []byte("```"))
	return len(r.streams) > r.first && (opensBlock || isSentence(line))
}

// endsAfter reports whether a stream in ascending order has passed a time by more than a second.
// s may be nil.
func (s *stream) endsAfter(at timestamp) bool {
	return s != nil && s.later >= s.earlier &&
		at.at.Add(time.Second).Before(cmp.Or(s.Last, &Fact{At: s.last.at}).At)
}

var (
	// markup matches a heading of Markdown or tail, a one-word list item, or a shell prompt.
	markup   = regexp.MustCompile(`^(#|\*\*|[-*] \S+$|==> \S+ <==|\$ |\S+@[\w.-]+[: ]\S*[#$] )`)
	ellipsis = regexp.MustCompile(`(?i)^\W*(\.\.\.|…|snip)`)
)

// isSentence reports whether a line looks like a remark by the person who pasted a log, as opposed
// to a line of the log or of a stack trace.
func isSentence(line []byte) bool {
	if !bytes.HasPrefix(line, []byte(" ")) { // startup banners are indented
		line = bytes.TrimLeft(line, "#*>$[-.0123456789 ")
	}
	level, _ := levelOf(line)
	has := func(s string) bool { return bytes.Contains(line, []byte(s)) }
	first, _ := utf8.DecodeRune(line)
	words := has(" ") || first >= utf8.RuneSelf || bytes.HasSuffix(line, []byte(":"))
	isProse := words && unicode.IsLetter(first) && !slices.ContainsFunc(programText, has)
	return level == 0 && isProse
}

// programText occurs in fields, stack traces, and Vault's banner, and hardly ever in a remark.
var programText = []string{
	"=", "{", "goroutine ", "created by ", "0x", "runtime stack", "Administrative Namespace",
}

// heading returns the name in a line that introduces a pasted log, such as **node-1**, "Server 2:",
// or "==> n3.log <==". It returns nil for any other line.
func heading(line []byte) []byte {
	const longest = 48
	if len(line) > longest {
		return nil
	}
	name := bytes.TrimSuffix(bytes.Trim(line, " *#=<>:-[]`"), []byte(".log"))
	word, number, _ := bytes.Cut(name, []byte(" "))
	isNumbered := digits(number) || (len(number) == 0 && bytes.ContainsAny(word, "0123456789"))
	if !isNumbered || !isHostOrPath(word) {
		return nil
	}
	return bytes.ReplaceAll(name[bytes.LastIndexByte(name, '/')+1:], []byte(" "), []byte("-"))
}

// isHostOrPath reports whether word is like "node-1" or "logs/n3".
func isHostOrPath(word []byte) bool {
	isOther := func(c byte) bool { return !isAlphanumeric(c) && strings.IndexByte("./-_", c) < 0 }
	return len(firstLetters(word)) > 0 && !slices.ContainsFunc(word, isOther)
}
