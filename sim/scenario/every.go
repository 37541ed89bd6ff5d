package scenario

import (
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
)

// everyField returns the field of the key every. It keeps only the number of the table, because
// [repeatFaults] has already added the other occurrences.
func everyField() toml.Field[fault.Fault] {
	f := toml.Key("every", "", `repeat the fault at this interval, from "at" until the duration `+
		`ends. It needs a fixed time in "at", and the key duration`,
		toml.Optional(positive), func(*fault.Fault) *vtime.Duration { return new(vtime.Duration) }).
		WithAliases("interval")
	validate := f.Read
	f.Read = func(r *toml.Reader, n *toml.Node, into *fault.Fault) {
		validate(r, n, into)
		if n != nil {
			into.Table = slices.Index(n.Parent.Parent.Children, n.Parent) + 1
		}
	}
	return f
}

// repeatFaults appends the later occurrences of each fault that has the key every.
func repeatFaults(r *toml.Reader, root *toml.Node) {
	end, _ := parseDuration(root.StringAt("duration"), 0)
	for _, f := range elementsOf(root.Child("fault")) {
		every, _ := parseDuration(f.StringAt("every"), 0)
		at, atErr := parseDuration(f.StringAt("at"), 0)
		n := f.Child("every")
		switch {
		case every <= 0: // it is absent, or readDocument reports it
		case root.Child("duration") == nil:
			r.Reject(n, "the fault repeats until the duration ends; set duration")
		case atErr != nil:
			r.Reject(n, `the fault needs a fixed time to start from, such as at = "1s"`)
		case f.Child("as") != nil:
			r.Reject(n, `a fault that repeats cannot have a name; remove "as"`)
		case len(f.Parent.Children)+int(min((end-at-1)/every, fault.DrawnMax)) > fault.DrawnMax:
			r.Reject(n, "the scenario would have over %d faults", fault.DrawnMax)
		default:
			for at += every; at < end; at += every {
				f.Repeat("at", at.String())
			}
		}
	}
}
