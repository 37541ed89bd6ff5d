package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

var (
	studyNamed  = regexp.MustCompile("go run \\./sim study ([a-z-]+)([^`\n]*)")
	flagOffered = regexp.MustCompile("`(-(?:set|vary|by) [^`]+)`")
	shellWord   = regexp.MustCompile(`('[^']*'|[^\s'])+`)
)

// accepted runs a line of arguments with one seed, and returns what is wrong with them, "" for nothing.
func accepted(line string) string {
	var stderr bytes.Buffer
	words := shellWord.FindAllString("study "+line+" -seeds 1", -1)
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], "'", "")
	}
	if sim(&shell{stdout: io.Discard, stderr: &stderr}, words) == exitInvalid {
		return stderr.String()
	}
	return ""
}

// TestStudiesOffered: the commands that the pages of studies name are accepted, and so is each flag that they offer,
// with a study of the page.
func TestStudiesOffered(t *testing.T) {
	t.Chdir("../..")
	for name, text := range pages(t) {
		if !strings.HasPrefix(name, "scenarios/studies/") {
			continue
		}
		var studies []string
		for _, found := range studyNamed.FindAllStringSubmatch(text, -1) {
			studies = append(studies, found[1])
			if wrong := accepted(found[1] + found[2]); wrong != "" {
				t.Errorf("%s: %s\n%s", name, found[0], wrong)
			}
		}
		slices.Sort(studies)
		studies = slices.Compact(studies)
		for _, found := range flagOffered.FindAllStringSubmatch(text, -1) {
			if found[1] == "-set protocol=etcd" {
				continue // for another program, which has etcd in it
			}
			if !slices.ContainsFunc(studies, func(study string) bool { return accepted(study+" "+found[1]) == "" }) {
				t.Errorf("%s offers %s, which none of %q takes", name, found[1], studies)
			}
		}
	}
}

// TestAdviceStartsEtcd: whoever runs etcd can type in what the pages say. It does not start with less than five
// heartbeats, of 100 ms unless the page has others, nor with more than 50 s. TestSessions sees to the answers.
func TestAdviceStartsEtcd(t *testing.T) {
	t.Chdir("../..")
	numbers := func(flag, text string) (all []int) {
		for _, found := range regexp.MustCompile(flag+`=(\d+)`).FindAllStringSubmatch(text, -1) {
			n, _ := strconv.Atoi(found[1])
			all = append(all, n)
		}
		return all
	}
	seen := 0
	for name, text := range pages(t) {
		heartbeats := numbers("--heartbeat-interval", text)
		if len(heartbeats) == 0 {
			heartbeats = []int{100}
		}
		for _, timeout := range numbers("--election-timeout", text) {
			if seen++; timeout < 5*slices.Min(heartbeats) || timeout > 50_000 {
				t.Errorf("%s has --election-timeout=%d, and heartbeats of %d ms", name, timeout, heartbeats)
			}
		}
	}
	if seen == 0 {
		t.Error("no page speaks of --election-timeout")
	}
}

// TestPatienceIsNoSetting: what the studies advise is about clusters, however long their clients wait for an answer.
func TestPatienceIsNoSetting(t *testing.T) {
	advice := func(study, timeout string) string {
		var stdout bytes.Buffer
		seeds := "1-20"
		if study == "satellite" {
			seeds = "1-100" // one setting is rejected because it fails in 3% of the runs
		}
		line := "study " + study + " -seeds " + seeds + " -json -set workload.timeout=" + timeout
		sim(&shell{stdout: &stdout, stderr: io.Discard}, strings.Fields(line))
		var report struct {
			Take     *int
			Answer   string
			Settings []struct{ Set map[string]string }
		}
		if err := json.Unmarshal(stdout.Bytes(), &report); err != nil {
			t.Fatal(err)
		}
		if report.Take == nil {
			return report.Answer
		}
		return fmt.Sprint(report.Settings[*report.Take].Set)
	}
	studies := strings.Fields("lan disk reads regions satellite size fsync pre-vote protocols")
	for _, study := range studies[:deeptest.Of(1, len(studies))] {
		t.Run(study, func(t *testing.T) {
			want := advice(study, "1s")
			for _, timeout := range []string{"100ms", "10s"} {
				if got := advice(study, timeout); got != want {
					t.Errorf("clients that wait for %s get %s, and with 1s %s", timeout, got, want)
				}
			}
		})
	}
}
