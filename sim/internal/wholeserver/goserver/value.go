package goserver

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftkv/sim/record"
)

// Servers receive only keys and values that need no escaping in a URL or in JSON. Each value is a
// token that can be found in a response without knowing its format.
var (
	plainKey = regexp.MustCompile(`^[A-Za-z0-9]+$`)
	token    = regexp.MustCompile(`^c\d+-\d+x*$`)
	// generated matches the values that clients generate, without their padding of periods.
	generated   = regexp.MustCompile(`^c\d+-\d+$`)
	tokenInText = regexp.MustCompile(`(?:^|[^\w-])(c\d+-\d+x*)(?:$|[^\w-])`)
	// tokenInBase64 matches the encodings of strings that start with c and a digit.
	tokenInBase64 = regexp.MustCompile(`Yz[A-Za-z0-9+/]{4,}=*`)
)

func wireKey(key string) string {
	if plainKey.MatchString(key) {
		return key
	}
	return fmt.Sprintf("x%xx", key)
}

// exactValue returns the outcome and the value of a get whose response has the given first token.
// With the key value, a token must be the whole of that pattern's group, or the outcome is 0.
func (d *description) exactValue(r response, first string) (record.Outcome, string) {
	if d.value == nil {
		return record.OK, first
	}
	short := r.status + " " + strings.TrimRight(r.text, "\r\n")
	if m := d.value.FindStringSubmatch(short); m != nil && isToken(m[1]) {
		return record.OK, findValue(m[1])
	}
	// The pattern may depend on the length of the value.
	full := r.status + " " + strings.TrimRight(r.body, "\r\n")
	if m := d.value.FindStringSubmatchIndex(withPlainPadding(full)); m != nil && m[2] >= 0 {
		if group := r.values.abbreviate(full[m[2]:m[3]]); isToken(group) {
			return record.OK, findValue(group)
		}
	}
	return 0, ""
}

// isToken reports whether s is exactly one token, as it is or in base64.
func isToken(s string) bool {
	value := findValue(s)
	return value != "" && (s == value || s == base64.StdEncoding.EncodeToString([]byte(value)))
}

// isOdd reports whether the body of a response contains binary data or a second token beside the
// value. That is either corruption or a part of the format, which only the key value can decide.
func isOdd(body, value string) bool {
	hasOther := slices.ContainsFunc(tokenInText.FindAllStringSubmatch(body, -1),
		func(m []string) bool { return m[1] != value })
	isBinary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	return hasOther || strings.ContainsFunc(body, isBinary) || !utf8.ValidString(body)
}

// findValue returns the first token in the body of a response, or "".
func findValue(body string) string {
	if m := tokenInText.FindStringSubmatch(body); m != nil {
		return m[1]
	}
	for _, encoded := range tokenInBase64.FindAllString(body, -1) {
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err == nil && token.Match(value) {
			return string(value)
		}
	}
	return ""
}

// values lists the values that clients have not generated, such as those of a script. The token of
// the nth is aliasPrefix followed by n.
type values []string

const aliasPrefix = "c00-"

func (v *values) encode(value string) string {
	bare := strings.TrimRight(value, ".")
	if generated.MatchString(bare) && !strings.HasPrefix(value, aliasPrefix) {
		return pad(bare, len(value)-len(bare))
	}
	if !slices.Contains(*v, value) {
		*v = append(*v, value)
	}
	return aliasPrefix + strconv.Itoa(slices.Index(*v, value))
}

func (v values) decode(wire string) string {
	digits, isAlias := strings.CutPrefix(wire, aliasPrefix)
	if n, err := strconv.ParseUint(digits, 10, 31); isAlias && err == nil && int(n) < len(v) {
		return v[n]
	}
	if bare := strings.TrimRight(wire, paddingLetters); generated.MatchString(bare) {
		return unpad(bare, wire[len(bare):])
	}
	return wire
}
