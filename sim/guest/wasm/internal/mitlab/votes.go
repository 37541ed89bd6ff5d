//go:build wasip1

package mitlab

import (
	"encoding/binary"
	"fmt"
	"reflect"

	"raftkv/sim/guest/wasm/blackbox"
)

// A second vote in one term rarely leads to two leaders, so waiting for that takes many runs. The
// lab names the RequestVote handler and tells students to give it the fields of Figure 2. If it has
// exactly those, its replies show the votes directly. Any other field might mark a pre-vote, so it
// turns this check off.

// voteHandlers lists the lab's name of the handler, and common variations of it.
var voteHandlers = []string{
	"RequestVote", "RequestVoteHandler", "HandleRequestVote", "RequestVoteRPC",
}

// voteFields holds the positions of fields in the arguments and the reply of RequestVote.
type voteFields struct{ term, replyTerm, granted int }

// findVoteFields returns nil unless the types have the form given in Figure 2.
func findVoteFields(args, reply reflect.Type) *voteFields {
	if args.Kind() == reflect.Pointer {
		args = args.Elem()
	}
	if args.Kind() != reflect.Struct || args.NumField() != 4 ||
		reply.Kind() != reflect.Struct || reply.NumField() != 2 {
		return nil
	}
	for i := range args.NumField() {
		if !reflect.Zero(args.Field(i).Type).CanInt() {
			return nil
		}
	}
	term, hasTerm := args.FieldByName("Term")
	replyTerm, hasReplyTerm := reply.FieldByName("Term")
	granted, hasGranted := reply.FieldByName("VoteGranted")
	if !hasTerm || !hasReplyTerm || !hasGranted || !reflect.Zero(replyTerm.Type).CanInt() ||
		granted.Type.Kind() != reflect.Bool {
		return nil
	}
	return &voteFields{term.Index[0], replyTerm.Index[0], granted.Index[0]}
}

const ballotFile = "tester-vote"

// A ballot is the last vote that a server has granted, in any incarnation.
type ballot struct {
	term, candidate int64
	// leaders is the set of servers that have since sent a request other than RequestVote. Such a
	// server may have won the term, and then a late vote for it is harmless.
	leaders uint64
}

func (b *ballot) load() {
	if file := blackbox.Load(ballotFile); file != nil {
		word := func(i int) uint64 { return binary.LittleEndian.Uint64(file[8*i:]) }
		*b = ballot{int64(word(0)), int64(word(1)), word(2)}
	}
}

func (b *ballot) save() {
	var file []byte
	for _, word := range [...]uint64{uint64(b.term), uint64(b.candidate), b.leaders} {
		file = binary.LittleEndian.AppendUint64(file, word)
	}
	blackbox.Replace(ballotFile, file)
	blackbox.Barrier()
}

// exempt records that a server has sent a request other than RequestVote.
func (b *ballot) exempt(from int) {
	if b.candidate != 0 && b.candidate != int64(from) && b.leaders&(1<<from) == 0 {
		b.leaders |= 1 << from
		b.save()
	}
}

// check checks the reply that the RequestVote handler has made for a server.
func (b *ballot) check(from int, f *voteFields, args, reply reflect.Value) {
	term := reflect.Indirect(args).Field(f.term).Int()
	switch reply = reply.Elem(); {
	case !reply.Field(f.granted).Bool() || reply.Field(f.replyTerm).Int() > term:
	case from == self.me+1: // a candidate may safely give up its own vote along with its candidacy
	case term > b.term:
		*b = ballot{term: term, candidate: int64(from)}
		fmt.Printf("RequestVote: grants the vote of term %d to n%d\n", term, from)
		b.save()
	case term == b.term && int64(from) != b.candidate && b.leaders&(1<<from) == 0:
		fail("two-votes", "RequestVote grants the vote of term %d to n%d, after granting it to n%d",
			term, from, b.candidate)
	}
}
