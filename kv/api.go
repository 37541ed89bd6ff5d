package kv

import api "raftkv/kv/api"

// Options holds the settings of a store. See [raftkv/kv/api.Options].
type Options = api.Options

// The limits of a command, in bytes.
const (
	MaxKey   = api.MaxKey   // the length of a key, which may be empty
	MaxValue = api.MaxValue // the length of a value
)
