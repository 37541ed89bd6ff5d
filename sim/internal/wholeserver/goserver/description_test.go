package goserver

import (
	"os"
	"slices"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/wholeserver/kernel"
	"raftkv/sim/record"
)

const minimal = `package = "."
put = "PUT localhost:80/{key} {value}"
get = "GET localhost:80/{key}"
`

func parse(t testing.TB, text string) *subject {
	t.Helper()
	d, err := parseDescription("s.toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return &subject{description: d}
}

func TestExpand(t *testing.T) {
	b := bindings{i: 2, j: 1, servers: raft.Servers(3), key: "k1", value: "c1-2"}
	for template, want := range map[string]string{
		"{i} {i-1} {i+8000} {j}":        "2 1 8002 1",
		"[{all:n{j}={j+10}}] {j}":       "[n1=11,n2=12,n3=13] 1",
		`{others:{"id":{j}}}/{all:{i}}`: `{"id":1},{"id":3}/2,2,2`,
		`{"{key}": "{value}"} {}`:       `{"k1": "c1-2"} {}`,
		"{key64} {value64} ${home}":     "azE= YzEtMg== ${home}",
	} {
		if err := checkPlaceholders(template, "key", "value"); err != nil || b.expand(template) != want {
			t.Errorf("%s expands to %s, with error %v; want %s", template, b.expand(template), err, want)
		}
	}
}

// TestRequestIDsAreUnique checks that the processes of a run send different IDs.
func TestRequestIDsAreUnique(t *testing.T) {
	s := parse(t, minimal+`delete = "DELETE x/{key}?id={request_id} {request_id64}"
headers = {Id = "{request_id}"}`)
	shared := new(cluster)
	for _, want := range [][]string{{"?id=1", "Id: 1\n", "MQ=="}, {"?id=2", "Id: 2\n", "Mg=="}} {
		p := process{machine: &machine{subject: s, cluster: shared}, kernel: new(kernel.Process)}
		p.writeRequest("1", 0, "delete", &s.requests[operation.Clear], bindings{key: "k"})
		for _, part := range want {
			if !strings.Contains(string(p.kernel.Requests), part) {
				t.Errorf("the request %q lacks %q", p.kernel.Requests, part)
			}
		}
	}
}

func TestArguments(t *testing.T) {
	s := parse(t, minimal+`args = "run -name 'n {i}' \\\n data"
first_args = "-init"
join_args = "-join {j}"
join_once = true`)
	for _, c := range []struct {
		machine machine
		want    string
	}{
		{machine{names: bindings{i: 1}}, "server|run|-init|-name|n 1|data"},
		{machine{names: bindings{i: 2}}, "server|run|-join|1|-name|n 2|data"},
		{machine{names: bindings{i: 2}, exits: 1}, "server|run|-join|3|-name|n 2|data"},
		{machine{names: bindings{i: 2}, exits: 2}, "server|run|-join|1|-name|n 2|data"},
		{machine{names: bindings{i: 2}, hasSettled: true}, "server|run|-name|n 2|data"},
	} {
		table := s.Machines(3)
		c.machine.subject = s
		c.machine.row = &table[c.machine.names.i-1]
		c.machine.cluster = &cluster{table: table}
		if got := strings.Join(c.machine.arguments(), "|"); got != c.want {
			t.Errorf("the command line is %s, want %s", got, c.want)
		}
	}
}

func TestClassify(t *testing.T) {
	s := parse(t, minimal+"not_found = '^404|^200 null'\nfailed = 'not the leader'")
	for _, c := range []struct {
		action       record.Action
		status, text string
		want         record.Outcome
		value        string
	}{
		{record.Write, "204", "", record.OK, ""},
		{record.Write, "200", "not the leader", record.Unknown, ""},
		{record.Write, "503", "", record.Unknown, ""},
		{record.Write, "error", "timeout", record.Unknown, ""},
		{record.Write, "unsent", "refused", record.Rejected, ""},
		{record.Clear, "404", "", record.Unknown, ""},
		{record.Get, "200", `{"id":"ab-c12-3456-cd","v":"c1-2xxx"}`, record.OK, "c1-2xxx"},
		{record.Get, "200", "The value is c1-2.", record.OK, "c1-2"},
		{record.Get, "200", `{"v":"YzEtMg=="}`, record.OK, "c1-2"},
		{record.Get, "500", "c1-2", record.Rejected, ""},
		{record.Get, "200", "null", record.KeyMissing, ""},
		{record.Get, "200", "something else", 0, ""},
		{record.Get, "404", "not the leader", record.Rejected, ""},
		{record.Get, "ok", "", record.KeyMissing, ""},
		{record.Get, "ok", "garbage", record.OK, "garbage"},
		{record.Get, "error", "404", record.Rejected, ""},
	} {
		got, value := s.classify(c.action, response{status: c.status, text: c.text})
		if got != c.want || value != c.value {
			t.Errorf("%v with the response %s %s: %v %q, want %v %q", c.action, c.status, c.text, got, value,
				c.want, c.value)
		}
	}
}

func FuzzValues(f *testing.F) {
	for _, seed := range []string{"", "c1-2..", "c1-2x", "c00-0", `a "b"`} {
		f.Add(seed, "c00-1")
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		var v values
		for i, wire := range []string{v.encode(a), v.encode(b)} {
			if want := []string{a, b}[i]; received(v, `{"v":"`+wire+`"}`) != want {
				t.Errorf("%q is sent as %q, which does not decode to it", want, wire)
			}
		}
	})
}

var invalid = map[string]string{ // the location of the error in each file
	`put = "PUT x/{key} {value}"` + "\nget = 'GET x/{key}'": "1:1",
	`package = "."`:                                      "1:1",
	minimal + `arg = "-x"`:                               "4:1",
	minimal + `args = "-id {id}"`:                        "4:8",
	minimal + `args = "{all:n{j}"`:                       "4:8",
	minimal + `args = "'open"`:                           "4:8",
	minimal + `args = "{key}"`:                           "4:8",
	minimal + `args = "{request_id}"`:                    "4:8",
	minimal + `env = {A = "{request_id}"}`:               "4:12",
	minimal + `args = ["-x"]`:                            "4:8",
	minimal + `delete = "DELETE /k"`:                     "4:10",
	minimal + `delete = "DELETE x/k"`:                    "4:10",
	minimal + `join = "GET https://x"`:                   "4:8",
	minimal + `not_found = "("`:                          "4:13",
	"package = '.'\nget = 'GET x/{key}'\nclient = 'c'":   "2:1",
	minimal + `files = {a.json = "x"}`:                   "4:10",
	minimal + `election_timeout = "0s"`:                  "4:20",
	minimal + `join = "GRPC x:1/Join"`:                   "4:8",
	minimal + `join = "RESP JOIN {i}"`:                   "4:8",
	minimal + `join = "TCP x:1 JOIN"`:                    "4:8",
	minimal + `join = "LINE x:1 JOIN"`:                   "1:1",
	minimal + `delete = "LINE :1 {key}"`:                 "1:1",
	minimal + `upgrade_args = "-x"`:                      "4:1",
	minimal + `disk_faults = "rot"`:                      "4:15",
	minimal + `disk_faults = ["crash"]`:                  "4:16",
	minimal + `workload_args = "-x"`:                     "4:1",
	"package = '.'\nworkload = 'w'\nstale_reads = true":  "3:1",
	"package = '.'\nworkload = 'w'\nget = 'GET x/{key}'": "1:1",
	minimal + `upgrade = ""`:                             "4:11",
	minimal + `choices = {n = [1]}`:                      "4:12",
	minimal + `choices = {n = []}`:                       "4:16",
	minimal + `choices = {n = [[1]]}`:                    "4:17",
	minimal + `choices = {key = [1]}`:                    "4:12",
	minimal + `limits = {value_size = "5MB"}`:            "4:24",
	minimal + "servers = 3\nlimits = {servers = 5}":      "5:11",
	minimal + `value = "^200"`:                           "4:9",
	minimal + `forbidden_output = "a|"`:                  "4:20",
	minimal + `date = "May"`:                             "4:8",
	minimal + `servers = 0`:                              "4:11",
}

func TestInvalidDescriptions(t *testing.T) {
	for text, want := range invalid {
		_, err := parseDescription("s.toml", []byte(text))
		if err == nil || !strings.HasPrefix(err.Error(), "s.toml:"+want+":") {
			t.Errorf("%s\nerror %v, want one at %s", text, err, want)
		}
	}
}

func TestErrorsNameTheRemedy(t *testing.T) {
	const move = "move the key before the first table"
	for text, want := range map[string]string{
		"args = '{a}'\n[choices]\na = [1]\nknown_failures = ['lost write']": move,
		"args = '{a}'\n[choices]\na = [1]\nstale_reads = true":              move,
		"[env]\nA = 'a'\nstale_reads = true":                                move,
		"[actions]\nstale_reads = true":                                     move,
		"cas = 'PUT x/{key} {value}'":                                       "lacks {expected}",
		"cas = 'PUT x/{key}?if={expected64} {value}'":                       "mismatch",
		"append = 'PUT x/{key} {expected}{value}'":                          "unknown placeholder {expected}",
		"append = 'Append'":                                                 "the key client",
		"get_list = 'GET x/{key}'":                                          "without the key append",
		"append = 'LINE x:1 push {key} {value}'":                            "written",
		"state = 'GET localhost:8001/status'":                               "lacks {i}",
		"state_pattern = 'a'":                                               "without the key state",
		"preload = {size = 100}":                                            "keys",
		"preload = {keys = 10_000, size = '1MB'}":                           "lower keys or size",
		"workload = '.'\nworkload_history = '/tmp/file'":                    "name of an environment variable",
		"args = '{a}'\nchoices.a = {per_node = [1]}":                        "per_server",
		"limits.value_size = '1MiB'":                                        "KB, or MB",
	} {
		_, err := parseDescription("s.toml", []byte(minimal+text))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\nerror %v, want %q", text, err, want)
		}
	}
}

func FuzzDescription(f *testing.F) {
	f.Add(minimal + "args = '{others:{j-1}} {i}'\nenv = {A = '{i}'}")
	for text := range invalid {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := parseDescription("s.toml", []byte(text))
		if err != nil {
			return
		}
		m := machine{subject: &subject{description: d}, names: bindings{i: 1, servers: raft.Servers(1)}}
		m.cluster = &cluster{table: d.Machines(1)}
		m.row = d.Machines(1).Row(1)
		if len(m.arguments()) == 0 || len(m.environment()) == 0 {
			t.Error("the process has no name or no environment")
		}
	})
}

func TestLayoutDoesNotChangeTheDigest(t *testing.T) {
	digest := func(text string) string { return parse(t, text).digest() }
	same := "\ufeff# a comment\r\n" + strings.ReplaceAll(minimal, "\n", "\r\n") + "args = '''-a\r\n  -b'''"
	if want := digest(minimal + `args = "-a -b"`); digest(same) != want || digest(minimal) == want {
		t.Errorf("the digest %s depends on the layout, or not on the arguments", want)
	}
}

// TestManual parses the descriptions in the manual. A block without a package extends the
// previous one.
func TestManual(t *testing.T) {
	for _, name := range []string{"testing/servers.md", "reference/servers.md"} {
		page, err := os.ReadFile("../../../docs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		text := ""
		for _, block := range strings.Split(string(page), "```toml\n")[1:] {
			block, _, _ = strings.Cut(block, "```")
			switch {
			case strings.HasPrefix(block, "protocol"):
				continue // a scenario
			case strings.HasPrefix(block, "package"):
				text = block
			case block[0] == '[':
				text += block
			default: // keys precede all tables
				text = block + text
			}
			parse(t, text)
		}
	}
}

func TestEveryKeyIsDocumented(t *testing.T) {
	for _, k := range slices.Concat(keys, limitKeys, membershipKeys) {
		if k.About == "" {
			t.Errorf("%s has no documentation", k.Name)
		}
	}
}

func TestClientsWaitForJoins(t *testing.T) {
	for keys, want := range map[string]int64{"": 0, `join = "GET x/{i}"`: 3e9, `join_args = "-j"`: 6e9} {
		s := parse(t, minimal+keys)
		s.noteRequests()
		if got := int64(s.Startup(3)); got != want {
			t.Errorf("with %q, the startup takes %dns, want %d", keys, got, want)
		}
	}
}

func TestExactValues(t *testing.T) {
	s := parse(t, minimal+"value = '^200 (.*)$'\nnot_found = '^200'")
	for text, want := range map[string]record.Outcome{
		"c1-2": record.OK, "c1-2\r\n": record.OK, "YzEtMg==": record.OK, "c1-2 c1-3": 0, "\x00c1-2": 0,
		"": record.KeyMissing,
	} {
		if got, _ := s.classify(record.Get, response{status: "200", text: text}); got != want {
			t.Errorf("%q has the outcome %v, want %v", text, got, want)
		}
	}
}

func TestChoicesLeaveVariablesAlone(t *testing.T) {
	s := parse(t, minimal+"files = {'{mode}.conf' = '${mode}'}\nchoices.mode = ['n{i}']")
	if got := (bindings{i: 2, choices: s.chosen(nil, 1)}).expand("{mode} ${mode}"); got != "n2 ${mode}" {
		t.Errorf("the template expands to %q", got)
	}
}
