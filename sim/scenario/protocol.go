package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/guest"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// protocol is the name of a protocol that this program knows, "" for raftkv/raft. Other programs
// know others, so the schema allows any name.
var protocol = toml.Kind[string]{
	Form: toml.Form{
		Want: "the name of a protocol", Example: toml.Quote(guest.Own),
		Schema: toml.JSONSchema{"type": "string", "minLength": 1},
	},
	Read: func(r *toml.Reader, n *toml.Node) (string, bool) {
		name, _ := n.Value.(string)
		if guest.IsFile(name) {
			if r.Apart {
				return "", true // it may lie elsewhere, and be set for that reason
			}
			p, err := module(n)
			switch {
			case errors.Is(err, fs.ErrNotExist):
				return "", r.Reject(n, "cannot open the WebAssembly module: %v", err)
			case err != nil:
				r.Note(n.ValueAt, "%s: cannot load the module: %v", toml.Said(n), err)
				return "", false
			}
			n.Remark = shortSum(&p)
			return p.Name, true
		}
		known := guest.Names()
		switch program, isElsewhere := elsewhere(name); {
		case slices.Contains(known, name):
		case isElsewhere:
			return "", r.Refuse(n, "%s; to use %s, run %s in the source tree",
				text.Either(toml.Quoted(known)), name, program)
		default:
			return "", r.Refuse(n, "%s%s",
				text.Either(toml.Quoted(known)), text.DidYouMean(name, known))
		}
		if name == guest.Own {
			return "", true
		}
		p, _ := guest.Named(name)
		if list, word, likely := misnamed(&p); word != "" {
			return "", r.Reject(n, "%s lists an unknown name in %s: %q%s", name, list,
				word, text.DidYouMean(word, likely))
		}
		return name, true
	},
	Write: func(name string) string { return toml.Quote(cmp.Or(name, guest.Own)) },
}

// module returns the protocol in the file that a scenario names: it lies beside the scenario or
// else in the current folder, from where a scenario that was kept names it. Its name is its path.
func module(n *toml.Node) (p guest.Protocol, err error) {
	name, sought := n.Value.(string), []string{}
	for _, folder := range []string{n.Folder(), "."} {
		path := filepath.Clean(name)
		if !filepath.IsAbs(name) {
			path = filepath.Join(folder, name)
		}
		path = filepath.ToSlash(path)
		if p, err = guest.File(path); !errors.Is(err, fs.ErrNotExist) {
			return p, err
		}
		sought = append(sought, path)
	}
	return p, missing(strings.Join(slices.Compact(sought), " or "))
}

// missing is the error for a module that is not there, with the paths where it was sought.
type missing string

func (m missing) Error() string { return "no such file: " + string(m) }
func (missing) Unwrap() error   { return fs.ErrNotExist }

// protocolOf returns the guest that a document names, if it does.
func protocolOf(root *toml.Node) (p guest.Protocol, isGuest bool) {
	name := root.Word("protocol")
	if guest.IsFile(name) {
		p, err := module(root.Child("protocol"))
		return p, err == nil
	}
	return guest.Named(name)
}

// shortSum says which file a protocol is.
func shortSum(p *guest.Protocol) string { return fmt.Sprintf("SHA-256 %.12s", p.Sum) }

// RunsModule reports whether the servers run a WebAssembly module.
func (s *Scenario) RunsModule() bool {
	p, isGuest := guest.Named(s.Cluster.Server.Protocol)
	return isGuest && p.Sum != ""
}

// moduleLine is file format: it is part of [Scenario.TOML], which sweeps and studies hash to
// recognize the scenario, and thus the module, of their saved results.
const moduleLine = "# %s was the file with SHA-256 %.12s.\n"

// moduleRemark returns a comment that identifies the WebAssembly module that the servers run, or
// nil if they run none.
func (s *Scenario) moduleRemark() []byte {
	p, isGuest := guest.Named(s.Cluster.Server.Protocol)
	if !isGuest || p.Sum == "" {
		return nil
	}
	return fmt.Appendf(nil, moduleLine, text.Line(p.Name), p.Sum)
}

// elsewhere returns how to call the program that has a guest of this repository, whose module this
// program does without.
func elsewhere(protocol string) (program string, known bool) {
	return "go -C sim/guest/etcd run ./sim",
		protocol == "etcd" || strings.HasPrefix(protocol, "etcd-")
}

// misnamed returns the first unknown word in a list of the protocol, if there is one, and the known
// words.
func misnamed(p *guest.Protocol) (list, word string, likely []string) {
	likely = append(followed(), record.Stall.String())
	for _, word := range p.Follows {
		if !slices.Contains(likely, word) {
			return "Follows", word, likely
		}
	}
	likely = judgeNames()
	for _, word := range slices.Sorted(maps.Keys(p.Unchecked)) {
		if !slices.Contains(likely, word) {
			return "Unchecked", word, likely
		}
	}
	return "", "", nil
}

// guestSetting returns the setting that names the scenario's guest, if it has one.
func (s *Scenario) guestSetting() []Setting {
	if s.Cluster.Server.Protocol == "" {
		return nil
	}
	return slices.DeleteFunc(s.Settings(), func(d Setting) bool { return d.Path() != "protocol" })
}

// Without returns the settings that the scenario's protocol does not follow, in the words of files;
// none for raftkv/raft.
func (s *Scenario) Without() (words []string) {
	p, isGuest := guest.Named(s.Cluster.Server.Protocol)
	if !isGuest {
		return nil
	}
	return slices.DeleteFunc(followed(), p.CanFollow)
}

// followed returns all that a protocol can follow or not, in the words of files.
func followed() (words []string) {
	for _, m := range toml.FormOf(raftFields).Members {
		if m.Name != "reads" && !slices.Contains(everyProtocol, m.Name) {
			words = append(words, m.Name)
		}
	}
	for _, way := range readWays[server.ReadIndex:server.ReadStale] {
		words = append(words, way.said.(string))
	}
	for _, verb := range operations {
		words = append(words, verb.String())
	}
	return words
}

// everyProtocol are the keys of [raft] that the world sees to, for any protocol: timers, and who
// should lead.
var everyProtocol = []string{
	"heartbeat", "election_timeout", "candidate_timeout", "waits", "first_leader", "roles",
	"follow_clients",
}

// withoutIt returns the value of a key of [raft] for a protocol that does not follow it.
func withoutIt(m *toml.Member) string {
	switch m.Name {
	case "pre_vote", "check_quorum":
		return "false"
	case "snapshot_every":
		return `"off"`
	}
	return m.Preset
}

// operations are the faults that ask something of the protocol.
var operations = []record.Verb{
	record.TransferLeader, record.AddNode, record.RemoveNode, record.ReplaceNode, record.Promote,
	record.Demote, record.ForceCluster,
}

// fitProtocol fits a document to the guest that it names, if any: what the guest does not follow is
// off. It notes where the document asks for such a thing.
func fitProtocol(r *toml.Reader, root *toml.Node) {
	p, isGuest := protocolOf(root)
	if name := root.Word("protocol"); isGuest || name == "" || name == guest.Own {
		fitStalls(r, root, &p)
	}
	if !isGuest {
		return
	}
	origin := "required by protocol " + toml.Quote(p.Name)
	for _, m := range toml.FormOf(raftFields).Members {
		if slices.Contains(everyProtocol, m.Name) || p.CanFollow(m.Name) || m.Name == "reads" {
			continue
		}
		off := withoutIt(&m)
		said := root.Child("raft").Child(m.Name)
		if said != nil && !isLeftToChance(said) && plain(said.Text) != plain(off) {
			r.Reject(said, "%s does not support this key; remove it or set it to %s", p.Name, off)
			continue
		}
		r.Assign(root, []toml.Assignment{{
			Key: "raft." + m.Name, Value: off, Origin: "not supported by " + p.Name,
		}})
	}
	for _, name := range slices.Sorted(maps.Keys(p.Unchecked)) {
		if root.Child("checks").Child(name) == nil {
			r.Assign(root, []toml.Assignment{{
				Key: "checks." + name, Value: "true", Origin: "not checked with " + p.Name,
			}})
		}
	}
	if p.Blocks {
		fitBlocking(r, root, origin)
	}
	if servers := root.Child("server"); servers != nil && !p.CanFollow(record.Promote.String()) {
		for _, s := range servers.Children {
			if said := s.Child("learner"); said != nil && said.Value != false {
				r.Reject(said, "%s does not support learners", p.Name)
			}
		}
	}
	faults := root.Child("fault")
	if faults == nil {
		return
	}
	for _, f := range faults.Children {
		verb, known := verbNamed(f.Word("do"))
		if known && slices.Contains(operations, verb.does) && !p.CanFollow(verb.String()) {
			r.Reject(f.Child("do"), "%s does not support this fault", p.Name)
		}
	}
}

// fitBlocking makes the servers of a guest wait for their disks, if it cannot do anything else.
func fitBlocking(r *toml.Reader, root *toml.Node, origin string) {
	places := []*toml.Node{root.Child("storage")}
	if servers := root.Child("server"); servers != nil {
		places = append(places, servers.Children...)
	}
	for _, place := range places {
		if said := place.Child("fsync_blocks"); said != nil && said.Value != true {
			r.Reject(said,
				"this implementation always blocks during fsync; remove the key or set it to true")
		}
	}
	if said := root.Child("storage").Child("group_commit"); said != nil && said.Value != false {
		r.Reject(said,
			"this implementation syncs after every step; remove the key or set it to false")
	}
	r.Assign(root, []toml.Assignment{{
		Key: "storage.fsync_blocks", Value: "true", Origin: origin,
	}})
}

func isLeftToChance(n *toml.Node) bool { return n.Shape == toml.Table || n.Value == "random" }

// plain returns a value without what TOML allows in numbers.
func plain(value string) string { return strings.ReplaceAll(value, "_", "") }

// restrictReads leaves out of the ways to read that a run draws what its guest does not follow, and
// stale reads, which have a range of their own. For these any protocol will do.
func restrictReads(r *toml.Reader, n *toml.Node, s *Scenario) {
	most := server.ReadLease
	p, isGuest := guest.Named(s.Cluster.Server.Protocol)
	if isGuest {
		s.Cluster.Uniform, most = p.Uniform, server.ReadLog
	}
	for _, way := range readWays[:server.ReadStale] {
		if word, _ := way.said.(string); way.value == most+1 && p.CanFollow(word) {
			most = way.value
		}
	}
	if s.Cluster.Ranges.Reads != (world.Range{}) {
		s.Cluster.Ranges.Reads.Max = int64(most)
	}
	if reads := s.Cluster.Server.Reads; reads > most && reads != server.ReadStale {
		r.Reject(n.Child("reads"), "%s does not support this read mode; use %s",
			p.Name, readWays[most].text())
	}
}

// restrictRoles lets a run that draws roles draw learners too, unless its guest has none.
func restrictRoles(s *Scenario) {
	p, isGuest := guest.Named(s.Cluster.Server.Protocol)
	ranges := &s.Cluster.Ranges
	ranges.Learners = ranges.Priorities && (!isGuest || p.CanFollow(record.Promote.String()))
}

// restrictKinds leaves out of the faults that a run draws what its guest does not follow.
func (s *Scenario) restrictKinds(plan *fault.Plan) {
	p, isGuest := guest.Named(s.Cluster.Server.Protocol)
	for _, verb := range operations {
		if isGuest && !p.CanFollow(verb.String()) {
			plan.Kinds[verb] = 0
		}
	}
}
