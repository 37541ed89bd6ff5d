package coverage

import (
	"slices"
	"testing"

	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/record"
)

func TestServerVerbsFollowTheTable(t *testing.T) {
	for v := record.Verb(1); v < record.VerbCount; v++ {
		if want := faultverb.Of(v).Marks == faultverb.ByRole; slices.Contains(serverVerbs[:], v) != want {
			t.Errorf("%v: want listed in serverVerbs = %t", v, want)
		}
	}
}
