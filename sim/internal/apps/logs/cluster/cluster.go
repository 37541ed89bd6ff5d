// Package cluster puts the logs of several servers together: who wrote which lines, how far the
// clocks are apart, and what happened before what. Start reading at [Of].
package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// Cluster is a cluster of real servers, as far as their logs show it.
type Cluster struct {
	Servers []Server // that of id 1 first
	Events  []Event  // in the order in which they happened, as far as it can be known
	// Began and Ended are the first and the last moment that a line tells of, by the clock that the
	// others are compared with: see [Clock].
	Began, Ended time.Time
	Grain        time.Duration // how exact the times of elections are
	// Ahead is how far all times here are ahead of UTC, as in the lines; 0 if the logs differ in
	// that, or do not say it.
	Ahead time.Duration
	// Anew is when the cluster was made anew, with empty disks; zero if no line shows that. What
	// was before is left out.
	Anew time.Time
	// Program is what runs the servers, if it is another one than those whose lines are read.
	Program string
	// Omitted is how many facts are left out, since there were too many.
	Omitted int
	// Torn says that messages contradict each other, however the clocks are set: none was set right
	// but for its zone.
	Torn bool

	waited time.Duration // see shortestWait
}

// Server is one of the servers.
type Server struct {
	Name     string // by which people know it; else the file's name, or its id
	IDs      []string
	Logged   bool      // its own log is here
	From, To time.Time // the first and the last line of its log
	Clock    Clock
	Settings *lines.Settings // as it last started; nil if no line has them
}

// Unnamed is the Name of the server that wrote the only log, if no line names that server.
const Unnamed = "this server"

// Clock is how a server's clock stood to those with which most agree.
type Clock struct {
	// Zone is by how much it was ahead since it shows the time of another zone, and Ahead by how
	// much else. Both were taken off all its times.
	Zone, Ahead time.Duration
	// Exact is by how much Ahead may be wrong, on either side. It is 0 if no message tells: then
	// the clocks are taken to agree.
	Exact time.Duration
	Pairs int    // of messages that were compared
	Steps []Step // in order
}

// Step is a jump of a clock. The times behind it are set right, too.
type Step struct {
	At    time.Time     // by the clocks with which most agree
	By    time.Duration // forwards; back if it is negative
	Exact time.Duration // by how much By may be wrong; 0 if it was so much at least
}

// Event is a fact with the servers that it names, and its times on the common clock.
type Event struct {
	*lines.Fact
	At, Until    time.Time
	Server, Peer raft.ServerID // who writes it, and the other server concerned
	Leader       raft.ServerID
}

// Of returns the cluster of which a log tells.
func Of(log *lines.Log) (*Cluster, error) {
	if log.Lines == 0 {
		return nil, errors.New("there is nothing to read")
	}
	if len(log.Facts) == 0 {
		found := "no line tells of a Raft"
		if log.Other != "" {
			found = "the lines are of " + log.Other
		}
		return nil, errors.New(found + ": want the logs of etcd, or of a program with " +
			"hashicorp/raft, such as Consul, Nomad or Vault")
	}
	for _, rafts := range [...]nameSet{log.Rafts, namesakes(log)} {
		if len(rafts) > 1 {
			return nil, fmt.Errorf("the lines are of several Rafts: %s. Read those of one at a "+
				"time", list(rafts))
		}
	}
	dates := datesOf(log)
	if err := belong(log, dates); err != nil {
		return nil, err
	}
	who := meet(log)
	if n := len(who.servers); n > raft.MaxServers {
		return nil, fmt.Errorf("the lines name %d servers, want at most %d", n, raft.MaxServers)
	}
	c := &Cluster{Servers: make([]Server, len(who.servers)), Ahead: ahead(log),
		Program: log.Other}
	for i := range log.Streams {
		c.Omitted += log.Streams[i].Omitted
	}
	logs := c.gather(log, who, dates)
	c.begin(logs)
	c.setClocks(logs)
	for i := range logs {
		c.Servers[i].observe(logs[i])
	}
	c.merge(logs)
	c.name(log, who)
	c.waited = c.shortestWait()
	return c, nil
}

// IsEtcd reports whether the servers are of etcd: it alone prints its version and its heartbeat,
// and has ids of 64 bits.
func (c *Cluster) IsEtcd() bool {
	return slices.ContainsFunc(c.Servers, func(s Server) bool {
		said := s.Settings != nil && (s.Settings.Version != "" || s.Settings.Heartbeat > 0)
		return said || slices.ContainsFunc(s.IDs, func(id string) bool {
			return len(id) >= 12 && len(id) <= 16 && strings.Trim(id, "0123456789abcdef") == ""
		})
	})
}

// Timeout returns for how long a follower waits for its leader at least: as the servers say, or as
// their elections show, and else a second, which is usual.
func (c *Cluster) Timeout() time.Duration {
	for i := range c.Servers {
		if s := c.Servers[i].Settings; s != nil && s.Election > 0 {
			return s.Election
		}
	}
	return max(time.Second, c.waited/2)
}

// shortestWait returns the shortest time for which a candidate with hashicorp/raft waited until it
// stood again, which is two timeouts at most; 0 if no line shows one.
func (c *Cluster) shortestWait() (least time.Duration) {
	const most = 20 * time.Second // no program allows more: lines are missing
	var stood [raft.MaxServers + 1]time.Time
	for _, e := range c.Events {
		waited := e.At.Sub(stood[e.Server]) - c.Grain
		switch {
		case e.Kind == lines.Stands || e.Kind == lines.PreStands:
			stood[e.Server] = e.At
		case e.Kind == lines.Follows:
			stood[e.Server] = time.Time{}
		case e.Kind == lines.TimesOut && e.Self == "" && waited > 0 && waited < cmp.Or(least, most):
			least = waited
		}
	}
	return least
}

// Size returns how many servers vote, as the last line has it that says so; else how many are
// known.
func (c *Cluster) Size() int {
	for i := len(c.Events) - 1; i >= 0; i-- {
		if e := &c.Events[i]; e.Kind == lines.Voters && e.Text != "" {
			return strings.Count(e.Text, ",") + 1
		}
	}
	size := len(c.Servers)
	for i := range c.Servers {
		if s := c.Servers[i].Settings; s != nil {
			size = max(size, len(s.Members))
		}
	}
	return size
}
