package trace

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// The names of the formats, and the versions that are written. A version grows with every change
// that an older program would misread; older versions can be read for ever.
const (
	Format         = "raftkv-trace"
	Version        = 3 // with 3 came values that are not there whole, with 2 another hash
	HistoryFormat  = "raftkv-history"
	HistoryVersion = 1
)

// Header is the first line of a file. It names the run.
type Header struct {
	Scenario string // by name
	Seed     uint64
	Nodes    int    // n1 to this many
	Clients  uint32 // c1 to this many
	Digest   uint64 // 0 if it is not known
	Protocol string // "" for raftkv/raft, and if it is not known
	// Origin is nil for a run. Records of real servers have no seed.
	Origin *record.Origin

	foreign bool // the hashes are of an earlier version, and cannot be checked any more
}

// head is a header as it is in a file.
type head struct {
	format  string
	version uint64
	seed    string // JSON numbers lose 64 bits
	nodes   int64
	names   string // of real servers, as the stamps of their logs
	began   string
	exact   int64
	Header
}

func (h *head) list(l *line) {
	l.field("format", true, (*words)(&h.format)) // "raftkv-trace" or "raftkv-history"
	// [Version] of a trace, [HistoryVersion] of a history
	l.field("version", true, (*number)(&h.version))
	l.field("scenario", true, (*words)(&h.Scenario)) // the name of the scenario
	// decimal: it may exceed what JSON numbers keep exactly
	l.field("seed", true, (*words)(&h.seed))
	l.field("nodes", true, (*integer)(&h.nodes))   // how many servers there are: n1, n2, ...
	l.field("clients", true, (*count)(&h.Clients)) // how many clients there are: 1, 2, ...
	// of all that the scenario says of the world, 16 hexadecimal digits: two runs with the same
	// digest and seed must be the same
	l.field("digest", h.Digest != 0, (*digest)(&h.Digest))
	// what the servers run, unless that is raft
	l.field("protocol", h.Protocol != "", (*words)(&h.Protocol))
	// of real servers, whose logs the records are made of: what n1, n2, ... are called there
	l.field("names", h.names != "", (*words)(&h.names))
	// likewise, the date and time of at_ns 0
	l.field("began", h.names != "", (*words)(&h.began))
	l.field("exact_ns", h.names != "", (*integer)(&h.exact)) // likewise, how exact times are
}

func (h Header) line(format string, version uint64) *head {
	line := &head{
		format: format, version: version, seed: strconv.FormatUint(h.Seed, 10),
		nodes: int64(h.Nodes), Header: h,
	}
	if o := h.Origin; o != nil {
		line.names, line.exact = strings.Join(o.Names, " "), int64(o.Exact)
		line.began = o.Began.Format(time.RFC3339Nano)
	}
	return line
}

// parseHeader reads the first line of a trace, or tells in a sentence what is wrong with it. Format
// and version come first: whatever else is in the header of another version is its own affair.
func parseHeader(text []byte) (h Header, mistake string) {
	if mistake := noObject(text); mistake != "" {
		return h, "invalid trace header: " + mistake
	}
	var line head
	fields := fieldsOf(&line)
	for name, value := range members(text) {
		if at := find(fields, name, 0); at >= 0 {
			mistake = cmp.Or(mistake, fields[at].parse(value))
		}
	}
	switch {
	case line.format == "":
		return h, fmt.Sprintf("invalid trace header: missing format = %q", Format)
	case line.format != Format:
		return h, fmt.Sprintf("format = %s, want %q", quoted(line.format), Format)
	case line.version > Version:
		return h, fmt.Sprintf("format version %d is too new; this version of sim reads up to "+
			"version %d",
			line.version, Version)
	case mistake != "":
		return h, mistake
	case line.version == 0:
		return h, `missing field "version"`
	}
	return line.header()
}

func (h *head) header() (_ Header, mistake string) {
	seed, err := strconv.ParseUint(h.seed, 10, 64)
	switch {
	case err != nil:
		return Header{}, fmt.Sprintf("seed = %s, want a decimal number below 2^64", quoted(h.seed))
	case h.nodes < 1 || h.nodes > raft.MaxServers:
		return Header{}, fmt.Sprintf("nodes = %d, want 1 to %d", h.nodes, raft.MaxServers)
	}
	h.Seed, h.Nodes, h.foreign = seed, int(h.nodes), h.version < 2
	return h.Header, h.readOrigin()
}

func (h *head) readOrigin() (mistake string) {
	if h.names == "" {
		return ""
	}
	began, err := time.Parse(time.RFC3339Nano, h.began)
	h.Origin = &record.Origin{
		Names: strings.Fields(h.names), Began: began.UTC(), Exact: vtime.Duration(h.exact),
	}
	switch {
	case err != nil:
		return fmt.Sprintf("began = %s, want a date and time such as 2026-12-21T17:11:56Z",
			quoted(h.began))
	case len(h.Origin.Names) != h.Nodes:
		return fmt.Sprintf("the header lists %d names for %d servers",
			len(h.Origin.Names), h.Nodes)
	}
	return ""
}
