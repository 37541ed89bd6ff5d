// Package worldtest compares the tracked state with that of a simulation. If these tests were in
// package tracker, go test would compile a second copy of its importers for them.
package worldtest
