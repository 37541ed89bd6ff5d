package toml

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	reference "github.com/pelletier/go-toml/v2"

	"raftkv/scenarios"
)

func TestMergeKeepsTheSpelling(t *testing.T) {
	const set, add = "a.b = 9", "[[a.b]]\nx = 9"
	for _, c := range []struct{ file, patch, want string }{
		{"", set, "[a]\nb = 9"},
		{"# c\n[a]", "x = 9", "# c\nx = 9\n[a]"},
		{"y = 1 # c\n[a]\nx = 1", "x = 9", "y = 1 # c\nx = 9\n[a]\nx = 1"},
		{"\ufeff[ 'a' ]\r\n\"b\"=1 # c", set, "[ 'a' ]\n\"b\"=9 # c"},
		{"[a] # c\n[d]", set, "[a] # c\nb = 9\n[d]"},
		{"s = '''\n[a]\nb = 1'''", set, "s = '''\n[a]\nb = 1'''\n\n[a]\nb = 9"},
		{"a.c = 1\n[d]", set, "a.c = 1\na.b = 9\n[d]"},
		{"[a.c]", set, "[a.c]\n\n[a]\nb = 9"},
		{"[a.c]\n[a]", set, "[a.c]\n[a]\nb = 9"},
		{"a = {}", set, "a = {b = 9}"},
		{"a = {c = 1} # c", set, "a = {c = 1, b = 9} # c"},
		{"a = {b.x = 1, c = 2, b.y = 3}", set, "a = {c = 2, b = 9}"},
		{"a.b = [1, # c\n2] # d", set, "a.b = 9 # c\n # d"},
		{"[a]\nb.x = 1 # c\nb.y = 2", set, "[a]\nb = 9\n# c"},
		{"[ a . b ] # c\nx = 1\n[[a.b.y]]\n[d]", set, "# c\n[d]\n\n[a]\nb = 9"},
		{"a.c = 1", add, "a.c = 1\n\n[[a.b]]\nx = 9"},
		{"[[a.b]]\n[d]", add, "[[a.b]]\n[d]\n\n[[a.b]]\nx = 9"},
		{"a = {c = 1}", add, "a = {c = 1, b = [{x = 9}]}"},
		{"a.b = [ # c\n]", add, "a.b = [ # c\n{x = 9}]"},
		{"a = {b = [{},]}", add, "a = {b = [{}, {x = 9},]}"},
		{"a.b = [\n  {}, # c\n]", add, "a.b = [\n  {}, # c\n  {x = 9},\n]"},
		{"a.b = [\n  {} # c, d\n]", add, "a.b = [\n  {}, # c, d\n  {x = 9}\n]"},
		{"a.b = [{}\n,]", add, "a.b = [{},\n  {x = 9}\n,]"},
	} {
		if got, err := Merge(c.file, c.patch); err != nil || got != c.want+"\n" {
			t.Errorf("Merge(%q, %q) = %q, %v; want %q", c.file, c.patch, got, err, c.want+"\n")
		}
	}
}

func TestMergeRejectsInvalidInput(t *testing.T) {
	for _, c := range [][2]string{
		{"a = [", "b = 1"}, {"", "b ="}, {"a = 1", "a.b = 1"}, {"[[a]]", "a.b = 1"},
		{"a = 1", "[[a]]"}, {"a = {}", "[[a]]"}, {"[a]", "[[a]]\n[[a]]"}, {"a.b = 1", "[[a]]"},
	} {
		if got, err := Merge(c[0], c[1]); err == nil {
			t.Errorf("Merge(%q, %q) = %q, want an error", c[0], c[1], got)
		}
	}
}

// TestMergeIntoEveryScenario compares Merge with a merge of the decoded documents.
func TestMergeIntoEveryScenario(t *testing.T) {
	const patch = `num_nodes = 3
raft.election_timeout = "1s..2s"
raft.pre_vote = false
network.latency = "1ms"
clock.rho = 0.5
workload.random_others = true
[[fault]]
link = {between = ["n1", "n2"]}
[[fault]]
do = "heal"
[[message]]
nth = 1
[[workload.script]]
get = "k"`
	decode := func(text string) (document map[string]any) {
		if err := reference.Unmarshal([]byte(text), &document); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		return document
	}
	for _, name := range scenarios.All() {
		original, _ := scenarios.Read(name)
		headers, _ := reference.Marshal(decode(string(original)))
		var inline strings.Builder
		_ = reference.NewEncoder(&inline).SetTablesInline(true).Encode(decode(string(original)))
		for _, file := range []string{string(original), string(headers), inline.String()} {
			got, err := Merge(file, patch)
			if err != nil || !reflect.DeepEqual(decode(got), mergeDecoded(decode(file), decode(patch))) ||
				!slices.Equal(Comments(got), Comments(file)) {
				t.Fatalf("%s: error %v, or a wrong result:\n%s", name, err, got)
			}
		}
	}
}

func mergeDecoded(old, patch any) any {
	switch old := old.(type) {
	case []any:
		return append(old, patch.([]any)...)
	case map[string]any:
		if table, ok := patch.(map[string]any); ok {
			for key, value := range table {
				old[key] = mergeDecoded(old[key], value)
			}
			return old
		}
	}
	return patch
}
