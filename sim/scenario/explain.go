package scenario

import (
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/toml"
)

// Setting is a key of a scenario file, and the value that the file gives it.
type Setting = toml.Setting

// Settings returns all settings of a scenario, also the defaults, in the order of files.
func (s *Scenario) Settings() []Setting {
	var w toml.Writer
	toml.WriteTable(&w, schema, nil, s)
	return w.Settings
}

// Of returns the scenario that a file with those settings is, and defaults for all others.
func Of(settings []Setting) (*Scenario, error) { return Parse("", versioned(toml.File(settings))) }

// versioned returns the file with the simulation version as its first line.
func versioned(file []byte) []byte { return append([]byte(VersionLine()), file...) }

// TOML returns the scenario as a file that says everything: with all defaults, and complete without
// any other file. It is the same scenario when it is read again.
func (s *Scenario) TOML() []byte {
	return append(s.moduleRemark(), versioned(toml.File(s.Settings()))...)
}

// said is a setting without its place among others of its table.
type said struct{ table, key, value string }

func saidBy(s Setting) said { return said{s.Table, s.Key, s.Value} }

// Changed returns the settings that are not the default for the protocol, and those that are named
// by their path, as in raft.heartbeat.
func (s *Scenario) Changed(named ...string) []Setting {
	preset, err := Parse("", toml.File(s.guestSetting()))
	if err != nil {
		panic("scenario: invalid defaults: " + err.Error())
	}
	preset.Cluster.FirstLeader = s.Cluster.Eligible().Next(raft.None)
	usual := map[said]bool{}
	for _, d := range preset.Settings() {
		usual[saidBy(d)] = true
	}
	for _, d := range s.guestSetting() {
		usual[saidBy(d)] = false
	}
	for _, m := range toml.FormOf(faultFields).Members {
		usual[said{"[[fault]]", m.Name, m.Preset}] = m.Preset != ""
	}
	return slices.DeleteFunc(s.Settings(), func(d Setting) bool {
		return usual[saidBy(d)] && !slices.Contains(named, d.Path())
	})
}

// Short returns the scenario as a file that says only what [Scenario.Changed] returns.
func (s *Scenario) Short(named ...string) []byte {
	return append(s.moduleRemark(), versioned(toml.File(s.Changed(named...)))...)
}

// Explain returns the scenario as [Scenario.TOML] does, and beside each value where it came from.
func (r Resolved) Explain() []byte { return versioned(toml.Explained(r.written().Settings)) }

// written returns a writer that holds all settings of r with their origins.
func (r Resolved) written() *toml.Writer {
	var w toml.Writer
	toml.WriteTable(&w, schema, r.root, r.Scenario)
	return &w
}

// Said returns what the file and what is set besides say of the world, as a file that is complete
// without any other. It leaves the rest to the defaults of whoever reads it, and has the oldest
// spelling of each value: so other versions of this program read it.
func (r Resolved) Said() []byte {
	w := r.written()
	for i, s := range w.Settings {
		// Other versions must not drop what only the file's simulation version implies.
		w.Defaulted[i] = w.Defaulted[i] && s.Path() != "network.silent_crashes"
	}
	isSaid, changed := map[string]bool{}, map[said]bool{}
	for _, s := range r.Changed() {
		changed[saidBy(s)] = strings.HasPrefix(s.Table, "[[") // there keys stand for one another
	}
	for i, s := range w.Settings {
		isSaid[s.Table] = isSaid[s.Table] || !w.Defaulted[i]
	}
	var kept []Setting
	for i, s := range w.Settings {
		switch {
		case s.Table == "[expect]" || s.Table == "[study]" || s.Path() == "seed":
		case !isSaid[s.Table] && r.Has(strings.Trim(s.Table, "[]")): // it counts though it is empty
			isSaid[s.Table] = true
			kept = append(kept, s)
		case !w.Defaulted[i] || changed[saidBy(s)] || s.Path() == "name":
			kept = append(kept, s)
		}
	}
	return toml.File(kept)
}

// Parts returns what a scenario says beside the defaults, as a file has it: a setting each, and a
// whole table where there can be several, as in fault = {do = "crash", at = "1s", node = "n1"}.
func (s *Scenario) Parts() (parts []string) {
	var last Setting
	for _, one := range s.Changed() {
		said := one.Key + " = " + one.Value
		name, isElement := strings.CutPrefix(one.Table, "[[")
		switch {
		case !isElement:
			parts = append(parts, one.Path()+" = "+one.Value)
		case one.Table == last.Table && one.Element == last.Element:
			whole := &parts[len(parts)-1]
			*whole = strings.TrimSuffix(*whole, "}") + ", " + said + "}"
		default:
			parts = append(parts, strings.TrimSuffix(name, "]]")+" = {"+said+"}")
		}
		last = one
	}
	return parts
}
