package traffic

import (
	"fmt"
	"iter"
	"slices"
	"sort"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A listSize limits the lines of a list of messages. Every link gets at least one line.
type listSize struct{ total, perLink int }

var (
	longList  = listSize{total: 24, perLink: 8}
	shortList = listSize{total: 8, perLink: 2}
)

// describedMax is the number of messages that are examined for one list.
const describedMax = 5000

// A Series is a sequence of equal messages on one link.
type Series struct {
	From, To    raft.ServerID
	Description string
	Count       int
	IsPartial   bool // the series may have more messages, which were not examined
	// First and Last are the times at which the server sent or received the first and the last
	// message.
	First, Last vtime.Time
	SentAt      vtime.Time // when the first message was sent

	position int // of the first message among the examined steps
}

// Recent returns the last messages that a server has sent and received through the given event, in
// the order in which the series began.
func (l *Log) Recent(id raft.ServerID, event uint64) []Series {
	all, _ := l.collect(id, slices.Backward(l.steps[:l.firstOf(event+1)]), longList)
	return all
}

// SetApart gives the last message that a server has received in an event its own line in lists. If
// it is a reply, that line shows its request, whose payload starts with the same idSize bytes.
func (l *Log) SetApart(id raft.ServerID, event uint64, idSize int) {
	var last *step
	for i := l.firstOf(event+1) - 1; i >= 0; i-- {
		s := &l.steps[i]
		switch {
		case last == nil && (s.Event < event || s.isReturn): // a late reply already has both
			return
		case last == nil && s.Kind == record.Delivered && s.Peer == id:
			last = s
			s.isApart = true
		case last != nil && s.Kind == record.Sent && s.Server == id && s.Peer == last.Server:
			if len(last.payload) >= idSize && strings.HasPrefix(s.payload, last.payload[:idSize]) {
				last.answers = s
				return
			}
		}
	}
}

// firstOf returns the position of the first step that is not before the given event.
func (l *Log) firstOf(event uint64) int {
	return sort.Search(len(l.steps), func(i int) bool { return l.steps[i].Event >= event })
}

// collect returns the first series of a server that it finds in steps, which may run backward. It
// also reports whether they cover all of the server's messages in steps.
func (l *Log) collect(
	id raft.ServerID, steps iter.Seq2[int, step], size listSize,
) (all []Series, isComplete bool) {
	type linkState struct {
		lines, current int // current is an index in all
		isFull         bool
		isApart        bool // the current series takes no further message
	}
	var links [2][raft.MaxServers + 1]linkState // outgoing and incoming, by peer
	isComplete, left := true, describedMax
	for i, s := range steps {
		var link *linkState
		isShownLater := s.request != nil && !s.isReturn // a late reply appears when it returns
		if s.Kind == record.Sent && s.Server == id {
			link = &links[0][s.Peer]
		} else if s.Kind == record.Delivered && s.Peer == id && !isShownLater {
			link = &links[1][s.Server]
		}
		if link == nil || link.isFull {
			continue
		}
		left--
		if left < 0 {
			for _, link := range slices.Concat(links[0][:], links[1][:]) {
				if link.lines > 0 && !link.isFull {
					all[link.current].IsPartial = true
				}
			}
			isComplete = false
			break
		}
		description := l.describe(&s)
		if s.isReturn {
			description += fmt.Sprintf(", returned late by Call; its request was sent at %s: %s",
				Seconds(s.request.At), l.describe(s.request))
		} else if s.answers != nil {
			description += fmt.Sprintf("; its request was sent at %s: %s",
				Seconds(s.answers.At), l.describe(s.answers))
		}
		if link.lines == 0 || link.isApart || description != all[link.current].Description {
			if link.lines == size.perLink || (link.lines > 0 && len(all) >= size.total) {
				link.isFull = true
				isComplete = false
				continue
			}
			link.lines++
			link.current = len(all)
			all = append(all, Series{From: s.Server, To: s.Peer, Description: description})
		}
		all[link.current].add(&s, i)
		link.isApart = s.isApart
	}
	slices.SortFunc(all, func(a, b Series) int { return a.position - b.position })
	return all, isComplete
}

func (s *Series) add(next *step, position int) {
	if s.Count == 0 || position < s.position {
		s.First = next.At
		s.SentAt = next.sentAt
		s.position = position
	}
	s.Count++
	s.Last = max(s.Last, next.At)
}

// describe returns the name and the fields of a message, as far as they are known.
func (l *Log) describe(s *step) string {
	if s.Message != 0 {
		return l.vocab.MessageFields(&s.Record)
	}
	if l.protocol.NewDescriber != nil {
		if l.describer == nil {
			l.describer = l.protocol.NewDescriber(l.env)
		}
		if fields := l.describer.Describe(s.Key, s.payload); fields != "" {
			return vocabulary.MessageName(s.Key) + " " + text.TruncateASCII(fields, lineBytesMax)
		}
	}
	return l.vocab.Message(&s.Record)
}

// Entries returns an entry of a verdict for each of a server's series.
func Entries(id raft.ServerID, all []Series) (out text.Entries) {
	for _, s := range all {
		line := fmt.Sprintf("to %v: %s", s.To, s.Description)
		if s.From != id {
			line = fmt.Sprintf("from %v (sent %s): %s", s.From, Seconds(s.SentAt), s.Description)
		}
		if s.Count > 1 && s.IsPartial {
			line += fmt.Sprintf(", at least %d times", s.Count)
		} else if s.Count > 1 {
			line += fmt.Sprintf(", %d times until %s", s.Count, Seconds(s.Last))
		}
		out.Add(timeLabel(s.First), line)
	}
	return out
}

// RecentEntries formats the result of [Log.Recent] as entries of a verdict.
func (l *Log) RecentEntries(id raft.ServerID, event uint64) text.Entries {
	return list(lastTitle, id, l.Recent(id, event))
}

// stallEntries lists the messages with which a server's lack of progress began, and its last ones.
func (l *Log) stallEntries(id raft.ServerID) text.Entries {
	const fewest = 4 // lines that are worth a list
	s := &l.servers[id]
	first, isComplete := l.collect(id, slices.All(l.steps[l.firstOf(s.advancedIn):]), longList)
	switch {
	case isComplete && len(first) < fewest:
		return l.RecentEntries(id, l.last.Event)
	case isComplete:
		return list("all that %v sent and received after its last progress:", id, first)
	}
	last, _ := l.collect(id, slices.Backward(l.steps), shortList)
	return append(list(firstTitle, id, first), list(lastTitle, id, last)...)
}

// Each link has its own limit, so a list can omit messages between two of its lines.
const (
	firstTitle = "the first on each link of %v after its last progress:"
	lastTitle  = "the last on each link of %v:"
)

// list formats series under a title, which is a format for the server.
func list(title string, id raft.ServerID, all []Series) (out text.Entries) {
	if len(all) == 0 {
		return nil
	}
	out.Add("messages", fmt.Sprintf(title, id))
	return append(out, Entries(id, all)...)
}
