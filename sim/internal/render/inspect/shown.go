package inspect

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world/builtin"
)

// These constants limit the printed length of a value from [builtin.Node.Show].
const (
	shownInStep  = 100
	shownInState = 1000
)

// addShown adds the values of a user's method Show. It formats them at once, because the next step
// may change a map or a slice. A panic in Show must not cost the rest of the report.
func (v *Server) addShown(n builtin.Node) {
	add := func(name string, value any) {
		one := variable{text.Line(name), text.Line(fmt.Sprint(value))}
		if i := v.indexOfShown(one.name); i >= 0 {
			v.shown[i].value += " " + one.value
		} else {
			v.shown = append(v.shown, one)
		}
	}
	defer func() {
		if value := recover(); value != nil {
			add("Show panicked:", value)
		}
	}()
	n.Show(add)
}

func (v *Server) indexOfShown(name string) int {
	return slices.IndexFunc(v.shown, func(s variable) bool { return s.name == name })
}

// shownChanges describes the shown values that are new or differ from those of before.
func (v *Server) shownChanges(before *Server) (changes []string) {
	for _, s := range v.shown {
		if i := before.indexOfShown(s.name); i < 0 {
			changes = append(changes, s.name+" "+text.Truncate(s.value, shownInStep))
		} else if old := before.shown[i]; old.value != s.value {
			changes = append(changes, s.name+" "+changeText(old.value, s.value))
		}
	}
	return changes
}

// shownText lists the shown values.
func (v *Server) shownText() string {
	var all []string
	for _, s := range v.shown {
		all = append(all, s.name+" "+text.Truncate(s.value, shownInState))
	}
	return strings.Join(all, "; ")
}

// changeText formats two different values. Of long ones, it keeps the part where they first differ.
func changeText(old, now string) string {
	common := 0
	for common < min(len(old), len(now)) && old[common] == now[common] {
		common++
	}
	if common > shownInStep/2 {
		skip := len(text.Prefix(old, common-shownInStep/4))
		old = "..." + old[skip:]
		now = "..." + now[skip:]
	}
	return text.Truncate(old, shownInStep) + " -> " + text.Truncate(now, shownInStep)
}
