package answer

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// A finding holds the values behind one statement of an answer.
type finding struct {
	kind   string
	fields map[string]string
}

// matches reports whether f has the kind and the fields of want, which has the form "Kind; Field=value; ...".
// The value * matches any value that is not empty.
func (f finding) matches(want string) bool {
	parts := strings.Split(want, "; ")
	for _, part := range parts[1:] {
		name, value, _ := strings.Cut(part, "=")
		if got, ok := f.fields[name]; !ok || got != value && (value != "*" || got == "") {
			return false
		}
	}
	return f.kind == parts[0]
}

// findings returns the parts of a that Lines, Rest, and Sources report.
func findings(c *cluster.Cluster, a *Answer) (all []finding) {
	t := a.teller(c)
	add := func(kind string, values any) map[string]string {
		f := finding{kind, map[string]string{}}
		f.addFields(c, reflect.ValueOf(values))
		all = append(all, f)
		return f.fields
	}
	for i, l := range a.Leaderships {
		add("Leadership", l)["Logged"] = fmt.Sprint(c.Servers[l.Leader-1].Logged)
		if gap, ok := t.gap(i); ok {
			add("Gap", struct{ At, Ends time.Time }{gap.At, gap.Ends})
		}
	}
	for _, attempt := range a.Attempts {
		if t.matters(&attempt) {
			attempt.Times = t.times(&attempt)
			fields := add("Attempt", attempt)
			fields["Logged"], fields["Etcd"] = fmt.Sprint(c.Servers[attempt.Server-1].Logged), fmt.Sprint(c.IsEtcd())
		}
	}
	for _, fault := range a.Faults {
		if !t.isPartOf(&fault) {
			add("Fault", fault)
		}
	}
	for _, remark := range a.Remarks {
		if t.harms(&remark) {
			add("Remark", remark)
		}
	}
	add("Missing", struct{ Servers raft.ServerSet }{a.missingLogs(c)})
	return all
}

// addFields adds the exported fields of the struct v, including those of a nested End.
func (f finding) addFields(c *cluster.Cluster, v reflect.Value) {
	for i := range v.NumField() {
		field := v.Type().Field(i)
		name := field.Name
		if _, taken := f.fields[name]; taken {
			name = v.Type().Name() + "." + name
		}
		switch {
		case field.Type == reflect.TypeFor[End]():
			f.addFields(c, v.Field(i))
		case field.IsExported():
			f.fields[name] = formatField(c, v.Field(i).Interface())
		}
	}
}

var (
	causeNames = map[Cause]string{
		NotKnown: "NotKnown", LogsEnd: "LogsEnd", Outranked: "Outranked", Unheard: "Unheard",
		StoodStill: "StoodStill", Crashed: "Crashed", Gone: "Gone", Stopped: "Stopped", NoQuorum: "NoQuorum",
		HandedOver: "HandedOver", Unsaid: "Unsaid", TakenOut: "TakenOut",
	}
	kindNames = map[lines.Kind]string{
		lines.Foreign: "Foreign", lines.Leaderless: "Leaderless", lines.Restored: "Restored",
		lines.Unreached: "Unreached",
	}
)

func formatField(c *cluster.Cluster, value any) string {
	switch v := value.(type) {
	case time.Time:
		return Clock(c, v)
	case Cause:
		return causeNames[v]
	case lines.Kind:
		return kindNames[v]
	case raft.ServerID:
		if v == raft.None {
			return ""
		}
		return strings.Replace(c.Servers[v-1].Name, cluster.Unnamed, "unnamed", 1)
	case raft.ServerSet:
		var names []string
		for id := v.Next(raft.None); id != raft.None; id = v.Next(id) {
			names = append(names, formatField(c, id))
		}
		return strings.Join(names, ",")
	case raft.Term, raft.Index:
		return fmt.Sprintf("%d", v)
	}
	return fmt.Sprint(value)
}
