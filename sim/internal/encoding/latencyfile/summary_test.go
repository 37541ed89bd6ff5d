package latencyfile

import (
	"strings"
	"testing"
)

func TestRead_SparseHistogram(t *testing.T) {
	empty := strings.Repeat("1s,0\n", 20)
	for _, file := range []string{
		"latency,count\n" + empty + "1ms,9000\n" + empty,
		"latency,freq\n1ms,9000\n10ms,90\n1s,1\n",
	} {
		_, problems := Read([]byte(file), Hint{})
		if len(problems) != 1 || !strings.Contains(problems[0].Text, "histogram") {
			t.Errorf("%q: got %v, want an error about a histogram", file, problems)
		}
	}
}
