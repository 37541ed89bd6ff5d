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

// measuredIn reads a scenario whose latency is what a file holds, with other keys beside it.
func measuredIn(text, keys string) (Resolved, error) {
	return Read(Input{
		Name: "f", Data: []byte("network.latency = {dist = 'empirical', file = 'm.csv'" + keys + "}"),
		Open: func(string) ([]byte, error) { return []byte(text), nil },
	})
}

// What a file does not say of itself, the scenario has to, and is told how.
func TestHintsOfMeasurements(t *testing.T) {
	for _, test := range []struct{ text, keys, want string }{
		{"1ms\n2ms\n", "", ""},
		{"time,latency ms\n10:00,0.7", "", ""},
		{"0.7\n0.9", "",
			`f:1:47: network.latency.file = 'm.csv' has numbers without a unit, ` +
				`want for example unit = "ms" beside it, or "s", "us" or "ns"`},
		{"0.7\n0.9", ", unit = 'ms'", ""},
		{"0.7\n0.9", ", unit = 'min'",
			`f:1:63: network.latency.unit = 'min', want "ms", "s", "us", "µs" or "ns", did you mean "ms"?`},
		{"p50 ms,p99 ms\n1,2", "",
			`f:1:47: network.latency.file = 'm.csv' has several columns that may be meant, ` +
				`want column = "p50 ms" or "p99 ms" beside it`},
		{"p50 ms,p99 ms\n1,2", ", column = 'p99 ms'", ""},
		{"p50 ms,p99 ms\n1,2", ", column = 2", ""},
		{"p50 ms,p99 ms\n1,2", ", column = 0",
			`f:1:65: network.latency.column = 0, want a column's name, or its number from 1`},
		{"p50 ms,p99 ms\n1,2", ", column = 'p9'",
			`f:1:65: network.latency.column = 'p9', want "p50 ms" or "p99 ms"`},
		{"latency ms\n1", ", unit = 's'",
			`f:1:63: network.latency.unit = 's', want "ms", as the name of its column "latency ms" says`},
		{"a\x1b[31m ms,b ms\n1,2", "",
			`f:1:47: network.latency.file = 'm.csv' has several columns that may be meant, ` +
				`want column = "a\x1b[31m ms" or "b ms" beside it`},
		{"1ms\n\x1b]0;x\a\n", "", `m.csv:2:1: "\x1b]0;x\a" is not a duration, want for example "1.5ms"`},
	} {
		_, err := measuredIn(test.text, test.keys)
		if got := fmt.Sprint(err); got != test.want && (err != nil || test.want != "") {
			t.Errorf("%q%s: got\n%v\nwant\n%s", test.text, test.keys, err, test.want)
		}
	}
}

// Latencies are drawn as the file has them: what lies below a part of all draws lies below the same part
// of its lines. So it is in the scenario that is kept, which has no file.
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
	read, err := measuredIn(text.String(), "")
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

// A message takes half of a round trip, whether that is in a file or in the scenario. What is kept says
// the half.
func TestHalfOfARoundTrip(t *testing.T) {
	const pings = "64 bytes from n2: icmp_seq=1 ttl=64 time=0.712 ms\n" +
		"64 bytes from n2: icmp_seq=2 ttl=64 time=12.1 ms\n"
	half := []int64{356_000, 6_050_000}
	for _, source := range []string{"file = 'm'", "values = ['12.1ms', '712us']"} {
		for keys, want := range map[string][]int64{
			"": {712_000, 12_100_000}, ", round_trip = false": {712_000, 12_100_000}, ", round_trip = true": half,
		} {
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

// In a list, a duration can stand with how often it is there.
func TestRepeatedValues(t *testing.T) {
	const want = ` and how often, from 1 to 1000000, such as "2ms x3"`
	for values, problem := range map[string]string{
		`"1ms", "2ms x3", "1ms x1"`: "",
		`"1ms x0"`:                  `network.latency.values[0] = "1ms x0", want a duration` + want,
		`"1ms x+2"`:                 `network.latency.values[0] = "1ms x+2", want a duration` + want,
		`"1ms x2 x3"`:               `network.latency.values[0] = "1ms x2 x3", want a duration` + want,
		`"5 x2"`:                    `network.latency.values[0]: "5" has no unit, want for example "5ms"`,
		`"1ms x1000000", "1ms"`:     `network.latency.values = ["1ms x1000000", "1ms"], want ` + durationsWant,
		`5`:                         `network.latency.values[0] = 5, want a duration such as "50ms"`,
	} {
		s, err := Parse("f", []byte("network.latency = {dist = 'empirical', values = ["+values+"]}"))
		if err == nil && problem == "" {
			ms := int64(vtime.Millisecond)
			if got := s.Cluster.Network.Latency.Values(); !slices.Equal(got, []int64{ms, ms, 2 * ms, 2 * ms, 2 * ms}) {
				t.Errorf("%s is %v", values, got)
			}
		} else if !strings.HasSuffix(fmt.Sprint(err), ": "+problem) || problem == "" {
			t.Errorf("%s: got %v, want %s", values, err, problem)
		}
	}
}

// However often a file is named, and however many of its lines are wrong, that is told once.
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
	wrong, ok := err.(*Error)
	if !ok || len(wrong.Mistakes) != MaxMistakes || wrong.More != 481 {
		t.Errorf("got %v, want 20 mistakes and 481 more", err)
	}
	if first := wrong.Mistakes[0]; first.Source != "f" || wrong.Mistakes[1].Source != "m" {
		t.Errorf("got %v first, want what is wrong in f", first)
	}
}
