package record

import "embed"

// Source holds the source files of this package, so that a program can record which version it
// runs. The patterns match the names that do not end in _test.go.
//
//go:embed [^.]*[^_]????.go [^.]*[^t]???.go [^.]*[^e]??.go [^.]*[^s]?.go [^.]*[^t].go
var Source embed.FS
