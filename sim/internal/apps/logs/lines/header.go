package lines

import "bytes"

// header is what stands in front of the words of a record, with at least one time: the last is that
// of the program itself. Between two there are a host and a program at most.
type header struct {
	front      []byte
	begin      int // in front, behind an earlier record
	first, own stamp
}

func headerOf(front []byte) (header, bool) {
	first, ok := nextStamp(front, 0)
	h := header{front, 0, first, first}
	syslog := bytes.HasPrefix(front, []byte("<")) // it may have data between
	for next, more := nextStamp(front, first.end); more; next, more = nextStamp(front, next.end) {
		if !syslog && len(bytes.Fields(front[h.own.end:next.begin])) > 3 {
			h.begin, h.first = next.begin, next
		}
		h.own = next
	}
	return h, ok
}

// name returns the name of the host, container or pod that the record is of; nil if there is none.
func (h *header) name() []byte {
	if h.own.begin > h.first.end {
		if name := firstName(h.front[h.first.end:h.own.begin]); name != nil {
			return name
		}
	}
	lead, behind := h.front[h.begin:h.first.begin], h.front[h.first.end:]
	if len(behind) > 0 && behind[0] == ' ' {
		host, rest := nextWord(behind) // syslog: host1 etcd[100]: ...
		program, _ := nextWord(rest)
		syslog := bytes.HasPrefix(lead, []byte("<")) ||
			len(program) > 2 && program[len(program)-1] == ':'
		if syslog && isName(host) && host[0] != '[' && host[len(host)-1] != ':' {
			return host
		}
	}
	name, rest := firstName(lead), lead
	for words := 0; len(rest) > 0; words++ {
		if _, rest = nextWord(rest); words > 5 {
			return nil // somebody else's sentence
		}
	}
	return name
}

// nameBehind returns the name that some collectors put elsewhere: behind the words and a tab, or
// into the object that they make of a record.
func nameBehind(text []byte, end int) []byte {
	if tab := bytes.LastIndexByte(text[end:], '\t'); tab >= 0 {
		if name, more := nextWord(text[end+tab:]); len(more) == 0 && isName(name) {
			return name
		}
	}
	if text[0] != '{' || bytes.HasPrefix(text, []byte(`{"level"`)) {
		return nil
	}
	for _, key := range []string{"_HOSTNAME", "pod_name"} {
		if name, ok := keyed(text, []byte(key)); ok {
			return name
		}
	}
	return nil
}

// firstName returns the first word in s that can be a name, in front of an object if there is one.
func firstName(s []byte) []byte {
	if object := bytes.IndexByte(s, '{'); object >= 0 {
		s = s[:object]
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

// isName reports whether a word in front of a record can be a name. Others are quotation marks,
// numbers of lines, times without a date, levels, days, and what programs call themselves.
func isName(word []byte) bool {
	isCutDate := bytes.HasSuffix(word, []byte("T")) && len(bytes.Trim(word, "0123456789-T")) == 0
	if isCutDate || clockAt(word, 0) || bytes.IndexByte(word, '=') >= 0 {
		return false
	}
	letters := bytes.ContainsFunc(word, func(r rune) bool { return r < 0x80 && isLetter(byte(r)) })
	if !letters && bytes.Count(word, []byte(".")) != 3 { // as in 10.0.0.1
		return false
	}
	switch string(bytes.ToLower(bytes.Trim(word, "[]():|"))) {
	case "raft", "stdout", "stderr", "f", "p", "mon", "tue", "wed", "thu", "fri", "sat", "sun",
		"trace", "debug", "info", "notice", "warn", "warning", "err", "error", "fatal", "panic",
		"i", "w", "e", "d", "n", "c", "am", "pm", "metastore":
		return false
	}
	return word[0] != '<' && word[0] != '"' && word[0] != '{'
}

// nameIn returns the name in a word: [pod/etcd-0/etcd], (m1), n1.log:17:
func nameIn(word []byte) []byte {
	if pod, ok := bytes.CutPrefix(word, []byte("[pod/")); ok {
		word, _, _ = bytes.Cut(pod, []byte("/"))
	}
	word = bytes.Trim(word, "[]()|\",")
	name, _, _ := bytes.Cut(word, []byte(":"))
	return name
}

// heading returns the name in a line that people put above the log of a server, such as **node-1**,
// "Server 2:" or "==> n3.log <=="; nil for any other line.
func heading(line []byte) []byte {
	const longest = 48
	if len(line) > longest {
		return nil
	}
	name := bytes.TrimSuffix(bytes.Trim(line, " *#=<>:-[]`"), []byte(".log"))
	word, number, _ := bytes.Cut(name, []byte(" "))
	isPlain := !bytes.ContainsFunc(word, func(r rune) bool {
		return r >= 0x80 || r == ':' || r != '/' && !fieldPeer.has(byte(r))
	})
	if !isPlain || len(word) == 0 || !isLetter(word[0]) ||
		!digits(number) && (len(number) > 0 || !bytes.ContainsAny(word, "0123456789")) {
		return nil
	}
	return bytes.ReplaceAll(name[bytes.LastIndexByte(name, '/')+1:], []byte(" "), []byte("-"))
}
