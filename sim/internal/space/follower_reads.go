package space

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
	if s.Servers > 1 && s.focus == 0 {
		s.answerEarlierProcess()
	}
}

// answerEarlierProcess restarts a follower, and delivers a copy of an earlier read index while the
// reads of the new process wait.
func (s *sampler) answerEarlierProcess() {
	follower, crash := s.other(firstLeader), s.percent(200, 300)
	s.add(table("message", link(firstLeader, follower), `type = "ReadIndexResponse"`,
		line("nth", s.integer(1, 1, 2)), `do = "copy"`, line("by", duration(2*crash))))
	s.inject(at(crash), "crash", node(serverName(follower)), s.lasting(20))
	s.inject(at(crash), "clog", link(follower, firstLeader), line("for", duration(2*crash)))
}
