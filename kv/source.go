package kv

import "embed"

// Source holds the source files of this package and of those directly below it, so that a program
// can record which version it runs. The patterns match the names that do not end in _test.go.
//
//go:embed *[^_]????.go *[^t]???.go *[^e]??.go *[^s]?.go *[^t].go
//go:embed */*[^_]????.go */*[^t]???.go */*[^e]??.go */*[^s]?.go */*[^t].go
var Source embed.FS
