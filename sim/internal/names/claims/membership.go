package claims

import (
	"slices"
	"strings"

	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/names/frozen"
)

// A Call names a request of the operator by its key in the description, such as "actions.snapshot".
type Call string

// The calls of the table membership.
const (
	Add        Call = "membership.add"
	AddLearner Call = "membership.add_learner"
	Ready      Call = "membership.ready"
	Promote    Call = "membership.promote"
	Demote     Call = "membership.demote"
	Remove     Call = "membership.remove"
)

// State is the call that returns the state of a server.
const State Call = frozen.StateKind

const actionPrefix = "actions."

// Action returns the call of the named action.
func Action(name string) Call { return Call(actionPrefix + name) }

// Name returns the key of c without its table.
func (c Call) Name() string {
	_, name, _ := strings.Cut(string(c), ".")
	return name
}

// Membership holds the keys of that table that are not calls.
type Membership struct {
	Args       []string
	StartFirst bool
	Replace    string
}

// The values of the key replace.
const (
	RemoveFirst = "remove_first"
	AddFirst    = "add_first"
	InPlace     = "in_place"
)

// LastJoiner is the highest number of a new server. Ports such as 800{i} need a single digit.
const LastJoiner = 9

// Has reports whether the description defines a call.
func (s *Server) Has(c Call) bool { return slices.Contains(s.Calls, c) }

// Actions returns the names of the actions. s may be nil.
func (s *Server) Actions() (names []string) {
	if s != nil {
		for _, c := range s.Calls {
			if name, ok := strings.CutPrefix(string(c), actionPrefix); ok {
				names = append(names, name)
			}
		}
	}
	return names
}

// CanAdd reports whether the description says how to add a server.
func (s *Server) CanAdd() bool { return s.Has(Add) || s.Has(AddLearner) }

// ChangesMembership reports whether the description defines any change of the membership.
func (s *Server) ChangesMembership() bool { return len(s.Calls) > len(s.Actions()) }

// MayRejoin reports whether a removed server could add itself again when it restarts.
func (s *Server) MayRejoin() bool { return len(s.JoinArgs) > 0 || s.Membership.StartFirst }

// maintenance returns the verbs that the calls make possible.
func (s *Server) maintenance() (verbs faultverb.Set) {
	for verb, isPossible := range [...]bool{
		faultverb.Action:      len(s.Actions()) > 0,
		faultverb.AddNode:     s.CanAdd(),
		faultverb.RemoveNode:  s.Has(Remove),
		faultverb.ReplaceNode: s.CanAdd() && s.Has(Remove),
		faultverb.Promote:     s.Has(Promote),
		faultverb.Demote:      s.Has(Demote),
	} {
		if isPossible {
			verbs = verbs.With(uint8(verb))
		}
	}
	return verbs
}
