package wasm

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"testing"
)

// The numbers in these tests are those of typenames.witx in the WASI preview 1 specification.
const (
	success, badf, inval, nosys = 0, 8, 28, 52
	monotonic                   = 1
)

// startedAt1000 returns an instance whose monotonic clock reads 1000.
func startedAt1000(t *testing.T) *instance {
	p, err := load(module{}.code())
	if err != nil {
		t.Fatal(err)
	}
	i := start(p).instance
	i.now = 1000
	return i
}

func callWASI(i *instance, name string, arguments ...uint64) (errno uint64) {
	functionNamed("wasi_snapshot_preview1", name)(i, arguments)
	return arguments[0]
}

func TestWASIErrors(t *testing.T) {
	i := startedAt1000(t)
	for _, c := range []struct {
		name      string
		arguments []uint64
		want      uint64
	}{
		{"clock_res_get", []uint64{3, 0}, success},
		{"clock_res_get", []uint64{4, 0}, inval},
		{"clock_time_get", []uint64{monotonic, 0, 0}, success},
		{"clock_time_get", []uint64{99, 0, 0}, inval},
		{"fd_write", []uint64{2, 0, 0, 0}, success},
		{"fd_write", []uint64{0, 0, 0, 0}, badf},
		{"fd_write", []uint64{99, 0, 0, 0}, badf},
		{"fd_read", []uint64{0, 0, 0, 0}, success},
		{"fd_read", []uint64{1, 0, 0, 0}, badf},
		{"fd_read", []uint64{eventsFile, 0, 0, 0}, badf}, // the module has no threads
		{"fd_close", []uint64{1}, success},
		{"fd_close", []uint64{99}, badf},
		{"fd_fdstat_get", []uint64{0, 0}, success},
		{"fd_fdstat_get", []uint64{99, 0}, badf},
		{"fd_fdstat_set_flags", []uint64{99, 0}, badf},
		{"fd_prestat_get", []uint64{3, 0}, badf},
		{"fd_seek", []uint64{1, 0, 0, 0}, nosys},
		{"fd_seek", []uint64{99, 0, 0, 0}, badf},
		{"sock_accept", []uint64{99, 0, 0}, badf},
		{"poll_oneoff", []uint64{0, 0, 0, 0}, inval},
	} {
		if got := callWASI(i, c.name, slices.Clone(c.arguments)...); got != c.want {
			t.Errorf("%s%v = %d, want %d", c.name, c.arguments, got, c.want)
		}
	}
}

func TestPoll(t *testing.T) {
	type request struct {
		kind     byte
		target   uint32
		timeout  uint64
		absolute byte
	}
	type event struct{ userdata, errno, kind byte } // userdata is the index of the subscription
	idle := request{kind: 1, target: eventsFile}
	for _, c := range []struct {
		name     string
		requests []request
		errno    uint64
		events   []event
		wake     int64
	}{
		{"no delay", []request{{0, monotonic, 0, 0}}, success, []event{{0, 0, 0}}, 0},
		{"due clocks", []request{{0, monotonic, 1001, 1}, {0, monotonic, 1000, 1}, {0, 0, 5000, 1}, idle},
			success, []event{{1, 0, 0}, {2, 0, 0}}, 0},
		{"unknown clock", []request{{0, 4, 0, 0}}, inval, nil, 0},
		{"unknown type", []request{{3, 0, 0, 0}}, inval, nil, 0},
		{"descriptors", []request{{0, monotonic, 5, 0}, {1, 0, 0, 0}, {2, 1, 0, 0}, {1, 99, 0, 0}, {2, 0, 0, 0}},
			success, []event{{1, 0, 1}, {2, 0, 2}, {3, badf, 1}, {4, badf, 2}}, 0},
		{"idle", []request{{0, monotonic, 70, 0}, {0, monotonic, 1050, 1}, idle}, success, []event{{2, 0, 1}}, 1050},
		{"idle forever", []request{{0, monotonic, math.MaxUint64, 0}, idle}, success, []event{{1, 0, 1}}, 0},
		{"sleep", []request{{0, monotonic, 9, 0}, {0, monotonic, 5, 0}}, success, []event{{1, 0, 0}}, 0},
	} {
		i := startedAt1000(t)
		i.program.threads = true
		const in, out, count = 0, 1024, 2048
		for n, r := range c.requests {
			s := i.slice(in+uint64(n)*48, 48)
			s[0], s[8], s[40] = byte(n), r.kind, r.absolute
			binary.LittleEndian.PutUint32(s[16:], r.target)
			binary.LittleEndian.PutUint64(s[24:], r.timeout)
		}
		errno := callWASI(i, "poll_oneoff", in, out, uint64(len(c.requests)), count)
		var events []event
		for n := range uint64(i.bytes()[count]) {
			e := i.slice(out+n*32, 32)
			events = append(events, event{e[0], e[8], e[10]})
		}
		if errno != c.errno || !slices.Equal(events, c.events) || i.wake != c.wake {
			t.Errorf("%s: got errno %d, events %v, wakeup %d; want %d, %v, %d", c.name, errno, events, i.wake,
				c.errno, c.events, c.wake)
		}
	}
}

// TestWASITypes checks that load rejects a WASI function that is imported with the wrong type.
func TestWASITypes(t *testing.T) {
	code := strings.Replace(string(module{imports: []string{"fd_close"}}.code()), "fd_close", "fd_write", 1)
	if _, err := load([]byte(code)); err == nil || !strings.Contains(err.Error(), "fd_write") {
		t.Errorf("got %v, want an error that names fd_write", err)
	}
}
