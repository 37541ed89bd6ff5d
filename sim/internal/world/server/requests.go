package server

import "slices"

// HeldRequestCount returns the length of [Server.HeldRequests].
func (s *Server) HeldRequestCount() int {
	count := len(s.waiting) + len(s.reads) + len(s.abandoned) + len(s.answers)
	if s.pending.answer.Outcome != 0 {
		count++
	}
	return count
}

// HeldRequests returns the requests whose clients the server has yet to answer or disconnect.
func (s *Server) HeldRequests() []Request {
	requests := slices.Clone(s.abandoned)
	for i := range s.waiting {
		requests = append(requests, s.waiting[i].Request)
	}
	for i := range s.reads {
		requests = append(requests, s.reads[i].Request)
	}
	for i := range s.answers {
		requests = append(requests, s.answers[i].Request)
	}
	if s.pending.answer.Outcome != 0 {
		requests = append(requests, s.pending.answer.Request)
	}
	return requests
}
