package lines

import (
	"bytes"
	"strconv"
	"strings"
)

// wrapped reports whether something has put a record into a text of its own, as Docker does with
// JSON, a web page with its entities, or a terminal with colours. The words that say something
// begin at text[at:].
func wrapped(text []byte, at int) bool {
	front := text[:at]
	return bytes.Contains(front, []byte(`{\`)) || bytes.IndexByte(front, '&') >= 0 ||
		bytes.IndexByte(text, escape) >= 0 || bytes.Contains(text, []byte(`=\"`)) ||
		bytes.Contains(text, []byte("=&")) || isDockers(text) || isCell(front)
}

const escape = 0x1b

func isDockers(text []byte) bool { return bytes.HasPrefix(text, []byte(`{"log":"`)) }

// isCell reports whether a spreadsheet has doubled the quotation marks.
func isCell(front []byte) bool {
	return bytes.HasPrefix(front, []byte(`"`)) || bytes.Contains(front, []byte(`{""`))
}

// unwrap takes one layer off. What is left is in plain, which text may be in: no layer is longer
// than what it is in.
func unwrap(text, plain []byte) []byte {
	switch {
	case bytes.IndexByte(text, escape) >= 0:
		return withoutColours(text, plain[:0])
	case bytes.Contains(text, []byte("&quot;")) || bytes.Contains(text, []byte("&#")):
		return []byte(strings.NewReplacer("&quot;", `"`, "&#34;", `"`, "&#39;", "'", "&#x27;", "'",
			"&lt;", "<", "&gt;", ">", "&amp;", "&").Replace(string(text)))
	case isCell(text):
		text = bytes.TrimSuffix(bytes.TrimPrefix(text, []byte(`"`)), []byte(`"`))
		return bytes.ReplaceAll(text, []byte(`""`), []byte(`"`))
	}
	return unescaped(text, plain[:0])
}

func withoutColours(text, plain []byte) []byte {
	for i := 0; i < len(text); i++ {
		if text[i] != escape {
			plain = append(plain, text[i])
			continue
		}
		for i++; i < len(text) && (text[i] < 'A' || text[i] == '['); i++ {
		}
	}
	return plain
}

// unescaped takes one level of backslashes away.
func unescaped(text, plain []byte) []byte {
	for {
		i := bytes.IndexByte(text, '\\')
		if i < 0 || i+1 == len(text) {
			return append(plain, text...)
		}
		plain = append(plain, text[:i]...)
		escaped := text[i+1]
		text = text[i+2:]
		switch escaped {
		case 'n', 'r':
			plain = append(plain, '\n')
		case 't':
			plain = append(plain, '\t')
		case 'u':
			if c, err := strconv.ParseUint(string(text[:min(4, len(text))]), 16, 32); err == nil {
				text = text[min(4, len(text)):]
				plain = append(plain, string(rune(c))...)
			}
		default:
			plain = append(plain, escaped)
		}
	}
}
