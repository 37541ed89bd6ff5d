package claims

import "sync"

// A Provenance holds the files with which someone else can build the same server.
type Provenance struct {
	Description []byte
	Client      []byte // the Go client, or nil
	Build       []byte // the revisions and the release of Go, in JSON
}

// provenances maps a *Server to its function for ProvenanceOf, for the same reason as builders.
var provenances sync.Map

// OfferProvenance sets the function that implements [ProvenanceOf].
func (s *Server) OfferProvenance(find func() Provenance) { provenances.Store(s, find) }

// ProvenanceOf returns the provenance of the named protocol. It is zero without a description.
func ProvenanceOf(protocol string) Provenance {
	if find, ok := provenances.Load(Named(protocol)); ok {
		return find.(func() Provenance)()
	}
	return Provenance{}
}
