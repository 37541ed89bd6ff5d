package scenario

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/world/fault"
)

const flapping = `num_nodes = 3
duration = "4s"
fault = [
  {at = "1s", every = "1s", do = "isolate", node = "n1", for = "200ms"},
  {at = "1500ms", do = "crash", node = "n2", for = "100ms"},
  {at = "500ms", every = "2s", do = "pause", node = "leader", for = "300ms"},
]`

// citations returns the number by which messages cite each fault of s, and its time.
func citations(s *Scenario) string {
	var all []string
	for i, f := range s.Cluster.Faults {
		all = append(all, fmt.Sprintf("#%d %v", f.Number(i), f.At.Sub(0)))
	}
	return strings.Join(all, ", ")
}

func TestEvery_Occurrences(t *testing.T) {
	for _, test := range []struct {
		set  []string
		want string
	}{
		{nil, "#1 1s, #2 1.5s, #3 500ms, #1 2s, #1 3s, #3 2.5s"}, // none at the duration itself
		{[]string{"duration=4001ms"}, "#1 1s, #2 1.5s, #3 500ms, #1 2s, #1 3s, #1 4s, #3 2.5s"},
		{[]string{"duration=2s"}, "#1 1s, #2 1.5s, #3 500ms"},
		{[]string{"fault[0].every=2s"}, "#1 1s, #2 1.5s, #3 500ms, #1 3s, #3 2.5s"},
		{[]string{"fault[0].at=2500ms"}, "#1 2.5s, #2 1.5s, #3 500ms, #1 3.5s, #3 2.5s"},
		{[]string{"fault[1].every=2s"}, "#1 1s, #2 1.5s, #3 500ms, #1 2s, #1 3s, #2 3.5s, #3 2.5s"},
		{[]string{`fault=[{at = "0s", every = "3s", do = "crash", node = "n1", for = "1s"}]`}, "#1 0s, #1 3s"},
	} {
		s, err := read(t, flapping, test.set...)
		if err != nil {
			t.Errorf("%q: %v", test.set, err)
		} else if got := citations(s.Scenario); got != test.want {
			t.Errorf("%q: got %s, want %s", test.set, got, test.want)
		}
	}
}

func TestEvery_IsWrittenAsOrdinaryFaults(t *testing.T) {
	s, err := read(t, flapping)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range [][]byte{s.TOML(), s.Short()} {
		again, err := Parse("f", text)
		if err != nil {
			t.Fatal(err)
		}
		const want = "#1 1s, #2 1.5s, #3 500ms, #4 2s, #5 3s, #6 2.5s"
		if got := citations(again); got != want || !bytes.Equal(again.TOML(), s.TOML()) {
			t.Errorf("got %s, want %s, from\n%s", got, want, text)
		}
	}
}

func TestEvery_ReportsEachErrorOnce(t *testing.T) {
	const crash = `do = "crash", node = "n1", for = "100ms"`
	for _, test := range []struct{ duration, keys, want string }{
		{"", `at = "1s", every = "1s", ` + crash, "set duration"},
		{"9s", `every = "1s", when = "became_leader", ` + crash, "fixed time"},
		{"9s", `at = "1s..2s", every = "1s", ` + crash, "fixed time"},
		{"9s", `at = "1s", every = "1s", as = "a", ` + crash, `remove "as"`},
		{"9s", `at = "1s", every = "1us", ` + crash, fmt.Sprint(fault.DrawnMax)},
		{"9s", `at = "1s", every = "0s", ` + crash, "0s"},
		{"9s", `at = "1s", every = "-1s", ` + crash, "-1s"},
		{"9s", `at = "1s", every = "often", ` + crash, "often"},
		{"9s", `at = "1s", every = "1s..2s", ` + crash, "1s..2s"},
		{"9s", `at = "1s", every = 5, ` + crash, "5"},
		{"9s", `at = "10s", every = "1s", ` + crash, "duration"},
		{"9s", `at = "1s", every = "1s", do = "crash", node = "n9"`, "n9"},
		{"9s", `at = "1s", every = "1s", do = "crush", node = "n1"`, "crush"},
		{"9s", `at = "1s", every = "1s", do = "crash"`, "node"},
		{"9s", `at = "1s", every = "1s", colour = "red", ` + crash, "colour"},
		{"9s", `at = "1s", every = "1s", rate = 0.5, ` + crash, "rate"},
		{"9s", `at = "1s", every = "1s", when = "became_leader", ` + crash, "when"},
	} {
		text := "num_nodes = 3\nfault = [{" + test.keys + "}]\n"
		if test.duration != "" {
			text += "duration = " + toml.Quote(test.duration)
		}
		errs, _ := problemsOf(inputOfText(t, text))
		if len(errs) != 1 || errs[0].Line != 2 || !strings.Contains(errs[0].Text, test.want) {
			t.Errorf("%s: got %v, want one error in line 2 with %q", test.keys, errs, test.want)
		}
	}
}

func TestEvery_LimitCountsAllTables(t *testing.T) {
	table := `{at = "0s", every = "1ms", do = "pause", node = "n1", for = "1us"},`
	text := fmt.Sprintf("duration = \"%d.5ms\"\nfault = [%s]", fault.DrawnMax-1, table)
	if s, err := read(t, text); err != nil || len(s.Cluster.Faults) != fault.DrawnMax {
		t.Errorf("the largest number of faults is not accepted: %v", err)
	}
	text = fmt.Sprintf("duration = \"%dms\"\nfault = [%s]", fault.DrawnMax/2+1, table+table)
	if _, err := read(t, text); err == nil {
		t.Error("two tables may exceed the limit together")
	}
}

func TestEvery_ReportsEachWarningOnce(t *testing.T) {
	for _, keys := range []string{
		`do = "clock_jump", node = "n1", by = "1s"`, `do = "slow_cpu", node = "n1", by = "1ms"`,
	} {
		problems := func(every string) (texts []string) {
			in := inputOfText(t, "duration = \"9s\"\nstorage.group_commit = true\n"+
				"fault = [{at = \"1s\", "+keys+every+"}]")
			toml.Tolerate(&in)
			errs, warnings := problemsOf(in)
			for _, m := range slices.Concat(errs, warnings) {
				texts = append(texts, m.Text)
			}
			return texts
		}
		if once, repeated := problems(""), problems(`, every = "1s"`); len(once) == 0 || !slices.Equal(once, repeated) {
			t.Errorf("%s: got %q, want the same as without every: %q", keys, repeated, once)
		}
	}
}
