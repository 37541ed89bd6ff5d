//go:build wasip1

package mitlab

import (
	"reflect"
	"slices"
)

// Students change the lab's API along with their copy of the tester: they rename methods, give
// names to types, and add parameters and results. So all calls use reflection, and match by type.

// A Field names a field of ApplyMsg that the tester passes as an argument.
type Field string

// A function is a function or method of the lab's API.
type function struct {
	name  string
	value reflect.Value // invalid if the solution lacks the method
}

// labTypes holds the types of the methods that can be recognized after a student renames them.
var labTypes = map[string]reflect.Type{
	"Start":    reflect.TypeFor[func(any) (int, int, bool)](),
	"GetState": reflect.TypeFor[func() (int, bool)](),
	"Snapshot": reflect.TypeFor[func(int, []byte)](),
	"Save":     reflect.TypeFor[func(_, _ []byte)](),
}

// methodOf returns the method with the given name, or else the only one with the lab's type.
func methodOf(receiver reflect.Value, name string) function {
	f := function{name, receiver.MethodByName(name)}
	if f.value.IsValid() {
		return f
	}
	var candidates []reflect.Value
	for i := range receiver.NumMethod() {
		if m := receiver.Method(i); m.Type() == labTypes[name] {
			candidates = append(candidates, m)
		}
	}
	if len(candidates) == 1 {
		f.value = candidates[0]
	}
	return f
}

// call calls f with the lab's arguments.
func (f function) call(args ...any) results { return f.callFor(reflect.Value{}, args...) }

// callFor calls f for a message on applyCh, if that is valid. A parameter that the lab does not
// have gets what the solution's tester passes, if that is known, or else the zero value.
func (f function) callFor(message reflect.Value, args ...any) results {
	if !f.value.IsValid() {
		fail("api", "the solution lacks the lab's %s method", f.name)
	}

	t := f.value.Type()
	passed := lab.Arguments[f.name]
	in := make([]reflect.Value, t.NumIn())
	if t.IsVariadic() && len(in) > len(args) {
		in = in[:len(in)-1]
	}

	for i := range in {
		var known reflect.Value
		if i < len(passed) && len(in)-i > len(args) {
			known = reflect.ValueOf(passed[i])
			if field, ok := passed[i].(Field); ok && message.IsValid() {
				known = message.FieldByName(string(field))
			}
			if field, _ := passed[i].(Field); slices.Contains(labFields, field) {
				known = reflect.Value{} // it is among args
			}
		}

		next := slices.IndexFunc(args, func(a any) bool { return fits(reflect.TypeOf(a), t.In(i)) })
		switch {
		case known.IsValid() && known.CanConvert(t.In(i)):
			in[i] = known.Convert(t.In(i))
		case next >= 0:
			in[i] = reflect.ValueOf(args[next]).Convert(t.In(i))
			args = slices.Delete(args, next, next+1)
		default:
			in[i] = reflect.Zero(t.In(i))
		}
	}

	if len(args) > 0 {
		fail("api", "%s has the type %v, which has no parameter for the lab's argument of type %T",
			f.name, t, args[0])
	}
	return results{f.name, f.value.Call(in)}
}

// labFields lists the fields that the lab's own tester passes.
var labFields = []Field{"Snapshot", "SnapshotIndex", "SnapshotTerm"}

// fits reports whether a parameter can take an argument without changing its meaning.
func fits(arg, parameter reflect.Type) bool {
	areIntegers := isInteger(arg) && isInteger(parameter)
	isSameKind := arg.Kind() == parameter.Kind() && arg.ConvertibleTo(parameter)
	return arg.AssignableTo(parameter) || areIntegers || isSameKind
}

func isInteger(t reflect.Type) bool { return reflect.Int <= t.Kind() && t.Kind() <= reflect.Uint64 }

func toInt(v reflect.Value) int {
	if v.CanUint() {
		return int(v.Uint())
	}
	return int(v.Int())
}

// results holds the results of a function.
type results struct {
	name   string
	values []reflect.Value
}

// first returns the first result whose type matches.
func (r results) first(want string, matches func(reflect.Type) bool) reflect.Value {
	i := slices.IndexFunc(r.values, func(v reflect.Value) bool { return matches(v.Type()) })
	if i < 0 {
		fail("api", "%s does not return %s, as it does in the lab", r.name, want)
	}
	return r.values[i]
}

func (r results) integer() int { return toInt(r.first("an integer", isInteger)) }

func (r results) boolean() bool {
	return r.first("a bool", func(t reflect.Type) bool { return t.Kind() == reflect.Bool }).Bool()
}

func (r results) bytes() []byte {
	return r.first("a []byte", func(t reflect.Type) bool {
		return fits(t, reflect.TypeFor[[]byte]())
	}).Bytes()
}

// object returns the first result that has methods, with its dynamic type.
func (r results) object() reflect.Value {
	v := r.first("a value with methods", func(t reflect.Type) bool { return t.NumMethod() > 0 })
	if v.Kind() == reflect.Interface && !v.IsNil() {
		return v.Elem()
	}
	return v
}

// parameterOfMake returns the type of the first parameter of Make that matches.
func parameterOfMake(matches func(reflect.Type) bool) reflect.Type {
	for t := range reflect.TypeOf(lab.Make).Ins() {
		if matches(t) {
			return t
		}
	}
	panic("Make lacks the lab's peers or applyCh parameter")
}
