package timeline_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// at returns a record of the given kind for a server, term, and index.
func at(kind record.Kind, id raft.ServerID, term raft.Term, index raft.Index) record.Record {
	return record.Record{Kind: kind, Server: id, Term: term, Index: index, EntryTerm: term}
}

// lost returns the two records of a message that is lost as it is sent.
func lost(m raft.Message, why string) []record.Record {
	r := sent(record.Lost, m)
	r.Text = why
	return []record.Record{sent(record.Sent, m), r}
}

// onLink sets the link sequence number in the records of a message.
func onLink(number uint64, records []record.Record) []record.Record {
	for i := range records {
		records[i].Number = number
	}
	return records
}

// entries returns an AppendEntries request from n1 in term 1, with the entries from through last.
func entries(to raft.ServerID, from, last raft.Index) raft.Message {
	return raft.Message{
		Type: raft.AppendEntries, From: 1, To: to, Term: 1, PrevLogIndex: from - 1, PrevLogTerm: 1,
		Entries: make([]raft.Entry, last-from+1),
	}
}

func clientRecord(kind record.Kind, client uint32, index raft.Index) record.Record {
	return record.Record{
		Kind: kind, Client: client, Operation: 1, Server: 1, Action: record.Get, Key: "a",
		Index: index, EntryTerm: 1, Outcome: record.Unknown, Text: frozen.LostServerDown,
	}
}

func invokesPut(client uint32) record.Record {
	r := clientRecord(record.Invoked, client, 0)
	r.Action = record.Put
	r.Value = "1"
	r.Text = ""
	return r
}

// A timelineCase is a sequence of events on three servers, with the timeline lines expected for it.
// The wording of the lines is in a golden file.
type timelineCase struct {
	name   string
	events []event
	lines  string   // expected result of outline
	lists  []string // lists of servers or clients that must appear
}

var timelineCases = []timelineCase{
	{
		// A client that gets no response does not know the outcome of its request, but the timeline
		// can infer the outcome from the records.
		name: "what a client cannot know",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0)},
			{invokesPut(1)}, {invokesPut(2)}, {invokesPut(3)}, {invokesPut(4)},
			{append1(1, 1, 1), clientRecord(record.Proposed, 1, 1)},
			{append1(1, 2, 1), clientRecord(record.Proposed, 2, 2)},
			{append1(1, 3, 1), clientRecord(record.Proposed, 3, 3)},
			{clientRecord(record.Missed, 4, 0)},
			{at(record.Committed, 1, 1, 1), at(record.Applied, 1, 1, 1)},
			{append1(2, 1, 1), append1(2, 2, 2), at(record.Committed, 2, 2, 2)},
			{clientRecord(record.Returned, 1, 0)}, {clientRecord(record.Returned, 2, 0)},
			{clientRecord(record.Returned, 3, 0)}, {clientRecord(record.Returned, 4, 0)},
		},
		lines: "0:n1 1:c1 2:c2 3:c3 4:c4 5:n1 6:n1 7:n1 8:c4 9:n1 11:c1 12:c2 13:c3 14:c4",
	},
	{
		name: "who waits when the log of its server is truncated",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0)},
			{append1(1, 1, 1), clientRecord(record.Proposed, 1, 1)},
			{append1(1, 2, 1), clientRecord(record.Proposed, 2, 2)},
			{at(record.Truncated, 1, 2, 1)},
		},
		lines: "0:n1 1:n1 2:n1 3:n1",
	},
	{
		name: "a truncation without a conflict",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0)},
			{append1(1, 1, 1)},
			{append1(2, 1, 1)},
			{sent(record.Delivered, entries(2, 1, 0)), at(record.Truncated, 2, 1, 0)},
		},
		lines: "0:n1 1:n1 3:n2",
		lists: []string{"although n1 (the leader of term 1) has the same entry"},
	},
	{
		// n3 is only slower than the majority and missed nothing, so it gets no line.
		name: "late, and committed already",
		events: []event{
			{append1(1, 1, 1)},
			{append1(2, 1, 1), at(record.Committed, 2, 1, 1)},
			{append1(3, 1, 1)},
		},
		lines: "",
	},
	{
		name: "catching up with what was lost",
		events: []event{
			lost(entries(3, 1, 2), frozen.LostAtRandom),
			{append1(2, 1, 1), append1(2, 2, 1), at(record.Committed, 2, 1, 2)},
			{sent(record.Delivered, entries(3, 1, 2)), append1(3, 1, 1), append1(3, 2, 1)},
		},
		lines: "2:n3 2:*",
	},
	{
		name: "one message, two reasons",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0)},
			append(append(event{append1(1, 1, 1)}, lost(entries(2, 1, 1), frozen.LostLinkCut)...),
				lost(entries(3, 1, 1), frozen.LostAtRandom)...),
		},
		lines: "0:n1 1:n1 1:* 1:*",
		lists: []string{"n2 n3"},
	},
	{
		name: "a vote lost, and given again",
		events: []event{
			lost(raft.Message{Type: raft.RequestVoteResponse, From: 3, To: 2, VoteGranted: true},
				frozen.LostAtRandom),
			{sent(record.Sent, raft.Message{
				Type: raft.RequestVoteResponse, From: 3, To: 2, VoteGranted: true,
			})},
			lost(raft.Message{Type: raft.RequestVoteResponse, From: 3, To: 2, VoteGranted: true},
				frozen.LostAtRandom),
		},
		lines: "0:n3 1:n3 2:*",
	},
	{
		// A request was duplicated, and both responses waited for the same write.
		name: "of two votes one is lost",
		events: []event{append(event{sent(record.Sent, raft.Message{
			Type: raft.RequestVoteResponse, From: 3, To: 2, VoteGranted: true,
		})}, onLink(2, lost(raft.Message{
			Type: raft.RequestVoteResponse, From: 3, To: 2, VoteGranted: true,
		}, frozen.LostAtRandom))...)},
		lines: "0:n3 0:*",
	},
	{
		name: "votes asked for too late",
		events: []event{
			{at(record.BecameCandidate, 1, 1, 0)},
			{at(record.BecameFollower, 1, 2, 0)},
			{sent(record.Sent, raft.Message{Type: raft.RequestVote, From: 1, To: 2, Term: 1})},
		},
		lines: "0:n1 1:n1 2:n1",
	},
	{
		name: "a candidate whom nobody hears",
		events: []event{
			{at(record.BecameCandidate, 1, 1, 0)},
			lost(raft.Message{Type: raft.RequestVote, From: 1, To: 2, Term: 1}, frozen.LostLinkCut),
			{at(record.BecameCandidate, 1, 2, 0)},
			lost(raft.Message{Type: raft.RequestVote, From: 1, To: 2, Term: 2}, frozen.LostLinkCut),
			{at(record.BecameCandidate, 1, 3, 0)},
			{sent(record.Sent, raft.Message{Type: raft.RequestVote, From: 1, To: 2, Term: 3})},
		},
		lines: "0:n1 1:n1 4:n1 5:n1 5:*",
	},
	{
		// When the leader crashes, the timeline must show which entries each server has.
		name: "what disks hold when the leader crashes",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0), append1(1, 1, 1)},
			{at(record.Persisted, 1, 1, 1)},
			{append1(2, 1, 1)},
			{at(record.Persisted, 2, 1, 1)},
			{{Kind: record.Crashed, Server: 1}},
		},
		lines: "0:n1 0:n1 3:* 4:n1",
		lists: []string{"n1 n2"},
	},
	{
		// An open-loop client has several outstanding requests, each with its own latency.
		name: "two open requests of one client",
		events: []event{
			{clientRecord(record.Invoked, 1, 0)},
			{{Kind: record.Invoked, Client: 1, Operation: 2, Server: 2, Action: record.Get, Key: "b"}},
			{{Kind: record.Returned, Client: 1, Operation: 1, Server: 1, Outcome: record.KeyMissing}},
			{{Kind: record.Retried, Client: 1, Operation: 2, Server: 3, Number: 2}},
			{{Kind: record.Returned, Client: 1, Operation: 2, Server: 3, Outcome: record.NoSession}},
		},
		lines: "0:c1 1:c1 2:c1 3:c1 4:c1",
	},
	{
		name: "a session, and a request without one",
		events: []event{
			{{Kind: record.Invoked, Client: 1, Operation: 1, Server: 1, Action: record.OpenSession}},
			{{Kind: record.Returned, Client: 1, Operation: 1, Server: 1, Outcome: record.OK, Index: 7}},
			{{Kind: record.Invoked, Client: 1, Operation: 2, Server: 2, Action: record.Get, Key: "b"}},
			{{Kind: record.Retried, Client: 1, Operation: 2, Server: 3, Number: 2}},
			{{Kind: record.Returned, Client: 1, Operation: 2, Server: 3, Outcome: record.Unknown, Index: 9}},
		},
		lines: "0:c1 1:c1 2:c1 3:c1 4:c1",
	},
	{
		name: "a panic, and durations in a fault",
		events: []event{
			{{Kind: record.FaultBegan, Number: 1, Text: "slow n1 by 300\u00b5s"}},
			{append1(2, 1, 1), {Kind: record.Panicked, Server: 2, Text: "raft: no such entry\n1"}},
		},
		lines: "0:* 1:n2",
	},
}

// preVoteTimeout returns an election timeout of n1, after which n1 asks n2 and n3 for pre-votes for
// term 2.
func preVoteTimeout(first bool) event {
	e := event{{Kind: record.TimerFired, Server: 1, Number: uint64(raft.ElectionTimer), Term: 1}}
	if first {
		e = append(e, at(record.BecamePreCandidate, 1, 1, 0))
	}
	for _, to := range []raft.ServerID{2, 3} {
		e = append(e, sent(record.Sent, raft.Message{Type: raft.PreVote, From: 1, To: to, Term: 2}))
	}
	return e
}

// grantsPreVote returns the delivery of a server's pre-vote for n1.
func grantsPreVote(id raft.ServerID, term raft.Term) event {
	return event{sent(record.Delivered, raft.Message{
		Type: raft.PreVoteResponse, From: id, To: 1, Term: term, VoteGranted: true,
	})}
}

// refusal returns an event in which n3 rejects a vote or pre-vote request from n1. The last entry
// of n1's log has index 1 and term 1.
func refusal(of raft.MessageType, replyTerm, asked raft.Term) event {
	answer := map[raft.MessageType]raft.MessageType{
		raft.PreVote: raft.PreVoteResponse, raft.RequestVote: raft.RequestVoteResponse,
	}
	return event{
		sent(record.Delivered, raft.Message{
			Type: of, From: 1, To: 3, Term: asked, LastLogIndex: 1, LastLogTerm: 1,
		}),
		sent(record.Sent, raft.Message{Type: answer[of], From: 3, To: 1, Term: replyTerm}),
	}
}

// hearsLeader is an event in which n3 receives the first request of n2, in term 5.
var hearsLeader = event{
	sent(record.Delivered, raft.Message{Type: raft.AppendEntries, From: 2, To: 3, Term: 5}),
	{Kind: record.LearnedLeader, Server: 3, Term: 5, Peer: 2},
}

// transfer returns the record of a leadership transfer request to the leader n1. The leader accepts
// the request if why is 0, and otherwise rejects it for that reason.
func transfer(to raft.ServerID, why raft.Refusal) record.Record {
	r := record.Record{Kind: record.TransferAsked, Server: 1, Peer: to, Term: 1, Success: why == 0}
	if why != 0 {
		r.Number, r.Text = uint64(why), frozen.Refusal(why)
	}
	return r
}

var timeoutNow = sent(record.Sent, raft.Message{Type: raft.TimeoutNow, From: 1, To: 2, Term: 1})

// addedMessage returns a message from n1 of a type that raft/ does not have.
func addedMessage(to raft.ServerID) raft.Message {
	return raft.Message{Type: 200, From: 1, To: to, Term: 1}
}

// readRecord returns a record of a read that n1 handles without appending a log entry.
func readRecord(kind record.Kind) record.Record {
	r := clientRecord(kind, 1, 7)
	r.EntryTerm = 0
	return r
}

func stale(r record.Record) record.Record {
	r.Success = true
	return r
}

// thesisCases covers the features that Ongaro's thesis adds to the Raft paper.
var thesisCases = []timelineCase{
	{
		name: "why nobody would vote",
		events: []event{
			{at(record.BecameFollower, 3, 5, 0), append1(3, 1, 1)},
			refusal(raft.PreVote, 5, 4),
			hearsLeader,
			refusal(raft.PreVote, 5, 6),
			refusal(raft.PreVote, 5, 6), // the repeat is not printed
			refusal(raft.RequestVote, 5, 6),
			{append1(3, 2, 1)},
			refusal(raft.PreVote, 5, 7),
			{at(record.Truncated, 3, 5, 1), at(record.Crashed, 3, 0, 0)},
			{{Kind: record.Restarted, Server: 3, Term: 5, Index: 1},
				{Kind: record.Recovered, Server: 3, Index: 1, EntryTerm: 1}},
			refusal(raft.PreVote, 5, 8),
		},
		lines: "1:n3 2:n3 3:n3 5:n3 7:n3 8:n3 8:n3 9:n3 10:n3",
	},
	{
		name: "why nobody would promise, in Paxos: never since it knows more",
		events: []event{
			{at(record.BecameFollower, 3, 5, 0), {Kind: record.Accepted, Server: 3, Term: 5, Index: 1}},
			{append1(3, 1, 1), append1(3, 2, 1)},
			refusal(raft.PreVote, 5, 6),
			hearsLeader,
			refusal(raft.PreVote, 5, 7),
			{{Kind: record.Compacted, Server: 3, Index: 2, EntryTerm: 1}},
			refusal(raft.PreVote, 5, 8),
		},
		lines: "2:n3 3:n3 4:n3 6:n3 6:n3",
	},
	{
		name: "asking in vain, with a friend at last",
		events: []event{
			{at(record.BecameFollower, 1, 1, 0)},
			preVoteTimeout(true), preVoteTimeout(false), preVoteTimeout(false),
			grantsPreVote(3, 2), preVoteTimeout(false),
			{at(record.Crashed, 1, 0, 0)},
		},
		lines: "1:n1 5:n1 6:n1",
		lists: []string{"n2 n3", "n1 n3"},
	},
	{
		// Pre-votes from an earlier round or for another term do not count.
		name: "asking anew",
		events: []event{
			{at(record.BecameFollower, 1, 1, 0)},
			preVoteTimeout(true), grantsPreVote(3, 2), preVoteTimeout(false), grantsPreVote(3, 3),
			preVoteTimeout(false),
			{at(record.Crashed, 1, 0, 0)},
		},
		lines: "1:n1 5:n1 6:n1",
	},
	{
		name: "asking about a term that is over",
		events: []event{
			{at(record.BecameFollower, 1, 1, 0)}, preVoteTimeout(true),
			{
				sent(record.Delivered, raft.Message{Type: raft.PreVoteResponse, From: 3, To: 1, Term: 4}),
				at(record.BecamePreCandidate, 1, 4, 0),
				sent(record.Sent, raft.Message{Type: raft.PreVote, From: 1, To: 2, Term: 5}),
			},
		},
		lines: "1:n1 2:n1",
	},
	{
		name: "handing over",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0), append1(1, 1, 1)},
			{transfer(1, raft.NoSuccessor)},
			{transfer(2, 0)}, {transfer(2, 0)},
			{holds(2, 1), timeoutNow}, {timeoutNow},
			{{Kind: record.TimerFired, Server: 1, Number: uint64(raft.TransferTimer), Term: 1}},
			{{Kind: record.TimerFired, Server: 1, Number: uint64(raft.TransferTimer), Term: 1}},
			{sent(record.Delivered, raft.Message{Type: raft.TimeoutNow, From: 1, To: 2, Term: 1}),
				at(record.BecameCandidate, 2, 2, 0)},
		},
		lines: "0:n1 0:n1 1:n1 2:n1 3:n1 4:n1 6:n1 8:n2",
	},
	{
		name: "a type of message that someone has added",
		events: []event{
			{sent(record.Sent, addedMessage(2)), sent(record.Sent, addedMessage(3))},
			{sent(record.Delivered, addedMessage(2))},
			lost(addedMessage(3), frozen.LostAtRandom),
		},
		lines: "0:n1 1:n2 2:n1 2:*",
	},
	{
		name: "reads that any server answers",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0), append1(1, 1, 9), at(record.Committed, 1, 1, 9)},
			{readRecord(record.Invoked)}, {stale(readRecord(record.TakenToRead)), readRecord(record.Answered)},
			{stale(readRecord(record.TakenToRead))},
		},
		lines: "0:n1 0:n1 0:n1 1:c1 2:n1 3:n1",
	},
	{
		// A response may be sent in a later event. A crash drops the pending reads.
		name: "reads that are interrupted",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0), append1(1, 1, 1), at(record.Committed, 1, 1, 1)},
			{readRecord(record.Invoked)}, {readRecord(record.TakenToRead)}, {readRecord(record.Answered)},
			{readRecord(record.Answered), readRecord(record.Missed)},
			{readRecord(record.TakenToRead)}, {at(record.Crashed, 1, 0, 0)},
		},
		lines: "0:n1 0:n1 0:n1 1:c1 2:n1 3:n1 4:n1 4:c1 5:n1 6:n1",
	},
	{
		name: "a leader that refuses",
		events: []event{
			{at(record.BecameLeader, 1, 1, 0)},
			{{Kind: record.Refused, Server: 1, Peer: 1, Client: 1, Operation: 1,
				Number: uint64(raft.TooManyProposals), Text: frozen.TooManyProposals}},
		},
		lines: "0:n1 1:n1",
	},
}

func TestStoriesOfCases(t *testing.T) { checkTimelines(t, slices.Concat(timelineCases, thesisCases)) }

func checkTimelines(t *testing.T, cases []timelineCase) {
	t.Helper()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			all := raft.Servers(3)
			options := timeline.Options{Servers: 3, Clients: 4, Width: 200, StickyInPreVotes: all, StickyInVotes: all}
			text, lines := renderLines(t, options, stream(c.events))
			if got := outline(lines); got != c.lines {
				t.Errorf("got lines %q, want %q:\n%s", got, c.lines, text)
			}
			for _, list := range c.lists {
				if !strings.Contains(text, list) {
					t.Errorf("no %q in\n%s", list, text)
				}
			}
			for _, r := range slices.Concat(c.events...) {
				shown := vocabulary.RecordText(&r)
				if !strings.Contains(shown, r.Text) && strings.Contains(text, r.Text) {
					t.Errorf("stored string %q is printed instead of %q:\n%s", r.Text, shown, text)
				}
			}
			_, body, _ := strings.Cut(text, "\n") // skip the column headings
			golden.Printf(t, "%s", body)
		})
	}
}

// renderLines is like render, but also returns the unwrapped lines.
func renderLines(t testing.TB, o timeline.Options, emit func(record.Sink)) (text string, lines []timeline.Line) {
	t.Helper()
	o.OnLine = func(l timeline.Line) { lines = append(lines, l) }
	text = render(t, o, emit)
	return text, lines
}

var serverOrClient = regexp.MustCompile(`^[nc]\d+$`)

// outline lists the time in milliseconds and the subject of each line, such as "0:n1 3:c2 4:*". The
// subject is * unless it is a single server or client.
func outline(lines []timeline.Line) string {
	var parts []string
	for _, l := range lines {
		who := cmp.Or(serverOrClient.FindString(l.Who), "*")
		parts = append(parts, fmt.Sprintf("%d:%s", vtime.Duration(l.At)/ms, who))
	}
	return strings.Join(parts, " ")
}
