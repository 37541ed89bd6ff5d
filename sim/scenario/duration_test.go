package scenario

import (
	"testing"

	"raftkv/sim/internal/vtime"
)

// A scenario that does not say how long it takes is as long as its faults need.
func TestAPlanIsAsLongAsItIs(t *testing.T) {
	for file, want := range map[string]vtime.Duration{
		`fault = [{at = "59s", do = "crash", node = "n1", for = "5m"}]`:                vtime.Minute,
		`fault = [{at = "1h", do = "crash", node = "n1", for = "20m"}]`:                81 * vtime.Minute,
		"duration = \"2h\"\n" + `fault = [{at = "1h", do = "crash", node = "n1"}]`:     120 * vtime.Minute,
		`fault = [{at = "61s", do = "heal"}, {at = "60s", do = "crash", node = "n1"}]`: 121 * vtime.Second,
	} {
		s, err := Parse("f.toml", []byte(file))
		if err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		if got := s.Cluster.Duration; got < want || got > want+2*vtime.Second {
			t.Errorf("%s takes %v, want %v", file, got, want)
		}
	}
}
