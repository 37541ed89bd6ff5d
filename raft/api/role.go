package raft

import "fmt"

// Role is a server's role in its current term (§5.1).
type Role uint8

// The roles of §5.1, and PreCandidate, which asks whether it could win an election (thesis §9.6).
const (
	Follower Role = iota + 1
	Candidate
	Leader
	PreCandidate
)

// String returns the role's name in lower case.
func (r Role) String() string {
	return nameOf(r, "Role", []string{
		Follower:     "follower",
		Candidate:    "candidate",
		Leader:       "leader",
		PreCandidate: "pre-candidate",
	})
}

// nameOf returns the name of a value, or for example Role(9) if it has none.
func nameOf[T ~uint8](value T, typeName string, names []string) string {
	if value == 0 || int(value) >= len(names) {
		return fmt.Sprintf("%s(%d)", typeName, uint8(value))
	}
	return names[value]
}
