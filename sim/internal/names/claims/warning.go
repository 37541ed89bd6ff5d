package claims

// A Warning is a kind of entry with which the verdict on whole servers qualifies a pass. The key
// fail_on turns it into a violation. The names are in users' files and must not change.
type Warning string

// The warnings; see "What a pass reports" in the manual.
const (
	Computing   Warning = "computing"
	Descriptors Warning = "descriptors"
	Exits       Warning = "exits"
	Idle        Warning = "idle"
	Killed      Warning = "killed"
	LargeValues Warning = "large values"
	MissingCall Warning = "missing call"
	NoHandler   Warning = "no handler"
	NotChanged  Warning = "not changed"
	NotDamaged  Warning = "not damaged"
	NotHealed   Warning = "not healed"
	NotRead     Warning = "not read"
	NotRequired Warning = "not required"
	OddValues   Warning = "odd values"
	Recovered   Warning = "recovered"
	Rejected    Warning = "rejected"
	Skipped     Warning = "skipped"
	Slow        Warning = "slow"
	Spinning    Warning = "spinning"
	Unchecked   Warning = "unchecked"
	Unfinished  Warning = "unfinished"
	Waived      Warning = "waived"
)

// Warnings returns all warnings, sorted.
func Warnings() []Warning {
	return []Warning{
		Computing, Descriptors, Exits, Idle, Killed, LargeValues, MissingCall, NoHandler,
		NotChanged, NotDamaged, NotHealed, NotRead, NotRequired, OddValues, Recovered, Rejected,
		Skipped, Slow, Spinning, Unchecked, Unfinished, Waived,
	}
}
