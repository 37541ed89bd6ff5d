package filetest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/scenarios"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

var header = trace.Header{Scenario: "default", Seed: 1<<64 - 1, Nodes: 5, Clients: 3}

// hashOf returns the trace hash of records.
func hashOf(records []record.Record) trace.Hash {
	var h trace.Hash
	for i := range records {
		h = h.Add(&records[i])
	}
	return h
}

// written returns the records encoded as a trace file, omitting those numbered leaveFrom through
// leaveTo.
func written(t testing.TB, records []record.Record, leaveFrom, leaveTo uint64) string {
	t.Helper()
	var text bytes.Buffer
	w := trace.NewWriter(&text, header)
	w.OmitRange(leaveFrom, leaveTo)
	for _, r := range records {
		w.Observe(&r)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// played holds the parsed contents of a trace file.
type played struct {
	header  trace.Header
	records []record.Record
	gaps    []trace.Gap
}

func read(text string) (p played, err error) {
	reader, err := trace.NewReader(strings.NewReader(text))
	if err != nil {
		return p, err
	}
	p.header = reader.Header()
	err = reader.Play(func(r *record.Record) { p.records = append(p.records, *r) },
		func(g trace.Gap) { p.gaps = append(p.gaps, g) })
	return p, err
}

// recordsOf returns the records of a run in which a leader crashes.
func recordsOf(t testing.TB, seed uint64) (records []record.Record) {
	t.Helper()
	data, _ := scenarios.Read("leader-crash")
	s, err := scenario.Parse("leader-crash.toml", data)
	if err != nil {
		t.Fatal(err)
	}
	new(lab.Lab).Run(s, seed, func(r *record.Record) { records = append(records, *r) })
	return records
}

// TestATraceIsTheRun checks that a run's records and hash survive a round trip through a file.
func TestATraceIsTheRun(t *testing.T) {
	records := recordsOf(t, 42)
	text := written(t, records, 0, 0)
	got, err := read(text)
	if err != nil {
		t.Fatal(err)
	}
	if got.header != header || !reflect.DeepEqual(got.records, records) || got.gaps != nil {
		t.Error("what was read is not what was written")
	}
	want := fmt.Sprintf(`{"end":true,"records":%d,"hash":"%v"}`, len(records), hashOf(records))
	if !strings.HasSuffix(text, want+"\n") {
		t.Errorf("the last line is not %s", want)
	}
}

// TestALineOfEveryField checks the exact encoding of every field.
func TestALineOfEveryField(t *testing.T) {
	got := written(t, []record.Record{
		{Event: 1, Kind: record.Started, Server: 1},
		fullRecord(),
	}, 0, 0)
	want := `{"format":"raftkv-trace","version":3,"scenario":"default",` +
		`"seed":"18446744073709551615","nodes":5,"clients":3}
{"event":1,"at_ns":0,"kind":"started","server":"n1"}
{"event":1,"at_ns":2,"kind":"started","server":"n1","peer":"n1","term":1,` +
		`"message":"RequestVote","index":1,"entry_term":1,"entry":"noop","count":1,"commit":1,` +
		`"success":true,"client":1,"operation":1,"outcome":"ok","reply":"responded",` +
		`"ending":"nothing is left to do",` +
		`"action":"put","verb":"crash","key":"<k>","value":"<k>","number":1,` +
		`"digest":"0000000000000001","state":"0000000000000001","text":"<k>","servers":"n1 n3","bound_ns":2,` +
		`"voters":"n1 n3","waited_ns":2,"unsent":1}
`
	if !strings.HasPrefix(got, want) {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

// fullRecord returns a record with every field set.
func fullRecord() record.Record {
	var r record.Record
	for i := range reflect.TypeFor[record.Record]().NumField() {
		fill(&r, i)
	}
	return r
}

// fill sets the given field of r to a valid nonzero value.
func fill(r *record.Record, field int) {
	f := reflect.ValueOf(r).Elem().Field(field)
	switch f.Interface().(type) {
	case raft.ServerSet:
		f.SetUint(uint64(raft.SetOf(1, 3)))
		return
	case raft.Membership:
		r.Membership.Voters = raft.SetOf(1, 3)
		return
	}
	switch f.Kind() {
	case reflect.String:
		f.SetString("<k>")
	case reflect.Bool:
		f.SetBool(true)
	case reflect.Int64:
		f.SetInt(2)
	default:
		f.SetUint(1)
	}
}

// TestFilesCoverEveryField checks that each field of a record survives a round trip.
func TestFilesCoverEveryField(t *testing.T) {
	fields := reflect.TypeFor[record.Record]()
	for i := range fields.NumField() {
		r := record.Record{Kind: record.Started, At: 3}
		fill(&r, i)
		got, err := read(written(t, []record.Record{r}, 0, 0))
		if err != nil {
			t.Fatalf("%s: %v", fields.Field(i).Name, err)
		}
		if len(got.records) != 1 || got.records[0] != r {
			t.Errorf("%s: %+v, want %+v", fields.Field(i).Name, got.records, r)
		}
	}
}

// writable returns a generator of arbitrary records that can be encoded.
func writable() *rapid.Generator[record.Record] {
	return rapid.Custom(func(t *rapid.T) record.Record {
		n := func(name string) uint64 { return rapid.Uint64().Draw(t, name) }
		upTo := func(last int, name string) int { return rapid.IntRange(0, last).Draw(t, name) }
		set := func(name string) raft.ServerSet { return raft.ServerSet(n(name)).Without(raft.None) }
		return record.Record{
			Event: n("event"), At: vtime.Time(n("at")),
			Kind:   record.Kind(rapid.IntRange(1, int(record.KindCount)-1).Draw(t, "kind")),
			Server: raft.ServerID(upTo(raft.MaxServers, "server")),
			Peer:   raft.ServerID(upTo(raft.MaxServers, "peer")), Term: raft.Term(n("term")),
			Message: raft.MessageType(upTo(int(raft.MessageTypeCount-1), "message")),
			Index:   raft.Index(n("index")), EntryTerm: raft.Term(n("entry term")),
			Entry: raft.EntryKind(upTo(int(raft.Configuration), "entry")), Count: uint32(n("count")),
			Commit: raft.Index(n("commit")), Success: rapid.Bool().Draw(t, "success"),
			Client: uint32(n("client")), Operation: uint32(n("operation")),
			Outcome: record.Outcome(upTo(int(record.Superseded), "outcome")),
			Ending:  record.Ending(upTo(int(record.Stormed), "ending")),
			Action:  record.Action(upTo(int(record.OpenSession), "action")),
			Verb:    record.Verb(upTo(int(record.VerbCount-1), "verb")),
			Key:     rapid.String().Draw(t, "key"), Value: rapid.String().Draw(t, "value"),
			Number: n("number"), Digest: n("digest"), State: n("state"),
			Text:    rapid.String().Draw(t, "text"),
			Servers: set("servers"), Bound: vtime.Duration(n("bound")),
			Membership: raft.Membership{
				Voters: set("voters"), Outgoing: set("outgoing"), Learners: set("learners"),
			},
		}
	})
}

func TestWhatIsWrittenIsRead(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		records := rapid.SliceOfN(writable(), 0, 20).Draw(r, "records")
		from := rapid.Uint64Range(0, 25).Draw(r, "from")
		to := rapid.Uint64Range(0, 25).Draw(r, "to")
		got, err := read(written(t, records, from, to))
		if err != nil {
			r.Fatal(err)
		}
		var want []record.Record
		var skipped uint64
		for i := range records {
			if n := uint64(i + 1); n < max(from, 1) || n > to {
				want = append(want, records[i])
			} else {
				skipped++
			}
		}
		if !reflect.DeepEqual(got.records, want) {
			r.Fatalf("%+v, want %+v", got.records, want)
		}
		if skipped > 0 {
			gap := trace.Gap{
				Skipped: skipped, Before: hashOf(records[:max(from, 1)-1]),
				After: hashOf(records[:max(from, 1)-1+skipped]),
			}
			if len(got.gaps) != 1 || got.gaps[0] != gap {
				r.Fatalf("the gap %+v, want %+v", got.gaps, gap)
			}
		}
	})
}

// TestReaderSaysWhatIsWrong checks the line numbers and contents of the Reader's errors.
func TestReaderSaysWhatIsWrong(t *testing.T) {
	const (
		first   = `{"format":"raftkv-trace","version":3,"scenario":"a","seed":"1","nodes":3,"clients":2}`
		started = `{"event":1,"at_ns":0,"kind":"started","server":"n1"}`
	)
	end := fmt.Sprintf(`{"end":true,"records":1,"hash":"%v"}`,
		hashOf([]record.Record{{Event: 1, Kind: record.Started, Server: 1}}))
	version := func(v string) string { return strings.Replace(first, `"version":3`, `"version":`+v, 1) + "\n" }
	const logs = `{"format":"raftkv-trace","version":3,"seed":"0","names":"a b",`
	for _, test := range []struct {
		name, text string
		line       int    // expected line of the error, or 0 for no error
		data       string // space-separated values that the message must contain
	}{
		{"valid", first + "\n" + started + "\n" + end, 0, ""},
		{"valid with CRLF", first + "\r\n" + started + "\r\n" + end + "\r\n", 0, ""},
		{"version 1, with its hash", version("1") + started + "\n" +
			`{"end":true,"records":1,"hash":"0123456789abcdef"}`, 0, ""},
		{"version 2, which has the same hash", version("2") + started + "\n" + end, 0, ""},
		{"version 2, changed", version("2") + end, 2, "1 0"},
		{"empty", "", 1, ""},
		{"no JSON", "time 12345", 1, "'i'"},
		{"another file", `{"a":1}`, 1, "raftkv-trace"},
		{"an array", `[1]`, 1, ""},
		{"another format", `{"format":"raftkv-history","version":1}`, 1, "raftkv-history raftkv-trace"},
		{"a newer version", `{"format":"raftkv-trace","version":5,"seed":7}`, 1, "5 4"},
		{"no version", `{"format":"raftkv-trace"}`, 1, ""},
		{"a seed that lost bits", strings.Replace(first, `"1"`, `1`, 1), 1, "seed"},
		{"no seed", strings.Replace(first, `"1"`, `"x"`, 1), 1, `"x"`},
		{"real servers without a date", logs + `"nodes":2,"began":"today"}`, 1, `"today"`},
		{"a server without a name", logs + `"nodes":3,"began":"2026-12-21T17:11:56Z"}`, 1, "2 3"},
		{"too many nodes", strings.Replace(first, `"nodes":3`, `"nodes":64`, 1), 1, "64 63"},
		{"cut short", first + "\n" + started + "\n", 2, ""},
		{"cut in a line", first + "\n" + started[:20], 2, "JSON"},
		{"an empty line", first + "\n\n", 2, "JSON"},
		{"a misspelled kind", first + "\n" + strings.Replace(started, "started", "starded", 1),
			2, `kind "starded" "started"`},
		{"no kind", first + "\n" + `{"event":1}`, 2, ""},
		{"another message", first + "\n" + `{"kind":"sent","message":"InstallEntries"}`, 2, `message "InstallEntries"`},
		{"a misspelled field", first + "\n" + `{"kind":"sent","entry-term":1}`, 2, `"entry-term" "entry_term"`},
		{"a misspelled field with an escape", first + "\n" + `{"kind":"sent","\u0074rem":1}`, 2, `"trem" "term"`},
		{"an invalid escape in a name", first + "\n" + `{"kind":"sent","\u00":1}`, 2, "JSON"},
		{"a number as text", first + "\n" + `{"kind":"sent","term":"1"}`, 2, "term 2^64"},
		{"a negative number", first + "\n" + `{"kind":"sent","count":-1}`, 2, "count -1 2^32"},
		{"a text as number", first + "\n" + `{"kind":7}`, 2, "kind"},
		{"a server", first + "\n" + `{"kind":"sent","server":"n64"}`, 2, `server "n64" "n4"`},
		{"a digest", first + "\n" + `{"kind":"sent","digest":"12"}`, 2, `digest "12" 16`},
		{"two objects", first + "\n" + started + started, 2, "'{'"},
		{"a record altered", first + "\n" + strings.Replace(started, "n1", "n2", 1) + "\n" + end,
			3, "d8feee1290d920b0 d1091e1a57612fcb"},
		{"a record missing", first + "\n" + end, 2, "1 0"},
		{"more", first + "\n" + started + "\n" + end + "\n" + started, 4, ""},
		{"a gap too wide", first + "\n" + `{"skipped":18446744073709551615}`, 2, "18446744073709551615"},
		{"a long line", first + "\n" + `{"text":"` + strings.Repeat("x", 16<<20) + `"}`, 2, "16777216"},
	} {
		_, err := read(test.text)
		if test.line == 0 {
			if err != nil {
				t.Errorf("%s: %v", test.name, err)
			}
			continue
		}
		if e, ok := errors.AsType[*trace.LineError](err); !ok || e.Line != test.line {
			t.Errorf("%s: got %v, want an error at line %d", test.name, err, test.line)
			continue
		}
		wantData(t, errors.Unwrap(err), strings.Fields(test.data)...)
		lastLine := test.text[strings.LastIndex(test.text, "\n")+1:]
		golden.Error(t, fmt.Sprintf("%s: %.120s", test.name, lastLine), err)
	}
}

// TestNamesMayHaveEscapes checks that another JSON encoding of a name does not change a trace.
func TestNamesMayHaveEscapes(t *testing.T) {
	text := written(t, recordsOf(t, 1)[:100], 5, 9)
	want, err := read(text)
	if err != nil {
		t.Fatal(err)
	}
	// These cover the header, a record, a gap, and the last line.
	for _, name := range []string{"format", "seed", "event", "kind", "skipped", "end", "hash"} {
		escaped := strings.ReplaceAll(text, `"`+name+`":`, fmt.Sprintf(`"\u%04x%s":`, name[0], name[1:]))
		if escaped == text {
			t.Errorf("the trace has no field %s", name)
		} else if got, err := read(escaped); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("an escape in the name %s changes the trace; error %v", name, err)
		}
	}
}

// wantData checks that err is not nil and that its message contains each of the values.
func wantData(t *testing.T, err error, values ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("got no error, want one with %q", values)
	}
	for _, value := range values {
		if !strings.Contains(err.Error(), value) {
			t.Errorf("%q does not contain %q", err, value)
		}
	}
}

// printableLine matches one short line of printable ASCII.
var printableLine = regexp.MustCompile(`^[ -~]{1,400}$`)

var goNames = regexp.MustCompile(`json:|trace\.|Go |uint|struct|recordLine`)

// FuzzReader checks that any input yields either a readable error message or records that survive a
// round trip.
func FuzzReader(f *testing.F) {
	records := recordsOf(f, 1)[:100]
	f.Add(written(f, records, 0, 0))
	f.Add(written(f, records, 5, 9))
	f.Add(written(f, nil, 0, 0))
	f.Add("\xee0") // encoding/json's error for this input contains a non-ASCII character
	f.Add(written(f, []record.Record{fullRecord()}, 0, 0)[:500])
	f.Fuzz(func(t *testing.T, text string) {
		got, err := read(text)
		if err != nil {
			s := err.Error()
			if _, ok := errors.AsType[*trace.LineError](err); !ok || !printableLine.MatchString(s) ||
				goNames.MatchString(s) {
				t.Fatalf("%q is no sentence", s)
			}
			return
		}
		if len(got.gaps) > 0 {
			return
		}
		again, err := read(written(t, got.records, 0, 0))
		if err != nil || !reflect.DeepEqual(again.records, got.records) {
			t.Fatalf("written again, %+v is %+v, %v", got.records, again.records, err)
		}
	})
}

// TestTheWriterRefusesWhatCannotBeRead checks that the Writer rejects any record that would not
// survive a round trip through the Reader.
func TestTheWriterRefusesWhatCannotBeRead(t *testing.T) {
	for _, test := range []struct {
		record record.Record
		want   string
	}{
		{record.Record{}, `"kind":0`},
		{record.Record{Kind: record.KindCount}, fmt.Sprintf(`"kind":%d`, record.KindCount)},
		{record.Record{Kind: record.Sent, Server: 64}, `"server":64`},
		{record.Record{Kind: record.Sent, Servers: 1}, `"servers":""`},
		{record.Record{Kind: record.Sent, Outcome: 99}, `"outcome":99`},
		{record.Record{Kind: record.Sent, Text: strings.Repeat("x", 16<<20)}, "16777216"},
	} {
		w := trace.NewWriter(new(bytes.Buffer), header)
		w.Observe(&test.record)
		err := w.Close()
		wantData(t, err, " 2", test.want)
		golden.Error(t, test.want, err)
	}
}

func TestTheWriterKeepsTheFirstError(t *testing.T) {
	calls := 0
	w := trace.NewWriter(writer(func([]byte) (int, error) {
		calls++
		return 0, fmt.Errorf("full, for the %d. time", calls)
	}), header)
	for _, r := range recordsOf(t, 42) {
		w.Observe(&r)
	}
	if err := w.Close(); err == nil || err.Error() != "full, for the 1. time" {
		t.Errorf("Close() = %v after %d calls", err, calls)
	}
}

type writer func([]byte) (int, error)

func (w writer) Write(p []byte) (int, error) { return w(p) }

func TestAReaderThatFails(t *testing.T) {
	readErr := errors.New("the disk is gone")
	text := written(t, recordsOf(t, 1), 0, 0)
	reader, err := trace.NewReader(&failingReader{strings.NewReader(text[:100_000]), readErr})
	if err == nil {
		err = reader.Play(func(*record.Record) {}, nil)
	}
	if _, ok := errors.AsType[*trace.LineError](err); !ok || !errors.Is(err, readErr) {
		t.Errorf("Play() = %v", err)
	}
}

type failingReader struct {
	text *strings.Reader
	err  error
}

func (f *failingReader) Read(p []byte) (int, error) {
	if f.text.Len() == 0 {
		return 0, f.err
	}
	return f.text.Read(p)
}

func TestHistoryFile(t *testing.T) {
	operations := []record.Operation{
		{Client: 1, Number: 1, Action: record.Put, Key: "a", Value: "<c1-1>", Invoked: 9,
			InvokedAt: 10, Event: 7, Returned: 20, ReturnedAt: 30, Outcome: record.KeyExists,
			Position: raft.LogState{Index: 2, Term: 1}},
		{Client: 2, Number: 1, Action: record.Get, Key: "a", Invoked: 11, InvokedAt: 10},
	}
	var text bytes.Buffer
	if err := trace.WriteHistory(&text, header, operations, 0); err != nil {
		t.Fatal(err)
	}
	want := `{"format":"raftkv-history","version":1,"scenario":"default",` +
		`"seed":"18446744073709551615","nodes":5,"clients":3,"operations":2}
{"client":1,"number":1,"action":"put","key":"a","value":"<c1-1>","invoked_ns":10,` +
		`"invoked_record":9,"outcome":"key exists","returned_ns":30,"returned_record":20,"event":7,` +
		`"entry_index":2,"entry_term":1}
{"client":2,"number":1,"action":"get","key":"a","invoked_ns":10,"invoked_record":11,` +
		`"outcome":"pending"}
`
	if text.String() != want {
		t.Errorf("got %s\nwant %s", &text, want)
	}
	for line := range strings.Lines(text.String()) {
		if !json.Valid([]byte(line)) {
			t.Errorf("%s is no JSON", line)
		}
	}
	binary := []record.Operation{{Client: 3, Number: 4, Action: record.Put, Key: "\xff"}}
	if err := trace.WriteHistory(&text, header, binary, 0); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(text.String(), `"key":"\udcff"`) {
		t.Errorf("the byte 0xff is not escaped in %s", &text)
	}
}

func BenchmarkWriter(b *testing.B) {
	records := recordsOf(b, 42)
	var text bytes.Buffer
	b.ReportAllocs()
	for b.Loop() {
		text.Reset()
		w := trace.NewWriter(&text, header)
		for i := range records {
			w.Observe(&records[i])
		}
		w.Close()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(records)), "ns/record")
	b.ReportMetric(float64(text.Len())/float64(len(records)), "bytes/record")
}

func BenchmarkReader(b *testing.B) {
	records := recordsOf(b, 42)
	text := written(b, records, 0, 0)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := read(text); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(records)), "ns/record")
}
