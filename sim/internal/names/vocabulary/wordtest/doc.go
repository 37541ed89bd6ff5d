// Package wordtest tests the vocabulary of each protocol. If these tests were in package
// vocabulary, go test would compile a second copy of its importers for them.
package wordtest
