package trial_test

import (
	"testing"
	"time"

	"raftkv/sim/trial"
)

func FuzzStore(f *testing.F) {
	f.Add([]byte{0, 1, 2, 3})
	f.Fuzz(func(t *testing.T, calls []byte) {
		c := trial.Set("num_nodes=3").NewCluster(t)
		for _, b := range calls[:min(len(calls), 50)] {
			switch b % 4 {
			case 0:
				c.Put("c1", "x", string(b))
			case 1:
				c.Get("c2", "x")
			case 2:
				c.Fault(`do = "crash", node = "leader", for = "100ms"`)
			case 3:
				c.Advance(100 * time.Millisecond)
			}
		}
	})
}
