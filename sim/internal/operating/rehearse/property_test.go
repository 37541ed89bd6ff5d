package rehearse

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
)

// A countedPlan is a plan with the answer that a count of its running voters gives.
type countedPlan struct {
	voters, down []string
	faults       []string
	atRisk       []int // the steps, and len(faults) for the time after the plan
	hasOutage    bool  // the plan itself loses the quorum at some time
}

// spare returns the number of running voters beyond a majority.
func (p *countedPlan) spare() int { return len(p.voters) - len(p.down) - len(p.voters)/2 - 1 }

// count notes the present state as one that occurs during a step.
func (p *countedPlan) count(step int) {
	p.hasOutage = p.hasOutage || p.spare() < 0
	if p.spare() == 0 && !slices.Contains(p.atRisk, step) {
		p.atRisk = append(p.atRisk, step)
	}
}

func without(all []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return s == one })
}

// drawPlan draws up to three steps, each of which has ended before the next begins.
func drawPlan(t *rapid.T) (p countedPlan, file string) {
	size := rapid.IntRange(3, 5).Draw(t, "servers")
	for i := range size {
		p.voters = append(p.voters, fmt.Sprint("n", i+1))
	}
	next := size + 1
	first := rapid.IntRange(0, 1).Draw(t, "first")
	for step := range rapid.IntRange(1, 3).Draw(t, "steps") {
		if p.spare() < 0 {
			break
		}
		verbs := []string{"crash", "restart", "add_node"}
		if len(p.voters) > 3 {
			verbs = append(verbs, "remove_node", "demote")
		}
		verb := rapid.SampledFrom(verbs).Draw(t, "verb")
		running := slices.DeleteFunc(slices.Clone(p.voters), func(s string) bool { return slices.Contains(p.down, s) })
		node := rapid.SampledFrom(running).Draw(t, "node")
		keys := fmt.Sprintf(", node = %q", node)
		switch verb {
		case "crash":
			p.down = append(p.down, node)
		case "restart":
			keys += `, for = "1s"`
			p.down = append(p.down, node)
			p.count(step)
			p.down = without(p.down, node)
		case "add_node":
			keys = ""
			p.count(step)
			p.voters = append(p.voters, fmt.Sprint("n", next))
			next++
		default:
			if p.spare() == 0 && len(p.down) > 0 {
				node = p.down[0] // removing a running server could lose the quorum halfway
				keys = fmt.Sprintf(", node = %q", node)
			}
			p.count(step)
			p.voters = without(p.voters, node)
			p.down = without(p.down, node)
		}
		p.count(step)
		p.faults = append(p.faults, fmt.Sprintf(`{at = "%ds", do = %q%s}`, first+3*step, verb, keys))
	}
	p.count(len(p.faults))
	return p, fmt.Sprintf("num_nodes = %d\nworkload.think_time = '1s'\nfault = [%s]",
		size, strings.Join(p.faults, ", "))
}

func TestRehearsal_AgreesWithACountOfVoters(t *testing.T) {
	checks := flag.Lookup("rapid.checks").Value
	defer checks.Set(checks.String())
	checks.Set(strconv.Itoa(deeptest.Of(10, 100)))
	rapid.Check(t, func(rt *rapid.T) {
		p, file := drawPlan(rt)
		r := rehearsed(t, file, "1", 1)
		fail := func(format string, args ...any) {
			rt.Fatalf("%s\n%s\n%s", fmt.Sprintf(format, args...), file, r.Summary())
		}
		if got := r.outages(extraFailure); !slices.Equal(got, p.atRisk) {
			fail("got the steps at risk %v, want %v", got, p.atRisk)
		}

		isSafe := p.atRisk == nil && !p.hasOutage
		if strings.Contains(r.Summary(), "Every step tolerates one more failure") != isSafe {
			fail("the summary is wrong; safe: %v", isSafe)
		}
		rows := r.table()[1:]
		for _, step := range p.atRisk {
			if !strings.Contains(strings.Join(rows[step+1], ""), "!") {
				fail("step %d has no mark in the table", step)
			}
		}
		if hasMark := strings.Contains(fmt.Sprint(rows), "!"); hasMark == isSafe {
			fail("the table has a mark: %v; safe: %v", hasMark, isSafe)
		}

		want := lab.Pass
		if p.spare() < 0 {
			want = lab.Unmet
		}
		if r.Status() != want {
			fail("got the status %v, want %v", r.Status(), want)
		}
	})
}
