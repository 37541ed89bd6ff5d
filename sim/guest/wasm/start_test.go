package wasm_test

import (
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/guest"
	"raftkv/sim/guest/wasm/testdata/start/fields"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// The doc comment of server.Run names the fields that a typed module does not get, and the options
// that it gets.
var (
	omittedFields = []string{"Now", "Ahead", "Stalls", "Again", "Commit"}
	passedOptions = []string{"PreVote", "CheckQuorum", "TrailingEntries", "SnapshotChunk"}
)

// withoutOmitted returns the result of [fields.Lines] without the fields that server.Run omits.
func withoutOmitted(lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		path, _, _ := strings.Cut(line, "=")
		option, isOption := strings.CutPrefix(path, "Options.")
		return slices.Contains(omittedFields, path) || (isOption && !slices.Contains(passedOptions, option))
	})
}

func TestTypedStart_DocNamesTheOmittedFields(t *testing.T) {
	_, doc, _ := strings.Cut(contents(t, "server/server.go"), "which are zero:")
	doc, _, _ = strings.Cut(doc, "func Run(")
	got := regexp.MustCompile(`\b[A-Z]\w+`).FindAllString(doc, -1)
	if want := slices.Concat(omittedFields, []string{"Options"}, passedOptions); !slices.Equal(got, want) {
		t.Errorf("the comment of server.Run names %v, want %v", got, want)
	}
}

const restartScenario = `
num_nodes = 1
num_clients = 0
duration = "1s"
settle = "off"
network.retransmit = "200ms"
guest.settings = {batch = 64, empty = "", mode = "a=b c"}
guest.env = {A = "b=c", EMPTY = ""}
fault = [{at = "300ms", do = "crash", node = "n1", for = "100ms"}]

[raft]
reads = "log"
heartbeat = "100ms"
election_timeout = "1s..2s"
pre_vote = true
check_quorum = true
snapshot_every = 50
trailing_entries = 7
snapshot_chunk = 512
`

// startGoGuest is the start function of the protocol "go-guest".
var startGoGuest func(*guest.Start, *raft.Output) guest.Guest

func init() {
	guest.Register(guest.Protocol{
		Name: "go-guest", Threads: true,
		Follows: []string{"pre_vote", "check_quorum", "snapshot_every", "trailing_entries", "snapshot_chunk"},
		Start:   func(s *guest.Start, out *raft.Output) guest.Guest { return startGoGuest(s, out) },
	})
}

func TestTypedStart(t *testing.T) {
	deeptest.Only(t, "it compiles a Go module")
	t.Setenv("GOOS", "wasip1")
	t.Setenv("GOARCH", "wasm")
	t.Setenv("GOFLAGS", gobuild.Flags)
	module := buildModule(t, "testdata/start", []string{"go"}, "go", "build", "-buildmode=c-shared", "-o")
	protocol, err := guest.File(module)
	if err != nil {
		t.Fatal(err)
	}

	t.Run("first start and restart", func(t *testing.T) {
		var toGuest, toModule []string
		startGoGuest = func(s *guest.Start, out *raft.Output) guest.Guest {
			toGuest = append(toGuest, fields.Lines(s)...)
			return protocol.Start(s, out) // so that both write the same to the disk
		}
		new(lab.Lab).Run(parse(t, "go-guest", restartScenario), 1, func(*record.Record) {})
		new(lab.Lab).Run(parse(t, module, restartScenario), 1, func(r *record.Record) {
			if r.Kind == record.Printed {
				toModule = append(toModule, r.Text)
			}
		})
		for _, line := range []string{"Heartbeats=10", "Again=true", "Disk.HardState.CurrentTerm=0x1"} {
			if !slices.Contains(toGuest, line) {
				t.Errorf("the guest did not get %s: %q", line, toGuest)
			}
		}
		wantLines(t, toModule, withoutOmitted(toGuest))
	})

	// No scenario sets all fields, so this test does. It covers a new field without a change.
	t.Run("every field", func(t *testing.T) {
		s := guest.Start{
			Random: func(int) int { return 0 }, Stalls: noStalls{},
			Settings: []guest.Setting{{Name: "a", Value: "b"}}, Env: []guest.Setting{{Name: "C", Value: "d"}},
			Heartbeat: 100, MinElection: 1000, Heartbeats: 10,
		}
		s.Disk.Base = raft.LogState{Index: 7, Term: 2}
		s.Disk.Snapshot.LogState = raft.LogState{Index: 8, Term: 3}
		s.Disk.Entries = []raft.Entry{{Term: 3, Command: "x"}}
		n := 0
		fields.Each(&s, func(path string, v reflect.Value) {
			n++
			switch {
			case !v.IsZero():
			case strings.Contains(path, ".Lacks."): // a typed module never restarts from such a disk
			case v.CanInt():
				v.SetInt(int64(n))
			case v.CanUint():
				v.SetUint(uint64(n))
			case v.Kind() == reflect.Bool:
				v.SetBool(true)
			case v.Kind() == reflect.String:
				v.SetString(path)
			default:
				t.Fatalf("give %s a value", path)
			}
		})
		program := protocol.Start(&s, new(raft.Output)).(guest.Program)
		defer program.Close()
		wantLines(t, strings.Split(strings.TrimSpace(program.Printed()), "\n"), withoutOmitted(fields.Lines(&s)))
	})

	// Imported scenarios set retained_max, so that key causes only a warning.
	t.Run("omitted options are rejected", func(t *testing.T) {
		for key, value := range map[string]string{
			"batch_max": "3", "inflight_max": "3", "inflight_bytes": "3000", "proposals_max": "3",
			"follower_reads": "true", "reads": "lease",
		} {
			set, err := scenario.ParseAssignment("raft."+key+"="+value, "-set")
			if err != nil {
				t.Fatal(err)
			}
			_, err = scenario.Find("default", set, scenario.Assignment{Key: "protocol", Value: strconv.Quote(module)})
			if err == nil || !strings.Contains(err.Error(), key) {
				t.Errorf("raft.%s: got %v, want an error that names the key", key, err)
			}
		}
	})
}

func wantLines(t *testing.T, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("the module got\n%s\n\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

type noStalls struct{}

func (noStalls) Hold(guest.Statement) int64 { return 0 }
func (noStalls) Next() int                  { return 1 << 30 }
