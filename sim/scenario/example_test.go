package scenario_test

import (
	"fmt"
	"log"
	"time"

	"raftkv/sim/scenario"
)

// This example reads a scenario and overrides one of its keys, as the -set flag does. To run the
// scenario, see package raftkv/sim/lab.
func Example() {
	const file = `
		num_nodes = 3
		duration = "2s"

		[[fault]]
		at = "500ms"
		do = "crash"
		node = "leader"
	`
	five, err := scenario.ParseAssignment("num_nodes=5", "-set")
	if err != nil {
		log.Fatal(err)
	}
	s, err := scenario.Read(scenario.Input{
		Name: "failover.toml", Data: []byte(file), Set: []scenario.Assignment{five},
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(s.Name, "has", s.Cluster.Servers, "servers")
	fmt.Println(s.Cluster.Duration == scenario.Duration(2*time.Second))
	// Output:
	// failover has 5 servers
	// true
}
