package sweep

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/lab"
	_ "raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

// mixed is a scenario with short runs that pass, violate a check, miss an expectation, or are
// inconclusive, depending on the seed.
const mixed = `num_nodes = 3
duration = "400ms"
settle = "off"
max_events = 130
[raft]
first_leader = "none"
[network]
loss = 0.02
[workload]
requests_per_client = 3
timeout = "100ms"
[expect]
max_leaders = 1
min_answered_ratio = 0.8
`

// calm is a scenario whose runs all pass.
const calm = "num_nodes = 3\n[workload]\nrequests_per_client = 1\n"

func parse(t testing.TB, name, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse(name+".toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// subject parses text and returns it as a Subject loaded from name.toml.
func subject(t testing.TB, name, text string) Subject {
	return NewSubject(parse(t, name, text), name+".toml", nil)
}

func seedsFor(t testing.TB, text string) campaign.Seeds {
	t.Helper()
	s, err := campaign.ParseSeeds(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// planOf returns a plan with the mixed and calm scenarios.
func planOf(t testing.TB, seeds string, maxFailures uint64) Plan {
	return Plan{
		Common: campaign.Common{
			Sources: "0123456789ab", Build: "test", Seeds: seedsFor(t, seeds), Shard: campaign.Unsharded,
		},
		MaxFailures: maxFailures,
		Canary:      Canary{Scenario: "canary", Seed: 1, Checks: []string{"finished"}, Trace: "0123456789abcdef"},
		Subjects:    []Subject{subject(t, "mixed", mixed), subject(t, "calm", calm)},
	}
}

// referenceRun is the result of a run executed outside a sweep. These results are cached in
// referenceRuns because most tests use the same few seeds.
type referenceRun struct {
	line  []byte
	fails bool
}

var referenceRuns = map[string]referenceRun{}

func runReference(s *Subject, seed uint64) referenceRun {
	name := fmt.Sprint(s.Hash, " ", seed)
	r, known := referenceRuns[name]
	if !known {
		result := new(lab.Lab).Run(s.Scenario, seed, nil)
		r = referenceRun{lineText(&result), result.Status == lab.Violated || result.Status == lab.Unmet}
		referenceRuns[name] = r
	}
	return r
}

// referenceLines runs p in a sequential loop and returns the lines of its file, including the
// header. Tests use it as the expected output of a sweep.
func referenceLines(p *Plan) (file [][]byte) {
	file = append(file, header(p))
	failures := uint64(0)
	for number := range p.Count() {
		at := p.at(number)
		r := runReference(&p.Subjects[at.Major], at.Minor)
		file = append(file, slices.Clone(r.line))
		if r.fails {
			if failures++; failures == p.MaxFailures {
				break
			}
		}
	}
	return file
}

// header returns the first line of p's file.
func header(p *Plan) []byte { return Kind.Header(p) }

// readHeader parses the first line of a file and returns its plan.
func readHeader(text []byte) (*Plan, error) {
	p, err := Kind.PlanOf(source("file", text))
	return p.(*Plan), err
}

// source returns an in-memory file with the given name and contents.
func source(name string, data []byte) campaign.Source {
	return campaign.Source{Name: name, ReaderAt: bytes.NewReader(data)}
}

// sweepAll executes the remaining runs of r and returns their lines.
func sweepAll(t testing.TB, r *Report, workers int) []byte {
	t.Helper()
	var file bytes.Buffer
	r.Out = &file
	if err := r.Run(campaign.Options{Workers: workers}); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// inOrder returns lines sorted in plan order.
func inOrder(t testing.TB, p *Plan, lines []byte) []byte {
	t.Helper()
	byPosition := map[campaign.Position][]byte{}
	for _, text := range bytes.SplitAfter(lines, []byte{'\n'}) {
		if len(text) == 0 {
			continue
		}
		pos, err := p.Locate(text)
		if _, twice := byPosition[pos]; twice || err != nil {
			t.Fatalf("%s is twice in the file, or not of its plan: %v", p.Label(pos), err)
		}
		byPosition[pos] = text
	}
	var sorted []byte
	for number := range p.Count() {
		sorted = append(sorted, byPosition[p.at(number)]...)
	}
	return sorted
}

// textOf reruns r's failures and returns the text report followed by the JSON report.
func textOf(t testing.TB, r *Report) string {
	t.Helper()
	r.Rerun()
	advice := func(s *Subject, seed, event uint64) string { return "  advice\n" }
	var b bytes.Buffer
	if err := r.WriteText(&b, TextOptions{Advice: advice}); err != nil {
		t.Fatal(err)
	}
	b.Write(r.JSON(advice))
	return b.String()
}

func joined(lines [][]byte) []byte { return bytes.Join(lines, nil) }

// TestMixedIsMixed checks that the mixed scenario produces every status, which other tests rely on.
func TestMixedIsMixed(t *testing.T) {
	p := planOf(t, "1-60", 0)
	lines := referenceLines(&p)
	var statuses []lab.Status
	for _, text := range lines[1:] {
		line, err := parseLine(text)
		if err != nil {
			t.Fatal(err)
		}
		statuses = append(statuses, line.Status)
	}
	for _, status := range []lab.Status{lab.Pass, lab.Violated, lab.Unmet, lab.Undecided} {
		if !slices.Contains(statuses, status) {
			t.Errorf("no run is %s", status)
		}
	}
}

func lineText(r *lab.Result) []byte { return campaign.Line(lineOf(r)) }
