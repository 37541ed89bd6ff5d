package goserver

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/toml"
)

// A command in RESP is a string of words, or a list if an argument has spaces:
//
//	cas = ["RESP", "localhost:637{i}", "EVAL", "return 1", "{key}", "{expected}", "{value}"]

// withArgumentLists returns k, which reads a request as a string, and makes it accept such a list.
func withArgumentLists(k toml.ValueKind[request]) toml.ValueKind[request] {
	read := k.Read
	k.Read = func(r *toml.Reader, n *toml.Node) (request, bool) {
		if n.Shape != toml.Array {
			template, ok := read(r, n)
			if ok && template.method == methodRESP {
				warnOfQuotes(r, n, &template)
			}
			return template, ok
		}
		words, ok := wordsOf(n)
		if !ok || len(words) < 3 || words[0] != methodRESP || len(strings.Fields(words[1])) != 1 {
			return request{}, r.Refuse(n, `a string, or a list of "RESP", an address, and the `+
				"arguments of a command")
		}
		joined := *n
		joined.Shape = n.Children[0].Shape
		joined.Value = strings.Join(words, " ")
		template, ok := read(r, &joined)
		template.arguments = words[2:]
		return template, ok
	}
	return k
}

// wordsOf returns the elements of an array, and reports whether all are strings.
func wordsOf(n *toml.Node) (words []string, ok bool) {
	for _, c := range n.Children {
		word, isText := c.Value.(string)
		if !isText {
			return nil, false
		}
		words = append(words, word)
	}
	return words, true
}

// warnOfQuotes warns if the words of a command would be split differently by a shell.
func warnOfQuotes(r *toml.Reader, n *toml.Node, template *request) {
	startsWithQuote := func(word string) bool { return word[0] == '"' || word[0] == '\'' }
	words, err := splitWords(template.body)
	if err != nil || !slices.ContainsFunc(strings.Fields(template.body), startsWithQuote) {
		return
	}
	list := []string{toml.Quote(methodRESP), toml.Quote(template.target)}
	for _, word := range words {
		list = append(list, toml.Quote(word))
	}
	r.Warnf(n.At, "quotes in RESP are sent as they are; to group words, write %s = [%s]", n.Key,
		strings.Join(list, ", "))
}

// expandArguments returns the arguments of a command in RESP, whose expanded body is given.
func (r *request) expandArguments(b bindings, body string) (arguments []string) {
	if r.arguments == nil {
		return strings.Fields(body)
	}
	for _, a := range r.arguments {
		if b.expected != "" {
			a = withExpected(a, b.expected)
		}
		arguments = append(arguments, b.expand(a))
	}
	return arguments
}

func encodeRESP(arguments []string) string {
	message := fmt.Appendf(nil, "*%d\r\n", len(arguments))
	for _, a := range arguments {
		message = fmt.Appendf(message, "$%d\r\n%s\r\n", len(a), a)
	}
	return string(message)
}
