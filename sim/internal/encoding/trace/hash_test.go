package trace

import (
	"reflect"
	"testing"

	"raftkv/sim/record"
)

// TestHashCoversEveryField checks that every field of a record affects the hash, so that runs
// cannot differ undetected.
func TestHashCoversEveryField(t *testing.T) {
	plain := Hash(0).Add(&record.Record{})
	for _, field := range reflect.VisibleFields(reflect.TypeFor[record.Record]()) {
		var changed record.Record
		switch f := reflect.ValueOf(&changed).Elem().FieldByIndex(field.Index); f.Kind() {
		case reflect.Struct:
			for i := range f.NumField() { // raft.Membership
				f.Field(i).SetUint(1)
				if Hash(0).Add(&changed) == plain {
					t.Errorf("the hash does not cover %s.%s", field.Name, f.Type().Field(i).Name)
				}
				f.Field(i).SetUint(0)
			}
			continue
		case reflect.String:
			f.SetString("x")
		case reflect.Bool:
			f.SetBool(true)
		case reflect.Int64:
			f.SetInt(1)
		default:
			f.SetUint(1)
		}
		// Released traces lack the fields for metrics, and must keep their hashes.
		want := field.Name != "Waited" && field.Name != "Unsent"
		if covers := Hash(0).Add(&changed) != plain; covers != want {
			t.Errorf("the hash covers %s: %v, want %v", field.Name, covers, want)
		}
	}
}

// TestHashGolden checks that the hash function has not changed, which would invalidate saved
// hashes.
func TestHashGolden(t *testing.T) {
	h := Hash(0).Add(&record.Record{Event: 1, Kind: record.Started, Server: 1})
	h = h.Add(&record.Record{Event: 2, At: 5, Kind: record.Invoked, Key: "a", Value: "c1-1"})
	if got, want := h.String(), "6a91b61a63520e7c"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestHashTellsNeighbouringTextsApart(t *testing.T) {
	a := Hash(0).Add(&record.Record{Key: "ab", Value: "c"})
	b := Hash(0).Add(&record.Record{Key: "a", Value: "bc"})
	if a == b {
		t.Error("two requests have one hash")
	}
}

// TestHashOfStrings compares addString with a version that assembles each word from single bytes.
func TestHashOfStrings(t *testing.T) {
	const text = "more than two blocks of four words, \x00\xff, and then a word and a part of one"
	for n := range len(text) + 1 {
		words := make([]uint64, (n+7)/8)
		for i := range n {
			words[i/8] |= uint64(text[i]) << (i % 8 * 8)
		}
		want := Hash(1).addWord(uint64(n))
		for _, w := range words {
			want = want.addWord(w)
		}
		if got := Hash(1).addString(text[:n]); got != want {
			t.Errorf("the hash of %q is %v, want %v", text[:n], got, want)
		}
	}
}
