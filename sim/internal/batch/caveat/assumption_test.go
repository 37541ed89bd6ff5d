package caveat

import (
	"strings"
	"testing"

	"raftkv/sim/scenario"
)

func TestClientsNamesTheLimitOfBackoff(t *testing.T) {
	s, err := scenario.Parse("s.toml", []byte(`workload = {retry = "200ms", retry_max = "7s"}`))
	if err != nil {
		t.Fatal(err)
	}
	if got := Clients(s).Text; !strings.Contains(got, "200ms") || !strings.Contains(got, "7s") {
		t.Errorf("%q lacks a delay", got)
	}
}
