// Package claims holds what the description of a whole server says about that server. The file is
// parsed into one [Server], which the search, the simulation, and the checker read.
package claims

import (
	"cmp"
	"sync"

	raft "raftkv/raft/api"
	"raftkv/sim/guest"
	"raftkv/sim/internal/faultverb"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// A Server holds the claims of a whole server. It does not change once it is registered.
type Server struct {
	// These fields are the keys of the same names; see sim/docs/testing/servers.md.
	Servers         int // 0 if the scenario decides
	ElectionTimeout vtime.Duration
	MaxDrift        random.Ratio
	DiskFaults      faultverb.Set
	SteadyClock     bool
	StaleReads      bool
	EveryServer     bool
	NoFailover      bool
	SpareStartup    bool
	JoinOnce        bool

	// The templates of command lines. UpgradeArgs is nil if it is the same as Args.
	Args, FirstArgs, JoinArgs, UpgradeArgs, WorkloadArgs []string
	// The packages of a second version and of a workload program, or "".
	Upgrade, Workload string

	// These fields follow from the requests, or from the functions of a Go client.
	Puts, Deletes, Joins bool
	Hosts                [raft.MaxServers + 1]string // where gets are sent; "" for a Go client
}

// UsualServers is the size of a cluster unless the user has chosen one.
const UsualServers = 3

// Startup returns the time by which the given number of servers have started and joined. A smaller
// cluster than the described one gets no less time.
func (s *Server) Startup(servers int) vtime.Duration {
	return s.startupOf(max(servers, cmp.Or(s.Servers, UsualServers)))
}

func (s *Server) startupOf(servers int) vtime.Duration {
	last := s.firstStart(raft.ServerID(servers))
	if s.Joins && servers > 1 {
		return max(last, 3*s.ElectionTimeout) // an election, and then the requests
	}
	return last
}

// firstStart returns the time at which a server first starts. A server that joins by itself needs a
// cluster that has had time to elect a leader.
func (s *Server) firstStart(id raft.ServerID) vtime.Duration {
	if len(s.JoinArgs) == 0 {
		return 0
	}
	return vtime.Duration(id-1) * 3 * s.ElectionTimeout
}

// Faults returns the verbs that apply only because the description enables them.
func (s *Server) Faults() faultverb.Set {
	if s.Upgrade != "" {
		return s.DiskFaults.With(faultverb.Upgrade)
	}
	return s.DiskFaults
}

// registered maps the field Whole of a protocol, whose exported type gains no fields, to a *Server.
var registered sync.Map

// Register returns the value for [guest.Protocol].Whole by which [Of] finds s. Only programs that
// were written for earlier releases read its fields.
func Register(s *Server) *guest.WholeServer {
	w := &guest.WholeServer{
		Servers: s.Servers, ElectionTimeout: int64(s.ElectionTimeout), Startup: int64(s.Startup(0)),
		Deletes: s.Deletes, StaleReads: s.StaleReads, EveryServer: s.EveryServer,
		OneJoin: s.JoinOnce, SpareStartup: s.SpareStartup,
	}
	registered.Store(w, s)
	return w
}

// Of returns the claims of p, or nil if p is not a whole server.
func Of(p *guest.Protocol) *Server {
	found, _ := registered.Load(p.Whole)
	s, _ := found.(*Server)
	return s
}

// Named is like [Of] for the name of a protocol.
func Named(protocol string) *Server {
	p, _ := guest.Named(protocol)
	return Of(&p)
}

// A Program is one of the main packages that a description names.
type Program uint8

// The programs, after the keys package, upgrade, and workload.
const (
	Original Program = iota + 1
	Upgraded
	Workload
)

// A Machine says what one machine runs. A change takes effect with its next process.
type Machine struct {
	ID      raft.ServerID
	Program Program
	// Args and JoinArgs are the templates of its command line, and of the part that makes it found
	// or join the cluster.
	Args, JoinArgs []string
	FirstStart     vtime.Duration

	// IsMember reports that it is a server. Any other machine gets no requests and no faults,
	// except for the network faults that name it.
	IsMember   bool
	AwaitsJoin bool // the operator has yet to add it to the cluster
}

// Machines is the table of the machines of a run, in order of ID from 1.
type Machines []Machine

// workloadDelay is the time between the startup of the last server and that of the workload.
const workloadDelay = 100 * vtime.Millisecond

// Machines returns the table with which a run of the given number of servers begins. It returns nil
// if s is nil, because other protocols have no programs.
func (s *Server) Machines(servers int) (all Machines) {
	if s == nil {
		return nil
	}
	all.add(Machine{Program: Original, Args: s.Args, JoinArgs: s.FirstArgs, IsMember: true})
	for id := raft.ServerID(2); int(id) <= servers; id++ {
		all.add(Machine{
			Program: Original, Args: s.Args, JoinArgs: s.JoinArgs, FirstStart: s.firstStart(id),
			IsMember: true, AwaitsJoin: s.Joins,
		})
	}
	if s.Workload != "" {
		start := s.startupOf(servers) + workloadDelay
		all.add(Machine{Program: Workload, Args: s.WorkloadArgs, FirstStart: start})
	}
	return all
}

func (t *Machines) add(m Machine) {
	m.ID = raft.ServerID(len(*t) + 1)
	*t = append(*t, m)
}

// Row returns the machine with the given ID.
func (t Machines) Row(id raft.ServerID) *Machine { return &t[id-1] }

// Where returns the machines that match.
func (t Machines) Where(match func(*Machine) bool) (set raft.ServerSet) {
	for i := range t {
		if match(&t[i]) {
			set = set.With(t[i].ID)
		}
	}
	return set
}

// Outsiders returns the machines that are not members.
func (t Machines) Outsiders() raft.ServerSet {
	return t.Where(func(m *Machine) bool { return !m.IsMember })
}

// Workload returns the machine that runs the workload, or None.
func (t Machines) Workload() raft.ServerID {
	return t.Where(func(m *Machine) bool { return m.Program == Workload }).Next(raft.None)
}
