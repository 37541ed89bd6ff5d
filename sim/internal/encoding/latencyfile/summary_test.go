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
		"latency_ms,n\n1,9000\n10,90\n1000,1\n",
		"N;latency_ms\n1;1\n2;5\n900;10\n",
		"bucket_ms,requests\n1,9000\n2,90\n3,1\n",
		"bucket,value\n0-1ms,9000\n1-10ms,90\n",
		"Bucket,latency_ms,hits\n0,1,9000\n1,10,90\n2,1000,1\n",
	} {
		_, problems := Read([]byte(file), Hint{})
		if len(problems) != 1 || !strings.Contains(problems[0].Text, "histogram") {
			t.Errorf("%q: got %v, want an error about a histogram", file, problems)
		}
	}
}

func TestRead_ColumnsThatAreNotCounts(t *testing.T) {
	for _, file := range []string{
		"n,latency_ms\n1,5\n2,4\n3,9\n4,1",
		"n,latency_ms\n0,5\n2,4\n3,9\n4,1",
		"n,latency_ms\n1,5\n1,4\n1,9\n1,1",
		"n1,latency_ms\n70,5\n2,4\n31,9\n8,1",
		"bucket,latency_ms\n1,5\n2,4\n3,9\n4,1",
		"bucket,latency_ms\nphotos,5\nlogs,4\nlogs,9\nphotos,1",
	} {
		checkRead(t, file, Hint{}, "1ms 4ms 5ms 9ms; 0 absent")
	}
}
