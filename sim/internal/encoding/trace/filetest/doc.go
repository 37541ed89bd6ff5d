// Package filetest tests trace files with the records of simulated runs. If these tests were in
// package trace, go test would compile a second copy of its importers for them.
package filetest
