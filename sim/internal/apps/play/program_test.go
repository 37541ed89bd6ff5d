package play

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

func TestSavedProgramIsDecoded(t *testing.T) {
	want := Program{Packed: []byte("\n\x00\xff\n"), Support: "a\nb", Bugs: []Bug{{Name: "bug", Case: "c\n", Number: 1}}}
	dir := t.TempDir()
	if err := want.Save(dir); err != nil {
		t.Fatal(err)
	}
	data, _ := os.ReadFile(filepath.Join(dir, archivedFile))
	if got, err := decodeProgram(data); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}
