package command

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// TestShrinkProgress checks that the status line appears only on a terminal, and that it is erased
// before a smaller case is reported.
func TestShrinkProgress(t *testing.T) {
	for _, terminal := range []bool{false, true} {
		var stderr bytes.Buffer
		sh := &shell{stdout: new(bytes.Buffer), stderr: &stderr, canPaint: terminal}
		p := shrinkProgress{progressLine: progressLine{sh: sh, begin: time.Now()}, runs: 41}
		p.runDone()
		if shown := strings.Contains(stderr.String(), "42"); shown != terminal {
			t.Errorf("terminal %v: stderr has %q", terminal, &stderr)
		}
		stderr.Reset()
		if code := sim(sh, strings.Fields("shrink canary@1 -events 100000")); code != exitPass {
			t.Fatalf("exit code %d: %s", code, &stderr)
		}
		text := stderr.String()
		for _, at := range paintedLine.FindAllStringSubmatchIndex(text, -1) {
			if rest := text[at[1]:]; at[3] > at[2] && !strings.HasPrefix(rest, "\r") {
				t.Errorf("the status line is not erased before %q", rest)
			}
		}
		if !strings.Contains(text, "\n") {
			t.Errorf("terminal %v: no smaller case is reported: %q", terminal, text)
		}
	}
}
