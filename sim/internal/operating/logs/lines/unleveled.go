package lines

import "bytes"

// guessLevel classifies a record that states no level by its words.
func guessLevel(text []byte) (level Level, begin int) {
	at, dated := firstTimestamp(text)
	if !dated {
		at, dated = nextClock(text[:min(len(text), maxHeader/4)]) // after a date in any language
	}
	begin = at.end
	if dated { // skip syslog's "host program[pid]: "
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
	for s := message; len(s) > 0; {
		word := firstLetters(s)
		switch string(word) {
		case "error", "Error", "failed", "Failed", "failure", "cannot", "could", "unable", "Unable",
			"timed", "timeout", "too", "exceeded", "expected", "mismatch", "rejected", "refused",
			"denied", "corrupt", "corrupted", "invalid", "killed", "Killed", "alarm", "unhealthy",
			"bind", "such", "space", "unreachable", "unexpected", "missing", "dropped",
			"dropping", "overloaded", "conflicting", "Aborting", "exited", "Caught", "ERROR",
			"WARNING", "FATAL", "fatal", "couldn", "should", "must", "exclusive",
			"unsupported", "unhandled", "unavailable", "incompatible", "rejecting":
			return true
		}
		s = s[min(len(word)+1, len(s)):]
	}
	return bytes.Contains(message, []byte(" not found"))
}
