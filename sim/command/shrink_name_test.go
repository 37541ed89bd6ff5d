package command

import (
	"io"
	"testing"
)

// TestRunNameOfASavedRunOfStress uses a run that passes, because correct code has no other.
func TestRunNameOfASavedRunOfStress(t *testing.T) {
	sh, dir := &shell{stdout: io.Discard, stderr: io.Discard}, t.TempDir()+"/saved"
	if code := sim(sh, []string{"stress@678", "-q", "-out", dir}); code != exitPass {
		t.Fatalf("exit code %d", code)
	}
	var o caseOptions
	s, _, err := o.findRun(sh, dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := o.runName(s, o.generatorOf(s)); got != "stress@678" {
		t.Errorf("the name is %q, want stress@678", got)
	}
}
