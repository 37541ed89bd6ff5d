package claims

import "sync"

// builders maps a *Server to its function for BuildCovered. A field would be part of the hash of
// the description.
var builders sync.Map

// OfferCoverage sets the function that implements [Server.BuildCovered].
func (s *Server) OfferCoverage(build func(patterns string) error) { builders.Store(s, build) }

// BuildCovered compiles the server for a value of the scenario key guest.coverpkg.
func (s *Server) BuildCovered(patterns string) error {
	build, _ := builders.Load(s)
	return build.(func(string) error)(patterns)
}
