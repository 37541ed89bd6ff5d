package formats

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

func TestReference(t *testing.T) {
	page := generate(t)
	golden.File(t, "reference.txt", page)
	for line := range strings.Lines(page) {
		if len(line) > tableWidth+1 {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
	example := strings.Join(regexp.MustCompile(`(?m)^\{.*$`).FindAllString(page, -1), "\n")
	h, err := history.Read([]byte(example))
	if err != nil || h.Verdict().Status != history.Linearizable {
		t.Errorf("the example of a history: %v\n%s", err, example)
	}
}

// TestTypes checks that actual JSON output has the fields and types that the generator infers from
// the source.
func TestTypes(t *testing.T) {
	data, _ := scenarios.Read("lease-drift")
	s, err := scenario.Parse("lease-drift.toml", data)
	if err != nil {
		t.Fatal(err)
	}
	result := new(lab.Lab).Run(s, 1, nil)
	state := new(lab.Lab).RunUntil(s, 1, lab.AfterEvent(result.Violation.Event), nil).World
	all := readSource(t)
	for of, text := range map[string][]byte{
		"lab.jsonResult": result.JSON(1), "inspect.State": state.JSON(),
		"history.jsonVerdict": history.InvalidJSON(errors.New("why")),
	} {
		var value any
		if err := json.Unmarshal(text, &value); err != nil {
			t.Fatal(err)
		}
		all.compare(t, of, of, value)
	}
}

// TestTypesOfAViolatedHistory checks the fields that only the verdict on a wrong read has.
func TestTypesOfAViolatedHistory(t *testing.T) {
	h, err := history.Read([]byte(`{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 0, :type :invoke, :f :read, :value nil}
{:process 0, :type :ok, :f :read, :value 2}`))
	if err != nil {
		t.Fatal(err)
	}
	verdict := h.Verdict()
	var value any
	if err := json.Unmarshal(verdict.JSON(), &value); err != nil || len(verdict.Unexplained) != 1 {
		t.Fatalf("want one unexplained response; got %v:\n%s", err, verdict.JSON())
	}
	readSource(t).compare(t, "verdict", "history.jsonVerdict", value)
}

// compare reports each field of a decoded JSON object that does not match the named Go type.
func (s *source) compare(t *testing.T, where, of string, value any) {
	kinds := map[string]field{}
	for _, r := range s.rows(of, 0, map[string]bool{}) {
		if r.indent == 0 {
			kinds[r.name] = r.field
		}
	}
	for name, value := range value.(map[string]any) {
		f := kinds[name]
		where := where + "." + name
		if list, ok := value.([]any); ok && len(list) > 0 {
			value, f.kind = list[0], strings.TrimSuffix(f.kind, "s")
		}
		got := map[string]string{
			"string": "string", "bool": "boolean", "float64": "number", "map[string]interface {}": "object",
		}[fmt.Sprintf("%T", value)]
		if f.kind == "" || (got != "" && got != f.kind) {
			t.Errorf("%s is a %s, and the source says %q", where, got, f.kind)
		} else if got == "object" && s.fields[f.object] != nil {
			s.compare(t, where, f.object, value)
		}
	}
}
