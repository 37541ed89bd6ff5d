package cases

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// Write writes the case as a scenario file.
func (c *Case) Write(w io.Writer) error {
	_, err := io.WriteString(w, c.header()+c.body())
	return err
}

// A file builds the text of a scenario.
type file struct{ strings.Builder }

// set writes a key, its value, and an optional comment.
func (f *file) set(key string, value any, comment string) {
	switch v := value.(type) {
	case time.Duration:
		value = fmt.Sprintf("%q", v.Round(time.Millisecond))
	case raft.ServerID:
		value = fmt.Sprintf("%q", v)
	}
	line := fmt.Sprintf("%s = %v", key, value)
	if comment != "" {
		line = fmt.Sprintf("%-32s  # %s", line, comment)
	}
	f.WriteString(line + "\n")
}

func (f *file) comment(s string) { f.WriteString(text.Comment(text.Width, s)) }

// unknownUnless returns the comment for a value that the logs may not state.
func unknownUnless(known bool, assumption string) string {
	if known {
		return ""
	}
	return "? " + assumption
}

func (c *Case) name(id raft.ServerID) string {
	const maxName = 60
	return text.Line(text.Truncate(c.in.Cluster.Server(id).Name, maxName))
}

func (c *Case) header() string {
	var f file
	clock := c.in.Cluster.FormatTime
	f.comment(fmt.Sprintf("%s lost leadership at %s (%s).", c.name(c.loss.Leader),
		clock(c.loss.End.At), c.cite(c.loss.End.Fact)))
	f.comment("A question mark precedes what is unknown from the logs. Correct it if you can.")
	if caveat := c.Caveat(); caveat != "" {
		f.comment("? " + strings.ToUpper(caveat[:1]) + caveat[1:] + ".")
	}
	f.WriteString("#\n")
	for _, id := range c.members {
		fmt.Fprintf(&f, "#   %-3v  %s\n", c.node(id), c.name(id))
	}
	fmt.Fprintf(&f, "#   0s   %s\n", clock(c.start))
	return marker.Header(marker.Read, f.String())
}

func (c *Case) cite(f *lines.Fact) string {
	name := filepath.Base(c.in.Cluster.Log.Streams[f.Stream].File)
	return fmt.Sprintf("%s:%d", text.Line(name), c.in.Cluster.Log.Cited(f))
}

func (c *Case) body() string {
	const clients = 2
	var f file
	length := c.end.Sub(c.start).Truncate(time.Second) + time.Second
	// The load makes a server that misses heartbeats fall behind before it starts an election.
	rate := int(min(max(20*time.Second/c.election, 2), 20))

	f.WriteString(scenario.VersionLine() + marker.WrittenByRead)
	f.set("num_nodes", c.size, unknownUnless(c.counted, "no line lists the voters"))
	f.set("num_clients", clients, "")
	f.set("duration", length, "")

	f.WriteString("\n[raft]\n")
	timeouts := unknownUnless(c.logged, "the library's default")
	f.set("heartbeat", c.heartbeat, timeouts)
	f.set("election_timeout", fmt.Sprintf(`"%v..%v"`, c.election, c.maxWait()), timeouts)
	f.set("pre_vote", c.preVote == lines.On, unknownUnless(c.preVote != lines.Unknown,
		"not logged"))
	f.set("first_leader", c.node(c.loss.Leader), "")

	f.WriteString("\n[network]\n")
	f.set("latency", `"1ms..10ms"`, "? one way")

	f.WriteString("\n[workload]\n")
	f.set("arrivals", fmt.Sprintf("{rate = %d}", rate), "? requests per second")
	f.set("requests_per_client", rate*int(length/time.Second)/clients, "")

	for _, x := range c.faults {
		f.WriteString("\n")
		f.comment(fmt.Sprintf(x.comment+" (%s)", c.name(x.server), c.cite(x.evidence.Fact)))
		f.WriteString("[[fault]]\n")
		f.set("at", x.at.Sub(c.start), "")
		f.set("do", fmt.Sprintf("%q", x.do), "")
		if x.from != raft.None {
			f.set("link", fmt.Sprintf("{from = %q, to = %q}", c.node(x.from), c.node(x.server)), "")
		} else {
			f.set("node", c.node(x.server), "")
		}
		if x.till.After(x.at) {
			f.set("for", max(x.till.Sub(x.at), time.Millisecond), "")
		}
	}
	return f.String()
}
