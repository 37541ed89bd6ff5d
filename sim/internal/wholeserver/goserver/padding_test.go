package goserver

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"raftkv/sim/record"
)

// received returns the value that a client reads from the body of a response.
func received(v values, body string) string {
	a := abbreviations{}
	return v.decode(a.expand(findValue(a.abbreviate(body))))
}

func TestPaddingShowsDamage(t *testing.T) {
	var v values
	const block = 4096
	value := "c1-2" + strings.Repeat(".", 4*block)
	wire := v.encode(value)
	other := v.encode("c1-3" + value[4:])
	for name, body := range map[string]string{
		"intact":    wire,
		"repeated":  wire[:2*block] + wire[block:2*block] + wire[3*block:],
		"swapped":   wire[:block] + wire[2*block:3*block] + wire[block:2*block] + wire[3*block:],
		"mixed":     wire[:block] + other[block:],
		"truncated": wire[:block],
	} {
		for _, body := range []string{body, base64.StdEncoding.EncodeToString([]byte(body))} {
			if got := received(v, `{"v":"`+body+`"}`); got == "" || (got == value) != (name == "intact") {
				t.Errorf("the %s value %.20s is read as %.40q", name, body, got)
			}
		}
	}
}

// TestPatternsSeeShortPadding checks that a pattern that expects only x still matches, and that it
// need not scan a large value.
func TestPatternsSeeShortPadding(t *testing.T) {
	s := parse(t, minimal+`value = '^200 (c\d+-\d+x*) '`)
	for _, size := range []int{0, 1, 15, 16, 17, 900, 4_000_000} {
		var v values
		a := abbreviations{}
		want := "c1-2" + strings.Repeat(".", size)
		wire := v.encode(want)
		text := a.abbreviate(wire + " starts with " + wire[:min(len(wire), 30)])
		outcome, short := s.classify(record.Get, response{status: "200", text: text})
		if outcome != record.OK || v.decode(a.expand(short)) != want || len(text) > 60 {
			t.Errorf("%d bytes of padding: outcome %v from the text %.100q", size, outcome, text)
		}
	}
}

func TestPatternsMayDependOnTheLength(t *testing.T) {
	var v values
	want := "c1-2" + strings.Repeat(".", 38)
	wire := v.encode(want)
	for pattern, body := range map[string]string{
		`.{42}`: wire, `c\d-\dx{38}`: wire, `\S{56}`: base64.StdEncoding.EncodeToString([]byte(wire)),
	} {
		s := parse(t, minimal+fmt.Sprintf("value = '^200 (%s)$'\nwritten = '^200 %[1]s$'", pattern))
		r := newResponse("200", body)
		outcome, short := s.classify(record.Get, r)
		if outcome != record.OK || v.decode(r.values.expand(short)) != want {
			t.Errorf("%s: a get has the outcome %v and the value %q", pattern, outcome, short)
		}
		if outcome, _ := s.classify(record.Write, r); outcome != record.OK {
			t.Errorf("%s: a put has the outcome %v", pattern, outcome)
		}
		if outcome, _ := s.classify(record.Get, newResponse("200", body[:len(body)-4])); outcome != 0 {
			t.Errorf("%s: a get of a truncated value has the outcome %v", pattern, outcome)
		}
	}
}

func TestStatesAreWhole(t *testing.T) {
	const state = minimal + `state = "GET localhost:800{i}/state"` + "\n"
	whole := pad("c1-2", 1000)
	for _, keys := range []string{"", `state_pattern = 'k=(c\d+-\d+x*);(z)?'`, `state_pattern = 'k=.*'`} {
		d := parse(t, state+keys)
		stateOf := func(value string) string { return d.stateIn(newResponse("200", "k="+value+";"), 1).Detail }
		if !strings.Contains(stateOf(whole), whole) {
			t.Errorf("with %q, the state is %.60q", keys, stateOf(whole))
		}
		for _, damaged := range []string{whole[:64], whole[:500] + whole[400:900] + whole[1000:]} {
			if stateOf(damaged) == stateOf(whole) {
				t.Errorf("with %q, a damaged value of %d bytes gives the same state", keys, len(damaged))
			}
		}
	}
}
