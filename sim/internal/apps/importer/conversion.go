package importer

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// conversion is what becomes of the settings of a system. Its methods look a setting up, and write
// down what it is in the scenario, with where it came from.
type conversion struct {
	system
	files   []File
	text    string // of all files, without comments
	entries []entry
	version string // "" if nobody says it
	assumed string // the latest version that has made a difference

	servers   toml.Setting
	names     []string // of the members, if the files list them
	learners  int      // that come to those that the files count
	raft      []toml.Setting
	asked     []string // the names of all settings that count
	questions []question
	notes     []string // on what scenarios do not have
	caveat    string   // where the system differs from the scenario when its leader crashes
	onlyOne   bool     // may lead
	refusals  []toml.Mistake
}

// A value is a setting that the conversion uses, or its default.
type value struct {
	means   any    // the parsed value, of the requested kind
	subject string // what an error message is about: usually the key and the value
	origin  string // the subject and its position, for comments
	entry   *entry // nil for a default
}

func (v *value) number() int64        { return v.means.(int64) }
func (v *value) span() vtime.Duration { return v.means.(vtime.Duration) }
func (v *value) on() bool             { return v.means.(bool) }

// kind is what a setting can be. Read returns nil for anything else.
type kind struct {
	want string
	read func(text string) any
}

// most is more than any count that makes a difference; so many seconds are no overflow.
const most = 1 << 30

func whole(low, high int64) kind {
	want := fmt.Sprintf("a whole number from %d to %d", low, high)
	if high == most {
		want = fmt.Sprintf("a whole number, %d or more", low)
	}
	return kind{want, func(text string) any {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && low <= n && n <= high {
			return n
		}
		return nil
	}}
}

const (
	ms     vtime.Duration = 1e6
	second                = 1000 * ms
	day                   = 24 * 3600 * second
)

// A time is a number of milliseconds in some systems, and has a unit in others.
var (
	millis = kind{"a whole number of milliseconds", func(text string) any {
		if n := whole(1, int64(day/ms)).read(text); n != nil {
			return vtime.Duration(n.(int64)) * ms
		}
		return nil
	}}
	spans = kind{"a time with its unit, such as 500ms", func(text string) any {
		if span, err := vtime.ParseDuration(text); err == nil && 0 < span && span <= day {
			return span
		}
		return nil
	}}
	yesNo = kind{"true or false", func(text string) any {
		switch strings.ToLower(text) { // YAML has them, too
		case "yes", "on":
			return true
		case "no", "off":
			return false
		}
		if on, err := strconv.ParseBool(text); err == nil {
			return on
		}
		return nil
	}}
)

var separators = regexp.MustCompile(`[-_.]`)

// plain is what the spellings of a name have in common: ETCD_PRE_VOTE, pre-vote.
func plain(name string) string {
	return strings.ToLower(separators.ReplaceAllString(name, "_"))
}

// means reports whether an entry is the setting of that name. Something can stand before it, as in
// raftstore.prevote, or ETCD_PRE_VOTE.
func (e *entry) means(name string) bool {
	if plain(e.key) == plain(name) {
		return e.place != inFile || e.key == name // a file with pre_vote has no pre-vote
	}
	return strings.HasSuffix(plain(e.key), "_"+plain(name))
}

// find returns the setting with one of these names, which are separated by spaces: the last one of
// the place that counts most. It returns nil if there is none.
func (c *conversion) find(names string) (best *entry) {
	for _, name := range strings.Fields(names) {
		c.asked = append(c.asked, name)
		for i := range c.entries {
			e := &c.entries[i]
			if e.means(name) && e.value != "" && (best == nil || e.place >= best.place) {
				best = e
			}
		}
	}
	return best
}

// get returns the value of a setting, or its default.
func (c *conversion) get(names string, k kind, preset string) value {
	name, _, _ := strings.Cut(names, " ")
	v := value{entry: c.find(names), means: k.read(preset)}
	v.subject = name + ": " + preset
	v.origin = v.subject + ", the default of " + c.label()
	if v.entry == nil {
		return v
	}
	for i := range c.entries {
		e := &c.entries[i]
		if e.place == v.entry.place && e.value != v.entry.value && e.key == v.entry.key &&
			(e.server == 0 || name != c.timer) {
			c.notes = append(c.notes, c.origin(e)+", but "+text.Line(v.entry.value)+" in "+
				c.at(v.entry)+": the last one counts, for all servers")
			break
		}
	}
	return c.read(v.entry, k, v.means)
}

// mention says what a switch does that the scenario leaves out, if it is on.
func (c *conversion) mention(name, does string) {
	if v := c.get(name, yesNo, "false"); v.on() {
		c.notes = append(c.notes, v.origin+": "+does)
	}
}

// origin says what an entry is, and where it stands.
func (c *conversion) origin(e *entry) string {
	return e.subject() + ", " + c.at(e)
}

// subject returns the key and the shortened value of e.
func (e *entry) subject() string { return e.key + ": " + text.Beginning(text.Line(e.value), 40) }

// origins says where a value comes from that is made of several settings, as far as they are set.
func (c *conversion) origins(first value, others ...value) string {
	said, mark := first.origin, ", with "
	cited := []*entry{first.entry}
	for _, v := range others {
		sameLine := func(e *entry) bool {
			return e != nil && e.file == v.entry.file && e.line == v.entry.line
		}
		if v.entry != nil && !slices.ContainsFunc(cited, sameLine) {
			said, mark = said+mark+c.at(v.entry), ", "
			cited = append(cited, v.entry)
		}
	}
	return said
}

// read returns the value of an entry. A wrong one is refused, and is the default.
func (c *conversion) read(e *entry, k kind, preset any) value {
	v := value{entry: e, means: preset, subject: e.subject(), origin: c.origin(e)}
	if _, isSwitch := preset.(bool); isSwitch && e.apart {
		v.means, v.origin = true, e.key+", "+c.at(e)
	} else if means := k.read(e.value); means != nil {
		v.means = means
	} else {
		c.refuse(v, "want "+k.want+c.unknown(e))
	}
	return v
}

// unknown says what helps if a value is a variable that no file sets.
func (c *conversion) unknown(e *entry) string {
	if !reference.MatchString(e.value) {
		return ""
	}
	if file := c.find("EnvironmentFile env_file"); file != nil {
		return ", or the file that sets it too: " + text.Line(strings.TrimPrefix(file.value, "-"))
	}
	return ", or the file that sets it too"
}

// at says where an entry stands: in which line, and of which file if there are several.
func (c *conversion) at(e *entry) string {
	where := "line " + strconv.Itoa(e.line)
	if len(c.files) > 1 {
		where += " of " + text.Line(c.files[e.file].Name)
	}
	return where
}

// label is the system with its version, if that is known.
func (c *conversion) label() string { return strings.TrimSpace(c.title + " " + c.version) }

// refuse notes what is wrong with a setting.
func (c *conversion) refuse(v value, why string) {
	where := text.Line(c.files[0].Name)
	if v.entry != nil {
		where = fmt.Sprintf("%s:%d", text.Line(c.files[v.entry.file].Name), v.entry.line)
	}
	c.refusals = append(c.refusals, toml.Mistake{Source: where, Text: v.subject + ", " + why})
}

// set writes down a value of [raft], and where it came from.
func (c *conversion) set(key string, value any, origin string) {
	literal := fmt.Sprint(value)
	switch value.(type) {
	case string, vtime.Duration:
		literal = toml.Quote(literal)
	}
	c.raft = append(c.raft, toml.Setting{
		Table: "[raft]", Key: key, Value: literal, Comment: origin,
	})
}

// with converts other settings of the same system. It returns their election timeout too.
func (c *conversion) with(entries []entry) (other conversion, timeout toml.Setting) {
	other = conversion{
		system: c.system, files: c.files, text: c.text, version: c.version, entries: entries,
	}
	other.convert(&other)
	return other, other.timeout()
}

// timeout returns the election timeout of [raft].
func (c *conversion) timeout() toml.Setting {
	return c.raft[slices.IndexFunc(c.raft, func(s toml.Setting) bool {
		return s.Key == "election_timeout"
	})]
}

// fix writes down what no setting of the system changes.
func (c *conversion) fix(key string, value any) { c.set(key, value, "fixed in "+c.title) }

// keep writes down a setting that is the same in scenarios.
func (c *conversion) keep(key string, v value) { c.set(key, v.means, v.origin) }

// keepMessages is for how many there can be at once, of which scenarios have a limit.
func (c *conversion) keepMessages(key string, v value) {
	const limit = 10_000
	if v.number() > limit {
		v.means, v.origin = limit, v.origin+": scenarios have no more"
	}
	c.keep(key, v)
}

func between(low, high vtime.Duration) string { return low.String() + ".." + high.String() }

// since reports whether the system is of that version or a later one. If nobody says which one it
// is, it is the newest.
func (c *conversion) since(version string) bool {
	if isOlder(c.assumed, version) {
		c.assumed = version
	}
	return c.version == "" || !isOlder(c.version, version)
}

// preVote writes down whether the system has pre-vote, by its version.
func (c *conversion) preVote(from string) {
	c.set("pre_vote", c.since(from), c.title+" has it from "+from+" on")
}

// isOlder compares the numbers of two versions, such as 3.4 and 3.10.2.
func isOlder(a, b string) bool {
	for b != "" {
		var first, second string
		first, a, _ = strings.Cut(a, ".")
		second, b, _ = strings.Cut(b, ".")
		m, _ := strconv.Atoi(first)
		n, _ := strconv.Atoi(second)
		if m != n {
			return m < n
		}
	}
	return false
}

// have writes down how many servers there are.
func (c *conversion) have(servers int, origin string) {
	c.servers = toml.Setting{Key: "num_nodes", Value: strconv.Itoa(servers), Comment: origin}
}

// usual is how many servers there are if no file says it.
const usual = 3

// askServers asks how many servers there are, and takes that many until then.
func (c *conversion) askServers(assumed int, why string) {
	assumed += c.learners
	c.have(assumed, "assumed")
	c.questions = append(c.questions, question{"-set num_nodes=" + strconv.Itoa(assumed), why})
}

// members writes down how many servers there are by their names, and who is who.
func (c *conversion) members(names []string, origin string) {
	const most = 7
	var words []string
	for i, name := range names[:min(most, len(names))] {
		words = append(words, fmt.Sprintf("n%d is %s", i+1, text.Line(name)))
	}
	c.have(len(names), origin)
	c.names = names
	c.servers.Remark = strings.Join(words, ", ")
}
