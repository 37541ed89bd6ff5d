package command

import (
	"io"
	"testing"
)

// TestRunNameOfASavedRunOfStress uses a run that passes, because correct code has no other.
func TestRunNameOfASavedRunOfStress(t *testing.T) {
	for set, want := range map[string]string{
		"checks.durability=true":  "stress@678",
		"checks.durability=false": "saved",
		"network.loss=0.123":      "saved",
	} {
		t.Chdir(t.TempDir())
		sh := &shell{stdout: io.Discard, stderr: io.Discard}
		if code := sim(sh, []string{"stress@678", "-q", "-set", set, "-out", "saved"}); code != exitPass {
			t.Fatalf("%s: exit code %d", set, code)
		}
		var o caseOptions
		s, _, err := o.findRun(sh, "saved")
		if err != nil {
			t.Fatal(err)
		}
		if got := o.runName(s, o.generatorOf(s)); got != want {
			t.Errorf("%s: the name is %q, want %q", set, got, want)
		}
	}
}
