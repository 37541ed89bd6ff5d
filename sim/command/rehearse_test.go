package command

import (
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

// TestRehearse_CommandsGiveTheirCells runs every command that sim rehearse -v prints.
func TestRehearse_CommandsGiveTheirCells(t *testing.T) {
	t.Chdir(t.TempDir())
	// The disks lie, so every run violates durability.
	writeFile(t, "lying.toml", `num_nodes = 3
		storage.lie_sync = 1
		fault = [{at = "1s", do = "crash", node = "n1", for = "1s"}]`)
	plans := []string{"maintenance"}
	if deeptest.Full {
		plans = append(plans, "replace-add-first", "lost-majority", "defragment", "lying.toml")
	}
	run := func(args ...string) (code int, output string) {
		var out strings.Builder
		return sim(&shell{stdout: &out, stderr: &out}, args), out.String()
	}
	cell := regexp.MustCompile(`(?m)^(\S+): (.*)\n    (?:go run )?\S+ (.* -seed .*)$`)
	word := regexp.MustCompile(`'[^']*'|\S+`)
	downtime := regexp.MustCompile(`(?m)^  downtime +(\S+),`)
	for _, plan := range plans {
		_, report := run("rehearse", plan, "-seeds", "1", "-v")
		cells := cell.FindAllStringSubmatch(report, -1)
		if len(cells) < 10 || (plan == "lying.toml" && !strings.Contains(report, "\nviolation: ")) {
			t.Fatalf("%s: too few commands, or no violation:\n%s", plan, report)
		}
		for _, c := range cells {
			figure := c[1]
			what := c[2]
			args := word.FindAllString(c[3], -1)
			for i := range args {
				args[i] = strings.Trim(args[i], "'")
			}
			code, output := run(append(args, "-q")...)
			got := downtime.FindStringSubmatch(output)
			var isRight bool
			switch figure {
			case "violation":
				isRight = code == exitViolation && strings.Contains(output, "VIOLATION: ")
			case "permanent":
				isRight = code == exitPass
			default:
				isRight = code == exitPass && got != nil && got[1] == figure
			}
			if !isRight {
				t.Errorf("%s: %s: want %s, but sim %s exits with %d:\n%s", plan, what, figure, c[3], code, output)
			}
		}
	}
}
