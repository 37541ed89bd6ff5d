package scenario

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// measuredIn parses a scenario whose latency comes from a file with the given text. The argument
// keys holds additional keys for the latency distribution.
func measuredIn(text, keys string) (Resolved, error) {
	return Read(Input{
		Name: "f", Data: []byte("network.latency = {dist = 'empirical', file = 'm.csv'" + keys + "}"),
		Open: func(string) ([]byte, error) { return []byte(text), nil },
	})
}

// TestHintsOfMeasurements covers files of measurements whose unit or column is ambiguous. The
// scenario must then specify it, and the error must explain how.
func TestHintsOfMeasurements(t *testing.T) {
	const file, unit, column = "network.latency.file ", "network.latency.unit ", "network.latency.column "
	for _, test := range []struct{ text, keys, at, mentions string }{
		{"1ms\n2ms\n", "", "", ""},
		{"time,latency ms\n10:00,0.7", "", "", ""},
		{"0.7\n0.9", "", "f:1:47", file + "m.csv"},
		{"0.7\n0.9", ", unit = 'ms'", "", ""},
		{"0.7\n0.9", ", unit = 'min'", "f:1:63", unit + `'min' "ms" "ns"`},
		{"p50 ms,p99 ms\n1,2", "", "f:1:47", file + "p50 p99"},
		{"p50 ms,p99 ms\n1,2", ", column = 'p99 ms'", "", ""},
		{"p50 ms,p99 ms\n1,2", ", column = 2", "", ""},
		{"p50 ms,p99 ms\n1,2", ", column = 0", "f:1:65", column},
		{"p50 ms,p99 ms\n1,2", ", column = 'p9'", "f:1:65", column + "'p9' p50 p99"},
		{"latency ms\n1", ", unit = 's'", "f:1:63", unit + `'s' "ms"`},
		{"a\x1b[31m ms,b ms\n1,2", "", "f:1:47", file + `a\x1b[31m`},
		{"1ms\n\x1b]0;x\a\n", "", "m.csv:2:1", `"\x1b]0;x\a"`},
	} {
		_, err := measuredIn(test.text, test.keys)
		checkMistake(t, fmt.Sprintf("%q%s", test.text, test.keys), err, test.at, test.mentions)
	}
}

// TestLatenciesAreThoseOfTheFile checks that sampled latencies have the same quantiles as the file,
// both in the original scenario and in the saved one, which has inline values.
func TestLatenciesAreThoseOfTheFile(t *testing.T) {
	const lines = 86_400
	latency := random.ParetoOf(300_000, 9_000_000)
	var text strings.Builder
	var spans []int64
	for i := range lines {
		span := latency.Draw(uint64(i)*2654435761<<32) / 1000 * 1000
		spans = append(spans, span)
		fmt.Fprintf(&text, "64 bytes from n2: icmp_seq=%d ttl=64 time=%v ms\n", i, float64(span)/1e6)
	}
	slices.Sort(spans)
	read, err := measuredIn(text.String(), ", round_trip = false")
	if err != nil {
		t.Fatal(err)
	}
	kept := read.TOML()
	if len(kept) > 200_000 {
		t.Errorf("the kept scenario has %d bytes", len(kept))
	}
	again, err := Parse("kept.toml", kept)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range []*random.Distribution{&read.Cluster.Network.Latency, &again.Cluster.Network.Latency} {
		for i, want := range spans {
			draw := uint64(float64(1<<32)*(float64(i)+0.5)/lines) << 32
			if got := d.Draw(draw); got != want {
				t.Fatalf("quantile %d of %d is %v, want %v", i, lines, vtime.Duration(got), vtime.Duration(want))
			}
		}
	}
}

// TestHalfOfARoundTrip checks that round_trip halves both inline values and values from a file, and
// that the saved scenario contains the halved values.
func TestHalfOfARoundTrip(t *testing.T) {
	const pings = "64 bytes from n2: icmp_seq=1 ttl=64 time=0.712 ms\n" +
		"64 bytes from n2: icmp_seq=2 ttl=64 time=12.1 ms\n"
	half := []int64{356_000, 6_050_000}
	for _, source := range []string{"file = 'm'", "values = ['12.1ms', '712us']"} {
		for keys, want := range map[string][]int64{
			"": {712_000, 12_100_000}, ", round_trip = false": {712_000, 12_100_000}, ", round_trip = true": half,
		} {
			if keys == "" && source == "file = 'm'" {
				want = half // the file shows that they are round trips
			}
			in := Input{Name: "f", Open: func(string) ([]byte, error) { return []byte(pings), nil },
				Data: []byte("network.latency = {dist = 'empirical', " + source + keys + "}\n" +
					"workload.think_time = {dist = 'empirical', " + source + "}\n")}
			read, err := Read(in)
			if err != nil {
				t.Fatal(err)
			}
			again, err := Parse("kept.toml", read.TOML())
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range []*Scenario{read.Scenario, again} {
				if got := s.Cluster.Network.Latency.Values(); !slices.Equal(got, want) {
					t.Errorf("%s%s is %v, want %v", source, keys, got, want)
				}
			}
		}
	}
}

// TestRepeatedValues checks that a duration in a list can have a repeat count.
func TestRepeatedValues(t *testing.T) {
	parse := func(values string) (*Scenario, error) {
		return Parse("f", []byte("network.latency = {dist = 'empirical', values = ["+values+"]}"))
	}
	s, err := parse(`"1ms", "2ms x3", "1ms x1"`)
	if err != nil {
		t.Fatal(err)
	}
	want := []int64{ms, ms, 2 * ms, 2 * ms, 2 * ms}
	if got := s.Cluster.Network.Latency.Values(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	const first = "network.latency.values[0] "
	for _, test := range []struct{ values, at, mentions string }{
		{`"1ms x0"`, "f:1:50", first + "1000000"},
		{`"1ms x+2"`, "f:1:50", first + "1000000"},
		{`"1ms x2 x3"`, "f:1:50", first + "1000000"},
		{`"5 x2"`, "f:1:50", first + `"5" "5ms"`},
		{`"1ms x1000000", "1ms"`, "f:1:49", "network.latency.values"},
		{`5`, "f:1:50", first},
	} {
		_, err := parse(test.values)
		checkMistake(t, test.values, err, test.at, test.mentions)
	}
}

// TestMistakesOfMeasurementsAreToldOnce checks that the errors in a file of measurements are
// reported once, even if the scenario refers to the file several times. The number of reported
// errors must be limited.
func TestMistakesOfMeasurementsAreToldOnce(t *testing.T) {
	in := Input{Name: "f", Data: []byte("network.latency = {dist = 'empirical', file = 'm'}\n" +
		"storage.fsync = {dist = 'empirical', file = 'm'}\n" +
		"workload.think_time = {dist = 'empirical', file = 'none'}")}
	in.Open = func(path string) ([]byte, error) {
		if path == "none" {
			return nil, fs.ErrNotExist
		}
		return []byte("rtt\n" + strings.Repeat("x y\n", 500)), nil
	}
	_, err := Read(in)
	listErr, ok := err.(*Error)
	if !ok || len(listErr.Mistakes) != MaxMistakes || listErr.More != 481 {
		t.Errorf("got %v, want 20 mistakes and 481 more", err)
	}
	if first := listErr.Mistakes[0]; first.Source != "f" || listErr.Mistakes[1].Source != "m" {
		t.Errorf("got %v first, want what is wrong in f", first)
	}
}
