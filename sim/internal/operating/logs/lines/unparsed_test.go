package lines

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// samples has, for each placeholder of a pattern, a valid value and some invalid ones. Free text has no invalid
// values, but may be cut off.
var samples = map[string][]string{
	"": {"7"}, "node": {"10.0.0.1:8300"}, "address": {"10.0.0.2:8300"}, "leader": {"3c"}, "name": {"m1"},
	"text": {"terminated"}, "word": {"terminated"}, "reason": {"EOF"},

	"self":         {"1a", "m1", "<id>"},
	"peer":         {"2b", ""},
	"voter":        {"{Voter n2 10.0.0.2:8300}", "{Voter n2}"},
	"message":      {"MsgApp", "MsgAppend", "<3>"},
	"term":         {"7", "1f", "-1", "99999999999999999999"},
	"planned":      {"7", "1f"},
	"was":          {"6", "1f", "#6"},
	"own.term":     {"6", "1f", "#6"},
	"own.index":    {"9", "1f", "#9"},
	"theirs.term":  {"6", "1f", "#6"},
	"theirs.index": {"9", "1f", "#9"},
	"took":         {"1.5s", "PT1.5S", "1.5"},
	"heartbeat":    {"100ms", "0.1"},
	"election":     {"1s", "1sec"},
	"lease":        {"2500000000", "2.5"},
	"prevote":      {"true", "on"},
	"version":      {"3.5.1", "next"},
	"members":      {"m1=http://10.0.0.1:2380", "m1"},
	"named":        {"{Name:m1 ClientURLs:[]}", "name:m1"},
	"ids":          {"1a,2b", "1a,m2"},
	"voters": {"voters=(1a 2b)", "voters=(1a m2)", "voters=(1a 2b", "voters=[1a 2b]", "voters=(1a)&&(1a 2b)",
		"voters=(1a 18446744073709551615)"},
	"servers": {"[{Suffrage:Voter ID:n1 Address:10.0.0.1:8300}]", "[{Suffrage:0 ID:n1 Address:10.0.0.1:8300}]",
		"[{Suffrage:Voter ID:n1 Address:10.0.0.1:8300} {Suff", "[n1]"},
}

var placeholder = regexp.MustCompile(`\{[a-z.]*\}`)

// lineOf returns a line for a pattern. Placeholder n, if there is one, has the given value, and the others are valid.
func lineOf(p pattern, n int, value string) string {
	text, _, _ := strings.Cut(p.text, " => ")
	if message, keys, found := strings.Cut(text, " | "); found {
		text = message + " " + placeholder.ReplaceAllString(keys, `"$0"`)
	}
	i := -1
	return plain + "I | " + placeholder.ReplaceAllStringFunc(text, func(name string) string {
		if i++; i == n {
			return value
		}
		return samples[strings.Trim(name, "{}")][0]
	}) + "\n"
}

func unparsedIn(log *Log) (names []string) {
	for _, u := range log.Unparsed {
		names = append(names, u.Field)
	}
	return names
}

// TestUnparsed_ReportsEveryField gives each field of each pattern invalid values, and cuts off each one with a key.
func TestUnparsed_ReportsEveryField(t *testing.T) {
	for _, p := range slices.Concat(etcdRaftPatterns, etcdJSONPatterns, etcdTextPatterns, hashicorpPatterns,
		oldHashicorpPatterns, productPatterns) {
		isTruncated := p.kind == LeaderSeen && strings.HasSuffix(p.text, " at")
		log := read(t, lineOf(p, -1, ""))
		hasUnparsed := len(log.Unparsed) > 0
		if len(log.Facts) == 0 || hasUnparsed != isTruncated {
			t.Errorf("%sgot %d facts and unparsed fields %q, want a fact, and such fields only if it is truncated",
				lineOf(p, -1, ""), len(log.Facts), unparsedIn(log))
		}
		m := p.compile()
		for n, name := range placeholder.FindAllString(p.text, -1) {
			name = strings.Trim(name, "{}")
			var lines []string
			for _, value := range samples[name][1:] {
				lines = append(lines, lineOf(p, n, value))
			}
			if hasKey := n >= len(m.before)+len(m.after); hasKey && name != "" {
				cut, _, _ := strings.Cut(lineOf(p, n, "1\x00"), "\x00")
				lines = append(lines, cut+"\n")
			}
			for _, line := range lines {
				if got, want := unparsedIn(read(t, line)), nameOf(p.field(name))[0]; !slices.Contains(got, want) {
					t.Errorf("%sgot unparsed fields %q, want %q", line, got, want)
				}
			}
		}
	}
}

func nameOf(f field) (names []string) {
	for _, n := range fieldNames {
		if n.fields.has(f) {
			names = append(names, n.name)
		}
	}
	return names
}

func TestUnparsed_EachFieldHasOneName(t *testing.T) {
	for f := fieldSelf; f <= fieldVoters; f++ {
		if got := nameOf(f); len(got) != 1 {
			t.Errorf("field %d has the names %q, want one", f, got)
		}
	}
}

func TestVoters_Base(t *testing.T) {
	start := func(version string) string { return plain + "I | etcdmain: etcd Version: " + version + "\n" }
	peer := func(id string) string { return plain + "I | rafthttp: peer " + id + " became active\n" }
	voters := func(list string) string { return plain + "I | 1a switched to configuration voters=(" + list + ")\n" }
	for _, test := range []struct{ name, log, want string }{
		{"a letter", voters("20 3c"), "[20 3c]"},
		{"too long for hexadecimal", voters("18446744073709551615 32"), "[ffffffffffffffff 20]"},
		{"the same in both", voters("1 2"), "[1 2]"},
		{"the writer in decimal", voters("26 32"), "[1a 20]"},
		{"a later peer in hexadecimal", voters("32 48") + peer("48"), "[32 48]"},
		{"a later peer in decimal", voters("32 48") + peer("30"), "[20 30]"},
		{"an earlier list", voters("1a 32") + voters("32 48"), "[32 48]"},
		{"3.6", start("3.6.17") + voters("32 48"), "[20 30]"},
		{"3.7", start("3.7.0") + voters("32 48"), "[32 48]"},
		{"3.10", start("3.10.0") + voters("32 48"), "[32 48]"},
		{"an upgrade", start("3.6.17") + voters("1 2") + start("3.7.5") + voters("32 48"), "[32 48]"},
		{"a later start", voters("32 48") + start("3.7.5"), "unknown"},
		{"the start of another server", start("3.7.5") + plain + "I | starting member 2b in cluster 9e\n" +
			voters("32 48"), "unknown"},
		{"members in both", peer("20") + peer("48") + voters("32 48"), "unknown"},
		{"no evidence", voters("32 48"), "unknown"},
	} {
		log := read(t, test.log)
		got := ""
		for _, f := range log.Facts {
			if f.HasUnknownVoters() && f.Voters == nil && len(log.Unparsed) == 1 {
				got = "unknown"
			} else if f.Kind == Configuration && len(log.Unparsed) == 0 {
				got = fmt.Sprint(f.Voters)
			}
		}
		if got != test.want {
			t.Errorf("%s: got the voters %s, want %s", test.name, got, test.want)
		}
	}
}

func TestRelease_Untested(t *testing.T) {
	const nomad = "==> Nomad agent configuration:\n\n                Server: true\n"
	for log, want := range map[string][]Release{
		object + `"msg":"starting an etcd server","etcd-version":"3.7.99"}`:        nil,
		object + `"msg":"starting an etcd server","etcd-version":"3.8.0-alpha.0"}`: {{"etcd", "3.8.0-alpha.0"}},
		plain + "I | etcdmain: etcd Version: 3.10.1":                               {{"etcd", "3.10.1"}},
		"==> Starting Consul agent...\n           Version: 'v1.7.3'":               nil,
		"==> Starting Consul agent...\n           Version: '1.22.0+ent'":           {{"Consul", "1.22.0"}},
		"Feb 03 04:05:06 n1 consul[7]:            Version: '1.22.0'":               {{"Consul", "1.22.0"}},
		nomad + "               Version: 1.11.3":                                   nil,
		nomad + "               Version: 2.0.0":                                    {{"Nomad", "2.0.0"}},
		"  Go Version: go9.9\n     Version: Vault v1.21.4, built 2026-03-04":       nil,
		"  Go Version: go9.9\n     Version: Vault v2.1.0, built 2026-03-04":        {{"Vault", "2.1.0"}},
		"               Version: 9.9.9":                                            nil,
	} {
		if got := read(t, log+"\n"+log+"\n").Untested; !slices.Equal(got, want) {
			t.Errorf("%s\ngot the untested versions %v, want %v", log, got, want)
		}
	}
}
