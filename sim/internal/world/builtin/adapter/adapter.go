// Package adapter hides raftkv/raft and raftkv/kv behind interfaces; package builtin explains why.
// It also hides raftkv/sim/guest, whose ViewOf mentions a Raft node.
//
// No exported declaration may mention one of these packages. That includes the body of an exported
// function, unless the function is marked go:noinline.
package adapter

import (
	"io/fs"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/guest"
)

// Sources returns [raft.Source], [kv.Source], and [guest.Source].
//
//go:noinline
func Sources() (fs.FS, fs.FS, fs.FS) { return raft.Source, kv.Source, guest.Source }

// Header calls [guest.Header].
//
//go:noinline
func Header() []byte { return guest.Header() }
