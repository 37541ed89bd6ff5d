package edn

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

// read returns the values of a text, each with its line, or the error that ends them.
func read(text string) string {
	var found []string
	for v, err := range All(text) {
		if err != nil {
			return strings.Join(append(found, err.Error()), " | ")
		}
		found = append(found, v.String())
	}
	return strings.Join(found, " | ")
}

func TestRead(t *testing.T) {
	for text, want := range map[string]string{
		"":                                  "",
		"[]":                                "",
		"1 +2 -3N 4.5M 1/2":                 "1 | 2 | -3 | 4.5 | 1/2",
		"nil true :a/b sym \\a \\(":         `nil | true | :a/b | sym | \a | \(`,
		"1 )":                               `1 | line 1: there is more after the end, which begins with ")"`,
		`"a\"b\\\n\u00e9" ""`:               `"a\"b\\` + "\n" + `é" | ""`,
		`({:b 1, :a [2 (3)]} #{2 1})`:       "{:a [2 [3]], :b 1} | #{1 2}",
		"[1 ; a comment ]\n 2] ; end":       "1 | 2",
		"#a.b.Op{:x #inst \"2026\"} 1":      `{:x "2026"} | 1`,
		`#object[a.B 0x1f "no" ] #<A B: c>`: `[a.B 0x1f "no"] | #<A B: c>`,
		`#"\d" ##Inf ^{:a 1} 2 #_3 4`:       `"d" | Inf | 2 | 4`,
		"[1\n{:a}]":                         "1 | line 2: a map has a key without a value",
		"[1\n2":                             "1 | 2 | line 2: ] is missing, the file breaks off",
		"{:a [1\n2}":                        "line 2: ] is missing",
		"\n\"a":                             `line 2: a string has no end, want "`,
		strings.Repeat("[", 200):            "line 1: there are more than 100 brackets in each other",
		"[1] [2]":                           `1 | line 1: there is more after the end, which begins with "["`,
		"{:a #_}":                           "line 1: a value is missing",
		"{:a 1\n :b 2 :a 3}":                `line 2: "a" is there twice`,
		"{[] 1 [2] 3 {} 4 [] 5}":            "{[2] 3, [] 1, [] 5, {} 4}",
		`"\ud83d\ude00" "\u00e9x"`:          `"😀" | "éx"`,
	} {
		if got := read(text); got != want {
			t.Errorf("%s\nis  %s\nnot %s", text, got, want)
		}
	}
}

// TestNumbers: all spellings of a number are equal, and no two numbers are, however long.
func TestNumbers(t *testing.T) {
	for _, same := range []string{
		"0 -0 +0 0.0 0e7 -0.00 0N 0M", "1 1.0 1e0 1E+0 100e-2 0.1e1 +1 1N 1.0M", "-1 -1.0 -10e-1", "0.5 5e-1 0.50e0",
		"9007199254740993 9007199254740993.0 90071992547409930e-1", "9007199254740992 9007199254740992.00",
		"1e400 10e399 1E+400", "1e-400 0.1e-399", "12e30 12000000000000000000000000000000", "-0.001 -1e-3 -0.0010",
	} {
		spellings := strings.Fields(same)
		for _, number := range spellings {
			if got, want := read(number), read(spellings[0]); got != want {
				t.Errorf("%s is %s, and %s is %s", number, got, spellings[0], want)
			}
		}
	}
	for _, text := range []string{"9007199254740993", "0.5", "-0.001", "1200", "1.25", "1e400", "x1.0", "1.0.0", "1e"} {
		if got := read(text); got != text {
			t.Errorf("%s is %s", text, got)
		}
	}
}

// TestHalfCharacters: a half of a character alone is no character, and no other half.
func TestHalfCharacters(t *testing.T) {
	seen := map[string]string{}
	for _, text := range []string{
		`"\ud800"`, `"\udfff"`, `"\udfff\ud800"`, `"\ud800\udfff"`, `"ud800"`, `"\ufffd"`, `""`,
	} {
		value := read(text)
		if other, same := seen[value]; same {
			t.Errorf("%s and %s are both %q", text, other, value)
		}
		seen[value] = text
	}
}

func TestJSON(t *testing.T) {
	const text = `{"a" :null,"b":[true,1.0,"\/\n"],"c:d":{"e"
:-1}}`
	v, err := JSON(text, 7)
	const want = `{"a" nil, "b" [true 1 "/` + "\n" + `"], "c:d" {"e" -1}}`
	if err != nil || v.String() != want || v.Get("c:d").Get("e").Line != 8 {
		t.Errorf("%v %v\nwant %s", v.String(), err, want)
	}
	if _, err := JSON(`{"a":1,"\u0061":2}`, 7); err == nil || err.Error() != `line 7: "a" is there twice` {
		t.Error(err)
	}
}

func TestGetAndLines(t *testing.T) {
	for v, err := range All("[;\n\n{:a 1,\n :b {:c 2}}]") {
		b := v.Get("b")
		if err != nil || v.Line != 3 || v.Get("c") != nil || b == nil || b.Line != 4 || b.Get("c").Text != "2" {
			t.Errorf("%+v, %v", v, err)
		}
	}
}

// Whatever a text holds, it is read or refused, and what is read can be written and read again.
func FuzzAll(f *testing.F) {
	for _, text := range []string{
		`{:type :ok, :f :cas, :value [0 [1 2]], :process 3, :error "timed \"out\""}`,
		`#jepsen.history.Op{:index 1} #{1 2} (nil \a #_x 1.5) ^:a b`, "[1 2 ; c\n]", `#<a> ##NaN #"a"`,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for v, err := range All(text) {
			if err != nil {
				return
			}
			if v.Kind == Word {
				continue // alone it may be anything: #<a [>
			}
			written := v.String()
			if again := read("[" + written + "]"); again != written && !strings.Contains(written, "#<") &&
				!strings.Contains(written, `\`) {
				t.Errorf("%q is read as %s, and then as %s", text, written, again)
			}
		}
	})
}

// Whatever JSON a text has, it has the same value without blanks, or a mistake that JSON allows.
func FuzzJSON(f *testing.F) {
	f.Add(`{"a": [1.50, -0e1, "\ud800\/"], "b" : {"c": null, "": {}}}`)
	f.Add(`[{"a":1,"a":2}, "\udc00\ud800\udc00", "\\u0041", true]`)
	f.Fuzz(func(t *testing.T, text string) {
		var compact bytes.Buffer
		if json.Compact(&compact, []byte(text)) != nil {
			return
		}
		v, err := JSON(text, 1)
		again, errAgain := JSON(compact.String(), 1)
		if v.Kind == 0 && err == nil || v.String() != again.String() || (err == nil) != (errAgain == nil) {
			t.Errorf("%q is %q, %v; without blanks %q, %v", text, v.String(), err, again.String(), errAgain)
		}
		if err != nil && !strings.Contains(err.Error(), "twice") && !strings.Contains(err.Error(), "brackets") {
			t.Errorf("%q: %v", text, err)
		}
	})
}
