// Package goserver runs an unmodified Go server as a black box. In a program that imports this
// package, the path of a description file can be used as a protocol name. The file names the
// server's main package, gives its command line, and says how a client talks to it;
// sim/docs/testing/servers.md lists the keys.
//
// Package wasmbuild compiles the server together with a client, and package kernel runs it.
//
//	goserver.go     loading a description as a protocol
//	description.go  the keys of the file
//	program.go      compiling the programs that it names
//	request.go      the templates of requests
//	template.go     placeholders
//	process.go      the black box
//	disk.go         faults of a machine's disk
//	workload.go     the verdict of a workload program
//	antithesis.go   the assertions of the Antithesis SDK
//	health.go       forbidden output and open descriptors
//	value.go        keys and values in requests and responses
//	client.go       requests and responses
package goserver

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"raftkv/sim/guest"
	_ "raftkv/sim/guest/wasm" // sets loader.Load
	"raftkv/sim/internal/capability"
	"raftkv/sim/internal/wholeserver/kernel/tcp"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

func init() {
	// Cache protocols by absolute path, so that the process ignores later changes to the files.
	var opened sync.Map
	guest.RegisterDescriptions(func(path string) (guest.Protocol, error) {
		abs, err := filepath.Abs(path)
		if err != nil {
			return guest.Protocol{}, err
		}
		once, ok := opened.Load(abs)
		if !ok {
			once, _ = opened.LoadOrStore(abs, sync.OnceValues(func() (guest.Protocol, error) {
				return open(path, filepath.Dir(abs))
			}))
		}
		p, err := once.(func() (guest.Protocol, error))()
		p.Name = path
		return p, err
	})
}

// A subject is a server under test: its description and its compiled programs.
type subject struct {
	description
	original, upgraded *program // the second is nil if there is only one version
	tester             *program // the workload, or nil
	// clientFuncs lists the functions of the user's Go client. It is nil if there is none.
	clientFuncs []string
}

// open reads the description at path, whose directory is dir, and compiles its server.
func open(path, dir string) (guest.Protocol, error) {
	d, err := readDescription(path)
	if err != nil {
		return guest.Protocol{}, err
	}
	s := &subject{description: d}
	sum, err := s.build(dir)
	if err != nil {
		// Hide the type, so that a missing file of the server does not look like a missing
		// description.
		return guest.Protocol{}, fmt.Errorf("%v", err)
	}
	described := s.describe()
	p := guest.Protocol{
		Boot: func(start *guest.Start, host guest.Host) guest.BlackBox {
			return s.boot(start, host.(server.MachineHost))
		},
		Whole: &described.WholeServer, Threads: true, Losses: true,
		NewDescriber: func([]guest.Setting) guest.Describer { return describer{&described} },
		Sum:          sum,
	}
	if s.original.HasPoints() {
		p.Follows = []string{record.Stall.String()}
	}
	return p, nil
}

// describe returns what the rest of the simulator needs to know of the server.
func (s *subject) describe() (d capability.Description) {
	const usualServers = 3
	d.Servers, d.ElectionTimeout = s.servers, int64(s.electionTimeout)
	d.StartDelay = s.startDelay()
	if s.joinsByRequest() {
		d.JoinTime = 3 * d.ElectionTimeout // an election, and then the requests
	}
	d.Startup = d.StartupOf(cmp.Or(s.servers, usualServers))
	d.Deletes = s.delete.method != "" || slices.Contains(s.clientFuncs, "Delete")
	d.StaleReads, d.EveryServer = s.staleReads, s.everyServer
	d.OneJoin, d.SpareStartup = s.joinOnce, s.spareStartup
	d.MaxDrift, d.SteadyClock = int64(s.maxDrift), s.steadyClock
	d.NoFailover, d.Upgrades = s.noFailover, s.upgrade != ""
	d.HasJoinArgs = len(s.firstArgs)+len(s.joinArgs) > 0
	d.DiskFaults = s.diskFaults
	d.Workload = s.workload != ""
	d.OnlyWorkload = d.Workload && s.client == "" && s.put.method == ""
	host, _, _ := strings.Cut(s.get.target, "/")
	for i := 1; i < len(d.Hosts); i++ {
		d.Hosts[i] = bindings{i: i}.expand(host)
	}
	return d
}

// joinsByRequest reports whether the operator sends a request to add each server but the first.
func (s *subject) joinsByRequest() bool {
	return s.join.method != "" || slices.Contains(s.clientFuncs, "Join")
}

// startDelay returns the time between the first starts of consecutive servers, in nanoseconds. A
// server that joins by itself needs a cluster that has had time to elect a leader.
func (s *subject) startDelay() int64 {
	if len(s.joinArgs) == 0 {
		return 0
	}
	return 3 * int64(s.electionTimeout)
}

// A describer decodes the segments between servers. It implements [capability.Described].
type describer struct{ description *capability.Description }

func (describer) Describe(_, data string) string        { return tcp.Describe(data) }
func (describer) Close()                                {}
func (d describer) Description() capability.Description { return *d.description }
