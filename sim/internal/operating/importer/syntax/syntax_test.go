package syntax

import (
	"slices"
	"testing"
)

func mustParse(t *testing.T, name, src string) *File {
	t.Helper()
	f, err := Parse(name, src)
	if err != nil {
		t.Fatalf("%v in\n%s", err, src)
	}
	return f
}

func TestSniff(t *testing.T) {
	for src, want := range map[string]Format{
		"name: a":                         YAML,
		"etcd1: bin/etcd --name a":        Shell, // a Procfile
		"{\n  \"a\": 1\n}":                JSON,
		"{\n  members: []\n}":             Mongo,
		"listeners=a\nprocess.roles=b":    Properties,
		"LISTENERS=a\nprocess.roles=b":    Shell,
		"cat <<EOF\nprocess.roles=b\nEOF": Shell,
	} {
		if got := sniff(src); got != want {
			t.Errorf("%q: got %s, want %s", src, got, want)
		}
	}
}

func TestScalars(t *testing.T) {
	for _, test := range []struct{ name, src, want string }{
		{"f.toml", "[t]\na = 0x10", "16"},
		{"f.toml", "[t]\na = \"0x10\"", "0x10"},
		{"f.toml", "[t]\na = $N", Placeholder},
		{"f.json", `{"t": {"a": $N}}`, Placeholder},
	} {
		if got := mustParse(t, test.name, test.src).Documents[0].Get("t.a").Text(); got != test.want {
			t.Errorf("%q: got %q, want %q", test.src, got, test.want)
		}
	}
}

// TestWords checks the expanded words of the last command of a script or unit.
func TestWords(t *testing.T) {
	lookup := func(name, _ string) (string, bool) { return "x y", name == "V" }
	for _, test := range []struct {
		name, src string
		want      []string
	}{
		{"f.sh", "a $V", []string{"a", "x", "y"}},
		{"f.sh", "a $(b c)", []string{"a", "$(b c)"}},
		{"f.sh", "a `b c`", []string{"a", "`b c`"}},
		{"f.sh", "\\a \\\n b", []string{"a", "b"}},
		{"f.sh", "a {{ b }} {{ c", []string{"a", "{{ b }}", "{{", "c"}},
		{"f.service", "Description=d \\\n# comment\n e\n\nExecStart=a \\\n# comment\n b", []string{"a", "b"}},
	} {
		commands := mustParse(t, test.name, test.src).Commands
		var got []string
		for _, word := range commands[len(commands)-1].Words {
			got = append(got, Expand(word.Text, lookup)...)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%q: got %q, want %q", test.src, got, test.want)
		}
	}
}

func TestIsUnresolved(t *testing.T) {
	for value, want := range map[string]bool{"a": false, "$A": true, "`hostname`": true, "<NAME>": true} {
		if got := IsUnresolved(value); got != want {
			t.Errorf("%q: got %v, want %v", value, got, want)
		}
	}
}

func TestReplicaSets(t *testing.T) {
	for _, test := range []struct{ name, src string }{
		{"f.sh", `mongosh --eval 'rs.initiate({members: [{host: "a"}]})'`},
		{"f.js", `}` + "\n" + `rs.initiate({members: [{host: "a"}]})`},
		{"f.js", "rs.initiate({members: [ // one server (for now)\n{host: \"a\"}]})"},
	} {
		sets := mustParse(t, test.name, test.src).ReplicaSets(test.src)
		if len(sets) != 1 || sets[0].Get("members.host").Text() != "a" {
			t.Errorf("%q: got %d sets, want one with the member a", test.src, len(sets))
		}
	}
}
