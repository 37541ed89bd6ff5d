package claims

import "io/fs"

// BuildFormat is the name of the format of [Provenance].Build. It is part of the file format.
const BuildFormat = "raftkv-build"

// A Provenance holds the files with which someone else can build the same server.
type Provenance struct {
	Description File
	Client      File   // the Go client, or zero
	Build       []byte // the revisions and the release of Go, in JSON
}

// A File holds the contents and the permissions of a user's file, which may contain a password.
type File struct {
	Data []byte
	Mode fs.FileMode
}

// ProvenanceOf returns the provenance of the named protocol. It is zero without a description.
func ProvenanceOf(protocol string) Provenance {
	if s := Named(protocol); s != nil && s.Provenance != nil {
		return s.Provenance()
	}
	return Provenance{}
}
