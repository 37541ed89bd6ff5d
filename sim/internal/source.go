// Package internal holds the text of the packages in its folder that decide what the lines of
// sweeps and studies say: those that sim/lab is made of, sweep and study. Package fingerprint makes
// a name of it.
package internal

import "embed"

// Source is that text, with the tests.
//
//go:embed analysis/check/*.go
//go:embed analysis/cost/*.go
//go:embed analysis/coverage/*.go
//go:embed analysis/tracker/*.go
//go:embed checkname/*.go
//go:embed watchdog/*.go
//go:embed batch/campaign/*.go
//go:embed sysinfo/*.go
//go:embed encoding/latencyfile/*.go
//go:embed analysis/metrics/*.go
//go:embed batch/timelimit/*.go
//go:embed random/*.go
//go:embed inspect/*.go
//go:embed stats/*.go
//go:embed render/timeline/*.go
//go:embed apps/study/*.go
//go:embed apps/sweep/*.go
//go:embed text/*.go
//go:embed encoding/junit/*.go
//go:embed encoding/toml/*.go
//go:embed vocabulary/*.go
//go:embed encoding/trace/*.go
//go:embed vtime/*.go
//go:embed world/*.go
//go:embed world/client/*.go
//go:embed world/disk/*.go
//go:embed world/disk/journal/*.go
//go:embed world/fault/*.go
//go:embed world/groups/*.go
//go:embed world/network/*.go
//go:embed world/server/*.go
var Source embed.FS

// Described is the text of further packages that write files. It decides nothing; package formats
// finds there what the fields of the files are.
//
//go:embed analysis/history/verdict.go
//go:embed apps/against/file.go apps/against/json.go
//go:embed render/chart/*.go
var Described embed.FS
