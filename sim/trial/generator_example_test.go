package trial_test

import (
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/record"
	"raftkv/sim/trial"
)

func TestMyProperty(t *testing.T) {
	g := trial.Set("workload.mix={put=1,get=1}").NewGenerator(t)
	rapid.Check(t, func(t *rapid.T) {
		s := g.Draw(t)
		history := g.History(t, s)
		stored := map[[2]string]bool{} // the keys and values that a put may have stored
		for _, o := range history {
			if o.Action.SetsValue() && o.Outcome != record.KeyExists {
				stored[[2]string{o.Key, o.Value}] = true
			}
		}
		for _, o := range history {
			isRead := o.Action == record.Get && o.Outcome == record.OK
			if isRead && !stored[[2]string{o.Key, o.Read}] {
				t.Fatalf("get %s returns %q, which no successful put stored", o.Key, o.Read)
			}
		}
		g.Run(t, s) // fails if the run violates one of the simulator's checks
	})
}
