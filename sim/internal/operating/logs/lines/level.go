package lines

import "bytes"

// A Level is the severity of a line.
type Level uint8

// The levels, in ascending order. The zero Level means that the line states none.
const (
	Info Level = iota + 1
	// Unleveled marks a line that has no level but contains a word such as "failed". Journald
	// strips the level from the lines of etcd 3.3 and earlier.
	Unleveled
	Warn
	Error
	Fatal
)

// String returns the level's name in reports.
func (l Level) String() string {
	return [...]string{"", "info", "unknown", "warning", "error", "fatal"}[l]
}

// maxPrefix is the number of bytes at the start of a record that are searched for a level.
const maxPrefix = 240

// levelOf returns the level of a record and the offset at which the text after the level begins.
func levelOf(text []byte) (level Level, begin int) {
	object := max(0, bytes.IndexByte(text[:min(len(text), maxPrefix)], '{'))
	if rest, ok := bytes.CutPrefix(text[object:], []byte(`{"level":"`)); ok {
		if word := firstLetters(rest); bytes.HasPrefix(rest[len(word):], []byte(`","ts"`)) {
			return levelNamed(word), len(text) - len(rest)
		}
	}
	// A collector's own level says little about the line that it wraps.
	if at := payloadIn(text); at > 0 {
		level, begin = levelOf(stringAt(text[at-1:]))
		if level != 0 && level != Unleveled {
			return level, at + begin
		}
	}
	for i, c := range text[:min(len(text), maxPrefix)] {
		if !endsOrStartsLevel[c] {
			continue
		}
		level, begin = levelAt(text, i)
		if level != 0 {
			return level, begin
		}
	}
	return guessLevel(text)
}

// payloadIn returns the offset of the line that a collector has wrapped in JSON or logfmt, or 0.
func payloadIn(text []byte) int {
	if head := text[:min(len(text), maxPrefix)]; bytes.IndexByte(head, '"') >= 0 {
		_, rest, _ := bytes.Cut(head, []byte(` msg="`))
		if len(rest) > 0 && (rest[0] == '2' || rest[0] == '{') { // a year, or JSON
			return len(head) - len(rest)
		}
	}
	return payloadField(text)
}

// payloadField is like payloadIn for JSON only.
func payloadField(text []byte) int {
	isObject := len(text) > 0 && text[0] == '{'
	if !isObject || bytes.HasPrefix(text, []byte(`{"@level"`)) {
		return 0
	}
	for _, key := range []string{"log", "msg", "message", "MESSAGE", "textPayload", "line",
		"output"} {
		for _, colon := range []string{`":"`, `": "`, `" : "`} {
			if _, rest, ok := bytes.Cut(text, []byte(`"`+key+colon)); ok {
				return len(text) - len(rest)
			}
		}
	}
	return 0
}

var endsOrStartsLevel = [256]bool{'[': true, '\t': true, '|': true, ':': true, '=': true}

// levelAt returns the level that is adjacent to the punctuation at text[i], if there is one.
func levelAt(text []byte, i int) (level Level, begin int) {
	before := text[:i]
	after := text[i+1:]
	c := text[i]
	switch {
	case c == '[' || c == '\t': // "[WARN]" in hclog, "\twarn\t" in zap's console format
		word := firstLetters(after)
		rest := bytes.TrimPrefix(after[len(word):], []byte(" ")) // old versions of Vault pad it
		if len(rest) > 0 && (rest[0] == ']' || rest[0] == '\t') {
			return levelNamed(word), len(text) - len(rest) + 1
		}
	case c == '|': // " W | " in capnslog, possibly escaped for Markdown
		if s := bytes.TrimSuffix(before, []byte(`\`)); len(s) >= 3 && s[len(s)-1] == ' ' &&
			s[len(s)-3] == ' ' {
			return levelLetters[s[len(s)-2]], i + 1
		}
	case i > 0 && isDigit(text[i-1]): // "E0203 04:05:06.789 1 file.go:1] " in klog
		if i >= 8 && clockAt(text, i-2) && digits(text[i-7:i-3]) {
			end := max(bytes.IndexByte(after, ']'), bytes.IndexByte(after, ' '))
			return levelLetters[text[i-8]], i + 1 + end + 1
		}
	case bytes.HasSuffix(bytes.TrimRight(before, `\"`), []byte("level")): // JSON and logfmt
		value := bytes.TrimLeft(after, `\" `)
		word := firstLetters(value)
		return levelNamed(word), len(text) - len(value) + len(word)
	case c == ':' && i > 0 && text[i-1] < 'a': // " WARN: " in etcd's Raft library
		return levelNamed(before[bytes.LastIndexAny(before, ` "`)+1:]), i + 1
	}
	return 0, 0
}

var levelLetters = [256]Level{
	'T': Info, 'D': Info, 'I': Info, 'N': Info, 'W': Warn, 'E': Error, 'C': Fatal, 'F': Fatal,
}

func levelNamed(word []byte) Level {
	switch string(word) {
	case "trace", "TRACE", "debug", "DEBUG", "info", "INFO", "notice", "NOTICE", "DBG", "INF":
		return Info
	case "warn", "WARN", "warning", "WARNING", "WRN":
		return Warn
	case "error", "ERROR", "ERR", "dpanic":
		return Error
	case "fatal", "FATAL", "panic", "PANIC", "FTL":
		return Fatal
	}
	return 0
}

func firstLetters(s []byte) []byte {
	n := 0
	for n < len(s) && isLetter(s[n]) {
		n++
	}
	return s[:n]
}
