//go:build wasip1

package blackbox

import (
	"math/rand"
	"os"
)

// seedRandom gives package math/rand a sequence that no other server or incarnation shares. All of
// them start from a copy of the same memory, so otherwise their random IDs would collide.
func seedRandom() {
	settings, wasSet := os.LookupEnv("GODEBUG")
	os.Setenv("GODEBUG", "randseednop=0") // by default, Seed does nothing
	rand.Seed(int64(random()))            //lint:ignore SA1019 nothing else seeds the global source
	if wasSet {
		os.Setenv("GODEBUG", settings)
	} else {
		os.Unsetenv("GODEBUG")
	}
}

//go:wasmimport sim random
func random() uint32
