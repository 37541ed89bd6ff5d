package goserver

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

// A server may keep a list as an array, or as one string with or without separators. The simulator
// therefore looks for the words of a response that consist of tokens. The value of a list is their
// concatenation.

var (
	word          = regexp.MustCompile(`[\w-]+`)
	tokens        = regexp.MustCompile(`^(c\d+-\d+x*)+$`)
	adjacentToken = regexp.MustCompile(`c\d+-\d+x*`)
	// escape matches an escape sequence of a URL, or of JSON, also in a string within a string.
	escape = regexp.MustCompile(`%[0-7][[:xdigit:]]|\\+(u[[:xdigit:]]{4}|[bfnrt/])`)
	// base64Word matches a word in either alphabet of base64, without its padding.
	base64Word = regexp.MustCompile(`[\w+/-]{6,}`)
	// emptyInJSON matches an element of an array that is null or an empty string.
	emptyInJSON = regexp.MustCompile(`[\[,]\s*(""|null)\s*[,\]]`)
)

// findTokens returns the tokens in the body of a response, in order.
func findTokens(body string) (all []string) {
	body = escape.ReplaceAllStringFunc(body, unescape)
	for _, w := range word.FindAllString(body, -1) {
		if tokens.MatchString(w) {
			all = append(all, adjacentToken.FindAllString(w, -1)...)
		}
	}
	if len(all) > 0 {
		return all
	}
	for _, encoded := range base64Word.FindAllString(body, -1) {
		all = append(all, tokensInBase64(encoded)...)
	}
	return all
}

// unescape returns the character for a match of [escape], or a space for a control character.
func unescape(sequence string) string {
	name := strings.TrimLeft(sequence, `\`)
	if name == "/" {
		return name
	}
	if code, err := strconv.ParseUint(name[1:], 16, 16); err == nil {
		return string(rune(code))
	}
	return " "
}

var standardAlphabet = strings.NewReplacer("-", "+", "_", "/")

// tokensInBase64 returns the tokens in a match of [base64Word]. If it does not encode any as a
// whole, it may have a prefix such as a path.
func tokensInBase64(encoded string) (all []string) {
	decode := func(s string) []string {
		value, err := base64.RawStdEncoding.DecodeString(standardAlphabet.Replace(s))
		if err != nil {
			return nil
		}
		return findTokens(string(value))
	}
	all = decode(encoded)
	if len(all) > 0 {
		return all
	}
	for _, part := range tokenInBase64.FindAllString(encoded, -1) {
		all = append(all, decode(part)...)
	}
	return all
}

// listIn returns the part of a response that holds a list, with short forms of padded values.
func (d *description) listIn(r response) string {
	if d.listPattern == nil {
		return r.text
	}
	return r.values.abbreviate(strings.Join(r.selected(d.listPattern), ","))
}

// decodeAll returns the concatenated values of the tokens in list, which is a part of r, and their
// number.
func (v values) decodeAll(r response, list string) (value string, count int) {
	parts := findTokens(list)
	for i, wire := range parts {
		parts[i] = v.decode(r.values.expand(wire))
	}
	return strings.Join(parts, ""), len(parts)
}

// hasEmptyElement reports whether a list is an array with an element that no client can have
// written. The client separates the elements of an array in RESP by one space.
func (d *description) hasEmptyElement(list string) bool {
	return emptyInJSON.MatchString(list) ||
		(d.listRequest().method == methodRESP && strings.Contains(" "+list, "  "))
}

// listRequest returns the request that reads a list.
func (d *description) listRequest() *request {
	if d.getList.method != "" {
		return &d.getList
	}
	return &d.requests[record.Get]
}

// respondWithList is like [process.respond] for a read of a key to which clients append.
func (p *process) respondWithList(number uint64, r response) {
	isOdd := func(element string) bool { return !token.MatchString(element) }
	isExact := r.status == "ok" && r.text != "" && p.getList.method == methodNamed
	if isExact && slices.ContainsFunc(strings.Split(r.text, " "), isOdd) {
		panic(misuse(fmt.Sprintf("%s returns an element that no client wrote; the list is [%.200s]",
			p.getList.target, r.text)))
	}
	list := p.listIn(r)
	value, count := p.cluster.values.decodeAll(r, list)
	switch {
	case !p.isSuccess(r), count == 0 && len(findTokens(r.text)) == 0:
		p.respond(number, record.Get, r)
		return
	case count == 0:
		panic(misuse("list_pattern selects none of the values in a list; the response is [" +
			r.String() + "]"))
	case p.hasEmptyElement(list):
		p.host.Note(frozen.EmptyElement.With(r.String()))
	}
	typed := r.typed(number, record.OK)
	typed.Value = value
	p.host.Respond(typed)
}
