package wasm_test

import (
	"testing"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
	"raftkv/sim/record"
)

func TestGoServersGenerateDifferentIDs(t *testing.T) {
	deeptest.Only(t, "it compiles a Go module")
	t.Setenv("GOOS", "wasip1")
	t.Setenv("GOARCH", "wasm")
	t.Setenv("GOFLAGS", gobuild.Flags) // as in sim course, so that the builds share the build cache
	module := buildModule(t, "testdata/ids", []string{"go"}, "go", "build", "-buildmode=c-shared", "-o")
	s := withModule(t, "default", module, "num_nodes=3", "duration=100ms", "settle=off")
	compared := 0
	r := new(lab.Lab).Run(s, 1, func(r *record.Record) {
		if r.Kind == record.Printed && r.Text == "unique" {
			compared++
		}
	})
	if compared != 3 {
		t.Errorf("%d of 3 servers found their IDs unique; violation %+v", compared, r.Violation)
	}
}
