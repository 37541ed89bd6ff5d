package scenario

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world/network"
)

// regionsField returns the [regions] table, which assigns servers and clients to named regions. A
// [[network.link]] configures the network between two regions.
func regionsField() toml.Field[Scenario] {
	f := toml.Field[Scenario]{Member: &toml.Member{
		Name: "regions", About: `the region of each server and client, as in n1 = "us" or c1 = ` +
			`"us". If links name regions, a client needs a server or link in the same region`,
		Form: toml.Form{Want: "a table, [regions]", Example: `{n1 = "us"}`,
			Schema: regionsSchema()},
	}}
	f.Read = func(r *toml.Reader, n *toml.Node, s *Scenario) {
		if n != nil && (n.Shape == toml.Table || r.Refuse(n, "a table, [regions]")) {
			s.Cluster.Network.Places = readPlaces(r, n)
		}
	}
	f.Write = func(w *toml.Writer, n *toml.Node, s *Scenario) {
		places := s.Cluster.Network.Places
		if len(places) == 0 {
			return
		}
		w.Header("[regions]")
		for _, p := range places {
			name := network.Party{Server: p.Server, Client: p.Client}.String()
			w.Line(name, toml.Quote(p.Region), n.Child(name))
		}
	}
	return f.WithAliases("region", "zones", "datacenters")
}

func regionsSchema() toml.JSONSchema {
	return toml.JSONSchema{
		"type": "object", "additionalProperties": false,
		"patternProperties": toml.JSONSchema{
			"^" + serverPattern + "$": toml.Label.Schema,
			"^" + clientPattern + "$": toml.Label.Schema},
	}
}

const clientPattern = `c([1-9][0-9]{0,2}|1000)`

// readPlaces returns the region of each server, followed by the region of each client. A region is
// kept even if it lists an invalid name, so that links to that region cause no further errors.
func readPlaces(r *toml.Reader, n *toml.Node) (places []network.Place) {
	for _, c := range n.Children {
		named, known := partyNamed(r, c.Key)
		if !known {
			r.Errorf(c.At, "unknown server or client %q; want %s", toml.Truncate(c.Key),
				text.JoinOr(partyWords(r)))
		}
		p := network.Place{Server: named.Server, Client: named.Client}
		region, ok := regionName().Read(r, c)
		p.Region = region
		if ok {
			places = append(places, p)
		}
	}
	slices.SortFunc(places, func(a, b network.Place) int {
		return cmp.Or(cmp.Compare(a.Client, b.Client), cmp.Compare(a.Server, b.Server))
	})
	return places
}

// regionName returns the parser of the name of a region.
func regionName() toml.ValueKind[string] {
	k := toml.Label
	k.Example = `"us"`
	k.Read = func(r *toml.Reader, n *toml.Node) (string, bool) {
		region, ok := toml.Label.Read(r, n)
		if _, server := parseServer(region); ok && server {
			ok = r.Reject(n, `a region cannot have a server's name; use a name such as "us"`)
		}
		return region, ok
	}
	return k
}

// partyNamed returns the server or client with the given name, and reports whether it exists.
func partyNamed(r *toml.Reader, name string) (network.Party, bool) {
	if id, ok := parseServer(name); ok && isServer(r, id) {
		return network.Party{Server: id}, true
	}
	if number, ok := parseClient(name); ok && isClient(r, number) {
		return network.Party{Client: number}, true
	}
	return network.Party{}, false
}

// partyWords describes the valid server and client names for an error message.
func partyWords(r *toml.Reader) []string {
	words := serverWords(r, nil)
	clients := stateOf(r).scenario.Cluster.Clients
	if clients == 0 {
		return words
	}
	return append(words, clientWords(clients))
}

// parseClient parses a client name such as "c1". It does not check that the client exists.
func parseClient(name string) (uint32, bool) {
	digits := strings.TrimPrefix(name, "c")
	number, err := strconv.ParseUint(digits, 10, 32)
	ok := err == nil && number > 0 && "c"+strconv.FormatUint(number, 10) == name
	return uint32(number), ok
}

// addWord appends word to words unless it is already present.
func addWord(words []string, word string) []string {
	if slices.Contains(words, word) {
		return words
	}
	return append(words, word)
}
