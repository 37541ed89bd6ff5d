package lines

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
)

// wording is how a program says something: its words, with a field of the fact in each pair of
// braces. Fields behind a | stand as key=value or "key":"value" in the same line, and at least one
// of them is there:
//
//	{self} became leader at term {term}
//	slow fdatasync | took={took}
//
// Behind => stands what the words mean, if they have no text of their own that tells it.
type wording struct {
	kind    Kind
	text    string
	message raft.MessageType // if it is always the same
}

// form is a wording as it is looked for: by its longest run of fixed words, the anchor.
type form struct {
	kind    Kind
	message raft.MessageType
	anchor  string
	before  []part // from the anchor backwards: a field, then the words in front of it
	after   []part // from the anchor on: a field, then the words behind it
	keys    []key
	means   string // the text of the fact, if the line has none
}

type part struct {
	field field
	words []byte
}

type key struct {
	name  []byte
	field field
}

// field is a place in a fact, or a way to write into it.
type field uint8

const (
	fieldAny field = iota + 1 // a value that does not matter
	fieldSelf
	fieldNode // Self, in "Node at 10.0.0.1:8300 [Leader]"
	fieldPeer
	fieldVoter   // Peer, in "{Voter id address}"
	fieldAddress // that of Peer
	fieldLeader
	fieldMessage
	fieldTerm
	fieldPlanned // one more than Term
	fieldWas
	fieldOwnTerm
	fieldOwnIndex
	fieldTheirTerm
	fieldTheirIndex
	fieldTook
	fieldName // this and the next are of Settings
	fieldHeartbeat
	fieldElection
	fieldLease // half of the election timeout
	fieldPreVote
	fieldVersion
	fieldMembers
	fieldWord // Text, without blanks

	// These may have blanks. They go to the end of the message or value.
	fieldText
	fieldReason // Text, in "failed to do this (reason)"
	fieldNamed  // Text, in "{Name:m1 ClientURLs:[http://10.0.0.1:2379]}"
	fieldServers
	fieldVoters // Text, from "6699 15437", which is 1a2b,3c3d
)

// fieldNames is how wordings call the fields.
var fieldNames = []string{
	fieldAny:        "",
	fieldSelf:       "self",
	fieldNode:       "node",
	fieldPeer:       "peer",
	fieldVoter:      "voter",
	fieldAddress:    "address",
	fieldLeader:     "leader",
	fieldMessage:    "message",
	fieldTerm:       "term",
	fieldPlanned:    "planned",
	fieldWas:        "was",
	fieldOwnTerm:    "own.term",
	fieldOwnIndex:   "own.index",
	fieldTheirTerm:  "theirs.term",
	fieldTheirIndex: "theirs.index",
	fieldTook:       "took",
	fieldName:       "name",
	fieldHeartbeat:  "heartbeat",
	fieldElection:   "election",
	fieldLease:      "lease",
	fieldPreVote:    "prevote",
	fieldVersion:    "version",
	fieldMembers:    "members",
	fieldWord:       "word",
	fieldText:       "text",
	fieldReason:     "reason",
	fieldNamed:      "named",
	fieldServers:    "servers",
	fieldVoters:     "voters",
}

// form takes a wording apart. It panics if that is wrong: wordings are part of this package.
func (w *wording) form() form {
	f := form{kind: w.kind, message: w.message}
	said, means, _ := strings.Cut(w.text, " => ")
	f.means = means
	said, keys, _ := strings.Cut(said, " | ")
	for _, k := range strings.Fields(keys) {
		name, value, _ := strings.Cut(k, "=")
		f.keys = append(f.keys, key{[]byte(name), w.field(strings.Trim(value, "{}"))})
	}

	places, words := w.split(said)
	anchor := 0
	for i := range words {
		if i > 0 && places[i-1] >= fieldText {
			break // backwards nothing tells where that begins
		}
		if len(words[i]) > len(words[anchor]) {
			anchor = i
		}
	}
	if f.anchor = words[anchor]; len(f.anchor) < least {
		panic(fmt.Sprintf("lines: no run of words in %q has %d bytes", w.text, least))
	}
	for i := anchor - 1; i >= 0; i-- {
		f.before = append(f.before, part{places[i], []byte(words[i])})
	}
	for i := anchor; i < len(places); i++ {
		f.after = append(f.after, part{places[i], []byte(words[i+1])})
	}
	return f
}

// split returns the fields of a wording, and the words before, between and behind them.
func (w *wording) split(said string) (places []field, words []string) {
	for {
		fixed, rest, found := strings.Cut(said, "{")
		words = append(words, fixed)
		if !found {
			return places, words
		}
		name, behind, _ := strings.Cut(rest, "}")
		places, said = append(places, w.field(name)), behind
	}
}

func (w *wording) field(name string) field {
	i := slices.Index(fieldNames[fieldAny:], name)
	if i < 0 {
		panic(fmt.Sprintf("lines: %q has an unknown field %q", w.text, name))
	}
	return fieldAny + field(i)
}

// vocabulary is all that a Reader understands.
type vocabulary struct {
	forms   []form
	anchors *finder
}

func learn() *vocabulary {
	v, anchors := &vocabulary{}, []string{}
	for _, list := range [][]wording{
		ofRaft, ofEtcd, inText, ofHashicorp, ofOldHashicorp, ofPrograms, ofOthers,
	} {
		for i := range list {
			f := list[i].form()
			v.forms, anchors = append(v.forms, f), append(anchors, f.anchor)
		}
	}
	v.anchors = newFinder(anchors)
	return v
}
