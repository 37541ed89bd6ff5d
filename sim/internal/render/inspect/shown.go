package inspect

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world/builtin"
)

// shownMax limits the printed length of a value from [builtin.Node.Show].
const shownMax = 100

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
			changes = append(changes, s.name+" "+s.short())
		} else if old := before.shown[i]; old.value != s.value {
			changes = append(changes, s.name+" "+old.short()+" -> "+s.short())
		}
	}
	return changes
}

// shownText lists the shown values.
func (v *Server) shownText() string {
	var all []string
	for _, s := range v.shown {
		all = append(all, s.name+" "+s.short())
	}
	return strings.Join(all, "; ")
}

func (v variable) short() string { return text.Truncate(v.value, shownMax) }
