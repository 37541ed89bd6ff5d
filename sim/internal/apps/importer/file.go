package importer

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"sort"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/text"
)

// around is what the cluster gets besides its settings: the network, clients, and a crash, as in
// the built-in scenario failover. Each has its table, key, value and comment.
var around = [][4]string{
	{"[network]", "latency", `{dist = "lognormal", median = "500us", p99 = "5ms"}`, "assumed"},
	{"[workload]", "requests_per_client", "40", ""},
	{"[workload]", "arrivals", "{rate = 50}", "a second, of all clients together"},
	{"[workload]", "timeout", `"250ms"`, ""},
	{"[workload]", "retry", `"50ms"`, "they ask again until they know"},
	{"[[fault]]", "when", `"returned #150"`, "after some three seconds"},
	{"[[fault]]", "do", `"crash"`, ""},
	{"[[fault]]", "node", `"leader"`, ""},
	{"[[fault]]", "for", `"4s"`, ""},
}

// Blame returns an error of reading the scenario, which nobody has seen, as one of the files. Each
// mistake names the settings that the value is made of.
func (c *Cluster) Blame(scenario string, err error) error {
	var wrong *toml.Error
	if !errors.As(err, &wrong) {
		return err
	}
	settings := c.settings(nil)
	for i, m := range wrong.Mistakes {
		if m.Source == scenario && m.Line > 0 {
			said := m.Text
			if origin := commentAt(settings, m.Line); origin != "" {
				said = origin + ", is " + said
			}
			wrong.Mistakes[i] = toml.Mistake{Source: text.Line(c.files[0].Name), Text: said}
		}
	}
	return wrong
}

// commentAt returns the Comment of the setting that [toml.Explained] writes on the given line, or
// "" if that line has no setting.
func commentAt(settings []toml.Setting, line int) string {
	i, found := sort.Find(len(settings), func(i int) int {
		return line - bytes.Count(toml.Explained(settings[:i+1]), []byte("\n"))
	})
	if !found {
		return ""
	}
	return settings[i].Comment
}

// Scenario returns the scenario as a file, with where each value came from.
func (c *Cluster) Scenario(set []toml.Assignment) []byte { return toml.Explained(c.settings(set)) }

// settings returns the settings of the scenario, with the assignments applied.
func (c *Cluster) settings(set []toml.Assignment) []toml.Setting {
	all := append([]toml.Setting{c.servers, {Key: "num_clients", Value: "10"}}, c.raft...)
	for _, one := range around {
		all = append(all, toml.Setting{Table: one[0], Key: one[1], Value: one[2], Comment: one[3]})
	}
	all = append(all, c.study()...)
	for _, a := range set {
		all = assign(all, a)
	}
	return all
}

// assign replaces a value, or a whole table. A new key goes into its table, or to the top.
func assign(all []toml.Setting, a toml.Assignment) []toml.Setting {
	one := toml.Setting{Key: a.Key, Value: toml.Literal(a.Value), Comment: text.Line(a.Said)}
	at := slices.IndexFunc(all, func(s toml.Setting) bool { return s.Path() == a.Key })
	if at >= 0 {
		one.Table, one.Key = all[at].Table, all[at].Key
		all[at] = one
		return all
	}
	all = slices.DeleteFunc(all, func(s toml.Setting) bool {
		return strings.HasPrefix(s.Path(), a.Key+".")
	})
	table, key, _ := strings.Cut(a.Key, ".")
	at = slices.IndexFunc(all, func(s toml.Setting) bool { return s.Table == "["+table+"]" })
	if at >= 0 {
		one.Table, one.Key = all[at].Table, key
	}
	return slices.Insert(all, max(0, at), one)
}

// study returns which election timeouts to compare: those with which the system starts, each as it
// converts them.
func (c *Cluster) study() []toml.Setting {
	var values, said []string
	for _, try := range strings.Fields(c.tries) {
		other := entry{place: inArguments, key: c.timer, value: try}
		d, timeout := c.with(append(slices.Clip(c.entries), other))
		if len(d.refusals) == 0 && !slices.Contains(values, timeout.Value) {
			values, said = append(values, timeout.Value), append(said, try)
		}
	}
	if len(values) < 2 {
		return nil
	}
	return []toml.Setting{{
		Table: "[study.vary]", Key: toml.Quote("raft.election_timeout"),
		Value: "[" + strings.Join(values, ", ") + "]",
		Remark: "With " + c.timer + " " + strings.Join(said, ", ") +
			". How short is safe if servers stand still: sim study lan",
	}}
}

// width leaves room for the "# " that precedes the notes in a scenario file.
const width = text.Width - len("# ")

// Notes says what becomes of the cluster when its leader crashes, what is assumed, and what to look
// at in the files.
func (c *Cluster) Notes(set []toml.Assignment) string {
	answer := "until it is back, as no majority is left."
	switch {
	case c.Outage == 0:
	case c.onlyOne:
		answer = "until it is back, as no other member may lead." + c.caveat
	default:
		answer = "for " + text.Span(int64(c.Outage)) + " on average." + c.caveat
	}
	b := text.Paragraph(width, "When the leader of this "+c.label()+
		" cluster crashes, nobody is answered "+answer)
	if questions := c.open(set); len(questions) > 0 {
		b += "\nAssumed, each with the flag that changes it:\n"
		for _, q := range questions {
			b += text.Hanging("  "+q.flag, 30, width, q.about)
		}
	}
	if remarks := c.remarks(); len(remarks) > 0 {
		b += "\nTo look at:\n"
		for _, r := range remarks {
			b += text.Hanging("", 2, width, r)
		}
	}
	return b
}

// open returns the questions that no flag has answered.
func (c *Cluster) open(set []toml.Assignment) (all []question) {
	if c.version == "" && c.assumed != "" {
		about := "No file says which version it is: this one, or later"
		all = append(all, question{"-version " + c.assumed, about})
	}
	all = append(append(all, c.questions...), question{"-set network.latency=500us", "One way, " +
		"which is half of what ping says. Some messages take ten times as long"})
	return slices.DeleteFunc(all, func(q question) bool {
		return slices.ContainsFunc(set, func(a toml.Assignment) bool {
			return strings.HasPrefix(q.flag, "-set "+a.Key+"=")
		})
	})
}

// otherFiles are the keys that name files with more settings.
var otherFiles = regexp.MustCompile(`^(EnvironmentFile|env_file)$`)

// has reports whether a file of that name is among those that were read, wherever it was.
func (c *Cluster) has(name string) bool {
	return slices.ContainsFunc(c.files, func(f File) bool {
		return path.Base(f.Name) == path.Base(name)
	})
}

// remarks says what in the files may not be what was meant, and what is left out.
func (c *Cluster) remarks() (all []string) {
	var left []string
	used := false
	all = slices.Clone(c.notes)
	for i := range c.entries {
		e := &c.entries[i]
		known := slices.ContainsFunc(c.asked, e.means)
		used = used || known
		switch meant := c.misspelt(e); {
		case known, slices.Contains(left, e.key):
		case slices.ContainsFunc(strings.Fields(c.without), e.means):
			left = append(left, e.key)
		case meant != "":
			all = append(all, fmt.Sprintf("%s: %s does not know %s, did you mean %s?", c.at(e),
				c.title, text.Line(e.key), meant))
		case otherFiles.MatchString(e.key) && !c.has(e.value):
			all = append(all, fmt.Sprintf("%s: %s may have more settings: import it too", c.at(e),
				text.Line(strings.TrimPrefix(e.value, "-"))))
		}
	}
	if !used && len(all) == len(c.notes) {
		all = append(all, "none of these settings matters here: all are the defaults of "+c.title)
	}
	if len(left) > 0 {
		all = append(all, "scenarios have nothing like "+strings.Join(left, ", "))
	}
	return all
}

// misspelt returns the setting that an entry was perhaps meant to be, "" if none is like it.
func (c *Cluster) misspelt(e *entry) string {
	joined := func(name string) string { return strings.ReplaceAll(plain(name), "_", "") }
	key := strings.TrimPrefix(joined(e.key), c.name)
	for _, name := range c.asked {
		if meant := joined(name); len(meant) > 6 && (key == meant || text.IsSlip(key, meant)) {
			return name
		}
	}
	return ""
}

// next lists the commands to run on a scenario.
const next = `  SIM -view FILE     one run, in a browser
  SIM rehearse FILE  what if one more server fails?
  SIM downtime FILE  how many minutes a year is that?
`

// nextStudy follows next if the scenario has a study.
const nextStudy = "  SIM study FILE     what do other election timeouts save?\n"

// Next returns the commands to go on with once the scenario is in a file.
func (c *Cluster) Next(program, file string) string {
	lines := next
	if c.study() != nil {
		lines += nextStudy
	}
	return strings.NewReplacer("SIM", program, "FILE", file).Replace(lines)
}

// File returns the scenario with notes above it, and what to do next below. The version is the line
// that states the simulation version.
func (c *Cluster) File(notes, version, next string, set []toml.Assignment) []byte {
	summary, details, _ := strings.Cut(notes, "\n\n")
	b := []byte(marker.Header(marker.Import, string(commented(summary))))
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
