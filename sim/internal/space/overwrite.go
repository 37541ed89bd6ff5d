package space

// shortenLog isolates the first leader while clients still send it requests, and restarts it after
// the next leader has overwritten those entries. The load ends at about the time of the next
// election, and clients do not retry, so the new log is shorter than the one that it replaces.
//
// In other samples, retries and further requests usually make the new log at least as long.
func (s *sampler) shortenLog() {
	deposed := node(serverName(firstLeader))
	s.inject(at(s.unit), "isolate", deposed, line("for", s.time(400)))
	s.inject(at(7*s.unit), "crash", deposed, s.lasting(20, 100))
}
