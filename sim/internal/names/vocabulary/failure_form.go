package vocabulary

import "regexp"

// These match the values of package raft that are printed as words: a Membership, the ServerID
// None, and a Role.
var (
	configuration = regexp.MustCompile(
		`\b(n\d+ (n\d+ |and )*|nobody )vote( jointly|s)?\b(, (n\d+ )+learns?)?`)
	noServer = regexp.MustCompile(`\bnone\b`)
	role     = regexp.MustCompile(`\ba (follower|pre-candidate|candidate|leader)\b`)
)

// FailureForm returns the message of a panic or an invalid state without its data. It is like
// [IdentityForm], but also omits the values of Raft that contain no digit.
func FailureForm(message string) string {
	message = configuration.ReplaceAllString(message, "0")
	message = noServer.ReplaceAllString(message, "0")
	return IdentityForm(role.ReplaceAllString(message, "a server"))
}
