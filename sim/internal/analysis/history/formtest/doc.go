// Package formtest tests that a history gets the same verdict in every format. If these tests were
// in package history, go test would compile a second copy of its importers for them.
package formtest
