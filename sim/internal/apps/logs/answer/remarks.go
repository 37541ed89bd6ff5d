package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// Remark is something that a server wrote once or again and again, and that may have to do with who
// led: it was slow, or did not reach another.
type Remark struct {
	Kind     lines.Kind
	Server   raft.ServerID
	Peer     raft.ServerID
	Times    int
	From, To time.Time
	Longest  time.Duration // that something took, or was late
	Reason   string        // those that lines have; of Foreign, which other cluster
}

// remarkOf is what is said of each kind; %s stands for the other server, or for the longest time.
func remarkOf(kind lines.Kind) (text string, ofPeer bool) {
	switch kind {
	case lines.SlowDisk:
		return "its disk took up to %s for a write", false
	case lines.LateHeartbeat:
		return "it sent heartbeats up to %s late", false
	case lines.SlowRequest:
		return "a client's request took up to %s", false
	case lines.Stalled:
		return "it did not run, or was too busy, for a long while", false
	case lines.Unreached:
		return "it did not reach %s", true
	case lines.ClockDiffers:
		return "its clock does not agree with that of %s, which does no harm to elections", true
	case lines.Left:
		return "%s left the cluster, as it was told to", true
	case lines.Rebooted:
		return "its host was booted", false
	case lines.Foreign:
		return "%s is not in this cluster, or no longer", true
	case lines.Closed:
		return "it lost its connection to %s", true
	case lines.Leaderless:
		return "it knew no leader", false
	case lines.Restored:
		return "it started in an older term than it had been in: its disk had lost writes, or " +
			"was emptied or put back", false
	}
	return "", false
}

// ownReason reports whether the reason for such a remark is all of a line's text: the other
// cluster, or why there was no leader.
func ownReason(kind lines.Kind) bool { return kind == lines.Foreign || kind == lines.Leaderless }

// remarks returns what else the lines show, by server. That a server was not reached while it was
// down, or by one that stood for election, is told with that.
func (f *finder) remarks(a *Answer) (all []Remark) {
	places := make(map[Remark]int)
	terms := make(terms, len(f.own))
	for i := range f.Events {
		e := &f.Events[i]
		text, ofPeer := remarkOf(e.Kind)
		forgot := terms.forgot(e)
		if text == "" || e.Kind == lines.Restored && !forgot ||
			e.Kind == lines.Unreached && a.explains(e) {
			continue
		}
		key := Remark{Kind: e.Kind, Server: e.Server}
		if ofPeer {
			key.Peer = e.Peer
		}
		if ownReason(e.Kind) {
			key.Reason = e.Text
		}
		at, known := places[key]
		if !known {
			at = len(all)
			places[key] = at
			key.From = e.At
			all = append(all, key)
		}
		all[at].add(e)
	}
	slices.SortStableFunc(all, func(a, b Remark) int {
		return cmp.Or(cmp.Compare(a.Server, b.Server), cmp.Compare(a.Kind, b.Kind))
	})
	return all
}

func (r *Remark) add(e *cluster.Event) {
	r.Times += max(1, e.Count)
	r.Longest = max(r.Longest, e.Took)
	r.To = e.At
	if e.Until.After(r.To) {
		r.To = e.Until
	}
	if why := reasonIn(e.Text); !ownReason(r.Kind) && !strings.Contains(r.Reason, why) {
		r.Reason = strings.TrimPrefix(r.Reason+", "+why, ", ")
	}
}

// terms has the last line of each server that shows a term which must be on its disk.
type terms []*cluster.Event

// forgot takes the next event, and reports whether a server starts with it in an older term.
func (t terms) forgot(e *cluster.Event) bool {
	last := t[e.Server]
	switch {
	case e.Kind == lines.Restored && e.Self != "": // hashicorp/raft says neither name nor term
		t[e.Server] = e
		return last != nil && e.Term < last.Term && !e.At.Before(last.At)
	case e.Kind == lines.Leads || e.Kind == lines.SeesLeader ||
		e.Kind == lines.Grants && e.Message == raft.RequestVote:
		t[e.Server] = e
	}
	return false
}

// explains reports whether something that is told already says why a server was not reached.
func (a *Answer) explains(e *cluster.Event) bool {
	return a.down(e.Peer, e.At) || slices.ContainsFunc(a.Attempts, func(one Attempt) bool {
		return one.Server == e.Server && one.Unreached.Has(e.Peer)
	})
}

// down reports whether a server did not run at a moment, or had only begun to.
func (a *Answer) down(id raft.ServerID, at time.Time) bool {
	const connecting = 10 * time.Second
	return slices.ContainsFunc(a.Faults, func(f Fault) bool {
		return f.What == Crash && f.Server == id && at.After(f.From.Add(-time.Second)) &&
			(f.To.IsZero() || at.Before(f.To.Add(connecting)))
	})
}

// reasonIn returns the words of an error that tell why a server was not reached.
func reasonIn(text string) string {
	for _, reason := range []string{
		"connection refused", "no route to host", "no such host", "network is unreachable",
		"connection reset", "EOF", "i/o timeout", "deadline exceeded", "certificate", "x509",
		"TLS handshake timeout", "tls:", "cluster ID mismatch",
	} {
		if strings.Contains(text, reason) {
			return strings.TrimSuffix(reason, ":")
		}
	}
	return ""
}

// Rest returns what else the lines show, a line for each server.
func (a *Answer) Rest(c *cluster.Cluster) (all []string) {
	t := a.teller(c)
	for id := range c.Servers {
		var parts []string
		for i := range a.Remarks {
			if r := &a.Remarks[i]; r.Server == raft.ServerID(id+1) && t.harms(r) {
				parts = append(parts, t.remark(r))
			}
		}
		if parts != nil {
			all = append(all, c.Servers[id].Name+": "+strings.Join(parts, "; "))
		}
	}
	return all
}

// harms reports whether something was so slow that others may have noticed. Where nothing else is
// to be told, all is.
func (t *teller) harms(r *Remark) bool {
	switch {
	case r.Kind == lines.Leaderless && r.Reason == "": // else the leaders' lines have it
		n := len(t.Leaderships)
		if n == 0 {
			return true
		}
		_, told := t.gap(n - 1)
		return !told && r.To.After(t.Leaderships[n-1].To)
	case r.Kind == lines.Closed:
		return len(t.Leaderships)+len(t.Attempts) == 0 &&
			!slices.ContainsFunc(t.Remarks, func(o Remark) bool {
				return o.Kind == lines.Unreached && o.Server == r.Server && o.Peer == r.Peer
			})
	case len(t.Leaderships) < 2:
		return true
	case r.Kind == lines.LateHeartbeat:
		return r.Longest >= t.Timeout()/5
	case r.Kind == lines.SlowRequest:
		return r.Longest >= t.Timeout()
	}
	return true
}

func (t *teller) remark(r *Remark) string {
	text, ofPeer := remarkOf(r.Kind)
	switch {
	case r.Kind == lines.Unreached && (r.Reason == "EOF" || r.Reason == "connection reset"):
		text, _ = remarkOf(lines.Closed)
	case r.Kind == lines.Foreign && r.Reason != "":
		text = "%s is of another cluster"
	}
	switch {
	case ofPeer && r.Peer == r.Server:
		text = fmt.Sprintf(text, "it")
	case ofPeer && r.Peer != raft.None:
		text = fmt.Sprintf(text, t.name(r.Peer))
	case ofPeer:
		text = fmt.Sprintf(text, "another server")
	case r.Kind == lines.SlowDisk, r.Kind == lines.LateHeartbeat, r.Kind == lines.SlowRequest:
		text = fmt.Sprintf(text, span(r.Longest))
	}
	switch {
	case r.Kind == lines.Leaderless && r.Reason != "":
		text = r.Reason
	case r.Reason != "":
		text += " (" + r.Reason + ")"
	}
	from, to := t.clock(r.From), t.clock(r.To)
	switch {
	case !cluster.HasTime(r.From):
		return text
	case r.Times == 1 || from == to || r.Kind == lines.Left:
		return text + ", at " + from
	}
	return fmt.Sprintf("%s, %d times from %s to %s", text, r.Times, from, to)
}
