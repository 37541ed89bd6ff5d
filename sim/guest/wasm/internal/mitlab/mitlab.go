//go:build wasip1

// Package mitlab runs a solution of the Raft lab of MIT 6.5840 (formerly 6.824) as a black box. It
// takes the place of the lab's tester and uses only the API that the tester uses.
//
// The labprep command copies the solution and inserts calls to this package. The copy cannot import
// an internal package, so the build moves this directory one level up.
//
//	mitlab.go     starting a server, and reporting its role
//	calls.go      calling the solution's functions
//	rpc.go        ClientEnd.Call and the dispatch of requests
//	describe.go   the fields of requests and replies, for reports
//	callers.go    source positions, for reports
//	persister.go  saving the contents of the solution's Persister
//	service.go    calling Start and Snapshot, and reading applyCh
//	history.go    the applied entries, which the tester keeps across a restart
//	votes.go      detecting a second vote in one term
//	hooks.go      busy loops and package-level PRNGs
//	system.go     log files, listeners, and signals
package mitlab

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"time"

	"raftkv/sim/guest/wasm/blackbox"
	"raftkv/sim/guest/wasm/internal/threads"
)

// A Lab describes a solution and the tests of its year.
type Lab struct {
	Make          any // the solution's func Make
	MakePersister any // the solution's func MakePersister
	Raft          any // a nil pointer to the type that has the RPC handlers, or nil

	// Arguments lists, by the name of a function, what the solution's own tester passes to it. Each
	// element is a constant, a [Field], or nil if it is neither.
	Arguments map[string][]any

	Snapshots   bool // the tests call Snapshot (since 2021)
	CondInstall bool // the tests call CondInstallSnapshot (2021 and 2022)
	// Strict reports that the snapshot tests restore the persister's snapshot at each start and
	// reject repeated entries (since 2022).
	Strict bool
}

// A server is one incarnation of a solution.
type server struct {
	me     int           // index in peers
	raft   reflect.Value // the result of Make
	made   chan struct{} // closed when Make has returned
	random *rand.Rand    // separate from the PRNG that the solution uses
	healed bool          // the faults have ended, so the server adds no extra delays

	getState, start function

	isLeader bool          // the last result of GetState
	poll     chan struct{} // requests a call of GetState

	network network
	disk    disk
	service service
	votes   ballot
}

var (
	lab  Lab
	self *server // nil during initialization
)

// Run registers the solution. It must be called from an init function.
func Run(l Lab) {
	lab = l
	if l.Raft != nil {
		prepareMessages(reflect.TypeOf(l.Raft))
	}
	prepareService(parameterOfMake(func(t reflect.Type) bool {
		return t.Kind() == reflect.Chan && indirect(t.Elem()).Kind() == reflect.Struct &&
			indirect(t.Elem()).NumField() > 0
	}).Elem())
	blackbox.DescribeMessages(describeMessage)
	blackbox.Run(start)
}

func start(config *blackbox.Config) blackbox.Server {
	s := &server{
		me: config.ID - 1, made: make(chan struct{}), poll: make(chan struct{}, 1),
		random: rand.New(rand.NewPCG(uint64(hostRandom()), uint64(hostRandom()))),
	}
	self = s
	// Servers that start or restart at the same instant could choose the same timeouts forever.
	// They would seed their PRNGs with the same time, which does not happen in the lab. The delay
	// breaks that symmetry.
	time.Sleep(s.between(time.Microsecond, 30*time.Millisecond))
	if value, ok := blackbox.Setting("calm_after"); ok { // for a scenario that has no probes
		at, err := time.ParseDuration(value)
		if err != nil {
			fail("api", "guest.settings.calm_after: %v", err)
		}
		time.AfterFunc(at-time.Duration(hostNow()), func() {
			s.healed = true
			threads.MayStall = false
		})
	}
	peers := s.network.connect(parameterOfMake(func(t reflect.Type) bool {
		return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Pointer
	}), config.Servers)
	persister := s.disk.load()
	s.votes.load()
	s.service.restart(config.SnapshotEvery, s.disk.snapshot)
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, applyMsg.typ), 0)
	go s.service.read(applyCh)
	s.raft = function{"Make", reflect.ValueOf(lab.Make)}.call(peers.Interface(), s.me,
		persister.Interface(), applyCh.Interface()).object()
	s.getState = methodOf(s.raft, "GetState")
	s.start = methodOf(s.raft, "Start")
	close(s.made)
	go s.reportRoles()
	s.pollRole()
	return s
}

// pollRole requests a call of GetState. That method may wait for a lock that the current goroutine
// holds, so another goroutine calls it.
func (s *server) pollRole() {
	select {
	case s.poll <- struct{}{}:
	default:
	}
}

func (s *server) reportRoles() {
	lastTerm := 0
	for range s.poll {
		state := s.getState.call()
		term := state.integer()
		isLeader := state.boolean()
		if (term == lastTerm && isLeader == s.isLeader) || term < 0 {
			continue
		}
		lastTerm = term
		s.isLeader = isLeader
		role := blackbox.Follower
		if isLeader && term > 0 {
			role = blackbox.Leader
		}
		blackbox.ReportRole(role, uint64(term))
	}
}

// between returns a random duration in [low, high).
func (s *server) between(low, high time.Duration) time.Duration {
	return low + time.Duration(s.random.Int64N(int64(high-low)))
}

// enabled reports whether the scenario sets a key of guest.settings to true.
func enabled(name string) bool {
	value, _ := blackbox.Setting(name)
	return value == "true"
}

// fail ends the run. Package course explains each name to the student.
func fail(name, format string, args ...any) { blackbox.Fail(name, fmt.Sprintf(format, args...)) }

//go:wasmimport sim random
func hostRandom() uint32

//go:wasmimport sim now
func hostNow() int64
