package cluster

import (
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// directory is who is who: servers have several names, and lines say one of them, or none.
type directory struct {
	alias   map[string]string // a name, to another one of the same server, or to itself
	known   []string          // all names, in the order in which lines say them
	servers []string          // one name of each: that at the end of its aliases
	numbers map[string]raft.ServerID
	writers []string          // of each fact
	called  map[string]string // what people call a server, by any of its names; not always unique
	silent  []string          // names of hosts or files, whose lines do not say who wrote them
}

// meet finds out which servers there are, and who wrote which line.
func meet(log *lines.Log) *directory {
	d := &directory{alias: make(map[string]string), called: make(map[string]string)}
	d.findWriters(log)
	for _, writer := range d.writers {
		d.learn(writer) // those with a log come first, in the order of the files
	}
	for i := range log.Facts {
		f := &log.Facts[i]
		for _, name := range [...]string{f.Peer, f.Leader} {
			d.learn(name)
		}
		if f.Settings != nil {
			d.introduce(d.writers[i], f.Settings)
		}
		switch {
		case f.Kind == lines.Located && isAddress(f.Text):
			d.join(f.Peer, f.Text)
		case f.Kind == lines.Located:
			d.called[f.Peer] = f.Text
		case f.Kind == lines.Named:
			d.called[d.writers[i]] = f.Text
		}
	}
	d.joinHosts(log)
	d.joinCut()
	d.joinLeaders(log)
	d.joinRest(log)
	for _, name := range d.known {
		if one := d.find(name); !slices.Contains(d.servers, one) {
			d.servers = append(d.servers, one)
		}
	}
	d.numbers = make(map[string]raft.ServerID)
	return d
}

// introduce learns who is who from what a server prints as it starts.
func (d *directory) introduce(writer string, s *lines.Settings) {
	if s.Name != "" {
		d.called[writer] = s.Name
	}
	for _, m := range s.Members {
		d.called[m.Address] = m.Name
	}
}

// findWriters finds the writer of each line. One that does not name itself is by who wrote the line
// before it, or the first that does. Where no line of a stream says who writes, the host or the
// file is its name.
func (d *directory) findWriters(log *lines.Log) {
	d.writers = make([]string, len(log.Facts))
	first := make([]string, len(log.Streams))
	for i := range log.Facts {
		if f := &log.Facts[i]; first[f.Stream] == "" {
			first[f.Stream] = f.Self
		}
	}
	last := slices.Clone(first)
	for i := range log.Facts {
		f := &log.Facts[i]
		if f.Self != "" {
			last[f.Stream] = f.Self
		}
		if last[f.Stream] == "" {
			s := &log.Streams[f.Stream]
			last[f.Stream] = s.File
			if s.Name != "" {
				last[f.Stream] = s.Name
			}
			d.silent = append(d.silent, last[f.Stream])
		}
		d.writers[i] = last[f.Stream]
	}
}

// isAddress reports whether a name is an address or an id: one that no other server has. Names that
// people give may be the same everywhere, such as etcd's "default".
func isAddress(name string) bool { return isSocket(name) || isID(name) }

func isSocket(name string) bool { return strings.Contains(name, ":") }

func isID(name string) bool {
	return len(name) >= cutMin && strings.Trim(name, "0123456789abcdef-") == ""
}

func (d *directory) learn(name string) {
	if _, known := d.alias[name]; name != "" && !known {
		d.alias[name] = name
		d.known = append(d.known, name)
	}
}

func (d *directory) find(name string) string {
	for d.alias[name] != name {
		name = d.alias[name]
	}
	return name
}

// join notes that two names are of one server.
func (d *directory) join(one, other string) {
	if one == "" || other == "" {
		return
	}
	d.learn(one)
	d.learn(other)
	d.alias[d.find(other)] = d.find(one)
}

// joinHosts: where the lines of a host are of one server, who names the host means that server.
// Consul puts the data centre behind it.
func (d *directory) joinHosts(log *lines.Log) {
	writers := make([]string, len(log.Streams))
	for i := range log.Facts {
		writer := &writers[log.Facts[i].Stream]
		if one := d.writers[i]; *writer == "" || *writer == one {
			*writer = one
		} else {
			*writer = several
		}
	}
	for i, writer := range writers {
		host := log.Streams[i].Name
		for _, name := range d.known {
			if host != "" && writer != several && isOfHost(name, host) {
				d.join(writer, name)
			}
		}
	}
	for _, name := range d.known {
		host, _, _ := strings.Cut(name, ".")
		if _, known := d.alias[host]; known && host != name && !isAddress(name) {
			d.join(host, name)
		}
	}
}

// isOfHost reports whether a name is that of a host, alone or with more behind it: n1.dc1, or
// n1v of a host whose name ends with a number.
func isOfHost(name, host string) bool {
	rest, begins := strings.CutPrefix(name, host)
	numbered := strings.ContainsAny(host[len(host)-1:], "0123456789") && !isID(name)
	return begins && (rest == "" || rest[0] == '.' || numbered && rest[0] >= 'a')
}

// several stands for the writer of lines that have more than one.
const several = "\x00"

// cutMin is how many digits of an id are left at least of one that was cut off.
const cutMin = 8

// joinCut takes an id which is the beginning of exactly one other for that one: lines are cut, and
// people type them again.
func (d *directory) joinCut() {
	for _, short := range d.known {
		if !isID(short) {
			continue
		}
		whole := ""
		for _, other := range d.known {
			if len(other) > len(short) && strings.HasPrefix(other, short) {
				if whole != "" {
					whole = ""
					break
				}
				whole = other
			}
		}
		if whole != "" {
			d.join(whole, short)
		}
	}
}

// id returns the server that has a name, None for "".
func (d *directory) id(name string) raft.ServerID {
	if name == "" {
		return raft.None
	}
	id, known := d.numbers[name]
	if !known {
		id = raft.ServerID(slices.Index(d.servers, d.find(name)) + 1)
		d.numbers[name] = id
	}
	return id
}
