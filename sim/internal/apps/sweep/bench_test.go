package sweep

import (
	"fmt"
	"io"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/lab"
)

// BenchmarkSweep measures the overhead of a sweep, including encoding its results, against a plain
// loop that runs the same seeds in one simulator. One operation is one seed.
func BenchmarkSweep(b *testing.B) {
	for _, name := range []string{"default", "leader-crash"} {
		data, _ := scenarios.Read(name)
		s := parse(b, name, string(data))
		b.Run(name+"/loop", func(b *testing.B) {
			sim := new(lab.Lab)
			for i := range b.N {
				sim.Run(s, uint64(i)+1, nil)
			}
		})
		for _, workers := range []int{1, 2} {
			b.Run(fmt.Sprintf("%s/j=%d", name, workers), func(b *testing.B) {
				p := Plan{
					Common:   campaign.Common{Seeds: seedsFor(b, fmt.Sprint("1-", b.N)), Shard: campaign.Unsharded},
					Subjects: []Subject{NewSubject(s, name, nil)},
				}
				r := New(p)
				r.Out = io.Discard
				if err := r.Run(campaign.Options{Workers: workers}); err != nil {
					b.Fatal(err)
				}
			})
		}
	}
}
