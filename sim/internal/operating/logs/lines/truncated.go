package lines

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
)

// noteUnconfirmed records a name of f that ends the file and appears in no earlier line. It may be
// truncated, unless it has the length of an etcd ID or a port number.
func (r *Reader) noteUnconfirmed(record []byte, f *Fact) {
	if r.before == nil {
		return
	}
	separates := func(c rune) bool { return !fieldPeer.has(byte(c)) }
	for _, name := range []string{f.Peer, f.Leader, f.Text, cmp.Or(f.Settings, &Settings{}).Name} {
		_, port, _ := strings.Cut(name[ipv6Length([]byte(name)):], ":")
		whole := len(port) >= len("2380") || (len(name) == 16 && isID([]byte(name)))
		endsFile := name != "" && bytes.HasSuffix(record, []byte(name))
		if endsFile && !whole &&
			!slices.Contains(strings.FieldsFunc(string(r.before), separates), name) {
			r.unconfirmed = name
		}
	}
}

// isCutOff reports whether the first or last record of a file lacks part of a field of f, whose
// match is record[begin:end].
func (r *Reader) isCutOff(record []byte, begin, end int, f *Fact) bool {
	if r.before == nil { // an undated first line among dated ones has lost its start
		startsFile := r.line == 1 && begin == 0
		return startsFile && f.Self != "" && r.neighborPrefix() >= 0
	}
	return end == len(record) && fieldPeer.has(record[end-1]) && hasLongerForm(r.before, record)
}

// hasLongerForm reports whether the last two words of record occur in earlier lines, most recently
// with a longer second word.
func hasLongerForm(earlier, record []byte) bool {
	space := bytes.LastIndexByte(record[:max(0, bytes.LastIndexByte(record, ' '))], ' ')
	tail := record[max(0, space):]
	i := bytes.LastIndex(earlier, tail)
	return i >= 0 && len(fieldPeer.first(earlier[i+len(tail):], nil)) > 0
}

// isStray reports whether a new name before the current line's timestamp is a fragment rather than
// a host: no nearby line starts with it, and the adjacent line has no prefix or, at the start of a
// file, a prefix of another length.
func (r *Reader) isStray(name []byte) bool {
	known := func(s *stream) bool { return s.Name == string(name) }
	if slices.ContainsFunc(r.streams[r.first:], known) {
		return false
	}
	own := prefixLength(r.rest)
	n := r.neighborPrefix()
	before, _, found := bytes.Cut(r.rest[:max(own, 0)], name)
	again := slices.Concat([]byte{r.newline}, before, name)
	isCutPrefix := r.line == 1 && n > 0 && n != own
	isOdd := n == 0 || isCutPrefix
	return found && isOdd && !bytes.Contains(r.rest[:min(len(r.rest), 8*maxSample)], again)
}

// neighborPrefix returns the prefixLength of the previous line, or else of the next.
func (r *Reader) neighborPrefix() int {
	if n := prefixLength(r.previous); n >= 0 {
		return n
	}
	_, next, _ := bytes.Cut(r.rest, []byte{r.newline})
	return prefixLength(next)
}

// prefixLength returns the length of what precedes the dated record in the first line of s, or -1.
func prefixLength(s []byte) int {
	if at, ok := firstTimestamp(s); ok && !bytes.ContainsAny(s[:at.begin], "\r\n") {
		prefix, _, _ := bytes.Cut(s[:at.begin], []byte(`{"`))
		return len(bytes.TrimRight(prefix, " \t"))
	}
	return -1
}
