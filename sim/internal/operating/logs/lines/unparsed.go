package lines

import "slices"

// Unparsed counts the recognized lines in which one kind of field could not be parsed.
type Unparsed struct {
	Field string // a phrase such as "the voters"
	Count int
	File  string // the file of First
	First Fact   // the position and time of the first line

	stream *stream
}

// A fieldSet has bit 1<<f for each field f.
type fieldSet uint32

func (s fieldSet) has(f field) bool { return s&(1<<f) != 0 }

const (
	truncated  fieldSet = 1 << 0 // no field has this bit: the message is cut off or garbled
	voterLists fieldSet = 1<<fieldServers | 1<<fieldIDs | 1<<fieldVoters
	terms      fieldSet = 1<<fieldTerm | 1<<fieldNextTerm | 1<<fieldOldTerm
	positions  fieldSet = 1<<fieldOwnTerm | 1<<fieldOwnIndex | 1<<fieldPeerTerm | 1<<fieldPeerIndex
	servers    fieldSet = 1<<fieldSelf | 1<<fieldNode | 1<<fieldPeer | 1<<fieldVoter |
		1<<fieldAddress | 1<<fieldLeader
	// essential has the fields without which a message could be misread.
	essential = truncated | servers | terms
)

// fieldNames has a phrase for every field that is parsed.
var fieldNames = []struct {
	fields fieldSet
	name   string
}{
	{voterLists, "the voters"},
	{servers, "a server's ID or address"},
	{terms, "the term"},
	{positions, "the position of a log entry"},
	{1 << fieldMessage, "the type of a message"},
	{1 << fieldTook, "a duration"},
	{1<<fieldName | 1<<fieldNamed, "the member's name"},
	{1<<fieldHeartbeat | 1<<fieldElection | 1<<fieldLease, "a timeout"},
	{1 << fieldPreVote, "the PreVote setting"},
	{1 << fieldVersion, "the version"},
	{1 << fieldMembers, "the initial cluster"},
	{1 << fieldReason, "the cause of an error"},
	{1<<fieldWord | 1<<fieldText, "a signal, alarm, URL, or cluster ID"},
	{truncated, "part of the message"},
}

// unparsedFields has one element for each name in fieldNames that has occurred.
type unparsedFields []Unparsed

// add counts the unparsed fields of a fact of s.
func (all unparsedFields) add(f *Fact, s *stream) unparsedFields {
	for _, n := range fieldNames {
		isCounted := n.fields == truncated && f.unparsed != truncated // as another field
		if f.unparsed&n.fields == 0 || isCounted {
			continue
		}
		i := slices.IndexFunc(all, func(u Unparsed) bool { return u.Field == n.name })
		if i < 0 {
			i = len(all)
			all = append(all, Unparsed{Field: n.name, File: s.File, First: *f, stream: s})
		}
		all[i].Count++
	}
	return all
}

// in completes the first lines, given the index in Log.Streams of each stream.
func (all unparsedFields) in(position []int) []Unparsed {
	for i := range all {
		u := &all[i]
		u.stream.toUTC(&u.First)
		u.First.Stream = position[u.stream.index]
	}
	return all
}

// lose handles a recognized line, with its message at text[begin:end], whose fact is not usable. If
// the timeline depends on such facts, the line counts as missing.
func (r *Reader) lose(text []byte, begin, end int, f *Fact) {
	// raft-rs has the same words, without an ID before them.
	mayBeForeign := f.unparsed.has(fieldSelf) && r.flood.facts == 0
	if f.Kind == Configuration && !mayBeForeign { // the previous voters must not stay in effect
		if f.unparsed&truncated != 0 {
			f.forgetVoters()
		}
		r.add(text, begin, end, f)
		return
	}
	s, at := r.streamOf(text, begin, end)
	f.setTime(at)
	r.unparsed = r.unparsed.add(f, s)
	if f.Kind.isEssential() {
		r.noteGap()
		r.unusable++
		if s.unusable == nil || f.At.Before(s.unusable.At) {
			s.unusable = new(*f)
		}
	}
}

// firstGaps returns [Log.FirstGaps], given the index in Log.Streams of each stream.
func (r *Reader) firstGaps(position []int) (all []Fact) {
	for i, s := range r.streams {
		if s.unusable != nil && len(r.gaps) == r.unusable {
			s.toUTC(s.unusable)
			s.unusable.Stream = position[i]
			all = append(all, *s.unusable)
		}
	}
	return all
}
