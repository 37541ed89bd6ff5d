package vocabulary

import (
	"regexp"

	"raftkv/sim/internal/text"
)

// These match the values of package raft that are printed as words: a Membership, the ServerID
// None, and a Role.
var (
	configuration = regexp.MustCompile(
		`\b(n\d+ (n\d+ |and )*|nobody )vote( jointly|s)?\b(, (n\d+ )+learns?)?`)
	noServer = regexp.MustCompile(`\bnone\b`)
	role     = regexp.MustCompile(`\ba (follower|pre-candidate|candidate|leader)\b`)
)

// These match other values without a digit, as package fmt prints them.
var (
	structure = regexp.MustCompile(`\{[^{}]*\}`)
	boolean   = regexp.MustCompile(`\b(true|false)\b`)
	rawBytes  = regexp.MustCompile(`\S*\\x[0-9a-f]{2}\S*`)
	emptySet  = regexp.MustCompile(` ([ ,;)]|$)`)
)

// FailureForm returns the message of a panic or an invalid state without its data, on one line of
// valid UTF-8. It is like [IdentityForm], but also omits the values that contain no digit.
func FailureForm(message string) string {
	message = text.Line(text.Uncolored(message))
	for structure.MatchString(message) {
		message = structure.ReplaceAllString(message, "0")
	}
	for _, value := range []*regexp.Regexp{configuration, noServer, boolean, rawBytes} {
		message = value.ReplaceAllString(message, "0")
	}
	message = emptySet.ReplaceAllString(message, " 0$1")
	return IdentityForm(role.ReplaceAllString(message, "a server"))
}
