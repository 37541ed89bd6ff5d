// Package kv, in the directory api, defines the options and the limits of a store. It contains no
// store.
//
// Package [raftkv/kv] implements the store, and has an alias for every name here. Most programs
// need only that package. Import this one in code that should not be recompiled when the
// implementation changes:
//
//	import kv "raftkv/kv/api"
package kv

// Options must be the same on all servers of a cluster.
type Options struct {
	// SessionsMax limits the number of open sessions; 0 means DefaultSessionsMax. Opening another
	// one removes the least recently used.
	//
	// A session stores the result of its last request. After a get, that includes the value, even
	// if the key is later deleted. Sessions therefore add up to SessionsMax * (MaxValue + 35) bytes
	// to a snapshot. To avoid that cost, send gets outside a session, since they are safe to retry.
	SessionsMax int
}

// MaxKey limits the length of a key in bytes. A key may be empty.
const MaxKey = 1 << 10

// MaxValue limits the length of a value in bytes.
const MaxValue = 4 << 20
