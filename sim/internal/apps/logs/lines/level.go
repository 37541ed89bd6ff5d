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
		if level, begin = levelOf(stringAt(text[at-1:])); level != 0 && level != Unleveled {
			return level, at + begin
		}
	}
	for i, c := range text[:min(len(text), maxPrefix)] {
		if !endsOrStartsLevel[c] {
			continue
		}
		if level, begin = levelAt(text, i); level != 0 {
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
	if !bytes.HasPrefix(text, []byte(`{"`)) || bytes.HasPrefix(text, []byte(`{"@level"`)) {
		return 0
	}
	for _, key := range []string{"log", "msg", "message", "MESSAGE", "textPayload", "line",
		"output"} {
		if i := bytes.Index(text, []byte(`"`+key+`":"`)); i >= 0 {
			return i + len(key) + len(`"":"`)
		}
	}
	return 0
}

var endsOrStartsLevel = [256]bool{'[': true, '\t': true, '|': true, ':': true, '=': true}

// levelAt returns the level that is adjacent to the punctuation at text[i], if there is one.
func levelAt(text []byte, i int) (level Level, begin int) {
	before, after := text[:i], text[i+1:]
	switch c := text[i]; {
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

// guessLevel classifies a record that states no level by its words.
func guessLevel(text []byte) (level Level, begin int) {
	at, dated := firstTimestamp(text)
	if !dated {
		at, dated = nextClock(text[:min(len(text), maxHeader/4)]) // after a date in any language
	}
	if begin = at.end; dated { // skip syslog's "host program[pid]: "
		_, rest := nextWord(text[begin:])
		program, _ := nextWord(rest)
		if i := bytes.Index(text[begin:min(len(text), begin+maxHeader)], []byte("]: ")); i >= 0 {
			begin += i + len("]: ")
		} else if at.at.Year() == 0 && bytes.HasSuffix(program, []byte(":")) {
			begin = len(text) - len(bytes.TrimLeft(rest, " \t")) + len(program)
		}
	} else {
		_, rest := cutColumn(text)
		begin = len(text) - len(rest)
	}
	if own, ok := firstTimestamp(text[begin:]); ok && own.begin <= len(" stderr F ") {
		begin += own.end // the first timestamp was a collector's
	}
	message := bytes.TrimLeft(text[begin:min(len(text), begin+maxKey)], " =>*")
	switch {
	case isCrash(message):
		return Fatal, begin
	case isErrorMessage(message),
		(dated || isProgramOutput(text, message)) && hasFailureWord(message):
		return Unleveled, begin
	}
	return 0, begin
}

// isErrorMessage reports whether message has a form that errors have and prose does not.
func isErrorMessage(message []byte) bool {
	has := func(phrase string) bool { return bytes.Contains(message, []byte(phrase)) }
	if bytes.HasPrefix(message, []byte("Error ")) || bytes.HasPrefix(message, []byte("| * ")) {
		return true
	}
	if errorPhrases.find(message, 0) >= 0 || has(": bad ") {
		return true
	}
	return bytes.EqualFold(firstLetters(message), []byte("error")) && (has(": ") || has(", "))
}

// isProgramOutput reports whether a program, rather than a person, wrote a record without a time.
func isProgramOutput(text, message []byte) bool {
	return hasModule(message) || processIn(text) != nil || bytes.HasPrefix(text, []byte("==> "))
}

// errorPhrases is a read-only table of phrases that are common in Go errors, and rare in prose.
var errorPhrases = *newFinder([]string{": permission denied", ": no such ", ": no space left",
	": connection refused", ": address already in use", ": too many open files", ": i/o timeout",
	": no route to host", ": network is unreachable", ": connection reset", ": input/output error",
	"flag provided but not defined", `" for flag -`, "unknown flag: ", "[signal SIG", ": x509: ",
	": Failed to ", ": failed to ", ` error="`, `"error":"`, `(error "`, ": panic "})

// hasModule reports whether one of the first words of s is like "raft:", which prose rarely has.
func hasModule(s []byte) bool {
	before, _, found := bytes.Cut(s, []byte(": "))
	word := before[bytes.LastIndexAny(before, " .")+1:]
	isModule := len(word) > 0 && word[0] >= 'a' && len(firstLetters(word)) == len(word)
	return found && isModule && len(bytes.Fields(before)) < 4
}

// isCrash reports whether s starts a crash report of the Go runtime, such as "SIGABRT: abort".
func isCrash(s []byte) bool {
	if bytes.HasPrefix(s, []byte("SIG")) {
		return bytes.HasPrefix(s[len(firstLetters(s)):], []byte(": "))
	}
	return bytes.HasPrefix(s, []byte("panic: ")) || bytes.HasPrefix(s, []byte("fatal error: "))
}

func hasFailureWord(message []byte) bool {
	for s, word := message, []byte(nil); len(s) > 0; s = s[min(len(word)+1, len(s)):] {
		switch word = firstLetters(s); string(word) {
		case "error", "Error", "failed", "Failed", "failure", "cannot", "could", "unable", "Unable",
			"timed", "timeout", "too", "exceeded", "expected", "mismatch", "rejected", "refused",
			"denied", "corrupt", "corrupted", "invalid", "killed", "Killed", "alarm", "unhealthy",
			"bind", "such", "space", "unreachable", "unexpected", "missing", "dropped",
			"dropping", "overloaded", "conflicting", "Aborting", "exited", "Caught", "ERROR",
			"WARNING", "FATAL", "fatal", "couldn", "should", "must", "exclusive",
			"unsupported", "unhandled", "unavailable", "incompatible", "rejecting":
			return true
		}
	}
	return bytes.Contains(message, []byte(" not found"))
}
