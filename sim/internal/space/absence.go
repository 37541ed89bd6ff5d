package space

import "raftkv/sim/internal/vtime"

// missChange isolates the odd server until the end, while the other founders are replaced or lost.
// It then knows none of the running voters, so they learn its term only from its responses. It
// times out sooner than they do, or may still believe that it is the leader.
//
// Other faults seldom lead there, because the nemesis keeps a majority of every configuration.
func (s *sampler) missChange(start vtime.Duration) {
	if s.Servers < 3 || !s.canInject("replace_node") {
		return
	}
	trigger := at(start)
	setting := line("election_timeout", span(s.time(100), s.time(105)))
	if s.odd == firstLeader {
		trigger = when("became_leader", 2)
		if !s.Leases && s.oneIn(2) {
			setting = "check_quorum = false"
		}
	}
	if key, _ := KeyOf(setting); s.Allows("server." + key) {
		s.override(s.odd, []string{setting})
	}
	s.inject(at(start*3/4), "isolate", s.victim())

	// Some founders stay and then lose their disks, so that every majority needs the odd server.
	others := s.consecutive(s.odd+1, s.Servers-1)
	lost := (s.Servers - 1) / 2
	s.add(table("fault", trigger, `do = "replace_node"`, line("nodes", list(others[lost:]...)),
		"together = true", line("linger", s.time(50)), `as = "replaced"`))
	s.inject(`after = "replaced"`, "lose_disk", line("nodes", list(others[:lost]...)))
}
