package course

import (
	"fmt"

	"raftkv/raft"
)

// The rules of Figure 2 on which several exercises rest.
const (
	ruleOfTerms = "Figure 2, All Servers: a term above currentTerm, in a request or a response, " +
		"becomes currentTerm, and the server a follower."
	ruleOfTimers = "Figure 2, Followers: only AppendEntries from the current leader, and a vote " +
		"that is granted, put off an election."
	ruleOfStanding = "Figure 2, Candidates: an election begins with the next term, the own " +
		"vote, a new timer, and RequestVote to all others."
	ruleOfMajority = "Figure 2, Candidates: it takes the votes of a majority of servers, in " +
		"this election."
	ruleOfVotes = "Figure 2, RequestVote: a server votes for one candidate in a term, and for " +
		"none of an earlier term."
	ruleOfHeartbeats = "Figure 2, Leaders: AppendEntries go to all others at once, and again " +
		"and again."
	ruleOfLeaders = "Figure 2: only leaders send AppendEntries, and act on the responses."
)

func election(d *desk) {
	standing(d)
	counting(d)
	types := []raft.MessageType{
		raft.RequestVote, raft.RequestVoteResponse, raft.AppendEntries, raft.AppendEntriesResponse,
	}
	heeding(d, types...)
	voting(d)
	leading(d)
	following(d)
	yielding(d)
	ignoring(d, types...)
	d.again(asCandidate, voting, following)
	d.again(asLeader, voting, following)
	d.again(deposed, counting, leading)
}

func standing(d *desk) {
	d.exercise("no-initial-timer", "the election timer is never started",
		"§5.2: a server begins as a follower, which waits for a leader for a while.",
		"What happens in a new cluster, where nobody leads?",
		d.waits)
	d.exercise("no-election", "no election begins", ruleOfStanding,
		"What does a follower become when it has waited in vain, in which term, and who hears "+
			"of it?",
		func() bool {
			d.timeout()
			return d.is(raft.Candidate) && d.term() == 1 && d.to(2).Type == raft.RequestVote &&
				d.to(3).Type == raft.RequestVote && d.to(2).Term == 1
		})
	d.exercise("candidate-no-timer", "a candidate waits for ever", ruleOfStanding,
		"What if its requests are lost?",
		func() bool { d.timeout(); return d.waits() })
	d.exercise("fixed-timeout", "timeouts are not random",
		"§5.2: each election has a timeout of a new random length.",
		"Two candidates split the votes. What keeps them from doing so again?",
		func() bool { d.timeout(); return d.draw.Has(raft.ElectionTimer) })
	d.exercise("no-second-election", "a candidate does not stand again",
		"Figure 2, Candidates: when the timer runs out, a new election begins.",
		"Who can still win a term in which the votes are split?",
		func() bool { d.timeout(); d.timeout(); return d.term() == 2 && d.to(2).Term == 2 })
}

func counting(d *desk) {
	d.exercise("rejection-counted", "a refusal counts as a vote", ruleOfMajority,
		"What does the response say?",
		func() bool { d.timeout(); d.vote(2, 1, false); return !d.is(raft.Leader) })
	for _, servers := range []int{3, 5, 4, 2} {
		d.exercise("majority-ignored", "a majority is not enough", ruleOfMajority,
			fmt.Sprintf("How many of %d servers are a majority, and who has voted for n1 first?",
				servers),
			func() bool { d.start(servers); d.elect(); return d.is(raft.Leader) })
	}
	d.exercise("response-resets-timer", "a response restarts the timer", ruleOfTimers,
		"Refusals come in, late and twice. When does n1 get to stand again?",
		func() bool { d.timeout(); d.vote(2, 1, false); return !d.waits() })
	d.exercise("minority-elects", "two of five servers count as a majority", ruleOfMajority,
		"A majority of whom?",
		func() bool { d.start(5); d.timeout(); d.vote(2, 1, true); return !d.is(raft.Leader) })
	d.exercise("half-elects", "half of the servers count as a majority", ruleOfMajority,
		"What can the other two of four servers do meanwhile?",
		func() bool {
			d.start(4)
			d.timeout()
			d.vote(2, 1, true)
			return !d.is(raft.Leader)
		})
	d.exercise("duplicate-vote", "a vote counts twice", ruleOfMajority,
		"A network may deliver a message twice. Do you count responses, or servers?",
		func() bool {
			d.start(5)
			d.timeout()
			d.vote(2, 1, true)
			d.vote(2, 1, true)
			return !d.is(raft.Leader)
		})
	d.exercise("stale-vote-counted", "a late vote of an earlier term counts", ruleOfMajority,
		"Which election is this response about, and for whom may n2 have voted since?",
		func() bool {
			d.timeout()
			d.timeout()
			d.vote(2, 1, true)
			return !d.is(raft.Leader)
		})
	d.exercise("votes-not-cleared", "votes are kept for the next election", ruleOfMajority,
		"Who has voted for n1 in term 2?",
		func() bool {
			d.start(5)
			d.timeout()
			d.vote(2, 1, true)
			d.timeout()
			d.vote(3, 2, true)
			return !d.is(raft.Leader)
		})
}

// heeding tries messages of a later term on a server in each role.
func heeding(d *desk, types ...raft.MessageType) {
	for _, t := range types {
		for _, role := range []raft.Role{raft.Leader, raft.Candidate, raft.Follower} {
			d.exercise(idOf("higher-term-ignored", t, role),
				fmt.Sprintf("a later term in %v is ignored by a %v", t, role),
				ruleOfTerms, "What does that term say about the one of n1? Does it matter "+
					"which message brings it?",
				func() bool { d.become(role); d.send(t, 5); return d.term() == 5 })
			d.exercise(idOf("no-step-down", t, role),
				fmt.Sprintf("a %v does not step down at a later term in %v", role, t),
				ruleOfTerms, "Has n1 stood for election in this term, or won it?",
				func() bool { d.become(role); d.send(t, 5); return d.is(raft.Follower) })
		}
		d.exercise("deposed-no-timer", "a deposed leader waits for ever",
			"§5.2: a follower that hears nothing begins an election.",
			"Its timer ran out while it led. What if no new leader ever calls?",
			func() bool {
				d.elect()
				d.timeout()
				d.send(t, 5)
				return d.running.Has(raft.ElectionTimer)
			})
	}
}

// ignoring tries messages of an earlier term.
func ignoring(d *desk, types ...raft.MessageType) {
	for _, t := range types {
		for _, role := range []raft.Role{raft.Follower, raft.Candidate, raft.Leader} {
			d.exercise(idOf("stale-term-accepted", t),
				fmt.Sprintf("%v of an earlier term is obeyed", t),
				"§5.1: a request with a stale term is refused, and changes nothing.",
				"What does n3 not yet know, and what has changed in n1?",
				func() bool {
					d.become(role)
					was := d.View()
					d.send(t, 1)
					return d.View() == was
				})
			d.exercise(idOf("stale-term-resets-timer", t),
				fmt.Sprintf("%v of an earlier term restarts the timer", t), ruleOfTimers,
				"If term 2 has no leader, and n3 goes on like this, who will stand?",
				func() bool {
					d.become(role)
					d.send(t, 1)
					return role == raft.Leader || !d.waits()
				})
		}
	}
}

func voting(d *desk) {
	d.exercise("vote-denied", "a candidate gets no vote", ruleOfVotes,
		"n1 has voted for nobody in this term. What speaks against n2?",
		func() bool {
			if d.ask(2, 1) {
				return true
			}
			if d.ask(3, 3, 1) { // so it is the comparison of logs
				d.blame(4, "equal-log-denied", "an equal log gets no vote",
					ruleOfUpToDate, questionOfEqual)
			} else if d.ask(2, 4, 4) {
				d.blame(4, "wrong-voter-last-term",
					"currentTerm is taken for the term of the voter's last entry",
					ruleOfUpToDate, "What is the term of n1's last entry?")
			}
			return false
		})
	d.exercise("vote-keeps-timer", "a vote does not restart the timer", ruleOfTimers,
		"n2 is about to win. What would an election of n1 do to that?",
		func() bool { d.ask(2, 1); return d.waits() })
	d.exercise("double-vote", "two votes in one term", ruleOfVotes,
		"How many leaders can a term have if all servers do that?",
		func() bool { d.ask(2, 1); return !d.ask(3, 1) })
	d.exercise("repeated-request-denied", "a request that comes again is refused",
		"Figure 2, RequestVote: the vote is granted if votedFor is null or candidateId.",
		"What if the first answer was lost?",
		func() bool { d.ask(2, 1); return d.ask(2, 1) })
	d.exercise("denial-replaces-vote", "a refused candidate replaces the vote", ruleOfVotes,
		"For whom has n1 voted?",
		func() bool { d.ask(2, 1); d.ask(3, 1); return !d.ask(3, 1) })
	d.exercise("vote-outlives-term", "a vote outlives its term",
		"Figure 2, State: votedFor is about the current term.",
		"For whom has n1 voted in term 2?",
		func() bool { d.ask(2, 1); return d.ask(3, 2) })
	d.exercise("vote-outlives-response", "a vote outlives its term, if a response ends that",
		"Figure 2, State: votedFor is about the current term.",
		"For whom has n1 voted in term 2?",
		func() bool { d.ask(2, 1); d.depose(2); return d.ask(3, 2) })
	d.exercise("denial-resets-timer", "a refused candidate restarts the timer", ruleOfTimers,
		"If a server that cannot win asks again and again, when does n1 get to stand?",
		func() bool { d.ask(2, 1); d.ask(3, 1); return !d.waits() })
	d.exercise("stale-candidate-granted", "a candidate of an earlier term gets the vote",
		ruleOfVotes, "Does n1 still know for whom it has voted in that term?",
		func() bool {
			d.entries(2, nil, 0, 0)
			return !d.ask(3, 1) && d.term() == 2
		})
}

func leading(d *desk) {
	beats := func() bool {
		return d.to(2).Type == raft.AppendEntries && d.to(3).Type == raft.AppendEntries
	}
	d.exercise("no-first-heartbeat", "a new leader is silent", ruleOfHeartbeats,
		"How do the others learn that the election is over, and how soon?",
		func() bool { d.elect(); return beats() })
	d.exercise("no-heartbeat-timer", "the heartbeat timer is not started", ruleOfHeartbeats,
		"When will n1 send its next heartbeats?",
		func() bool { d.elect(); return d.running.Has(raft.HeartbeatTimer) })
	d.exercise("heartbeats-stop", "heartbeats stop", ruleOfHeartbeats,
		"A timer runs out once. What do followers do who hear nothing?",
		func() bool {
			d.elect()
			d.heartbeat()
			return beats() && d.running.Has(raft.HeartbeatTimer)
		})
	d.exercise("leader-starts-election", "a leader stands for election",
		"Figure 4: only followers and candidates time out.",
		"The timer was started when n1 stood. Whom is it waiting for now?",
		func() bool { d.elect(); d.timeout(); return d.is(raft.Leader) && d.term() == 1 })
	d.exercise("deposed-heartbeats", "a deposed leader sends heartbeats", ruleOfLeaders,
		"Whose term do these carry, and what will the others think?",
		func() bool {
			d.elect()
			d.entries(2, nil, 0, 0)
			d.heartbeat()
			return len(d.sent) == 0
		})
}

func following(d *desk) {
	d.exercise("heartbeat-keeps-timer", "a heartbeat does not restart the timer", ruleOfTimers,
		"What are heartbeats for?",
		func() bool {
			d.entries(1, nil, 0, 0)
			first := d.waits()
			d.entries(1, nil, 0, 0)
			return first && d.waits()
		})
	d.exercise("stale-leader-accepted", "a leader of an earlier term is obeyed",
		"Figure 2, AppendEntries: false, if its term is below currentTerm.",
		"Does n3 still lead?",
		func() bool {
			d.entries(2, nil, 0, 0)
			return !d.entries(1, log{1}, 0, 0).Success && d.last() == 0
		})
	d.exercise("heartbeat-clears-vote", "a heartbeat clears the vote", ruleOfVotes,
		"The term is still the same. For whom has n1 voted in it?",
		func() bool { d.ask(3, 1); d.entries(1, nil, 0, 0); return !d.ask(2, 1) })
}

// yielding is about a candidate and its rivals.
func yielding(d *desk) {
	d.exercise("no-self-vote", "a candidate does not vote for itself", ruleOfStanding,
		"It counts its own vote. How many does it have to give in a term?",
		func() bool { d.timeout(); return !d.ask(2, 1) })
	d.exercise("leader-clears-vote", "becoming the leader clears the vote", ruleOfVotes,
		"The term is still the same. For whom has n1 voted in it?",
		func() bool { d.elect(); return !d.ask(3, 1, 1) })
	d.exercise("winner-ignored", "a candidate ignores the winner",
		"Figure 2, Candidates: AppendEntries from the new leader makes it a follower.",
		"Can n1 still win this term?",
		func() bool { d.timeout(); d.entries(1, nil, 0, 0); return d.is(raft.Follower) })
	d.exercise("follower-clears-vote", "becoming a follower clears the vote", ruleOfVotes,
		"The term is still the same. For whom has n1 voted in it?",
		func() bool { d.timeout(); d.entries(1, nil, 0, 0); return !d.ask(2, 1) })
	d.exercise("follower-counts-votes", "a follower counts votes", ruleOfMajority,
		"n1 has given up this election. What is it when the response arrives?",
		func() bool {
			d.timeout()
			d.entries(1, nil, 0, 0)
			d.vote(2, 1, true)
			return !d.is(raft.Leader)
		})
}
