package lines

import (
	"bytes"
	"strings"
	"unicode"
)

const (
	// longestName is how much is kept of a text.
	longestName = 200
	// mostNames is how many texts are kept once for all facts.
	mostNames = 1 << 14
)

// names has one copy of each short text that the lines repeat.
type names struct {
	known map[string]string
	// Of servers, what names they have beside their ids, and those that were found last.
	located map[string]string
	found   []Member
}

func (n *names) of(s []byte) string {
	if len(s) == 0 {
		return ""
	}
	s = s[:min(len(s), longestName)]
	if name, ok := n.known[string(s)]; ok {
		return name
	}
	if n.known == nil {
		n.known = map[string]string{}
	}
	name := strings.Map(visible, string(s))
	if len(n.known) < mostNames {
		n.known[string(s)] = name
	}
	return name
}

// visible drops what a terminal would not print, and what is no character.
func visible(r rune) rune {
	if unicode.IsControl(r) || r == unicode.ReplacementChar {
		return -1
	}
	return r
}

// locate notes the address of a server, to be told once.
func (n *names) locate(id string, address []byte) {
	if id == "" || len(address) == 0 || n.located[id] == string(address) ||
		len(n.located) == mostNames {
		return
	}
	if n.located == nil {
		n.located = map[string]string{}
	}
	at := n.of(address)
	n.located[id] = at
	n.found = append(n.found, Member{id, at})
}

// locateAll reads "[{Suffrage:Voter ID:n1 Address:10.0.0.1:8300} ...]".
func (n *names) locateAll(servers []byte) {
	for {
		_, rest, found := bytes.Cut(servers, []byte(" ID:"))
		if !found {
			return
		}
		id, rest, _ := bytes.Cut(rest, []byte(" Address:"))
		address, rest, _ := bytes.Cut(rest, []byte("}"))
		n.locate(n.of(id), address)
		servers = rest
	}
}
