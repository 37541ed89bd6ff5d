package trial

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/apps/generator"
	"raftkv/sim/scenario"
)

// savedScenarios passes the scenarios that a test has saved to its property.
//
// A fail file of rapid holds only random bits, which mean another scenario once the generator
// changes. Only rapid can call the property, so a saved scenario takes the place of a drawn one. It
// does so whenever the same one is drawn, because rapid repeats a case that has failed.
type savedScenarios struct {
	waiting   []*savedScenario
	replacing map[string]*savedScenario // by the text and seed of the drawn scenario
	failFiles []string                  // rapid's, at the start of the test

	cases       int
	inCase      bool
	current     *savedScenario // of the latest case, or nil
	failing     *savedScenario // it replaces all further draws, so that shrinking ends quickly
	isShrinking bool           // a case has failed
}

type savedScenario struct {
	*scenario.Scenario
	path string
}

// loadSavedScenarios reads the scenarios of t that g could have drawn, and logs the others.
func loadSavedScenarios(t *testing.T, g *generator.Generator) *savedScenarios {
	t.Helper()
	v := &savedScenarios{replacing: map[string]*savedScenario{}, failFiles: failFilesOf(t)}
	for _, path := range failureDirOf(t).paths(t) {
		if s, err := g.Restore(path); err != nil {
			t.Logf("%s is not passed to the property: %v", path, err)
		} else {
			v.waiting = append(v.waiting, &savedScenario{s, path})
		}
	}
	return v
}

// notInFileNames matches what rapid replaces in the name of a test.
var notInFileNames = regexp.MustCompile(`[^\pL\p{Nd}-]`)

func failFilesOf(t *testing.T) []string {
	name := notInFileNames.ReplaceAllString(t.Name(), "_")
	files, _ := filepath.Glob(filepath.Join("testdata", "rapid", name, name+"-*.fail"))
	return files
}

// beginCase is called before each draw, and reports whether that is the first of its test case.
func (v *savedScenarios) beginCase(t *rapid.T) bool {
	if v.inCase {
		return false
	}
	v.cases++
	v.inCase = true
	v.current = v.failing
	t.Cleanup(func() {
		v.inCase = false
		if t.Failed() {
			v.failing = v.current
			v.isShrinking = true
		}
	})
	return true
}

// substitute returns the scenario that the property gets for drawn, which key identifies. The first
// cases keep theirs, because they repeat the fail files and the value of -rapid.seed.
func (v *savedScenarios) substitute(
	t *rapid.T, drawn *scenario.Scenario, key string,
) *scenario.Scenario {
	t.Helper()
	if earlier, isRepeated := v.replacing[key]; isRepeated && v.current == nil {
		v.current = earlier
	} else if v.current == nil && len(v.waiting) > 0 {
		if v.cases > len(v.failFiles)+1 && !v.isShrinking {
			v.current = v.waiting[0]
			v.waiting = v.waiting[1:]
		}
		v.replacing[key] = v.current
	}
	if v.current == nil {
		return drawn
	}
	t.Logf("the saved scenario %s replaces that draw", v.current.path)
	return v.current.Copy()
}

// report is called at the end of the test. It reports whether a saved scenario has failed the test.
func (v *savedScenarios) report(t *testing.T, hasFailed bool) bool {
	t.Helper()
	if !hasFailed || v.current == nil {
		for _, s := range v.waiting {
			t.Logf("%s is not passed to the property: the test has ended first", s.path)
		}
		return false
	}

	for _, path := range failFilesOf(t) {
		if !slices.Contains(v.failFiles, path) {
			os.Remove(path) // it describes the draw, which was not used
		}
	}
	t.Log("The property fails with a saved scenario, not with the draw or the fail file above.\n" +
		"If the scenario no longer applies, delete its file.\n" +
		debugCommands(v.current.path, 0, v.current.Cluster.Server.Protocol))
	t.Log(strings.Join(ownFailureNote(t, ""), "\n")) // NewGenerator has seen it pass the checks
	return true
}
