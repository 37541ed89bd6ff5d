package vocabulary

import (
	"regexp"
	"strings"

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
	structure   = regexp.MustCompile(`\{[^{}]*\}`)
	boolean     = regexp.MustCompile(`\b(true|false)\b`)
	quotedBytes = regexp.MustCompile(`"[^"]*\\x[0-9a-f]{2}[^"]*"`)
	rawBytes    = regexp.MustCompile(`\\x[0-9a-f]{2}\S*`)
	emptySet    = regexp.MustCompile(` ([ ,;)]|$)`)
)

// These match messages in which what looks like data is the wording.
var (
	onlyStructure = regexp.MustCompile(`(^|panicked: )&?\{.*\}$`)
	condition     = regexp.MustCompile(`(?i)assertion failed: `)
)

// FailureForm returns the message of a panic or an invalid state without its data, on one line of
// valid UTF-8. It is like [IdentityForm], but also omits the values that contain no digit.
func FailureForm(message string) string {
	message = text.Line(text.Uncolored(message))
	if onlyStructure.MatchString(message) {
		message = strings.NewReplacer("{", "(", "}", ")").Replace(message)
	}
	for structure.MatchString(message) {
		message = structure.ReplaceAllString(message, "0")
	}
	if !condition.MatchString(message) {
		message = boolean.ReplaceAllString(message, "0")
	}
	message = quotedBytes.ReplaceAllString(message, `"..."`)
	message = rawBytes.ReplaceAllString(message, " 0")
	message = configuration.ReplaceAllString(message, "0")
	message = noServer.ReplaceAllString(message, "0")
	message = emptySet.ReplaceAllString(message, " 0$1")
	return IdentityForm(role.ReplaceAllString(message, "a server"))
}
