package history

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// verdictOn returns what people are told of a history, on one line.
func verdictOn(data []byte) string {
	h, err := Read(data)
	if err != nil {
		return err.Error()
	}
	var told strings.Builder
	h.Judge().Write(&told, "f", 0)
	return strings.Join(strings.Fields(told.String()), " ")
}

// Each good history has an evil twin, in which one word is another.
var twins = []struct{ name, history, good, evil, want string }{
	{
		name: "own client",
		history: `{"client":"ann","action":"write","key":"x","value":1,"invoked_ns":1000,"returned_ns":2000}
{"client":"bob","action":"write","key":"x","value":2,"invoked_ns":3000}
{"client":"ann","action":"get","key":"x","read":2,"invoked_ns":4000,"returned_ns":5000,"node":"n3"}
{"client":"ann","action":"cas","key":"x","expected":2,"value":3,"invoked_ns":6000,"returned_ns":7000}
{"client":7,"action":"get","key":"x","read":"3","invoked_ns":6500,"returned_ns":8000}`,
		good: `"read":"3"`, evil: `"read":"1"`,
		want: `broken no order of the requests for key "x" explains that c7's get (line 5, at 6500 ns) read ` +
			`"1"; while it was open, the key can only have been "3" or "2"; before it began, at last ann's ` +
			`get (line 3, at 4000 ns) read "2"; ` +
			`at the same time, ann's cas from "2" to "3" (line 4, at 6000 ns) succeeded, bob's ` +
			`write of "2" (line 2, at 3000 ns) had no known outcome`,
	},
	{
		name: "array, in any order",
		history: `[{"action": "get", "read": null, "invoked_ns": 50, "returned_ns": 60},
  {"action": "clear", "invoked_ns": 30, "returned_ns": 40},
  {"action": "put", "value": "x", "invoked_ns": 10, "returned_ns": 20}]`,
		good: "null", evil: `"x"`,
		want: `explains that a client's get (line 1, at 50 ns) read "x"; while it was open, the key can ` +
			`only have been missing`,
	},
	{
		name: "the same time may overlap",
		history: `{"action":"write","value":1,"invoked_ns":0,"returned_ns":10}
{"action":"get","read":null,"invoked_ns":10,"returned_ns":20}`,
		good: `"invoked_ns":10`, evil: `"invoked_ns":11`, want: `found no key`,
	},
	{
		name: "register",
		history: `{:process 0, :type :invoke, :f :read, :value nil}
{:process 0, :type :ok, :f :read, :value nil}
{:process :nemesis, :type :info, :f :start, :value nil}
{:process 1, :type :invoke, :f :write, :value 3}
{:process 0, :type :invoke, :f :cas, :value [3 4]}
{:process 1, :type :info, :f :write, :value :timed-out}
{:process 0, :type :ok, :f :cas, :value [3 4]}
{:process 6, :type :invoke, :f :cas, :value [3 5]}
{:process 6, :type :fail, :f :cas, :value [3 5]}
{:process 6, :type :invoke, :f :read, :value nil}
{:process 6, :type :ok, :f :read, :value 4}`,
		good: ":value 4}", evil: ":value 5}",
		want: `no order of the requests explains that process 6's get (lines 10 and 11) read "5"; while it was open, ` +
			`the key can only have been "4"; before it began, at last process 0's cas from "3" to "4" (lines 5 ` +
			`and 7) succeeded; at the same time, process 1's write of "3" (lines 4 and 6) had no known outcome`,
	},
	{
		name: "keys, in a vector, with tags",
		history: `[#jepsen.history.Op{:index 0, :time 5000, :type :invoke, :process 0, :f :write, :value [8 "a"]}
 #jepsen.history.Op{:index 1, :time 6000, :type :ok, :process 0, :f :write, :value [8 "a"]}
 #jepsen.history.Op{:index 2, :time 7000, :type :invoke, :process 0, :f :read, :value [9 nil]}
 #jepsen.history.Op{:index 3, :time 8000, :type :ok, :process 0, :f :read, :value [9 nil]}]`,
		good: "[9 nil]}]", evil: `[9 "a"]}]`,
		want: `for key "9" explains that process 0's get (lines 3 and 4, at 7000 ns) read "a"`,
	},
	{
		name: "keys with versions, as a list",
		history: `({:process 0, :type :invoke, :f :write, :value [8 [nil 1]]}
{:process 0, :type :ok, :f :write, :value [8 [1 1]]}
{:process 0, :type :invoke, :f :cas, :value [8 [nil [1 2]]]}
{:process 0, :type :ok, :f :cas, :value [8 [2 [1 2]]]}
{:process 0, :type :invoke, :f :read, :value [8 [nil nil]]}
{:process 0, :type :ok, :f :read, :value [8 [2 2]]})`,
		good: "[8 [2 2]]", evil: "[8 [2 1]]", want: `read "1"; while it was open, the key can only have been "2"`,
	},
	{
		name: "one number, spelt as others do, in a file of Python's with the times of day",
		history: `{"client":"a","action":"write","key":1,"value":1,"invoked_ns":1.7e18,"returned_ns":1.8e18}
{"action":"read","key":1.0,"read":1.0,"invoked_ns":1700000000000000300.0,"returned_ns":1700000000000000400.0}
{"action":"cas","key":"1","expected":"1","value":9007199254740993,
 "invoked_ns":1700000000000000500,"returned_ns":1700000000000000600}
{"action":"get","key":1.00,"read":90071992547409930E-1,"invoked_ns":1700000000000000700,"returned_ns":1.8e18}`,
		good: "90071992547409930E-1", evil: "90071992547409920E-1",
		want: `(line 5, at 1700000000000000700 ns) read "9007199254740992"; while it was open, the key can only have ` +
			`been "9007199254740993"`,
	},
	{
		name: "strings that look like one number",
		history: `{"action":"set","value":"1.0","invoked_ns":1.0,"returned_ns":2}
{"action":"get","read":"1.0","invoked_ns":3,"returned_ns":4}`,
		good: `"read":"1.0"`, evil: `"read":"1"`, want: `read "1"; while it was open, the key can only have been "1.0"`,
	},
	{
		name: "halves of characters",
		history: `{"action":"write","value":"\ud800","invoked_ns":1,"returned_ns":2}
{"action":"get","read":"\uD800","invoked_ns":3,"returned_ns":4}`,
		good: `\uD800`, evil: `\udfff`, want: `no request sets the key to`,
	},
	{
		name: "fields of others",
		history: `{"action":"write","value":1,"invoked_ns":1,"returned_ns":2,"end":2,"thread":7,"expect":"ok","reads":0}
{"action":"get","read":1,"invoked_ns":3,"returned_ns":4,"end":4,"thread":7,"expect":1,"read_only":true,"reads":1}
{"action":"get","outcome":"unknown","invoked_ns":3,"returned_ns":4,"reads":1,"error":"timeout"}
{"action":"write","value":3,"invoked_ns":9,"ok":false}
{"action":"write","value":1,"invoked_ns":5,"returned_ns":6,"error":"","err":null,"ok":true}`,
		good: `"read":1,`, evil: `"read":2,`, want: `read "2"`,
	},
	{
		name: "Jepsen in JSON",
		history: `[{"type":"info","f":"start","process":"nemesis","time":5},
{"type":"invoke","f":"write","process":1,"value":[7,[1,{"a":2.0}]],"time":6,"index":0},
{"type":"ok","f":"write","process":1,"value":[7,[1,{"a":2.0}]],"time":7,"index":1},
{"type":"invoke","f":"read","process":2.0,"value":[7.0,null],"time":8.0,"index":2},
{"type":"ok","f":"read","process":2,"value":[7,[1.0,{"a":2}]],"time":9,"index":3}]`,
		good: `{"a":2}`, evil: `{"a":3}`, want: `process 2's get (lines 4 and 5, at 8 ns) read`,
	},
	{
		name: "a lock, as in the tests of etcd",
		history: `{:type :invoke, :f :release, :process 1, :time 341, :index 0}
{:type :fail, :f :release, :process 1, :time 342, :error :not-held, :index 1}
{:type :invoke, :f :acquire, :process 3, :time 371, :index 2}
{:type :ok, :f :acquire, :process 3, :time 373, :index 3}
{:type :invoke, :f :acquire, :process 4, :time 374, :index 4}
{:type :fail, :f :acquire, :process 4, :time 375, :error :timeout, :index 5}
{:type :invoke, :f :release, :process 3, :time 376, :index 6}
{:type :invoke, :f :acquire, :process 5, :time 377, :index 7}
{:type :ok, :f :acquire, :process 5, :time 378, :index 8}
{:type :ok, :f :release, :process 3, :time 379, :index 9}`,
		good: ":fail, :f :acquire", evil: ":ok, :f :acquire",
		want: `explains that process 4's acquire (lines 5 and 6, at 374 ns) succeeded; while it was open, the lock ` +
			`can only have been held by somebody; before it began, at last process 3's acquire (lines 3 and 4, `,
	},
	{
		name: "a lock that knows its holder, as in the tests of Hazelcast",
		history: `{:type :invoke, :f :acquire, :process 0, :value "u1"}
{:type :ok, :f :acquire, :process 0, :value {:client "n1", :fence 7, :uid "u1"}}
{:type :invoke, :f :acquire, :process 1, :value "u2"}
{:type :info, :f :acquire, :process 1, :value "u2", :error :io-exception}
{:type :invoke, :f :release, :process 0, :value "u3"}
{:type :ok, :f :release, :process 0, :value {:client "n1", :fence 0, :uid "u3"}}
{:type :invoke, :f :release, :process 6, :value "u4"}
{:type :ok, :f :release, :process 6, :value {:client "n2", :fence 0, :uid "u4"}}`,
		good: `"n1", :fence 0`, evil: `"n3", :fence 0`,
		want: `process 0's release (lines 5 and 6) succeeded; while it was open, the lock can only have been ` +
			`held by n1`,
	},
	{
		name: "locks in lines of one's own",
		history: `{"client":"a","action":"acquire","key":"l","invoked_ns":1,"returned_ns":2}
{"client":"b","action":"acquire","key":"m","invoked_ns":1,"returned_ns":2}
{"client":"b","action":"acquire","key":"l","invoked_ns":3,"returned_ns":4,"outcome":"refused"}
{"client":"a","action":"release","key":"l","invoked_ns":5,"returned_ns":6}
{"client":"b","action":"acquire","key":"l","invoked_ns":7,"returned_ns":8}`,
		good: `"release","key":"l"`, evil: `"release","key":"m"`,
		want: `for key "l" explains that b's acquire (line 5, at 7 ns) succeeded; while it was open, the lock can ` +
			`only have been held by somebody`,
	},
}

func TestTwins(t *testing.T) {
	for _, twin := range twins {
		if strings.Count(twin.history, twin.good) != 1 {
			t.Errorf("%s: %s is not once in it", twin.name, twin.good)
		}
		if got := verdictOn([]byte(twin.history)); !strings.HasPrefix(got, "LINEARIZABLE: f requests") {
			t.Errorf("%s: %s", twin.name, got)
		}
		evil := strings.Replace(twin.history, twin.good, twin.evil, 1)
		got := verdictOn([]byte(evil))
		if !strings.HasPrefix(got, "NOT LINEARIZABLE: f") || !strings.Contains(got, twin.want) {
			t.Errorf("%s:\n%s\nwant\n%s", twin.name, got, twin.want)
		}
	}
}

// TestAsPeopleSaveThem: editors and shells change what a file begins with, its characters and its lines.
func TestAsPeopleSaveThem(t *testing.T) {
	for _, twin := range twins {
		for _, history := range []string{twin.history, strings.Replace(twin.history, twin.good, twin.evil, 1)} {
			want := verdictOn([]byte(history))
			windows := strings.ReplaceAll(history, "\n", "\r\n") + "\r\n"
			for name, data := range map[string][]byte{
				"byte-order mark": []byte("\ufeff" + history), "Windows": []byte(windows),
				"joined":      []byte("\ufeff" + strings.ReplaceAll(windows, "\n", "\n\ufeff")),
				"UTF-16":      inUTF16("\ufeff"+windows, binary.LittleEndian),
				"UTF-16, big": inUTF16(history, binary.BigEndian), "blank lines": []byte("\n\n" + history + "\n\n\n"),
			} {
				got, want := verdictOn(data), want
				if name == "blank lines" { // other numbers
					got, _, _ = strings.Cut(got, "(line")
					want, _, _ = strings.Cut(want, "(line")
				}
				if got != want {
					t.Errorf("%s, %s:\n%s\nwant\n%s", twin.name, name, got, want)
				}
			}
		}
	}
}

func inUTF16(text string, order binary.AppendByteOrder) (data []byte) {
	for _, unit := range utf16.Encode([]rune(text)) {
		data = order.AppendUint16(data, unit)
	}
	return data
}

// TestMistakes: the sentence names the line, and what is wanted.
func TestMistakes(t *testing.T) {
	const write = `{"action":"write","value":1,"invoked_ns":1,"returned_ns":2}` + "\n"
	const op = "{:process 0, :type :invoke, :f :write, :value 1}\n"
	const ended = `,"invoked_ns":1,"returned_ns":2}`
	for _, test := range []struct{ text, want string }{
		{"", "there are no requests in it"}, {"[]", "there are no requests in it"},
		{"{}", "want a map with :process"},
		{"{'action': 'get'}", `line 1: names want double quotes, as in {"client":"a",`},
		{`{action: "get"}`, "names want double quotes"}, {"{“action”:“get”}", "names want double quotes"},
		{"x", "it begins with neither { nor ["}, {"PK\x00\xff", "it is no text"},
		{"0\t:invoke\t:r", "want the history.edn"},

		{write + `{"action":"write"`, "line 2: it breaks off"},
		{write + `{"action":"write",}`, "line 2: it is no JSON object: invalid character"},
		{"[" + write, "the array has no end"},
		{`{"action":"red"` + ended, `line 1: action = "red"`},
		{`{"acton":"get"` + ended, `"acton" is no field, did you mean "action"?`},
		{`{"keys":1,"action":"get"` + ended, `"keys" is no field, did you mean "key"?`},
		{`{"action":"get","Read":1` + ended, `"Read" is no field, did you mean "read"?`},
		{`{"action":"get","read":2,"read":1` + ended, `line 1: "read" is there twice`},
		{`{"client":"a","op":"get","start":0,"end":10}`, `action is missing, want fields as in {"client":"a",`},
		{`{"action":"get","start":0,"end":10}`, `invoked_ns is missing, the time of the request, want fields as in {`},
		{write + `[1]`, "line 2: it is no JSON object"},
		{`{"action":"get","value":1` + ended, "what a get has read is in read"},
		{`{"action":"get"` + ended, "line 1: read is missing, the value that was found: null if there was no key"},
		{`{"action":"write","value":1,"error":"timeout"` + ended, `error = timeout, but returned_ns says that there`},
		{`{"action":"write","value":1,"ok":false` + ended, "ok = false, but returned_ns says that there was an answer"},
		{`{"action":"write","value":null` + ended, "value = null"},
		{`{"action":"write","value":[1]` + ended, "value is no string, number or boolean"},
		{`{"action":"cas","value":1` + ended, "expected is missing"},
		{`{"action":"write","value":1,"invoked_ns":1}`, "no request in it was answered"},
		{`{"action":"get","read":1,"returned_ns":1}`, "invoked_ns is missing"},
		{`{"action":"get","read":1,"invoked_ns":1.5}`, "invoked_ns = 1.5, want a whole number"},
		{`{"action":"get","read":1,"invoked_ns":5,"returned_ns":4}`, "returned before it was made"},
		{`{"action":"get","outcome":"ok","invoked_ns":1}`, "returned_ns is missing"},
		{`{"action":"get","outcome":"key exists"` + ended, "which no get has"},
		{`{"action":"get","outcome":"failed"` + ended, `outcome = "failed", want ok, key exists,`},
		{`{"format":"raftkv-trace","version":3}`, "history.jsonl"},
		{`{"format":"raftkv-history","version":9}`, "version = 9 is newer"},
		{`{"format":"raftkv-history","version":1,"operations":2}` + write, "operations = 2, but there are 1"},

		{op + op, "line 2: process 0 begins an operation, but has not ended that of line 1"},
		{`[{"process":0,"type":"Invoke","f":"read"}]`, "line 1: :type :Invoke, want :invoke, :ok, :fail or :info"},
		{"{:process 0, :type :ok, :f :read}", "process 0 ends an operation that it has not begun"},
		{op + "{:process 0, :type :done, :f :write}", "line 2: :type :done, want"},
		{op + "{:process 0, :type :ok, :f :write, :value 2}", "line 2: :value 2, but line 1 asks for 1"},
		{"{:process 0, :type :invoke, :f :txn}", "line 1: :f :txn is a transaction, which Elle judges"},
		{"{:process 0, :type :invoke, :f :enqueue, :value 1}", "is for a queue; only registers and locks are judged"},
		{"{:process 0, :type :invoke, :f :cas, :value 1}", "want [old new]"},
		{"{:process 0, :type :invoke, :f :acquire}\n{:process 0, :type :ok, :f :acquire, :value {:client 1 :fence 0}}",
			"line 2: an :acquire without a :fence is for a semaphore"},
		{"{:process 0, :type :invoke, :f :read, :f :write}", `line 1: "f" is there twice`},
		{op + "{:process 0, :type", "line 2: } is missing"},
		{"{:process 0, :type :invoke, :f :read, :value [1 nil]}\n{:process 0, :type :ok, :f :read, :value 3}",
			"line 2: :value 3, want one like that of line 1, [1 nil]"},
	} {
		if got := verdictOn([]byte(test.text)); !strings.Contains(got, test.want) {
			t.Errorf("%s\nis told %s\nwant    %s", test.text, got, test.want)
		}
	}
}

// TestOneLine: the number of the line says nothing of a file that has only one.
func TestOneLine(t *testing.T) {
	for _, test := range []struct{ text, want string }{
		{`[{"action":"set","value":1,"invoked_ns":1,"returned_ns":2},` +
			`{"action":"get","read":3,"invoked_ns":5,"returned_ns":6}]`,
			"a client's get (request 2, at 5 ns)"},
		{`[{:process 0 :type :invoke :f :write :value 1} {:process 0 :type :ok :f :write}` +
			`{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value 3}]`,
			"process 0's get (request 2)"},
	} {
		if got := verdictOn([]byte(test.text)); !strings.Contains(got, test.want) {
			t.Errorf("%s, want %s", got, test.want)
		}
	}
}

// TestHints: an answer may be right after all, if the history did not mean what it says.
func TestHints(t *testing.T) {
	at := 0
	request := func(fields string) string {
		at += 2
		return fmt.Sprintf(`{%s,"invoked_ns":%d,"returned_ns":%d}`, fields, at, at+1)
	}
	for fields, want := range map[string]string{
		`"action":"put","value":2`:   "what overwrites it is a write",
		`"action":"get","read":2`:    `no request sets the key to "2"; if keys held it before the first request`,
		`"action":"get","read":null`: "requests 2, of 1 client for 1 key: 2 answered",
	} {
		text := request(`"action":"put","value":1`) + request(fields)
		if got := verdictOn([]byte(text)); !strings.Contains(got, want) {
			t.Errorf("%s\nwant %s", got, want)
		}
	}
	twice := request(`"action":"acquire"`) + request(`"action":"acquire"`)
	if got := verdictOn([]byte(twice)); !strings.Contains(got, "had the lock already") {
		t.Error(got)
	}
	if got := verdictOn([]byte(request(`"action":"delete"`))); !strings.Contains(got, "is a clear") {
		t.Error(got)
	}
}

// TestOneValue: numbers are equal as decimals, and a string is the number that it spells in the usual way. Two strings
// are two values. Nothing else in the file changes that, for keys and for values, in JSON and in EDN.
func TestOneValue(t *testing.T) {
	for _, test := range []struct {
		a, b string
		same bool
	}{
		{`1`, `1.0`, true}, {`1e2`, `100`, true}, {`1`, `"1"`, true}, {`1.0`, `"1"`, true}, {`"a"`, `"a"`, true},
		{`true`, `"true"`, true}, {`"1.0"`, `"1.0"`, true},
		{`"1"`, `"1.0"`, false}, {`"1e2"`, `"100"`, false}, {`1.0`, `"1.0"`, false}, {`100`, `"1e2"`, false},
	} {
		for _, other := range []string{`0`, `1.0`, `1e2`, `"1.0"`, `"1e2"`} {
			for notation, format := range map[string]string{
				"values": `{"action":"write","value":%s,"invoked_ns":1,"returned_ns":2}
{"action":"get","read":%s,"invoked_ns":3,"returned_ns":4}
{"action":"write","key":"price","value":%s,"invoked_ns":5,"returned_ns":6}`,
				"keys": `{"action":"write","key":%s,"value":5,"invoked_ns":1,"returned_ns":2}
{"action":"get","key":%s,"read":5,"invoked_ns":3,"returned_ns":4}
{"action":"write","key":"price","value":%s,"invoked_ns":5,"returned_ns":6}`,
				"EDN": `{:process 0, :type :invoke, :f :write, :value ["x" %s]} {:process 0, :type :ok, :f :write}
{:process 0, :type :invoke, :f :read, :value ["x" nil]} {:process 0, :type :ok, :f :read, :value ["x" %s]}
{:process 0, :type :invoke, :f :write, :value ["price" %s]} {:process 0, :type :ok, :f :write}`,
			} {
				got := verdictOn(fmt.Appendf(nil, format, test.a, test.b, other))
				if strings.HasPrefix(got, "LINEARIZABLE") != test.same {
					t.Errorf("%s: %s and %s, beside %s: %s", notation, test.a, test.b, other, got)
				}
			}
		}
	}
}

// TestStartWith: values are written there as in a file, and strings without quotes unless they look like a number.
func TestStartWith(t *testing.T) {
	for read, initials := range map[string][]string{
		`1`: {"1", "1.0", `"1"`}, `1.0`: {"1", "1.0"}, `"1"`: {"1", "1.0"}, `"1.0"`: {`"1.0"`}, `"007"`: {"007"},
		`"a b"`: {"a b", `"a b"`},
	} {
		for _, initial := range initials {
			h, err := Read([]byte(`{"action":"get","read":` + read + `,"invoked_ns":1,"returned_ns":2}`))
			if err != nil {
				t.Fatal(err)
			}
			if h.StartWith(initial); h.Judge().Status != Linearizable {
				t.Errorf("%s is not %s", read, initial)
			}
		}
	}
}

// pictured returns how many requests the page of a verdict shows, and whether it has all these words.
func pictured(t *testing.T, data []byte, words ...string) (shown int, all bool) {
	t.Helper()
	h, err := Read(data)
	if err != nil {
		t.Fatal(err)
	}
	var page bytes.Buffer
	if err := h.Judge().Picture(&page); err != nil {
		t.Fatal(err)
	}
	all = true
	for _, word := range words {
		all = all && strings.Contains(page.String(), word)
	}
	return strings.Count(page.String(), `"Metadata":`), all
}

// TestPictureNamesClients: each row has the name that the file has, and a register without a key none.
func TestPictureNamesClients(t *testing.T) {
	const history = `{:process 2, :type :invoke, :f :write, :value 1} {:process 2, :type :ok, :f :write}
{:process 0, :type :invoke, :f :read} {:process 0, :type :ok, :f :read, :value 1}`
	if _, all := pictured(t, []byte(history), `const clients = ["process 2","process 0"]`, `{"ClientId":0,`,
		`const tag = i < realClients ? clients[i] : `, `text.textContent = i < realClients ? clients[i] : `,
		`"write 1: ok, process 2`, `"get: \"1\", process 0`); !all {
		t.Error("the page does not say who did what")
	}
}

// TestPictureExplains: it shows who wrote the stale value, who overwrote it, and little else of thousands of requests.
func TestPictureExplains(t *testing.T) {
	for _, between := range []int{0, 3, 5000} {
		var history strings.Builder
		at := 0
		add := func(client, fields string) {
			at += 20
			lasts := 15
			if client == "c" || client == "d" {
				lasts = 55 // no moment is quiet
			}
			const line = `{"client":%q,"key":"x",%s,"invoked_ns":%d,"returned_ns":%d}` + "\n"
			fmt.Fprintf(&history, line, client, fields, at, at+lasts)
		}
		add("a", `"action":"write","value":"stale"`)
		add("a", `"action":"write","value":"fresh"`)
		for i := range between {
			add("c", fmt.Sprintf(`"action":"write","value":%d`, i))
			add("d", fmt.Sprintf(`"action":"get","read":%d`, i))
		}
		add("b", `"action":"get","read":"stale"`)
		shown, all := pictured(t, []byte(history.String()), "write x=stale: ok, a, line 1",
			"write x=fresh: ok, a, line 2", `get x: \"stale\", b, line`)
		if !all || shown < min(3+2*between, 5) || shown > 10 {
			t.Errorf("%d requests, of which the page shows %d, all that matter: %t", 3+2*between, shown, all)
		}
	}
}

// TestUsersTextStaysText: no name of a client, key or value moves the cursor.
func TestUsersTextStaysText(t *testing.T) {
	const name = `\u001b[2J\u202ex`
	h, err := Read([]byte(`{"client":"` + name + `","action":"get","key":"` + name + `","read":"` + name +
		`","invoked_ns":1,"returned_ns":2}`))
	if err != nil {
		t.Fatal(err)
	}
	var told bytes.Buffer
	v := h.Judge()
	v.Write(&told, "\x1b[2J", 0)
	if len(v.Unexplained) != 1 {
		t.Error("there is nothing to tell")
	}
	for _, text := range []string{told.String(), string(v.JSON())} {
		if strings.ContainsAny(text, "\x1b\u202e") {
			t.Errorf("%q", text)
		}
	}
}

// Whatever a file holds, it is a history or there is a sentence about it; and in UTF-16 it is the same.
func FuzzRead(f *testing.F) {
	for _, twin := range twins {
		f.Add(twin.history)
		f.Add(strings.Replace(twin.history, twin.good, twin.evil, 1))
	}
	f.Add(`{"format":"raftkv-history","version":1,"omitted":3}{"action":"put","outcome":"pending","invoked_record":3}`)
	f.Fuzz(func(t *testing.T, text string) {
		h, err := Read([]byte(text))
		if err != nil || len(h.Requests) > 12 {
			return
		}
		if !slices.IsSortedFunc(h.Requests, byInvocation) {
			t.Errorf("%q: requests out of order", text)
		}
		v := h.Judge()
		v.JSON()
		v.Write(new(bytes.Buffer), "f", 0)
		v.Picture(new(bytes.Buffer))
	})
}
