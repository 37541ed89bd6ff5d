package goserver

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"raftkv/sim/record"
)

// A server may keep a list as an array, or as one string with or without separators. The simulator
// therefore looks for the words of a response that consist of tokens. The value of a list is their
// concatenation.

var (
	// word matches a word, or an escape sequence that may separate two.
	word          = regexp.MustCompile(`\\[nrt]|[\w-]+`)
	tokens        = regexp.MustCompile(`^(c\d+-\d+x*)+$`)
	adjacentToken = regexp.MustCompile(`c\d+-\d+x*`)
)

// findTokens returns the tokens in the body of a response, in order.
func findTokens(body string) (all []string) {
	for _, w := range word.FindAllString(body, -1) {
		if tokens.MatchString(w) {
			all = append(all, adjacentToken.FindAllString(w, -1)...)
		}
	}
	if len(all) > 0 {
		return all
	}
	for _, encoded := range tokenInBase64.FindAllString(body, -1) {
		if value, err := base64.StdEncoding.DecodeString(encoded); err == nil {
			all = append(all, findTokens(string(value))...)
		}
	}
	return all
}

// decodeAll returns the concatenated values of all tokens in a response, and their number.
func (v values) decodeAll(r response) (value string, count int) {
	parts := findTokens(r.text)
	for i, wire := range parts {
		parts[i] = v.decode(r.values.expand(wire))
	}
	return strings.Join(parts, ""), len(parts)
}

// respondWithList is like [process.respond] for a read of a key to which clients append.
func (p *process) respondWithList(number uint64, r response) {
	isOdd := func(element string) bool { return !token.MatchString(element) }
	isExact := r.status == "ok" && r.text != "" && p.getList.method == methodNamed
	if isExact && slices.ContainsFunc(strings.Split(r.text, " "), isOdd) {
		panic(misuse(fmt.Sprintf("%s returns an element that no client wrote; the list is [%.200s]",
			p.getList.target, r.text)))
	}
	value, count := p.cluster.values.decodeAll(r)
	if count == 0 || !p.isSuccess(r) {
		p.respond(number, record.Get, r)
		return
	}
	typed := r.typed(number, record.OK)
	typed.Value = value
	p.host.Respond(typed)
}
