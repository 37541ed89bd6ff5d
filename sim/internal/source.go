// Package internal holds the text of the packages in its folder that decide what the lines of
// sweeps and studies say: those that sim/lab is made of, sweep and study. Package sources makes a
// name of it.
package internal

import "embed"

// Source is that text, with the tests.
//
//go:embed judge/check/*.go
//go:embed judge/cost/*.go
//go:embed judge/coverage/*.go
//go:embed judge/follow/*.go
//go:embed run/guard/*.go
//go:embed many/campaign/*.go
//go:embed run/machine/*.go
//go:embed files/measured/*.go
//go:embed judge/numbers/*.go
//go:embed many/timelimit/*.go
//go:embed run/random/*.go
//go:embed tell/state/*.go
//go:embed many/statistics/*.go
//go:embed tell/story/*.go
//go:embed many/study/*.go
//go:embed many/sweep/*.go
//go:embed text/*.go
//go:embed files/toml/*.go
//go:embed text/vocabulary/*.go
//go:embed files/trace/*.go
//go:embed run/vtime/*.go
//go:embed run/world/*.go
//go:embed run/world/client/*.go
//go:embed run/world/disk/*.go
//go:embed run/world/disk/journal/*.go
//go:embed run/world/fault/*.go
//go:embed run/world/groups/*.go
//go:embed run/world/network/*.go
//go:embed run/world/server/*.go
var Source embed.FS

// Described is the text of further packages that write files. It decides nothing; package formats
// finds there what the fields of the files are.
//
//go:embed judge/history/verdict.go
//go:embed many/against/file.go many/against/json.go
//go:embed tell/chart/*.go
var Described embed.FS
