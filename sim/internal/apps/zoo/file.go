package zoo

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"raftkv/sim/internal/encoding/toml"
)

var errIncomplete = errors.New("the [bug] table must set the judges key and have at least " +
	"one [[bug.change]]")

// read reads a bug's file. It does not parse the scenario that precedes the [bug] table.
func read(file string) (b Bug, err error) {
	b.Name = strings.TrimSuffix(filepath.Base(file), extension)
	text, err := os.ReadFile(file)
	if err != nil {
		return b, err
	}
	const header = "\n[bug]\n"
	b.Case, b.table, _ = strings.Cut(string(text), header)
	b.table = header + b.table
	var r toml.Reader
	blank := strings.Repeat("\n", strings.Count(b.Case, "\n")) // preserves the line numbers
	if root := r.Open(filepath.Base(file), []byte(blank+b.table)); r.Err() == nil {
		r.RejectUnknownKeys(root, []toml.Member{{Name: "bug"}})
		b.decode(&r, root.Child("bug"))
	}
	err = r.Err()
	if err == nil && (len(b.Judges) == 0 || len(b.Changes) == 0) {
		err = errIncomplete
	}
	return b, err
}

// decode sets the fields of b from the [bug] table.
func (b *Bug) decode(r *toml.Reader, table *toml.Node) {
	decodeStrings(r, table, []stringKey{
		{"about", &b.About}, {"source", &b.Source}, {"rule", &b.Rule}, {"harmless", &b.Harmless},
		{"scenario", &b.Scenario}, {"shrunk_from", &b.ShrunkFrom}, {"judges", nil}, {"change", nil},
	})
	for _, n := range elements(r, table.Child("judges")) {
		check, _ := toml.Text.Read(r, n)
		b.Judges = append(b.Judges, check)
	}
	for _, n := range elements(r, table.Child("change")) {
		var c Change
		decodeStrings(r, n, []stringKey{
			{"file", &c.File}, {"text", &c.Text}, {"replacement", &c.Replacement},
		})
		b.Changes = append(b.Changes, c)
	}
}

// A stringKey is a key of a table and the variable that receives its value. If into is nil, the key
// is allowed but not decoded.
type stringKey struct {
	name string
	into *string
}

// decodeStrings decodes the given keys of a table and rejects all others.
func decodeStrings(r *toml.Reader, table *toml.Node, keys []stringKey) {
	if table.Shape != toml.Table {
		r.Refuse(table, "a table")
		return
	}
	var members []toml.Member
	for _, key := range keys {
		members = append(members, toml.Member{Name: key.name})
		if n := table.Child(key.name); n != nil && key.into != nil {
			*key.into, _ = toml.Text.Read(r, n)
		}
	}
	r.RejectUnknownKeys(table, members)
}

// elements returns the elements of an array, which is nil if the file omits it.
func elements(r *toml.Reader, array *toml.Node) []*toml.Node {
	if array == nil {
		return nil
	}
	if array.Shape != toml.Array {
		r.Refuse(array, "an array")
		return nil
	}
	return array.Children
}
