package command

import (
	"strings"
	"testing"
	"time"
)

func TestOverrunNamesEachRunOnce(t *testing.T) {
	var stderr strings.Builder
	o := &overrun{sh: &shell{stderr: &stderr}, budget: time.Minute}
	for _, running := range [][]string{{"a@1", "a@2"}, {"a@1", "a@2"}, {"a@2"}, nil} {
		o.followRuns(func() []string { return running })
		o.tell()
	}
	got := stderr.String()
	if strings.Count(got, "\n") != 2 || strings.Count(got, "a@1") != 1 || strings.Count(got, "a@2") != 2 {
		t.Errorf("got\n%s", got)
	}
}
