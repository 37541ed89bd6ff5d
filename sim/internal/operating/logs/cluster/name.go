package cluster

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/lines"
)

// name gives each server the first unique name among its member name, host, file name, address, and
// ID prefix.
func (c *Cluster) name(log *lines.Log, d *directory) {
	hosts, files := d.places(log)
	addresses, ids := d.addressesAndIDs()
	for _, names := range [...][]string{
		d.nicknames(), hosts, distinctParts(files), labels(addresses), addresses, ids,
	} {
		for i := range c.Servers {
			name := names[i]
			taken := slices.ContainsFunc(c.Servers, func(s Server) bool { return s.Name == name })
			isUnique := slices.Index(names, name) == i && !slices.Contains(names[i+1:], name)
			if !taken && isUnique {
				c.Servers[i].Name = cmp.Or(c.Servers[i].Name, name)
			}
		}
	}

	for i := range c.Servers {
		s := &c.Servers[i]
		isOther := func(name string) bool { return d.find(name) != d.servers[i] }
		s.IDs = slices.DeleteFunc(slices.Clone(d.known), isOther)
		at := slices.Index(d.writers, s.IDs[0])
		isPlace := at >= 0 && log.Facts[at].Self == "" && slices.Contains(d.anonymous, s.IDs[0])
		s.Nameless = isPlace && len(s.IDs) == 1

		switch {
		case s.Name != "":
		case !s.Nameless:
			s.Name = short(d.servers[i])
		case len(log.Streams) == 1 && c.Partial:
			s.Name = Unknown
		case len(log.Streams) == 1:
			s.Name = Unnamed
		case log.Streams[0].File == log.Streams[len(log.Streams)-1].File:
			s.Name = fmt.Sprint("the server of line ", log.Cited(&log.Facts[at]))
		default:
			f := &log.Facts[at]
			s.Name = fmt.Sprint("the server of ", short(log.Streams[f.Stream].File), ":",
				log.Cited(f))
		}
	}
}

// short returns name without its directory or URL scheme.
func short(name string) string {
	if _, address, found := strings.Cut(name, "://"); found {
		address, _, _ = strings.Cut(address, " ") // the first of several URLs
		return strings.TrimRight(address, "/")
	}
	return path.Base(strings.ReplaceAll(name, `\\`, "/"))
}

// nicknames returns the member name of each server, or "".
func (d *directory) nicknames() []string {
	names := make([]string, len(d.servers))
	for _, name := range d.known {
		if nick := d.nickname[name]; nick != "" && !isUUID(nick) {
			names[d.id(name)-1] = nick
		}
	}
	return names
}

func isUUID(name string) bool { return len(name) == 36 && isID(name) }

// places returns the host and the file of each server's lines, or "" if there are several.
func (d *directory) places(log *lines.Log) (hosts, files []string) {
	hosts = make([]string, len(d.servers))
	files = make([]string, len(d.servers))
	var seen raft.ServerSet
	for i := range log.Facts {
		s := &log.Streams[log.Facts[i].Stream]
		id := d.id(d.writers[i])
		if !seen.Has(id) {
			hosts[id-1] = s.Name
			files[id-1] = s.File
			seen = seen.With(id)
		}
		if hosts[id-1] != s.Name || strings.HasPrefix(s.Name, lines.Excerpt) {
			hosts[id-1] = ""
		}
		if files[id-1] != s.File {
			files[id-1] = ""
		}
	}
	return hosts, files
}

// distinctParts returns the part of each file name that differs from the others: a and b for
// a/etcd.log and b/etcd.log, n1 and n2 for site-n1.log and site-n2.log. A single file yields "".
func distinctParts(files []string) []string {
	names := make([]string, len(files))
	parts := make([][]string, len(files))
	for i, file := range files {
		file = strings.TrimSuffix(file, ".gz")
		if ext := path.Ext(file); !strings.ContainsAny(ext, "0123456789") {
			file = strings.TrimSuffix(file, ext)
		}
		separates := func(r rune) bool { return strings.ContainsRune(`/\._-`, r) }
		parts[i] = strings.FieldsFunc(file, separates)
	}
	for i, words := range parts {
		differs := func(at int) bool {
			return slices.ContainsFunc(parts, func(other []string) bool {
				return len(other) > 0 && (at >= len(other) || other[at] != words[at])
			})
		}
		extendsName := func(at int) bool { return differs(at) && !isID(words[at]) }
		from, to := 0, 0
		for ; to < len(words) && (from == to || extendsName(to)); to++ {
			if !differs(to) {
				from++
			}
		}
		if from > 0 && from < to && strings.Trim(words[from], "0123456789") == "" {
			from-- // a number alone is a poor name
		}
		names[i] = strings.Join(words[from:to], "-")
		if to-from > 1 && (strings.Contains(files[i], strings.Join(words[from:to], ".")) ||
			strings.Trim(names[i], "0123456789-") == "") {
			names[i] = short(files[i]) // "vault-1" for vault.1.log could be another server
		}
	}
	return names
}

// addressesAndIDs returns each server's address without a URL scheme, and the start of its ID, or
// "". A server with several addresses has none, since one may be that of a clone.
func (d *directory) addressesAndIDs() (addresses, ids []string) {
	addresses = make([]string, len(d.servers))
	ids = make([]string, len(d.servers))
	var seen raft.ServerSet
	for _, name := range d.known {
		id := d.id(name)
		switch {
		case isID(name):
			ids[id-1] = cmp.Or(ids[id-1], name[:minIDLength])
		case strings.Contains(name, ":") && seen.Has(id):
			addresses[id-1] = ""
		case strings.Contains(name, ":"):
			addresses[id-1] = short(name)
			seen = seen.With(id)
		}
	}
	return addresses, ids
}

// labels returns the first label of the host name in each server's address: vault-1 of
// vault-1.vault-internal:8201.
func labels(addresses []string) []string {
	names := slices.Clone(addresses)
	for i, address := range names {
		host, _, _ := strings.Cut(address, ":")
		label, _, _ := strings.Cut(host, ".")
		isIP := strings.HasPrefix(label, "[") || strings.Trim(label, "0123456789") == ""
		names[i] = label
		if isIP || label == "localhost" {
			names[i] = ""
		}
	}
	return names
}
