package tcp

import "testing"

// TestKeepAlive checks the second at which a connection times out within ten minutes, if it does.
func TestKeepAlive(t *testing.T) {
	short := KeepAlive{true, 2, 1, 3}
	usual := KeepAlive{true, 15, 15, 9}
	always := func(int) bool { return true }
	for name, c := range map[string]struct {
		options         KeepAlive
		data            string
		isLost          func(probe int) bool
		timeout, probes int
	}{
		"short":          {short, "", always, 5, 3},
		"default":        {usual, "", always, 150, 9},
		"long":           {KeepAlive{true, 300, 30, 2}, "", always, 360, 23},
		"disabled":       {KeepAlive{false, 2, 1, 3}, "", always, 0, 40},
		"paused peer":    {usual, "", func(int) bool { return false }, 0, 40},
		"some arrive":    {usual, "", func(n int) bool { return n%9 != 0 }, 0, 40},
		"retransmission": {short, "x", always, 0, 0},
	} {
		w, client, _ := newWire()
		w.settle(0)
		client.KeepAlive = c.options
		client.Write([]byte(c.data))
		client.stack.Flush()
		timeout, probes := 0, 0
		for ; w.time <= 600*second; w.time = client.stack.NextTimer() {
			for client.stack.OnTimer(); len(w.inFlight) > 0; {
				m := w.take(0)
				if decode(m.data).kind == probe {
					probes++
				}
				if c.isLost(probes) {
					m.from.Lost(m.data)
				}
			}
			if _, err := read(client); err == ErrTimedOut {
				timeout = int(w.time / second)
			}
		}
		if timeout != c.timeout || probes != c.probes {
			t.Errorf("%s: timeout at %ds after %d probes, want %ds and %d",
				name, timeout, probes, c.timeout, c.probes)
		}
	}
}
