package history

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

// jepsenLines expands calls such as `write ["a",1]; read ["a",null] ok ["a",1]` to a Jepsen history
// in JSON. Each call completes before the next, by default with ok and the same value. A call may
// begin with further fields, which replace the process if they have one.
func jepsenLines(calls string) string {
	var b strings.Builder
	for call := range strings.SplitSeq(calls, "; ") {
		words := strings.Fields(call)
		fields := ""
		if strings.HasPrefix(call, `"`) {
			fields = words[0] + ","
			words = words[1:]
		}
		if !strings.Contains(fields, "process") {
			fields += `"process":0,`
		}
		words = append(words, []string{"ok", words[1]}[len(words)-2:]...)
		const line = `{%s"type":%q,"f":%q,"value":%s}` + "\n"
		fmt.Fprintf(&b, line+line, fields, "invoke", words[0], words[1], fields, words[2], words[0], words[3])
	}
	return b.String()
}

func TestUnusualHistories(t *testing.T) {
	const (
		writes = `write [1,7]; write [1,8]; `
		fresh  = `read [1,null] ok [1,8]`
		stale  = `read [1,null] ok [1,7]`
		list   = `append ["l",1]; read ["l",null] ok ["l",[1]]`
		text   = `"key":"a" get null ok ""; "key":"a" append "x"; "key":"a" put "y"; "key":"a" append "z"; `
	)
	for _, c := range []struct {
		calls, flag        string // the flag is -nil-unknown, or the value of -initial
		want               Status
		unchecked, leftOut int
	}{
		// Operations without a model.
		{writes + stale + `; incr [1,1] fail`, "", Violated, 1, 0},
		{writes + `incr [1,1] fail; ` + stale, "", Violated, 1, 0},
		{writes + stale + `; add [9,1]`, "", Violated, 1, 0},
		{writes + fresh + `; add [9,1]`, "", Undecided, 1, 0},
		{writes + fresh + `; add [9,1] info`, "", Linearizable, 1, 0},
		{writes + fresh + `; reed [1,null] ok [1,7]`, "", Undecided, 1, 0},
		{writes + `add [9,2]; ` + stale, "", Violated, 1, 0},
		{writes + `add [9,1]; ` + stale, "", Undecided, 2, 1},
		{writes + `pop null ok {"keys":[1]}; ` + stale, "", Undecided, 2, 1},
		{writes + `"key":1 incr null info; ` + stale, "", Undecided, 2, 1},
		{writes + `expire [1,60]; write [1,9]; read [1,null]`, "", Undecided, 3, 2},
		{list + `; read ["l",null] ok ["l",[]]; length ["l",null] ok ["l",0]`, "", Violated, 1, 0},
		{`write 1; read null ok 2; incr null`, "", Violated, 1, 0},
		{`write 1; incr null; read null ok 2`, "", Undecided, 2, 1},
		// An unknown read may have returned anything.
		{writes + `fetch [1,null] ok [1,7]`, "", Undecided, 1, 0},
		{`append ["l",1]; range ["l",null] ok ["l",[]]`, "", Undecided, 1, 0},
		{writes + `fetch [1,null] fail`, "", Linearizable, 1, 0},
		{writes + `cas [1,[8,9]]; fetch [1,null] ok [1,7]`, "", Undecided, 1, 0},
		// Counters and sets are not registers.
		{writes + `read [2,null] ok [2,0]; incr [2,null]`, "", Undecided, 2, 1},
		{writes + `write [2,null]; read [2,null] ok [2,[]]; add [2,5]`, "", Undecided, 2, 1},
		{`read null ok []; add 1; read null ok [1]`, "", Invalid, 0, 0},
		// A list that is also overwritten.
		{list + `; read ["l",null] ok ["l",[]]; write ["l",null]`, "", Violated, 1, 1},
		{list + `; write ["l",null]; read ["l",null] ok ["l",[]]`, "", Undecided, 2, 2},
		{list + `; write ["l",null] fail; read ["l",null] ok ["l",[]]`, "", Violated, 0, 0},
		{writes + `append [1,2] fail; ` + stale, "", Violated, 0, 0},
		{writes + stale + `; append [1,2]`, "", Violated, 1, 1},
		// Named processes.
		{writes + `"process":"final" ` + stale, "", Violated, 0, 0},
		{writes + `"process":"cron" incr [1,1]; ` + stale, "", Undecided, 2, 1},
		{writes + `"process":"nemesis" kill [1] info; ` + fresh, "", Linearizable, 0, 0},
		{`"process":"chaos" kill "n1" info; write 1; write 2; read null ok 1`, "", Violated, 1, 0},
		{writes + `"process":-1 wobble [1] info; ` + fresh, "", Linearizable, 1, 0},
		{writes + `"process":"admin" start-partition [1]; "process":"admin" stop null`, "", Linearizable, 2, 0},
		{writes + `"process":"chaos" ` + stale, "", Violated, 0, 0},
		{writes + `"process":-1 incr [1,1]; ` + stale, "", Undecided, 2, 1},
		{writes + `"process":"default" incr [1,1] info; ` + stale, "", Undecided, 2, 1},
		{writes + `"process":"c1" kill [1] info; "process":"c1" ` + stale, "", Undecided, 2, 1},
		{writes + `kill [1] info; ` + stale, "", Undecided, 2, 1},
		{`"process":"admin" wobble null; write 1`, "", Invalid, 0, 0},
		{`"process":"admin" wobble null info; write 1`, "", Linearizable, 1, 0},
		{writes + `"process":"chaos" expire [1,null] info; ` + stale, "", Undecided, 2, 1},
		{writes + `"process":"chaos" kill [1]; ` + stale, "", Undecided, 2, 1},
		{writes + `"process":"chaos","key":1 kill null; ` + stale, "", Undecided, 2, 1},
		{writes + `"process":"chaos" kill [2]; ` + stale, "", Violated, 1, 0},
		{writes + `"process":"chaos" incr [1,1]; ` + fresh, "", Undecided, 2, 1},
		{`"process":"chaos" Delete 1; write 1; read null ok 1`, "", Invalid, 0, 0},
		{`write 1; "process":"admin" kill-session null; read null ok null`, "", Undecided, 2, 1},
		{`write 1; "process":-1 incr 1 info; read null ok 2`, "", Undecided, 2, 1},
		{`write 1; "process":"chaos" kill null; write 2 ok 3`, "", Undecided, 2, 1},
		{`write 1; read null ok 2; "process":"chaos" wobble null`, "", Violated, 1, 0},
		{`"process":"chaos" corrupt-file "n1"; write 1; read null ok 2`, "", Violated, 1, 0},
		{`"process":"chaos" wobble null; write 1; read null ok 2`, "", Undecided, 3, 2},
		{`"process":"chaos" wobble null; read null ok 2`, "2", Linearizable, 1, 0},
		{`"process":"chaos" wobble null; write 1; read null ok null`, "-nil-unknown", Linearizable, 1, 0},
		// The name of a process does not excuse an operation of clients.
		{`"process":"chaos-writer" add 1; "process":"chaos-reader" read null`, "", Invalid, 0, 0},
		{`"process":"monkey" enqueue 1; "process":"chaos" wobble null; read null`, "", Invalid, 0, 0},
		{`"process":"chaos" incr 1; read null; incr 1`, "", Invalid, 0, 0},
		{`write 1; "process":"killer" txn [["w",2]]; read null ok 1`, "", Undecided, 2, 1},
		{writes + `"process":"chaos" put "job"`, "", Undecided, 1, 0},
		{writes + `"process":"chaos" remove "n1"; ` + fresh, "", Undecided, 1, 0},
		{writes + `"process":"chaos" remove "n1"; ` + stale, "", Violated, 1, 0},
		{`"process":"chaos" add 1 fail; "process":"chaos" add 2 info; read null`, "", Linearizable, 2, 0},
		{`"process":"chaos-nemesis" add "n4"; read null`, "", Linearizable, 0, 0},
		// The field key, and the spellings get and put.
		{writes + `get [1,null] ok [1,7]`, "", Violated, 0, 0},
		{`put [1,7]; put [1,8]; ` + stale, "", Violated, 0, 0},
		{writes + `put "job"; ` + fresh, "", Undecided, 1, 0},
		{`"key":"a" append 1; "key":"b" append 2; "key":"a" read null ok [1]`, "", Linearizable, 0, 0},
		{`"key":"a" append 1; "key":"b" append 2; "key":"a" read null ok [1,2]`, "", Violated, 0, 0},
		{`"key":1 write 1 ok null; "key":1 cas [1,2]; "key":2 read null`, "", Linearizable, 0, 0},
		{`"key":1 write [1,7]; "key":1 read [1,null] ok [1,7]; "key":2 read [2,null]`, "", Linearizable, 0, 0},
		{`"key":1 write 1; read null ok 1`, "", Invalid, 0, 0},
		{text + `"key":"a" get null ok "yz"; "key":"b" get null ok ""; "key":"b" get null`, "", Linearizable, 0, 0},
		{text + `"key":"b" append "x"; "key":"b" put "y"`, "", Linearizable, 0, 0},
		{text + `"key":"a" get null ok "xyz"`, "", Violated, 0, 0},
		{text + `"key":"a" get null`, "", Violated, 0, 0},
		{text + `"key":"a" get null`, "-nil-unknown", Linearizable, 0, 0},
		{`"key":"a" append "x"; "key":"a" get null ok "0x"`, "0", Linearizable, 0, 0},
		// Only the completion has the value.
		{`write [1,null] ok [1,5]; read [1,null] ok [1,5]`, "", Invalid, 0, 0},
		{`write [1,5]; write [1,null] ok [1,"done"]; read [1,null]`, "", Linearizable, 0, 0},
		// Flags and lists.
		{list + `; read ["l",null] ok ["l",[]]`, "-nil-unknown", Violated, 0, 0},
		{list + `; read ["l",null]`, "-nil-unknown", Linearizable, 0, 0},
		{`read ["l",null] ok ["l",[]]; ` + list, "[]", Linearizable, 0, 0},
		{`read ["r",null] ok ["r",0]; ` + list, "0", Linearizable, 0, 0},
		{`append ["l",1]; read ["l",null] ok ["l",[0,1]]`, "[0]", Linearizable, 0, 0},
		{list, "[0]", Violated, 0, 0},
	} {
		h, err := Read([]byte(jepsenLines(c.calls)))
		if (err != nil) != (c.want == Invalid) {
			t.Errorf("%s: got the error %v, want %s", c.calls, err, c.want)
		}
		if err != nil {
			golden.Error(t, c.calls, err)
			continue
		}
		if c.flag == "-nil-unknown" {
			h.IgnoreNil()
		} else if c.flag != "" {
			h.SetInitialValue(c.flag)
		}
		v := h.Verdict()
		if v.Status != c.want || v.Unchecked != c.unchecked || v.LeftOut != c.leftOut {
			t.Errorf("%s, with %q: got %s, want %s with %d unchecked and %d left out", c.calls, c.flag, v.JSON(),
				c.want, c.unchecked, c.leftOut)
		}
		if err := v.WriteHTML(io.Discard); err != nil {
			t.Error(err)
		}
		if c.leftOut > 0 {
			golden.Printf(t, "%s\n\t%s", c.calls, h.Unchecked())
		}
	}
}

func TestVerdictNamesIgnoredProcesses(t *testing.T) {
	const (
		faults = `"process":"chaos" kill "n1"; "process":"nemesis-1" add 1; "process":"chaos" pause "n2"; ` +
			`"process":"chaos" kill "n3"; `
		counter = `"process":"monkey" bump 1; write 1; `
	)
	always := []jsonIgnored{{"nemesis-1", []string{"add"}}, {"chaos", []string{"kill", "pause"}}}
	for calls, want := range map[string][]jsonIgnored{
		`write 1`:                           nil,
		faults + `write 1; read null ok 2`:  always,
		faults + counter + `read null ok 1`: append(always, jsonIgnored{"monkey", []string{"bump"}}),
		faults + counter + `read null ok 2`: always, // the bump may explain the read
	} {
		if v := verdictFor(t, []byte(jepsenLines(calls))); !reflect.DeepEqual(v.Ignored, want) {
			t.Errorf("%s: got %s, want the ignored processes %v", calls, v.JSON(), want)
		}
	}
}

// TestRenameHint checks that the hint appears if a named process may be why a history is not
// decided, and that following the hint decides it.
func TestRenameHint(t *testing.T) {
	for file, wantHint := range map[string]bool{
		jepsenLines(`"process":"chaos" remove "n1"; write 1; read null ok 1`):               true,
		jepsenLines(`write 1; "process":"chaos" transfer "n2"; read null ok 1`):             true,
		jepsenLines(`write [1,7]; "process":"chaos" drain "n2"`):                            true,
		jepsenLines(`write 1`) + `{"process":"chaos","type":"ok","f":"add","value":"n4"}`:   true,
		jepsenLines(`write 1`) + `{"process":"chaos","type":"info","f":"add","value":"n4"}`: false,
		jepsenLines(`write 1; transfer "n2"; read null ok 1`):                               false,
	} {
		var out strings.Builder
		if h, err := Read([]byte(file)); err != nil {
			out.WriteString(err.Error())
		} else if err := h.Verdict().Write(&out, "f", 0); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(out.String(), "nemesis"); got != wantHint {
			t.Errorf("%s\nhas the hint: %t, want %t\n%s", file, got, wantHint, &out)
		}
		renamed := verdictFor(t, []byte(strings.ReplaceAll(file, "chaos", "nemesis")))
		if wantHint && renamed.Status != Linearizable {
			t.Errorf("%s\nafter renaming: got %s, want a pass", file, renamed.JSON())
		}
	}
}

func TestAStringMaySpanLines(t *testing.T) {
	const write = "{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n"
	for rest, isValid := range map[string]bool{"{:process 12 :exit 1}": true, `{:err \"a\"}`: true, write: false} {
		_, err := Read([]byte("{:process :nemesis :type :info :f :kill :value \"failed:\n" + rest + "\"}\n" + write))
		if (err == nil) != isValid {
			t.Errorf("a string with the line %q: got the error %v", rest, err)
		}
	}
}

// TestWorkloads checks that the history of a workload is read like any other.
func TestWorkloads(t *testing.T) {
	lost := jepsenLines(`append ["l",1]; get ["l",null] ok ["l",[]]; length ["l",null]; get null`)
	h, err := ReadWorkload(lost)
	if err != nil {
		t.Fatal(err)
	}
	if first, _ := h.FirstFailure(); first == nil || h.Total() != (Count{Sent: 4, Succeeded: 4, Unchecked: 2}) {
		t.Errorf("got the failure %v and the counts %v, want a lost write and 2 unchecked requests", first, h.Counts)
	}
	if _, err := ReadWorkload(strings.Replace(lost, "\n", "\n}\n", 1)); err == nil {
		t.Error("a line with only a brace is accepted")
	}
}

// A testCall is a call of a random history. Key 1 is a register, and key 2 a list of digits.
type testCall struct {
	f, outcome        string // the outcome is "" if there is no completion
	key               int
	value, old, read  string
	invoked, returned int
}

// apply returns the value of the key after c, and whether c can succeed with its result.
func (c *testCall) apply(value string) (after string, ok bool) {
	switch c.f {
	case "read":
		return value, c.outcome != "ok" || value == c.read
	case "append":
		return value + c.value, true
	}
	return c.value, c.f == "write" || value == c.old
}

// randomCalls returns overlapping calls, of which "other" has no model. Unless isWrong, they are
// the history of a correct store, in which that function changes its key at any later times.
func randomCalls(r *rand.Rand, isWrong bool) []testCall {
	calls := []testCall{
		{f: "write", outcome: "ok", key: 1, value: "7", invoked: -400, returned: -399},
		{f: "append", outcome: "ok", key: 2, value: "0", invoked: -398, returned: -397},
	}
	values := [3]string{1: "7", 2: "0"}
	isLoose := [3]bool{}
	for i := range 1 + r.IntN(7) {
		c := testCall{key: 1 + r.IntN(2), invoked: 100*i - 20*r.IntN(12) - 10 + i, returned: 100*i + 20*r.IntN(12) + i}
		c.f = []string{"write", "cas", "read", "read", "other"}[r.IntN(5)]
		if c.key == 2 && (c.f == "write" || c.f == "cas") {
			c.f = "append"
		}
		c.outcome = []string{"ok", "ok", "ok", "ok", "fail", "info", ""}[r.IntN(7)]
		c.value, c.old = fmt.Sprint(3+i), fmt.Sprint(3+r.IntN(5))
		if isLoose[c.key] && r.IntN(2) == 0 {
			values[c.key] = fmt.Sprint(1 + r.IntN(9))
		}
		c.read = values[c.key]
		if isWrong && r.IntN(2) == 0 {
			c.read = []string{"", "7", "0", c.read + c.old, c.old}[r.IntN(5)]
		}
		after, ok := c.apply(values[c.key])
		switch {
		case c.outcome == "fail", c.f == "read":
		case c.f == "other":
			isLoose[c.key] = true
		case !ok && !isWrong:
			c.outcome = "fail"
		case c.outcome == "ok" || r.IntN(2) == 0:
			values[c.key] = after
		}
		calls = append(calls, c)
	}
	return calls
}

// isPossible reports whether some order of the calls for a key explains their results, by trying
// all orders. After a call without a model, every result is possible.
func isPossible(calls []testCall, key int, value string) bool {
	isRequired := func(c testCall) bool { return c.key == key && c.outcome == "ok" && c.f != "other" }
	for i, c := range calls {
		precedes := func(d testCall) bool { return isRequired(d) && d.returned < c.invoked }
		if c.key != key || c.outcome == "fail" || slices.ContainsFunc(calls, precedes) {
			continue
		}
		after, ok := c.apply(value)
		if c.f == "other" || (ok && isPossible(slices.Delete(slices.Clone(calls), i, i+1), key, after)) {
			return true
		}
	}
	return !slices.ContainsFunc(calls, isRequired)
}

// A style is one of the ways to write a Jepsen history.
type style struct{ isEDN, isArray, hasKeyField, hasNames, hasSynonyms bool }

func randomStyle(r *rand.Rand) style {
	flip := func() bool { return r.IntN(2) == 0 }
	return style{flip(), flip(), flip(), flip(), flip()}
}

func (s style) file(calls []testCall) string {
	events := map[int]string{}
	for i, c := range calls {
		events[c.invoked] = s.line(i, &c, "invoke")
		if c.outcome != "" {
			events[c.returned] = s.line(i, &c, c.outcome)
		}
	}
	var lines []string
	for _, at := range slices.Sorted(maps.Keys(events)) {
		lines = append(lines, events[at])
	}
	file := strings.Join(lines, "\n") + "\n"
	if s.isArray {
		file = "[" + strings.Join(lines, ",\n") + "]\n"
	}
	if s.isEDN {
		file = strings.NewReplacer(`{"`, "{:", `, "`, ", :", `":`, " ", "null", "nil").Replace(file)
	}
	return file
}

func (s style) line(process int, c *testCall, event string) string {
	name := fmt.Sprint(process)
	f := c.f
	value := c.value
	if s.hasNames {
		name = `"p` + name + `"`
	}
	if synonym := map[string]string{"read": "get", "write": "put"}[f]; s.hasSynonyms && synonym != "" {
		f = synonym
	}
	switch {
	case c.f == "cas":
		value = "[" + c.old + "," + c.value + "]"
	case c.f != "read":
	case event == "ok" && c.key == 2:
		value = "[" + strings.Join(strings.Split(c.read, ""), ",") + "]"
	case event == "ok" && c.read != "":
		value = `"` + c.read + `"`
	default:
		value = "null"
	}
	operands := fmt.Sprintf(`"value":[%d,%s]`, c.key, value)
	if s.hasKeyField {
		operands = fmt.Sprintf(`"key":%d, "value":%s`, c.key, value)
	}
	return fmt.Sprintf(`{"process":%s, "type":%q, "f":%q, %s}`, name, event, f, operands)
}

// TestUnmodeledAgainstBruteForce checks that a history is a violation exactly if no behavior of the
// operations without a model explains it, and passes only if it needs none of them.
func TestUnmodeledAgainstBruteForce(t *testing.T) {
	seen := map[Status]int{}
	for seed := range deeptest.Of[uint64](1000, 30_000) {
		r := rand.New(rand.NewPCG(seed, 0))
		isWrong := seed%2 == 0
		calls := randomCalls(r, isWrong)
		file := randomStyle(r).file(calls)
		v := verdictFor(t, []byte(file))
		seen[v.Status]++
		isExplained := func() bool { return isPossible(calls, 1, "") && isPossible(calls, 2, "") }
		if isViolated := v.Status == Violated; isViolated == isExplained() || (isViolated && !isWrong) {
			t.Fatalf("seed %d: %s\n%s", seed, v.JSON(), file)
		}
		calls = slices.DeleteFunc(calls, func(c testCall) bool { return c.f == "other" })
		if (v.Status == Linearizable && !isExplained()) || v.Requests.Total+v.LeftOut != len(calls) {
			t.Fatalf("seed %d: requests are ignored: %s\n%s", seed, v.JSON(), file)
		}
	}
	if min(seen[Linearizable], seen[Violated], seen[Undecided]) < 100 {
		t.Errorf("too few histories have some status: %v", seen)
	}
}

// damage makes a random edit to a file.
func damage(r *rand.Rand, file string) string {
	at := r.IntN(len(file) + 1)
	if r.IntN(2) == 0 {
		at = strings.LastIndexByte(file[:at], '\n') + 1
	}
	before := file[:at]
	after := file[at:]
	_, nextLines, _ := strings.Cut(after, "\n")
	junk := []string{"}", "]", ")", "{", "[", ",", `"`, "\n", "\r", "\x00", "\ufeff", "x", "null", "[]", "{}"}
	return []string{
		before, before + nextLines, before + after[min(1, len(after)):], file + after, file + file,
		before + junk[r.IntN(len(junk))] + after, before + junk[r.IntN(3)] + "\n" + after,
	}[r.IntN(7)]
}

// TestEveryRequestIsCheckedOrCounted checks that a file is either rejected, or has as many requests
// in its verdict as a search of its text finds.
func TestEveryRequestIsCheckedOrCounted(t *testing.T) {
	accepted, rejected := 0, 0
	for seed := range deeptest.Of[uint64](3000, 100_000) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := randomStyle(r)
		file := s.file(randomCalls(r, true))
		marker := `"invoke"`
		if seed%5 == 0 {
			const request = `{"action":"write","value":1,"invoked_ns":1,"returned_ns":2}`
			file = strings.Repeat(request+"\n", 3)
			marker = `"action"`
			if s.isArray {
				file = "[" + request + ",\n" + request + "]\n"
			}
		}
		for range r.IntN(3) {
			file = damage(r, file)
		}
		want := strings.Count(file, marker)
		for _, read := range []func(string) (*History, error){
			func(file string) (*History, error) { return Read([]byte(file)) }, ReadWorkload,
		} {
			h, err := read(file)
			if err != nil {
				rejected++
				continue
			}
			accepted++
			v := h.Verdict()
			if v.Requests.Total+v.Unchecked != want || (v.Unchecked > 0) != (h.Unchecked() != "") ||
				(v.LeftOut > 0 && v.Status == Linearizable) {
				t.Fatalf("seed %d: want %d requests, got %s\n%s", seed, want, v.JSON(), file)
			}
		}
	}
	if min(accepted, rejected) < 1000 {
		t.Errorf("%d files are accepted and %d rejected, want more of both", accepted, rejected)
	}
}
