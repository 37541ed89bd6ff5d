package metrics

import (
	"testing"

	"pgregory.net/rapid"
)

// TestAttemptsAgreeWithAMap uses clients that share a place in the array, each with several requests.
func TestAttemptsAgreeWithAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		got := attempts{others: map[request]attempt{}}
		want := map[request]attempt{}
		for event := range uint64(100) {
			client := rapid.SampledFrom([]uint32{0, 1, 1 + uint32(len(got.byClient))}).Draw(t, "client")
			req := request{client, rapid.Uint32Range(0, 2).Draw(t, "operation")}
			if a := got.take(req); a != want[req] {
				t.Fatalf("take(%v) = %v, want %v", req, a, want[req])
			}
			delete(want, req)
			if rapid.Bool().Draw(t, "put") {
				want[req] = attempt{event: event + 1}
				got.put(req, want[req])
			}
		}
	})
}
