// Package course has the files of the course, for sim course. README.md is where students begin.
package course

import "embed"

// Files has the scenarios of each step, in runs, and the finished Rafts, in solution.
//
//go:embed runs/*.toml solution/raft.go solution/c/raft.c
var Files embed.FS
