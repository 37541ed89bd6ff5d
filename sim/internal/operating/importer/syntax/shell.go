package syntax

import (
	"regexp"
	"strings"
)

// A Word is a word of a command and the line on which it starts.
type Word struct {
	Text string
	Line int
}

// A Command is a simple shell command. Its words still contain their quotes; see [Expand].
type Command struct {
	Words []Word // not empty
	Input Word   // the here-document, if any

	// IsConditional reports whether the command follows && or ||.
	IsConditional bool
}

// SplitCommands splits a shell script into simple commands. Keywords such as "if" are words.
func SplitCommands(src string) ([]Command, *Error) {
	s := &splitter{src: src, lines: lineCounter{src: src}}
	for s.at < len(src) {
		rest := src[s.at:]
		c := rest[0]
		switch {
		case c == ' ' || c == '\t':
			s.at++
		case c == '\\' && continuation.MatchString(rest):
			s.at += strings.IndexByte(rest, '\n') + 1
		case c == '#':
			s.at += len(rest) - len(skipLine(rest))
		case c == '<' && hereDocument.MatchString(rest):
			m := hereDocument.FindStringSubmatch(rest)
			s.at += len(m[0])
			s.delimiter = m[1]
			s.reader = len(s.commands)
		case strings.HasPrefix(rest, "&&"), strings.HasPrefix(rest, "||"):
			s.endCommand()
			s.at += 2
			s.conditional = true
		case strings.IndexByte("\n;&|()", c) >= 0:
			s.endCommand()
			s.at++
			if c == '\n' && s.delimiter != "" {
				s.readHereDocument()
			}
		default:
			if err := s.readWord(); err != nil {
				return nil, err
			}
		}
	}

	s.endCommand()
	return s.commands, nil
}

var (
	continuation = regexp.MustCompile(`^\\[ \t]*\n`)
	hereDocument = regexp.MustCompile(`^<<-?[ \t]*["'\\]?(\w+)["']?`)
)

type splitter struct {
	src      string
	at       int
	lines    lineCounter
	words    []Word
	commands []Command

	conditional bool // whether the current command follows && or ||

	delimiter string // of the here-document that starts on the next line
	reader    int    // the index of the command that reads it
}

// skipLine returns s from its first newline on.
func skipLine(s string) string {
	if i := strings.IndexByte(s, '\n'); i >= 0 {
		return s[i:]
	}
	return ""
}

func (s *splitter) endCommand() {
	if len(s.words) > 0 {
		s.commands = append(s.commands, Command{Words: s.words, IsConditional: s.conditional})
		s.words = nil
		s.conditional = false
	}
}

// readHereDocument gives the document to the last command of the pipeline that reads it, which
// names the file in "cat <<EOF | tee FILE".
func (s *splitter) readHereDocument() {
	start := s.at
	end := s.at
	for line := range strings.Lines(s.src[start:]) {
		s.at += len(line)
		if strings.Trim(line, " \t\n\"'") == s.delimiter {
			break
		}
		end = s.at
	}
	if s.reader < len(s.commands) {
		s.commands[len(s.commands)-1].Input = Word{s.src[start:end], s.lines.at(start)}
	}
	s.delimiter = ""
}

func (s *splitter) readWord() *Error {
	start := s.at
	for s.at < len(s.src) && strings.IndexByte(" \t\n;&|()", s.src[s.at]) < 0 {
		if s.at > start && strings.HasPrefix(s.src[s.at:], "<<") {
			break
		}
		n := tokenLength(s.src[s.at:], 0)
		if n < 0 {
			return errorAt(s.lines.at(s.at), "unterminated quote or substitution")
		}
		s.at += n
	}
	s.words = append(s.words, Word{s.src[start:s.at], s.lines.at(start)})
	return nil
}

// tokenLength returns the length of the quoted string, substitution, escape, or byte at the start
// of s, or -1 if it is unterminated.
func tokenLength(s string, depth int) int {
	opener := 1
	closer := s[:1]
	switch {
	case depth > MaxDepth:
		return -1
	case s[0] == '\\':
		return min(2, len(s))
	case strings.HasPrefix(s, "{{") && strings.Contains(s[:min(len(s), 200)], "}}"):
		return strings.Index(s, "}}") + 2
	case strings.HasPrefix(s, "${"):
		opener, closer = 2, "}"
	case strings.HasPrefix(s, "$("):
		opener, closer = 2, ")"
	case s[0] == '(':
		closer = ")"
	case s[0] != '"' && s[0] != '\'' && s[0] != '`':
		return 1
	}

	for i := opener; i < len(s); {
		n := 1
		switch {
		case s[i] == closer[0]:
			return i + 1
		case closer == "'", closer != ")" && strings.IndexByte("'(", s[i]) >= 0:
		default:
			n = tokenLength(s[i:], depth+1)
			if n < 0 {
				return -1
			}
		}
		i += n
	}
	return -1
}
