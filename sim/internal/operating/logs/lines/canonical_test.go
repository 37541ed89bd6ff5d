package lines

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

func TestCanonical(t *testing.T) {
	for line, want := range map[string]string{
		`{ "took" : "1\u00b5s", "msg": "a \/ \"b\" \u003e", "level": "warn", "n": [1, {"b":1,"a":null}] }`: "" +
			`{"level":"warn","msg":"a / \"b\" >","took":"1µs","n":[1,{"a":null,"b":1}]}`,

		`n1 | {"@message": "a", "@level": "info"} {"msg": "b", "level": "info"}`: "" +
			`n1 | {"@level":"info","@message":"a"}{"level":"info","msg":"b"}`,

		`{"msg": "cut off", "level": "warn", "a": {"b": 1}`: "",
		`{"stream": "stderr", "log": "a collector's"}`:      "",
		`peer={Voter n1 10.0.0.1:8300}`:                     "",
	} {
		if want == "" {
			want = line
		}
		if got := canonical([]byte(line)); string(got) != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestNormalized(t *testing.T) {
	const record = `{"level":"warn","ts":"t","caller":"c","msg":"a b","n":[1,2],"took":"1/s"}`
	check := func(line string) {
		if got := normalized([]byte(line)); string(got) != record {
			t.Errorf("%q: got %s, want %s", line, got, record)
		}
	}
	check(strings.Replace(record, "/", `\/`, 1))
	check(strings.Replace(record, "/s", `/\u0073`, 1))
	for i := 1; i < len(record); i++ {
		if isPunctuation[record[i-1]] || isPunctuation[record[i]] {
			check(record[:i] + " " + record[i:])
			check(record[:i] + "\t\t" + record[i:])
		}
	}
}

// FuzzCanonical checks that a record keeps its value, and that indenting it changes nothing.
func FuzzCanonical(f *testing.F) {
	for _, seed := range []string{`1`, `"\u0041\\u0041\/"`, `[[], {}, {"b": -1e+3, "a": [true]}]`, `[`, `"\`, `{"`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		line := []byte(`{"v":` + value + `,"msg":"m","level":"info"}`)
		got := canonical(line)
		normalized([]byte(`{"level":` + value))
		var before, after map[string]any
		var indented bytes.Buffer
		if !json.Valid([]byte(value)) || json.Unmarshal(line, &before) != nil || bytes.Equal(got, line) {
			return
		}
		again, _ := json.Marshal(before) // without repeated keys
		if err := json.Unmarshal(canonical(again), &after); err != nil ||
			!reflect.DeepEqual(before, after) {
			t.Fatalf("%s: got %v, %v", again, after, err)
		}
		json.Indent(&indented, line, "", " ")
		if spaced := canonical(indented.Bytes()); !bytes.Equal(spaced, got) {
			t.Fatalf("indented: got %s, want %s", spaced, got)
		}
	})
}
