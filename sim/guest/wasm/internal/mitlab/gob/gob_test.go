package gob

import (
	"bytes"
	"encoding/gob"
	"errors"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

type (
	entry struct {
		Term    int
		Command any
	}
	request struct {
		Term    int
		Entries []entry
	}
	own struct{ Inner any }
)

func init() {
	Register(own{})
	Register(entry{})
}

func drawValue(t *rapid.T) any {
	commands := []any{nil, "put", 7, []int{1}, own{}, own{own{"x"}}, entry{1, 2}, entry{1, own{"a"}}}
	log := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) entry {
		return entry{rapid.IntRange(0, 300).Draw(t, "term"), rapid.SampledFrom(commands).Draw(t, "command")}
	}), 0, 3).Draw(t, "log")
	values := []any{len(log), log, &log, request{len(log), log}, &request{0, log}, make([]byte, 200), func() {}}
	return values[rapid.IntRange(0, len(values)-1).Draw(t, "kind")]
}

func TestEncoderMatchesGob(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		clear(codecs)
		for range 4 {
			var got, want bytes.Buffer
			ours := NewEncoder(&got)
			theirs := gob.NewEncoder(&want)
			for range rapid.IntRange(1, 4).Draw(t, "values") {
				v := drawValue(t)
				if a, b := ours.Encode(v), theirs.Encode(v); (a == nil) != (b == nil) {
					t.Fatalf("Encode(%#v) = %v, want %v", v, a, b)
				}
			}
			if !bytes.Equal(got.Bytes(), want.Bytes()) {
				t.Fatalf("got\n%q\nwant\n%q", &got, &want)
			}
		}
	})
}

// TestInterfaceInInterface encodes a value in which gob describes a type in the middle of a message.
func TestInterfaceInInterface(t *testing.T) {
	clear(codecs)
	value := []entry{{1, entry{1, own{"a"}}}}
	for i := range 2 {
		var got, want bytes.Buffer
		if err := errors.Join(NewEncoder(&got).Encode(value), gob.NewEncoder(&want).Encode(value)); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Errorf("stream %d: got\n%q\nwant\n%q", i, &got, &want)
		}
	}
}

func TestMessagesMatchGob(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		clear(codecs)
		prepared = prepared[:1]
		Prepare(reflect.TypeFor[*request]())
		Prepare(reflect.TypeFor[func()]())
		if len(prepared) != 2 {
			t.Fatalf("%d types are prepared, want 1", len(prepared)-1)
		}
		for range 5 {
			v, ok := drawValue(t).(*request)
			if !ok {
				v = &request{Entries: []entry{{1, "put"}}}
			}
			got, want := request{Term: 9}, request{Term: 9} // gob keeps a field whose new value is zero
			var plain bytes.Buffer
			gob.NewEncoder(&plain).Encode(v)
			gob.NewDecoder(&plain).Decode(&want)
			data, err := AppendMessage(nil, reflect.ValueOf(v))
			if err == nil {
				err = DecodeMessage(data, reflect.ValueOf(&got))
			}
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("got %+v, %v; want %+v", got, err, want)
			}
		}
	})
}
