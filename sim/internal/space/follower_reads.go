package space

import "raftkv/sim/internal/vtime"

// followerReads occasionally lets followers serve reads, and sends clients to them. The clients
// must retry, or most of their writes would end at a follower.
func (s *sampler) followerReads() {
	isPossible := s.Allows("raft.follower_reads") || s.Fixed.FollowerReads
	if !isPossible || !s.confirmsReads || !s.retrying || s.focus == churn || s.Clients == 0 {
		return
	}
	if !s.Fixed.FollowerReads && !s.oneIn(8) {
		return
	}
	s.set("raft.follower_reads", "true")
	s.unset("workload.route")
	s.set("workload.route", quote("nearest"))
	if s.Servers > 1 && s.focus == 0 && !s.scripted {
		s.answerEarlierProcess()
	}
}

// answerEarlierProcess restarts a follower, and delivers a copy of an earlier read index while the
// reads of the new process wait.
func (s *sampler) answerEarlierProcess() {
	follower := s.other(firstLeader)
	client := s.client()
	read := func(t vtime.Duration) string {
		return table("workload.script", at(t), line("client", client), `get = "k1"`,
			line("via", serverName(follower)))
	}
	s.add("workload.random_others = true", read(s.unit), read(3*s.unit))
	s.add(table("message", link(firstLeader, follower), `type = "ReadIndexResponse"`, "nth = 1",
		`do = "copy"`, line("by", s.time(300))))
	s.inject(at(2*s.unit), "crash", node(serverName(follower)), s.lasting(10))
	s.inject(at(2*s.unit), "clog", link(follower, firstLeader), line("for", s.time(300)))
}
