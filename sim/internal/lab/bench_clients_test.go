package lab

import (
	"fmt"
	"strings"
	"testing"
)

// BenchmarkCutOffClients runs 300 open-loop clients with and without a partition that cuts them all
// off. The partition should at most double the time.
func BenchmarkCutOffClients(b *testing.B) {
	const load = `num_nodes = 3
		num_clients = 300
		duration = "5s"
		workload = {requests_per_client = 1000, arrivals = {rate = 9000}, keys = {count = 10000}}
		`
	var clients []string
	for i := range 300 {
		clients = append(clients, fmt.Sprintf(`"c%d"`, i+1))
	}
	cut := fmt.Sprintf(`fault = [{at = "1s", do = "partition", for = "3s", groups = [["n1", "n2", "n3"], [%s]]}]`,
		strings.Join(clients, ", "))
	for _, c := range []struct{ name, text string }{{"connected", load}, {"cut", load + cut}} {
		b.Run(c.name, func(b *testing.B) {
			s := parse(b, c.name, c.text)
			l := new(Lab)
			for b.Loop() {
				l.Run(s, 1, nil)
			}
		})
	}
}
