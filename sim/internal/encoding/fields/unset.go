package fields

import (
	"fmt"
	"reflect"
	"strings"

	raft "raftkv/raft/api"
)

// names returns the names of the fields that a user has added directly to the types of values.
func names(values ...any) (all []string) {
	for _, value := range values {
		for _, f := range added(reflect.TypeOf(value)) {
			if len(f.index) == 1 {
				all = append(all, f.name)
			}
		}
	}
	return all
}

// Options returns the names of the options that a user has added.
func Options() []string { return names(raft.Options{}) }

// hint returns one hint about the named fields, or none if there are no names.
func hint(names []string, cause, remedy string) []string {
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s %s. If that causes this failure, %s.", cause,
		strings.Join(names, ", "), remedy)}
}

// Unsupported returns a hint about added fields that the simulator loses in any run.
func Unsupported() []string {
	return hint(
		names(raft.Membership{}, raft.LogState{}, raft.Loss{}, raft.Persistence{}, raft.Durable{}),
		"The simulator does not preserve", "move each such field to HardState, Entry, or Message")
}

// UnsetInSnapshots returns a hint about the added fields of the snapshots that a file makes.
func UnsetInSnapshots(file string) []string {
	return hint(names(raft.Snapshot{}), "The simulator takes snapshots without setting",
		"set the field in "+file)
}

// UnsetOnDisk returns a hint about the added fields on a disk that writer, and not the node, has
// written. The argument file holds the code of writer.
func UnsetOnDisk(writer, file string) []string {
	return hint(names(raft.HardState{}, raft.Entry{}),
		writer+" wrote to the disk without setting", "set the field in "+file)
}

// Dropped returns a hint about the fields of the struct original that mirror lacks. The argument
// file declares the type of mirror.
func Dropped(original, mirror any, file string) []string {
	var lacking []string
	has := map[string]bool{}
	from := reflect.TypeOf(original)
	to := reflect.TypeOf(mirror)
	for i := range to.NumField() {
		has[to.Field(i).Name] = true
	}
	for i := range from.NumField() {
		if name := from.Field(i).Name; !has[name] {
			lacking = append(lacking, from.String()+"."+name)
		}
	}
	return hint(lacking, "The simulator drops", "copy the field in "+file)
}
