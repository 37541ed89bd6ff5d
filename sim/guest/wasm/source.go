package wasm

import (
	"embed"

	"raftkv/sim/internal/system/linked"
)

// source holds the files of the packages here that run in the simulator. The others are compiled
// into modules, which have their own hashes.
//
//go:embed [^.]*[^_]????.go [^.]*[^t].go layout/[^.]*[^_]????.go
//go:embed internal/optimizer/[^.]*[^_]????.go internal/optimizer/[^.]*[^t].go
//go:embed internal/optimizer/emit.go
var source embed.FS

func init() { linked.Wasm = source }
