// Package course embeds the files that sim course uses. See sim/docs/learning/course.md.
package course

import "embed"

// Files holds the scenarios for each step, in runs, the scenarios for the MIT lab, in mit, and the
// reference solutions, in solution.
//
//go:embed runs/[^.]*.toml mit/[^.]*.toml solution/raft.go solution/c/raft.c
var Files embed.FS
