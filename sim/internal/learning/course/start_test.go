package course

import (
	"bytes"
	"go/format"
	"testing"
)

func TestStarterCodeIsFormatted(t *testing.T) {
	for step := 1; step <= len(Steps)+1; step++ {
		unformatted, _ := expand(".go", step)
		want, err := format.Source([]byte(unformatted))
		if err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
		if got := Start(".go", step); !bytes.Equal(got, want) {
			t.Errorf("step %d: the starter code differs from the output of gofmt:\n%s", step, got)
		}
	}
}
