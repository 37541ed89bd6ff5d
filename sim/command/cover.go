package command

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/apps/sweep"
	"raftkv/sim/internal/encoding/gocover"
	"raftkv/sim/scenario"
)

// coverKey is the scenario key that -coverpkg and -coverprofile set. Counters change a run, so
// replay commands and saved runs need the setting.
const coverKey = "guest.coverpkg"

// profileKind identifies coverage profiles, including those of go test.
var profileKind = results.Kind{
	By: "sim sweep -coverprofile",
	Is: func(head []byte) bool { return bytes.HasPrefix(head, []byte("mode: ")) },
}

// coverOverride returns the assignment that the flags add to a scenario, if any.
func (w *sweepRunner) coverOverride(s *scenario.Scenario) (a scenario.Assignment, ok bool) {
	flag := "-coverpkg"
	has := s.Cluster.Server.CoverPkg
	want := cmp.Or(w.coverPkg, has)
	if want == "" && w.coverProfile != "" {
		flag = "-coverprofile"
		want = gocover.OwnModule
	}
	return scenario.Assignment{Key: coverKey, Value: want, Origin: flag, Said: flag}, want != has
}

// checkResumed returns an error if the flags and the overrides in set disagree with a scenario of
// the -resume file.
func (w *sweepRunner) checkResumed(s *sweep.Subject, set []string) error {
	if a, ok := w.coverOverride(s.Scenario); ok {
		return fmt.Errorf("%s: scenario %s was started with -coverpkg %q, which -resume cannot "+
			"change", a.Origin, s.Name, s.Scenario.Cluster.Server.CoverPkg)
	}
	has := s.Set
	if n := len(set); len(has) == n+1 && strings.HasPrefix(has[n], coverKey+"=") {
		has = has[:n] // the flags have added it
	}
	return w.checkOverrides(s.Name, has, set)
}

// writeProfile writes the -coverprofile file, if there is one.
func (o *sweepReportOptions) writeProfile(sh *shell, r *sweep.Report) error {
	hasCounters := func(s sweep.Subject) bool { return s.Scenario.Cluster.Server.CoverPkg != "" }
	err := r.Profile().Err()
	switch {
	case o.coverProfile == "":
		return nil
	case err != nil:
		return fmt.Errorf("-coverprofile: %w", err)
	case !slices.ContainsFunc(r.Plan().(*sweep.Plan).Subjects, hasCounters):
		return errors.New("-coverprofile: the sweep ran without -coverpkg or -coverprofile")
	}
	return sh.create("-coverprofile", o.coverProfile, profileKind, r.Profile().Write)
}
