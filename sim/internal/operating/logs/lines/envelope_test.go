package lines

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"pgregory.net/rapid"
)

// written is a line of an etcd log and its time.
type written struct {
	line string
	at   time.Time
}

// each returns a function that formats every line: %[1]s is the line, and %[2]s its time in the
// layout.
func each(form, layout string) func([]written) string {
	return func(log []written) string {
		var b strings.Builder
		for _, w := range log {
			fmt.Fprintf(&b, form+"\n", w.line, w.at.Format(layout))
		}
		return b.String()
	}
}

func wrappedAt(width int) func([]written) string {
	return func(log []written) string {
		var b strings.Builder
		for _, w := range log {
			for piece := range slices.Chunk([]byte(w.line), width) {
				b.Write(append(piece, '\n'))
			}
		}
		return b.String()
	}
}

func unwrapped(log []written) string { return each("%[1]s%.0[2]s", "")(log) }

// envelopes are the ways in which collectors wrap lines, each with the stream name that it yields.
var envelopes = []struct {
	name string
	wrap func([]written) string
}{
	{"", each("%[1]s\r%.0[2]s", "")},
	{"", each("%[1]s\n%.0[2]s", "")},
	{"", each("> %[1]s%.0[2]s", "")},
	{"", each("\t%[1]s%.0[2]s", "")},
	{"", each("`%[1]s`%.0[2]s", "")},
	{"", each("  17  %[1]s%.0[2]s", "")},
	{"host1", each("%[1]s\thost1%.0[2]s", "")},
	{"", each("\x1b[33m%[1]s\x1b[0m%.0[2]s", "")},
	{"host1", each("%[2]s host1 etcd[100]: %[1]s", time.Stamp)},                 // journald, short
	{"host1", each("%[2]s host1 etcd[100]: %[1]s", "2006-01-02T15:04:05-0700")}, // short-iso
	{"host1", each("%[2]s host1 etcd[100]: %[1]s", time.StampMicro)},            // short-precise
	{"host1", each("<30>%[2]s host1 etcd: %[1]s", time.Stamp)},                  // RFC 3164
	{"host1", each("<30>1 %[2]s host1 etcd 100 - - %[1]s", time.RFC3339Nano)},   // RFC 5424
	{"", each("%[2]s stderr F %[1]s", time.RFC3339Nano)},                        // CRI
	{"", each("%[2]s %[1]s", time.RFC3339Nano)},                                 // kubectl --timestamps
	{"etcd-0", each("[pod/etcd-0/etcd] %[2]s %[1]s", time.RFC3339Nano)},         // and --prefix
	{"pod1", each("<pod1> etcd %[1]s%.0[2]s", "")},
	{"etcd-0", each("etcd-0 etcd %[1]s%.0[2]s", "")},                                     // stern
	{"etcd1_1", each("\x1b[36metcd1_1  |\x1b[0m %[1]s%.0[2]s", "")},                      // docker compose
	{"etcd1", each("%[2]s etcd1 | %[1]s", time.TimeOnly)},                                // goreman
	{"n1", each("n1.log:17:%[1]s%.0[2]s", "")},                                           // grep -n
	{"", func(log []written) string { return strings.TrimSuffix(unwrapped(log), "\n") }}, // no final newline
	{"", func(log []written) string { return strings.ReplaceAll(unwrapped(log), "\n", "\r") }},
	{"", func(log []written) string { return strings.ReplaceAll(unwrapped(log), "\n", "") }},
	{"", func(log []written) string { return strings.ReplaceAll(unwrapped(log), "\n", " ") }},
	{"", func(log []written) string { return strings.ReplaceAll(unwrapped(log), " ", "\u00a0") }},
	{"", func(log []written) string { return html.EscapeString(unwrapped(log)) }},
	{"", func(log []written) string { return "My log:\n```\n" + unwrapped(log) + "```\nWhat is it?\n" }},
	{"", func(log []written) string { return "\ufeff" + unwrapped(log) }},
	{"", wrappedAt(80)},
	{"", wrappedAt(133)},
	{"", inDocker},
	{"host1", inJournal},
	{"", inUTF16},
	{"", inGzip},
}

func inDocker(log []written) string {
	var b strings.Builder
	for _, w := range log {
		line, _ := json.Marshal(w.line + "\n")
		fmt.Fprintf(&b, `{"log":%s,"stream":"stderr","time":%q}`+"\n", line, w.at.Format(time.RFC3339Nano))
	}
	return b.String()
}

func inJournal(log []written) string {
	var b strings.Builder
	for _, w := range log {
		line, _ := json.Marshal(w.line)
		fmt.Fprintf(&b, `{"_HOSTNAME":"host1","MESSAGE":%s,"__REALTIME_TIMESTAMP":"%d"}`+"\n", line, w.at.UnixMicro())
	}
	return b.String()
}

func inUTF16(log []written) string {
	b := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(unwrapped(log))) {
		b = append(b, byte(unit), byte(unit>>8))
	}
	return string(b)
}

func inGzip(log []written) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	z.Write([]byte(unwrapped(log)))
	z.Close()
	return b.String()
}

// TestEnvelopes checks that a log yields the same facts in every envelope.
func TestEnvelopes(t *testing.T) {
	said := slices.DeleteFunc(slices.Clone(raftLines), func(l struct{ line, want string }) bool { return l.want == "" })
	rapid.Check(t, func(t *rapid.T) {
		form := rapid.SampledFrom([]string{
			"%[1]s I | raft: %[2]s", `{"level":"info","ts":"%[1]sZ","msg":"%[2]s"}`,
		}).Draw(t, "form")
		at := time.Date(2021, 2, 3, 4, 5, 6, 123456e3, time.UTC)
		log := []written{}
		for range rapid.IntRange(1, 8).Draw(t, "lines") {
			at = at.Add(time.Duration(rapid.IntRange(1, 3e6).Draw(t, "later")) * time.Microsecond)
			line := rapid.SampledFrom(said).Draw(t, "line").line
			log = append(log, written{fmt.Sprintf(form, at.Format("2006-01-02 15:04:05.000000"), line), at})
		}
		want := read(t, unwrapped(log))
		for i, envelope := range envelopes {
			text := envelope.wrap(log)
			got := read(t, text)
			if len(got.Streams) != 1 || got.Streams[0].Name != envelope.name {
				t.Errorf("envelope %d: streams %+v, want one of %q\n%s", i, got.Streams, envelope.name, text)
			}
			if !slices.Equal(describeAll(got.Facts), describeAll(want.Facts)) {
				t.Fatalf("envelope %d says\n%q, want\n%q\n%s", i, describeAll(got.Facts), describeAll(want.Facts), text)
			}
			for j := range want.Facts {
				if g, w := got.Facts[j], want.Facts[j]; !g.At.Equal(w.At) || g.Resolution != w.Resolution {
					t.Errorf("envelope %d, fact %d: %v to %v, want %v to %v", i, j, g.At, g.Resolution, w.At,
						w.Resolution)
				}
			}
		}
	})
}

func TestEnvelope_EmptyLastField(t *testing.T) {
	const line = hclog + `[INFO]  raft: entering follower state: follower="Node at a:1 [Follower]" leader=`
	want := describeAll(read(t, line+"\n").Facts)
	for _, format := range []string{
		`{"a":1,"MESSAGE":%q}`, `{"message": %q, "leader": "b"}`, `{"body":%q}`, `{"body": %q, "a": 1}`,
	} {
		log := read(t, fmt.Sprintf(format+"\n", line))
		if got := describeAll(log.Facts); !slices.Equal(got, want) || len(log.Unparsed) > 0 {
			t.Errorf("%s: got %q and unparsed fields %v, want %q and none", format, got, log.Unparsed, want)
		}
	}
}

func TestEnvelope_JoinsErrorDetailsOfOneHost(t *testing.T) {
	const (
		format = `{"MESSAGE": %q, "_HOSTNAME": %q}` + "\n"
		line   = hclog + "[ERROR] agent: failed to join:"
		detail = "\t* no route"
	)
	log := read(t, fmt.Sprintf(strings.Repeat(format, 4), line, "a", detail, "a", line, "b", detail, "a"))
	var got []string
	for _, w := range log.Warnings {
		got = append(got, log.Streams[w.First.Stream].Name+" "+w.First.Text)
	}
	if want := []string{"a " + line + detail, "b " + line}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEnvelope_NamesTheServer(t *testing.T) {
	for _, format := range []string{
		`{ "_HOSTNAME" : "%s", "MESSAGE" : "%s" }`, `{"_HOSTNAME": "%s", "MESSAGE": "%s"},`, `{"log":"%s  | %s"}`,
		`{"level":"info","time":"2001-02-03T12:00:00Z","pod_name":"%s","msg":"%s"}`,
		`{"level":"info","pod_name":"%s","msg":"%s"}`, `{"level":"error","pod_name":"%s","message":"%s"}`,
	} {
		var wrapped, plain string
		for _, server := range []string{"s1", "s2"} {
			for _, line := range []string{"==> Starting Consul agent...", hclog + "[ERROR] agent: failed to join"} {
				wrapped += fmt.Sprintf(format+"\n", server, line)
				plain += server + "  | " + line + "\n"
			}
		}
		got := read(t, wrapped)
		want := read(t, plain)
		if !slices.Equal(describeAll(got.Facts), describeAll(want.Facts)) || len(got.Streams) != 2 ||
			got.Streams[0].Name != "s1" || got.Streams[1].Name != "s2" {
			t.Errorf("%s: got %q from %+v, want %q from s1 and s2", format, describeAll(got.Facts), got.Streams,
				describeAll(want.Facts))
		}
	}
}

func TestEnvelope_NamesTheServerOfEachStructuredWarning(t *testing.T) {
	const format = `{"level":"warn","time":"2001-02-03T12:00:03Z","msg":"upload failed","pod_name":%q}` + "\n"
	log := read(t, fmt.Sprintf(format+format, "s1", "s2"))
	if len(log.Streams) != 2 || log.Streams[0].Name != "s1" || log.Streams[1].Name != "s2" {
		t.Errorf("got the streams %+v, want s1 and s2", log.Streams)
	}
}

func TestEnvelope_KeepsWarningThatResemblesOutput(t *testing.T) {
	for _, key := range []string{"msg", "message"} {
		for _, prefix := range []string{"", "backup | ", "  ", "==> ", "  * "} {
			line := fmt.Sprintf(`{"level":"warn","time":"2001-02-03T12:00:03Z",%q:"%supload failed"}`, key, prefix)
			got := read(t, line+"\n").Warnings
			if len(got) != 1 || got[0].First.Level != Warn || !strings.Contains(got[0].First.Text, "upload failed") {
				t.Errorf("%s: got %+v, want one warning with that message", line, got)
			}
		}
	}
}

func TestEnvelope_DatesALineByTheCollectorsTime(t *testing.T) {
	const others = `{"created":"2020-01-01T00:00:00Z","labels":{"time":"2020-01-02T00:00:00Z"},`
	want := time.Date(2021, 1, 1, 0, 0, 0, 5e8, time.UTC)
	for _, field := range []string{
		`"time":"2021-01-01T00:00:00.5Z"`, `"timestamp": "2021-01-01T01:00:00.5+01:00"`,
		`"@timestamp":"2021-01-01T00:00:00.5Z"`, `"date":1609459200.5`, `"time":3,"date":"2021-01-01T00:00:00.5Z"`,
	} {
		facts := read(t, others+`"log":"==> Starting Consul agent...",`+field+"}\n").Facts
		if len(facts) != 1 || !facts[0].At.Equal(want) {
			t.Errorf("%s: got %+v, want a start at %v", field, facts, want)
		}
	}
}
