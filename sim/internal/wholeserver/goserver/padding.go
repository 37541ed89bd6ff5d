package goserver

import (
	"encoding/base64"
	"fmt"
	"hash/fnv"
	"regexp"
	"strings"
)

// The padding of a value is plainPadding, and then letters that depend on the token and on their
// offset, so that a server cannot repeat or swap parts of values unnoticed. The letters form no
// word that a pattern might look for in a server's output.
const (
	plainPadding   = "xxxxxxxxxxxxxxxx"
	paddingLetters = "jqxz"
)

const base64Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

// pad returns a token with the given number of bytes of padding.
func pad(token string, size int) string {
	seed := fnv.New64a()
	seed.Write([]byte(token))
	state := seed.Sum64()
	value := append(make([]byte, 0, len(token)+size), token...)
	value = append(value, plainPadding[:min(size, len(plainPadding))]...)
	for len(value) < len(token)+size {
		state = state*6364136223846793005 + 1442695040888963407 // Knuth's MMIX generator
		value = append(value, paddingLetters[state>>62])
	}
	return string(value)
}

// unpad returns the value for a token with the given padding. If that is not what [pad] adds, the
// result is a value that no client writes.
func unpad(token, padding string) string {
	want := pad(token, len(padding))[len(token):]
	for i := range len(padding) {
		if padding[i] != want[i] {
			return fmt.Sprintf("%s, corrupt from byte %d", token, len(token)+i)
		}
	}
	return token + strings.Repeat(".", len(padding))
}

// abbreviations maps the short forms in the text of a response to the values that they replace.
//
// A short form is a token with a few x. The patterns of a description see that first, so they need
// not know the letters of the padding, and their cost does not depend on the size of values.
type abbreviations map[string]string

// abbreviate returns body with a short form for each padded token, also in base64.
func (a abbreviations) abbreviate(body string) string { return replacePadding(body, a.add) }

// withPlainPadding returns body with only x in the padding of its tokens. No offset changes.
func withPlainPadding(body string) string {
	return replacePadding(body, func(_, padding string) string {
		return strings.Repeat("x", len(padding))
	})
}

// replacePadding returns body with the padding of each token replaced, also in base64.
func replacePadding(body string, replace func(token, padding string) string) string {
	var out strings.Builder
	for rest := replacePaddingInText(body, replace); ; {
		start := strings.Index(rest, "Yz") // see tokenInBase64
		if start < 0 {
			return out.String() + rest
		}
		end := len(rest) - len(strings.TrimLeft(strings.TrimLeft(rest[start:], base64Digits), "="))
		encoded := rest[start:end]
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err == nil && strings.Contains(string(value), plainPadding) {
			replaced := replacePaddingInText(string(value), replace)
			encoded = base64.StdEncoding.EncodeToString([]byte(replaced))
		}
		out.WriteString(rest[:start] + encoded)
		rest = rest[end:]
	}
}

var tokenAtEnd = regexp.MustCompile(`c\d+-\d+$`)

func replacePaddingInText(body string, replace func(token, padding string) string) string {
	const tokenMax = len("c4294967295-4294967295")
	var out strings.Builder
	for {
		start := strings.Index(body, plainPadding)
		if start < 0 {
			return out.String() + body
		}
		end := len(body) - len(strings.TrimLeft(body[start:], paddingLetters))
		token := tokenAtEnd.FindString(body[max(0, start-tokenMax):start])
		padding := body[start:end]
		if token != "" {
			padding = replace(token, padding)
		}
		out.WriteString(body[:start] + padding)
		body = body[end:]
	}
}

// add returns the padding of the short form for a value. A response may hold several values with
// one token, such as a whole and a truncated one.
func (a abbreviations) add(token, padding string) (short string) {
	value := token + padding
	for short = plainPadding; a[token+short] != "" && a[token+short] != value; {
		short += "x"
	}
	a[token+short] = value
	return short
}

// expand returns the value for which wire stands.
func (a abbreviations) expand(wire string) string {
	if value, ok := a[wire]; ok {
		return value
	}
	return wire
}
