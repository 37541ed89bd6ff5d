package importer

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
)

// width leaves room for the "# " that precedes the report in a scenario file.
const width = text.Width - len("# ")

// Report returns the prediction, followed by its validation, warnings, and assumptions.
func (c *Cluster) Report(set []toml.Assignment) string {
	report := text.Paragraph(width, c.prediction()+" "+strings.Join(c.caveats, " "))
	report += "\n" + c.summary(set)
	if len(c.warnings) > 0 {
		report += "\nWarnings:\n"
		for _, warning := range c.warnings {
			report += text.Hanging("  -", 4, width, warning)
		}
	}
	report += "\nAssumptions:\n"
	for _, a := range c.openAssumptions(set) {
		if a.key == "" {
			report += text.Hanging("  -", 4, width, a.reason)
		} else {
			report += text.Hanging("  -", 4, width, a.reason+" Override with "+a.flag()+".")
		}
	}
	return report
}

func (c *Cluster) prediction() string {
	subject := "When the leader crashes, this " + c.label() + " cluster is unavailable "
	switch {
	case c.Outage == 0:
		return subject + "until the server returns, because the quorum is lost."
	case c.onlyOne:
		return subject + "until the server returns, because no other member can become leader."
	}
	outage := vocabulary.Duration(c.Outage)
	return subject + fmt.Sprintf("for %s (mean of %d runs).", outage, c.Runs)
}

// summary returns the values that determine the prediction, with their origins.
func (c *Cluster) summary(set []toml.Assignment) (lines string) {
	entry := func(label, s string) { lines += text.Hanging("  "+label, 20, width, s) }
	if c.version != "" {
		entry("version", c.version+", from "+c.versionOrigin)
	}
	for _, s := range c.settings(set) {
		label, ok := map[string]string{
			"num_nodes": "servers", "raft.heartbeat": "heartbeat",
			"raft.election_timeout": "election timeout", "raft.pre_vote": "PreVote",
		}[s.Path()]
		if origin := s.Comment; ok {
			first, _, _ := strings.Cut(strings.ReplaceAll(origin, ":", " "), " ")
			if !slices.Contains([]string{"assumed", "fixed", "enabled"}, first) {
				origin = "from " + origin
			}
			entry(label, strings.Trim(s.Value, `"`)+", "+origin)
		}
	}
	var files []string
	for i, file := range c.files {
		files = append(files, text.Line(file.Name)+" ("+c.method(i)+")")
	}
	entry("files", strings.Join(files, ", "))
	entry("validation", c.validation.String())
	return lines
}

// method describes how a file was read.
func (c *Cluster) method(file int) string {
	f := c.reader.Files[file]
	switch {
	case f.Template:
		return string(f.Format) + " template, read by pattern matching"
	case f.IsPatternMatched():
		return string(f.Format) + ", read by pattern matching"
	case c.reader.Matched[file]:
		return string(f.Format) + "; embedded text read by pattern matching"
	default:
		return string(f.Format)
	}
}

// String describes the validation in a phrase and, if there is a detail, a sentence.
func (v validation) String() string {
	switch v.level {
	case realServers:
		return "compared with real servers. " + v.detail
	case realLibrary:
		return "compared with the real library, not with real servers. " + v.detail
	}
	return "derived from documentation, not measured"
}

// flag returns the flag that replaces an assumption that has a key.
func (a assumption) flag() string {
	if a.key == "version" {
		return "-version"
	}
	return "-set " + a.key + "=VALUE"
}

// openAssumptions returns the assumptions that no flag has replaced.
func (c *Cluster) openAssumptions(set []toml.Assignment) []assumption {
	all := slices.Clone(c.assumptions)
	for i, a := range all {
		if a.key == "num_nodes" {
			all[i].reason = "The number of servers is " + a.value + ". " + a.reason
		}
	}
	if c.version == "" && c.newestVersion != "" {
		all = append(all, assumption{"version", c.newestVersion,
			"The version is " + c.newestVersion + " or later."})
	}

	clients := "Clients time out after " + assumedClientTimeout + " and retry."
	if c.blockedFor > 0 {
		clients += " Without a timeout, a write that a follower forwarded to the crashed leader " +
			"blocks for " + vocabulary.Duration(c.blockedFor) + "."
	}
	all = append(all,
		assumption{"workload.timeout", assumedClientTimeout, clients},
		assumption{"network.latency", assumedLatency,
			"One-way latency is " + assumedLatency + " (p50) to 5ms (p99)."},
		assumption{reason: "The leader crashes without a graceful shutdown and stays down " +
			"during the failover. The load is 50 requests per second. About every 2s, a server " +
			"pauses for 10ms to 400ms; the scenario omits these pauses."})

	return slices.DeleteFunc(all, func(open assumption) bool {
		return slices.ContainsFunc(set, func(a toml.Assignment) bool { return a.Key == open.key })
	})
}

// NextSteps returns the commands to run on the scenario once it is in a file.
func (c *Cluster) NextSteps(program, file string) string {
	lines := `  SIM -view FILE     open one run in a browser
  SIM rehearse FILE  test the crash against one more failure
  SIM downtime FILE  estimate annual downtime
`
	if len(c.study()) > 1 {
		lines += "  SIM study FILE     compare election timeouts\n"
	}
	return strings.NewReplacer("SIM", program, "FILE", file).Replace(lines)
}

// File returns the scenario with the report above it and the next steps below it, as comments. The
// version is the line that states the simulation version.
func (c *Cluster) File(report, version, next string, set []toml.Assignment) []byte {
	prediction, details, _ := strings.Cut(report, "\n\n")
	b := []byte(marker.Header(marker.Import, string(commented(prediction))))
	b = append(append(b, commented(details)...), '\n')
	b = append(append(b, version...), c.Scenario(set)...)
	return append(append(b, '\n'), commented(next)...)
}

func commented(lines string) (b []byte) {
	for line := range strings.Lines(lines) {
		b = append(b, strings.TrimRight("# "+line, " \n")+"\n"...)
	}
	return b
}
