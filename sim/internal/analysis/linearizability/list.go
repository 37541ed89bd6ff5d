package linearizability

import (
	"cmp"
	"fmt"
	"slices"

	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
)

// A list is a key that is only read and extended, each time by a unique token. Every read shows the
// order of all earlier appends, so a list needs no search. Its history is linearizable if and only
// if these conditions hold for every read:
//
//   - It has no token twice, and only those of appends that began before it returned.
//   - It is a prefix of every longer read.
//   - It is no shorter than any read that returned before it began.
//   - It has the token of every append that returned before the read began, or before one of the
//     read's tokens was sent. Such a token precedes the later one.

// A ListError is a kind of read of a list that cannot be linearized.
type ListError uint8

// The kinds.
const (
	Repeated  ListError = iota + 1 // it has a token twice
	Unsent                         // it has a token that no append can have added
	Reordered                      // it has two tokens in an order that was ruled out
	Replaced                       // it lacks a token, and has one that must come later
	Missing                        // it lacks a token at its end
)

// A ListVerdict says what is wrong with a read of a list.
type ListVerdict struct {
	Error ListError
	Token string
	// Evidence is the append of the token, or an earlier read that returned it. It may be nil.
	Evidence *record.Operation
}

// A list holds the appends of one key, and the reads that have been checked.
type list struct {
	*History
	appends map[string]*record.Operation // by token
	done    []listRequest                // the acknowledged appends, in order of return
	reads   []listRequest                // in order of return
	longest []listRequest                // the checked reads that were longer than all before them
}

type listRequest struct {
	*record.Operation
	tokens []string
}

// listOf returns the list with the given requests, or nil if they are not those of a list.
func (h *History) listOf(requests []*record.Operation) *list {
	if h.Tokens == nil || h.initial(requests[0].Key).Present {
		return nil
	}

	l := &list{History: h, appends: map[string]*record.Operation{}}
	for _, o := range requests {
		row := h.Model.Row(o.Action)
		if row.IsRead() {
			l.reads = append(l.reads, listRequest{Operation: o})
			continue
		}

		tokens := h.Tokens(o.Value)
		isUniqueAppend := row.Effect == operation.Extends && len(tokens) == 1 &&
			l.appends[tokens[0]] == nil
		hasFailed := returned(o) && o.Outcome != record.OK
		if !isUniqueAppend || hasFailed {
			return nil
		}
		l.appends[tokens[0]] = o
		if returned(o) {
			l.done = append(l.done, listRequest{o, tokens})
		}
	}
	if !h.splitReads(l.reads) {
		return nil
	}

	byReturn := func(a, b listRequest) int { return cmp.Compare(a.Returned, b.Returned) }
	slices.SortStableFunc(l.done, byReturn)
	slices.SortStableFunc(l.reads, byReturn)
	return l
}

// splitReads sets the tokens of each read, and reports whether all values consist of tokens.
func (h *History) splitReads(reads []listRequest) bool {
	for i := range reads {
		if r := &reads[i]; r.Outcome == record.OK {
			r.tokens = h.Tokens(r.Read)
			if r.tokens == nil {
				return false
			}
		}
	}
	return true
}

// check returns the verdict on the first read that cannot be linearized, or nil. It goes on as if
// each wrong read had not happened, so that one kind of error hides no other.
func (l *list) check() (first *KeyVerdict) {
	var longest listRequest
	for _, r := range l.reads {
		v := l.checkTokens(r)
		if v == nil {
			v = cmp.Or(l.checkReads(r, longest), l.checkAppends(r))
		}
		switch {
		case v != nil && first == nil:
			first = v
		case v != nil:
			isAlike := func(w KeyVerdict) bool { return w.List.Error == v.List.Error }
			first.Later = append(slices.DeleteFunc(first.Later, isAlike), *v)
		case len(r.tokens) > len(longest.tokens):
			l.longest = append(l.longest, r)
			longest = r
		}
	}
	return first
}

// checkTokens checks that each token of r comes from an append of its own.
func (l *list) checkTokens(r listRequest) *KeyVerdict {
	isSeen := make(map[string]bool, len(r.tokens))
	for _, token := range r.tokens {
		source := l.appends[token]
		switch {
		case source == nil || source.Invoked > r.Returned:
			return l.verdict(r, ListVerdict{Unsent, token, nil},
				"with %s, although no append of it was sent and accepted%s", quote(token),
				l.failedAppend(r, token))
		case isSeen[token]:
			return l.verdict(r, ListVerdict{Repeated, token, source},
				"with %s twice, although only %s added it", quote(token), l.name(source))
		}
		isSeen[token] = true
	}
	return nil
}

// checkReads compares r with the earlier reads, of which the given one is the longest.
func (l *list) checkReads(r, longest listRequest) *KeyVerdict {
	for i, token := range longest.tokens[:min(len(longest.tokens), len(r.tokens))] {
		if token == r.tokens[i] {
			continue
		}
		kind, place := Replaced, "instead of"
		if slices.Contains(r.tokens, token) {
			kind, place = Reordered, "before"
		}
		return l.verdict(r, ListVerdict{kind, token, longest.Operation},
			"with %s %s %s, which %s had returned at that position", quote(r.tokens[i]), place,
			quote(token), l.name(longest.Operation))
	}
	for _, earlier := range l.longest {
		if earlier.Returned < r.Invoked && len(earlier.tokens) > len(r.tokens) {
			token := earlier.tokens[len(r.tokens)]
			return l.verdict(r, ListVerdict{Missing, token, earlier.Operation},
				"without %s, which %s had returned", quote(token), l.name(earlier.Operation))
		}
	}
	return nil
}

// checkAppends checks that r has the acknowledged appends in the order of real time.
func (l *list) checkAppends(r listRequest) *KeyVerdict {
	isSeen := make(map[string]bool, len(r.tokens))
	done := l.done
	// firstAbsent returns an append that returned before a time, and whose token is not yet seen.
	firstAbsent := func(before uint64) *listRequest {
		for ; len(done) > 0 && done[0].Returned < before; done = done[1:] {
			if !isSeen[done[0].tokens[0]] {
				return &done[0]
			}
		}
		return nil
	}

	for _, token := range r.tokens {
		if a := firstAbsent(l.appends[token].Invoked); a != nil {
			kind, place := Replaced, "but not"
			if slices.Contains(r.tokens, a.tokens[0]) {
				kind, place = Reordered, "before"
			}
			return l.verdict(r, ListVerdict{kind, a.tokens[0], a.Operation},
				"with %[1]s %s %s, although %s had succeeded before %[1]s was sent", quote(token),
				place, quote(a.tokens[0]), l.name(a.Operation))
		}
		isSeen[token] = true
	}

	if a := firstAbsent(r.Invoked); a != nil {
		return l.verdict(r, ListVerdict{Missing, a.tokens[0], a.Operation},
			"without %s, although %s had succeeded", quote(a.tokens[0]), l.name(a.Operation))
	}
	return nil
}

// failedAppend returns a clause that names a rejected append of a token that r has read, or "".
func (l *list) failedAppend(r listRequest, token string) string {
	for _, o := range l.requestsFor(r.Key) {
		if o.Outcome.NotDone() && o.Invoked < r.Returned &&
			slices.Equal(l.Tokens(o.Value), []string{token}) {
			return "; " + l.name(o) + " failed"
		}
	}
	return ""
}

// verdict returns the verdict on r. The format describes the list that r has returned.
func (l *list) verdict(r listRequest, v ListVerdict, format string, args ...any) *KeyVerdict {
	key := ""
	if r.Key != "" {
		key = " " + quote(r.Key)
	}
	message := fmt.Sprintf("%s returned the list%s ", l.name(r.Operation), key)
	return &KeyVerdict{
		Answer: r.Operation, Message: message + fmt.Sprintf(format, args...), List: v,
	}
}

// name names a request without its operands and its result.
func (l *list) name(o *record.Operation) string {
	client, location := l.Label(o)
	return fmt.Sprintf("%s's %s (%s)", client, vocabulary.Action(o.Action), location)
}

func quote(s string) string { return fmt.Sprintf("%.*q", maxValueLen, s) }
