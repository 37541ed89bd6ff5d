package importer

import (
	"slices"
	"strconv"
	"strings"
)

// ownTimeouts writes down the election timeouts of servers that differ from that of [raft].
func (c *conversion) ownTimeouts() {
	servers, _ := strconv.Atoi(c.servers.Value)
	if c.learners > 0 || !c.tellApart(servers) {
		return
	}
	*c, _ = c.with(c.entries) // without a note on what is written below
	for server := 1; server <= servers; server++ {
		if !slices.ContainsFunc(c.entries, func(e entry) bool { return e.server == server }) {
			continue
		}
		own, timeout := c.with(slices.DeleteFunc(slices.Clone(c.entries), func(e entry) bool {
			return e.server != 0 && e.server != server
		}))
		if timeout.Value != c.timeout().Value {
			c.own(server-1, timeout.Key, timeout.Value, timeout.Comment)
			c.refusals = append(c.refusals, own.refusals...)
			c.tries = "" // a study would leave this server as it is
		}
	}
}

// tellApart finds out which server each setting is of, and reports whether the files are those of
// several. Files without names are if they set the election timeout once for each server.
func (c *conversion) tellApart(servers int) bool {
	inFile, all := c.serversNamed()
	if len(all) > 1 && slices.Max(all) <= servers {
		for file := range c.files {
			c.share(inFile[file], func(e *entry) bool { return e.file == file })
		}
		return true
	}
	all = nil
	for _, e := range c.entries {
		if e.means(c.timer) {
			all = append(all, len(all)+1)
		}
	}
	if servers < 2 || len(all) != servers {
		return false
	}
	c.share(all, func(*entry) bool { return true })
	return true
}

// serversNamed returns the servers whose own names stand in each file, and in any, in their order.
// Without a list of members they are counted as they come.
func (c *conversion) serversNamed() (inFile [][]int, all []int) {
	inFile = make([][]int, len(c.files))
	names := slices.Clone(c.names)
	for _, e := range c.entries {
		is := func(name string) bool { return strings.HasPrefix(name+"@", e.value+"@") } // id@host
		isNode := e.means("node_name") || e.means("node.id")
		if isNode && c.names == nil && !slices.ContainsFunc(names, is) {
			names = append(names, e.value)
		}
		server := slices.IndexFunc(names, is) + 1
		if server > 0 && (isNode || e.means("name")) && !slices.Contains(all, server) {
			inFile[e.file], all = append(inFile[e.file], server), append(all, server)
		}
	}
	return inFile, all
}

// share gives some settings to their servers: those that are there once for each, in order.
func (c *conversion) share(servers []int, some func(*entry) bool) {
	byKey := map[string][]*entry{}
	for i := range c.entries {
		if e := &c.entries[i]; some(e) {
			byKey[e.key] = append(byKey[e.key], e)
		}
	}
	for i := range c.entries {
		e := &c.entries[i]
		if same := byKey[e.key]; some(e) && len(same) == len(servers) {
			e.server = servers[slices.Index(same, e)]
		}
	}
}
