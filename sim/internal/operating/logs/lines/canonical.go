package lines

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
	"strconv"
	"unicode/utf8"
)

// A canonicalizer parses JSON records and rewrites them in one form, so that the patterns do not
// depend on the program that encoded a log last. That form has no white space and no optional
// escapes. The fields that every record has come first, and the others follow by increasing length,
// so that a truncated quotation keeps most of them.
//
// Package encoding/json would make reading several times slower.
type canonicalizer struct {
	buffers [2][]byte // for the next record, and for the last one
	scratch []byte
	fields  []jsonField // of the objects that are open
}

// A jsonField is "key":value in the output of a canonicalizer.
type jsonField struct{ rank, begin, end int }

// These are the ranks of keys. A record without a level and a message is not a server's.
const (
	levelRank   = 0
	messageRank = 4
	errorRank   = 7
	otherRank   = 8
)

// maxNesting is the depth of the most deeply nested value that is parsed.
const maxNesting = 16

// rankOf orders the keys as zap and hclog write them.
func rankOf(key []byte) int {
	switch string(key) {
	case `"level"`, `"@level"`:
		return levelRank
	case `"ts"`:
		return 1
	case `"logger"`:
		return 2
	case `"caller"`:
		return 3
	case `"msg"`, `"@message"`:
		return messageRank
	case `"@module"`:
		return 5
	case `"@timestamp"`:
		return 6
	case `"error"`:
		return errorRank
	}
	return otherRank
}

// normalize is like rewrite, but may keep the order of the other fields, which only quotations
// show. That spares the records that are still as a server has written them.
func (c *canonicalizer) normalize(line []byte) []byte {
	if isOriginal(line) {
		return line
	}
	at := bytes.IndexByte(line, '{')
	if at < 0 {
		return line
	}
	object := line[at:]
	hasLevel := bytes.HasPrefix(object, []byte(`{"level"`)) ||
		bytes.Contains(object, []byte(`level"`))
	if !hasLevel || len(line) <= maxSample && isCompact(object) && !hasOptionalEscape(object) {
		return line
	}
	return c.rewrite(line)
}

// isOriginal reports whether a record is certainly as etcd wrote it, and short enough to quote.
func isOriginal(record []byte) bool {
	return len(record) <= maxSample && hasEtcdHeader(record) && !mayBeReencoded(record)
}

// hasEtcdHeader reports whether a record starts with the fields that etcd writes, in their order.
func hasEtcdHeader(s []byte) bool {
	skip := func(key string) bool {
		if len(s) < len(key) || string(s[:len(key)]) != key {
			return false
		}
		s = s[len(key):]
		s = s[bytes.IndexByte(s, '"')+1:]
		return true
	}
	if !skip(`{"level":"`) || !skip(`,"ts":"`) {
		return false
	}
	skip(`,"logger":"`)
	return skip(`,"caller":"`) && bytes.HasPrefix(s, []byte(`,"msg":"`))
}

// isPunctuation holds the bytes that separate the values of JSON.
var isPunctuation = [256]bool{'{': true, '}': true, '[': true, ']': true, ':': true, ',': true}

// mayBeReencoded reports whether an object may have an optional escape, or white space outside its
// strings, which is always next to punctuation. It examines eight bytes at a time.
func mayBeReencoded(s []byte) bool {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for next := 1; next < len(s)-1; next += 8 {
		at := min(next, len(s)-9) // the first and last bytes have only one neighbor
		if at < 1 {
			return true
		}
		word := binary.LittleEndian.Uint64(s[at:])
		spaces, backslashes := word-(' '+1)*ones, (word^'\\'*ones)-ones
		for found := (spaces | backslashes) &^ word & highBits; found != 0; found &= found - 1 {
			i := at + bits.TrailingZeros64(found)/8
			before, after := s[i-1], s[i+1]
			if s[i] <= ' ' && (isPunctuation[before] || isPunctuation[after]) ||
				s[i] == '\\' && (after == 'u' || after == '/') {
				return true
			}
		}
	}
	return false
}

// isCompact reports whether an object has no white space, and its keys up to the error are in
// order. It may also return false if a string ends with a backslash.
func isCompact(s []byte) bool {
	rank := levelRank
	for i := 0; i < len(s); i++ {
		if s[i] <= ' ' {
			return false
		} else if s[i] != '"' {
			continue
		}
		begin := i
		for i == begin || s[i-1] == '\\' {
			n := bytes.IndexByte(s[i+1:], '"')
			if n < 0 || s[i+n] == '\\' && s[i+n-1] == '\\' {
				return false
			}
			i += n + 1
		}
		if startsWith(s[i+1:], ':') {
			next := min(rankOf(s[begin:i+1]), errorRank)
			if next < rank {
				return false
			}
			rank = next
		}
	}
	return true
}

func hasOptionalEscape(s []byte) bool {
	for {
		i := bytes.IndexByte(s, '\\')
		if i < 0 || i+1 == len(s) {
			return false
		} else if s[i+1] == 'u' || s[i+1] == '/' {
			return true
		}
		s = s[i+2:]
	}
}

// rewrite returns the canonical form of a line that ends with servers' JSON records, and any other
// line unchanged. The result is valid until the second next call.
func (c *canonicalizer) rewrite(line []byte) []byte {
	at := bytes.IndexByte(line, '{')
	if at < 0 || !bytes.HasSuffix(bytes.TrimRight(line, " ,"), []byte("}")) {
		return line
	}
	out, rest := append(c.buffers[0][:0], line[:at]...), line[at:]
	for len(rest) > 0 && rest[0] == '{' {
		c.fields = c.fields[:0]
		var ranks uint
		out, rest, ranks = c.appendObject(out, rest, 0)
		if ranks>>levelRank&1 == 0 || ranks>>messageRank&1 == 0 {
			return line
		}
		rest = skipSpace(rest)
	}
	c.buffers[0], c.buffers[1] = c.buffers[1], append(out, rest...)
	return c.buffers[1]
}

// appendObject appends the object at the start of s. It returns the rest of s, which is nil after a
// syntax error, and the set of the ranks of the keys.
func (c *canonicalizer) appendObject(out, s []byte, depth int) (_, rest []byte, ranks uint) {
	out = append(out, '{')
	begin, first := len(out), len(c.fields)
	for s = skipSpace(s[1:]); !startsWith(s, '}'); {
		f := jsonField{begin: len(out)}
		out, s = appendString(out, s)
		f.rank, s = rankOf(out[f.begin:]), skipSpace(s)
		if !startsWith(s, ':') {
			return out, nil, 0
		}
		out, s = c.appendValue(append(out, ':'), skipSpace(s[1:]), depth)
		f.end, s = len(out), skipSpace(s)
		c.fields = append(c.fields, f)
		ranks |= 1 << f.rank
		if startsWith(s, ',') {
			out, s = append(out, ','), skipSpace(s[1:])
		} else if !startsWith(s, '}') {
			return out, nil, 0
		}
	}
	out = c.sort(out, begin, c.fields[first:])
	c.fields = c.fields[:first]
	return append(out, '}'), s[1:], ranks
}

// sort reorders the fields, which make up out[begin:].
func (c *canonicalizer) sort(out []byte, begin int, fields []jsonField) []byte {
	compare := func(a, b jsonField) int {
		if order := cmp.Or(a.rank-b.rank, a.end-a.begin-(b.end-b.begin)); order != 0 {
			return order
		}
		return bytes.Compare(out[a.begin:a.end], out[b.begin:b.end])
	}
	if slices.IsSortedFunc(fields, compare) {
		return out
	}
	slices.SortFunc(fields, compare)
	c.scratch = c.scratch[:0]
	for _, f := range fields {
		c.scratch = append(append(c.scratch, out[f.begin:f.end]...), ',')
	}
	return append(out[:begin], c.scratch[:len(c.scratch)-1]...)
}

// appendValue is like appendObject for any value. It does not validate numbers and literals.
func (c *canonicalizer) appendValue(out, s []byte, depth int) (_, rest []byte) {
	switch {
	case len(s) == 0 || depth == maxNesting:
		return out, nil
	case s[0] == '"':
		return appendString(out, s)
	case s[0] == '{':
		out, s, _ = c.appendObject(out, s, depth+1)
		return out, s
	case s[0] == '[':
		out, s = append(out, '['), skipSpace(s[1:])
		for s != nil && !startsWith(s, ']') {
			out, s = c.appendValue(out, s, depth+1)
			s = skipSpace(s)
			if startsWith(s, ',') {
				out, s = append(out, ','), skipSpace(s[1:])
			}
		}
		return append(out, ']'), s[min(1, len(s)):]
	}
	n := 0
	for n < len(s) && (isAlphanumeric(s[n]) || s[n] == '.' || s[n] == '-' || s[n] == '+') {
		n++
	}
	if n == 0 {
		return out, nil
	}
	return append(out, s[:n]...), s[n:]
}

// appendString is like appendValue for a string. It decodes the escapes that encoders differ in,
// such as \u003e, \u00b5, and \/.
func appendString(out, s []byte) (_, rest []byte) {
	if !startsWith(s, '"') {
		return out, nil
	}
	done := 0
	for i := 1; i < len(s); i++ {
		switch {
		case s[i] == '"':
			return append(out, s[done:i+1]...), s[i+1:]
		case s[i] != '\\':
		case startsWith(s[i+1:], '/'):
			out, done = append(out, s[done:i]...), i+1
		case startsWith(s[i+1:], 'u') && i+6 <= len(s):
			code, _ := strconv.ParseUint(string(s[i+2:i+6]), 16, 16)
			if r := rune(code); strconv.IsPrint(r) && r != '"' && r != '\\' {
				out, done = utf8.AppendRune(append(out, s[done:i]...), r), i+6
			}
		default:
			i++
		}
	}
	return out, nil
}

func startsWith(s []byte, c byte) bool { return len(s) > 0 && s[0] == c }

func skipSpace(s []byte) []byte {
	for len(s) > 0 && s[0] <= ' ' {
		s = s[1:]
	}
	return s
}
