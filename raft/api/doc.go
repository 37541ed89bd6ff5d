// Package raft, in the directory api, defines the types in which a Raft node and its caller
// communicate: identities, log entries, messages, inputs, and outputs. It contains no node.
//
// Package [raftkv/raft] implements the protocol, and has an alias for every name here. Most
// programs need only that package. Import this one in code that must not depend on the
// implementation, such as a checker, or that should not be recompiled when the implementation
// changes:
//
//	import raft "raftkv/raft/api"
package raft
