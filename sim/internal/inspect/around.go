package inspect

// Around returns what a state lists of one server: itself, what it has of the entries that not
// everybody knows to be committed, the messages from and to it, the clients that ask it, the faults
// that struck it or no server in particular. It returns false if there is no such server.
func (s *State) Around(name string) (State, bool) {
	around := *s
	around.Servers = only(s.Servers, func(v Server) bool { return v.Name.String() == name })
	around.Uncertain = only(s.Uncertain, func(e Uncertain) bool {
		return (e.Durable | e.Volatile).has(name)
	})
	around.Messages = only(s.Messages, func(m Message) bool {
		return m.From == name || m.To == name
	})
	around.Clients = only(s.Clients, func(c Client) bool { return c.Asks == name })
	around.Faults = only(s.Faults, func(f Fault) bool {
		return f.Struck == 0 || f.Struck.has(name)
	})
	around.Cuts = only(s.Cuts, func(c Cut) bool {
		return c.From.String() == name || c.To.has(name)
	})
	around.UncertainOmitted, around.MessagesOmitted = 0, 0
	around.ClientsOmitted, around.FaultsOmitted = 0, 0
	return around, len(around.Servers) == 1
}

// only returns a new list with the wanted items of a list.
func only[T any](list []T, wanted func(T) bool) []T {
	kept := []T{}
	for _, one := range list {
		if wanted(one) {
			kept = append(kept, one)
		}
	}
	return kept
}
