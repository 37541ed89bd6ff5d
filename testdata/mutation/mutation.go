// Package mutation is built into the program that has all mutants of the code: see
// sim/internal/apps/zoo/mutants_test.go. A run is one of them, or the correct code.
package mutation

import (
	"os"
	"strconv"
)

// Max is above the number of each mutant. They begin at 1.
const Max = 1 << 13

var (
	// Chosen is the mutant that runs; 0 is the correct code. For tests a variable says it.
	Chosen, _ = strconv.Atoi(os.Getenv("MUTANT"))
	// Differs has those mutants that would have done something else so far, had they been chosen.
	Differs [Max]bool
	// Left is how many more choices a run has; with a mistake, some never end. Tests have no limit.
	Left int
)

// Pick returns value, or the other one if mutant n is chosen.
func Pick[T comparable](n int, other, value T) T {
	if other == value || !strikes(n) {
		return value
	}
	return other
}

// Keeps reports whether a statement is carried out: mutant n is the code without it.
func Keeps(n int) bool { return !strikes(n) }

func strikes(n int) bool {
	Differs[n] = true
	if Left--; Left == 0 {
		panic("it comes to no end")
	}
	return n == Chosen
}
