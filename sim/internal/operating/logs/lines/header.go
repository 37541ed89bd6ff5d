package lines

import (
	"bytes"
	"slices"
)

// A header is the text before a record's message. It has one or more timestamps, of which the last
// is the program's own. At most a host and a program lie between two of them.
type header struct {
	front      []byte
	begin      int // the offset in front, after any earlier record
	first, own timestamp
}

func headerOf(front []byte) (header, bool) {
	first, ok := nextTimestamp(front, 0)
	h := header{front, 0, first, first}
	syslog := bytes.HasPrefix(front, []byte("<")) // it may have structured data
	for next, more := nextTimestamp(front, first.end); more; next, more = nextTimestamp(front,
		next.end) {
		if !syslog && len(bytes.Fields(front[h.own.end:next.begin])) > 3 {
			h.begin = next.begin
			h.first = next
		}
		h.own = next
	}
	return h, ok
}

// name returns the record's host, container, or pod, or nil.
func (h *header) name() []byte {
	if h.own.begin > h.first.end {
		if name := firstName(h.front[h.first.end:h.own.begin]); name != nil {
			return name
		}
	}
	lead := h.front[h.begin:h.first.begin]
	behind := h.front[h.first.end:]
	if len(behind) > 0 && behind[0] == ' ' {
		host, rest := nextWord(behind) // syslog: host1 etcd[100]: ...
		program, _ := nextWord(rest)
		syslog := bytes.HasPrefix(lead, []byte("<")) ||
			(len(program) > 2 && program[len(program)-1] == ':')
		if syslog && isSyslogHost(host) {
			return host
		}
	}
	if at, ok := nextClock(lead); ok { // a date in another language
		lead = lead[at.end:]
	}
	if endsRewrappedLine(lead) {
		return nil
	}
	if len(bytes.Fields(lead)) > 5 {
		return nil // prose, not a prefix
	}
	name := firstName(lead)
	if len(name) > 0 && !bytes.ContainsAny(name, "0123456789.") && !bytes.ContainsAny(lead, "|:/") {
		return append([]byte(Excerpt), name...) // it may be a module or a word of a sentence
	}
	return name
}

// isSyslogHost reports whether the word after a timestamp can be a host, as opposed to a bracketed
// tag or a module.
func isSyslogHost(word []byte) bool {
	return isName(word) && word[0] != '[' && word[len(word)-1] != ':'
}

// endsRewrappedLine reports whether the text before a timestamp is the end of the previous record:
// it closes a bracket that it did not open, or nothing separates it from the timestamp.
func endsRewrappedLine(lead []byte) bool {
	if bytes.Count(lead, []byte("]")) > bytes.Count(lead, []byte("[")) {
		return true
	}
	n := len(bytes.TrimSuffix(lead, []byte("raft")))
	return n > 0 && (isAlphanumeric(lead[n-1]) || lead[n-1] == '!')
}

// cutColumn splits a prefix such as "n1 | ", "[pod/n1/etcd] ", or "n1 " before "[WARN]" from a
// record. Such a prefix names the host even if no timestamp follows. If there is none, name is nil.
func cutColumn(text []byte) (name, rest []byte) {
	word, rest := nextWord(text[:min(len(text), maxHeader)])
	after, barred := bytes.CutPrefix(bytes.TrimLeft(rest, " "), []byte("|"))
	leveled := bytes.HasPrefix(after, []byte("[")) && levelNamed(firstLetters(after[1:])) != 0
	isColumn := barred || (leveled && heading(word) != nil)
	if (isColumn && isName(word)) || bytes.HasPrefix(word, []byte("[pod/")) {
		return nameIn(word), bytes.TrimLeft(text[min(len(text), maxHeader)-len(after):], " ")
	}
	return nil, text
}

// trailingName returns a host name that a collector put after a tab or in a JSON field, or nil.
func trailingName(text []byte, end int) []byte {
	if bytes.IndexByte(text[end:], '\t') >= 0 {
		tab := bytes.LastIndexByte(text[end:], '\t')
		if name, more := nextWord(text[end+tab:]); len(more) == 0 && isName(name) {
			return name
		}
	}
	return hostOfRecord(text)
}

// hostOfRecord is like hostIn for a record that may not be a collector's JSON.
func hostOfRecord(text []byte) []byte {
	if text[0] != '{' || isEtcdRecord(text) {
		return nil
	}
	return hostIn(text)
}

// hostIn returns the host or pod that a collector's JSON names, or nil.
func hostIn(text []byte) []byte {
	for _, key := range []string{"_HOSTNAME", "pod_name"} {
		if name, _, ok := keyed(text, []byte(key)); ok {
			return name
		}
	}
	return nil
}

// firstName returns the first word in s that can be a name and precedes any JSON object.
func firstName(s []byte) []byte {
	s, _, _ = bytes.Cut(s, []byte("{"))
	if bytes.HasSuffix(bytes.Trim(s, " "), []byte(`","`)) {
		s = bytes.Join(bytes.Split(bytes.Trim(s, `" ,`), []byte(`","`)), []byte(" ")) // CSV
	}
	for word, rest := nextWord(s); len(word) > 0; word, rest = nextWord(rest) {
		if isName(word) {
			return nameIn(word)
		}
	}
	return nil
}

func nextWord(s []byte) (word, rest []byte) {
	for len(s) > 0 && s[0] <= ' ' {
		s = s[1:]
	}
	n := 0
	for n < len(s) && s[n] > ' ' {
		n++
	}
	return s[:n], s[n:]
}

// isName reports whether a word in a header can be a name, as opposed to a quotation mark, line
// number, time, level, weekday, or module.
func isName(word []byte) bool {
	if isTimeOrProcess(word) || isFieldOrSource(word) {
		return false
	}
	switch string(bytes.ToLower(bytes.Trim(word, "[]():|"))) {
	case "raft", "stdout", "stderr", "f", "p", "mon", "tue", "wed", "thu", "fri", "sat", "sun",
		"trace", "debug", "info", "notice", "warn", "warning", "err", "error", "fatal", "panic",
		"i", "w", "e", "d", "n", "c", "am", "pm", "metastore":
		return false
	}
	isIP := bytes.Count(word, []byte(".")) == 3
	return (slices.ContainsFunc(word, isLetter) || isIP) && !opensValue(word)
}

// isTimeOrProcess reports whether word is a time, the end of a date, or like "etcd[12]:".
func isTimeOrProcess(word []byte) bool {
	isCutDate := bytes.HasSuffix(word, []byte("T")) && len(bytes.Trim(word, "0123456789-T")) == 0
	isProcess := bytes.HasSuffix(word, []byte("]:")) && digits(between(word, "[", "]"))
	return isCutDate || isProcess || clockAt(word, 0)
}

// isFieldOrSource reports whether word is a field of logfmt or JSON, or a position in Go source.
func isFieldOrSource(word []byte) bool {
	has := func(s string) bool { return bytes.Contains(word, []byte(s)) }
	return has("=") || has(`":`) || has(".go:")
}

// opensValue reports whether word starts a string, an object, or a tag that it does not end.
func opensValue(word []byte) bool {
	if word[0] == '<' {
		return word[len(word)-1] != '>'
	}
	return word[0] == '"' || word[0] == '{'
}

// nameIn returns the name in a word: [pod/etcd-0/etcd], (m1), n1.log:17:
func nameIn(word []byte) []byte {
	if pod, ok := bytes.CutPrefix(word, []byte("[pod/")); ok {
		word, _, _ = bytes.Cut(pod, []byte("/"))
	}
	name, _, _ := bytes.Cut(word, []byte(":"))
	name = bytes.TrimSuffix(name, []byte(".log"))
	if digits(name) {
		return nil // a process ID
	} else if bytes.IndexByte(name, '[') > 0 && bytes.HasSuffix(name, []byte("]")) {
		return name // partly redacted
	}
	return bytes.Trim(name, "[]()<>|\",")
}
