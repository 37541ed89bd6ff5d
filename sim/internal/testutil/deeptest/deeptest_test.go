package deeptest_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	_ "pgregory.net/rapid" // defines -rapid.seed

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

var printSeed = flag.Bool("print-seed", false, "make TestSeed print the seed of rapid")

// TestSeed checks which seed rapid gets in a new process. The seed 0 stands for a random one.
func TestSeed(t *testing.T) {
	if *printSeed {
		fmt.Println(flag.Lookup("rapid.seed").Value)
		return
	}
	script, err := os.ReadFile("../../../../.ci/run")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ env, flags, want string }{
		{"", "", regexp.MustCompile(`RAPID_SEED=(\d+)`).FindStringSubmatch(string(script))[1]},
		{"RAPID_SEED=7", "", "7"},
		{"RAPID_SEED=0", "", "0"},
		{"RAFTKV_DEEP=1", "", "0"},
		{"", "-rapid.seed=8", "8"},
	} {
		cmd := exec.Command(os.Args[0], strings.Fields("-test.run=^TestSeed$ -print-seed "+c.flags)...)
		cmd.Env = append([]string{}, strings.Fields(c.env)...)
		out, err := cmd.Output()
		if got, _, _ := strings.Cut(string(out), "\n"); err != nil || got != c.want {
			t.Errorf("with %q, got seed %s and error %v, want seed %s", c.env+c.flags, got, err, c.want)
		}
	}
}
