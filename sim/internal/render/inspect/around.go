package inspect

// Around returns the part of the state that concerns the named server:
//
//   - the server itself and its entries in s.Uncertain
//   - the messages from and to it, and its blocked links
//   - the clients that send requests to it
//   - the faults that affect it or no particular server
//
// The boolean is false if there is no such server.
func (s *State) Around(name string) (State, bool) {
	around := *s
	around.Servers = filter(s.Servers, func(v Server) bool { return v.Name.String() == name })
	around.Uncertain = filter(s.Uncertain, func(e Uncertain) bool {
		return (e.Durable | e.Volatile).has(name)
	})
	around.Messages = filter(s.Messages, func(m Message) bool {
		return m.From == name || m.To == name
	})
	around.Clients = filter(s.Clients, func(c Client) bool { return c.Asks == name })
	around.Faults = filter(s.Faults, func(f Fault) bool {
		return f.Struck == 0 || f.Struck.has(name)
	})
	around.Cuts = filter(s.Cuts, func(c Cut) bool {
		return c.From.String() == name || c.To.has(name)
	})
	around.UncertainOmitted = 0
	around.MessagesOmitted = 0
	around.ClientsOmitted = 0
	around.FaultsOmitted = 0
	return around, len(around.Servers) == 1
}

// filter returns a new, non-nil slice with the items of list for which wanted returns true.
func filter[T any](list []T, wanted func(T) bool) []T {
	kept := []T{}
	for _, item := range list {
		if wanted(item) {
			kept = append(kept, item)
		}
	}
	return kept
}
