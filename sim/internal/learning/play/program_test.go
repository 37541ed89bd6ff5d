package play

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/zoo"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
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

// TestEncode7Bit encodes every sequence of two bytes, which includes every pair of characters.
func TestEncode7Bit(t *testing.T) {
	for n := range 1 << 16 {
		text := encode7Bit([]byte{byte(n >> 8), byte(n)})
		if strings.ContainsAny(text, "\x00\n\r") || strings.Contains(text, "</") || strings.Contains(text, "<!") {
			t.Fatalf("%#04x is encoded as %q, which a script element cannot hold", n, text)
		}
		bits := 0
		for _, char := range text {
			bits = bits<<7 | int(char&127)
		}
		if got := bits >> 5; got != n { // three characters have five bits of padding
			t.Fatalf("%#04x is encoded as %q, which means %#04x", n, text, got)
		}
	}
}

// TestVetProgram runs go vet on the WebAssembly main package, which "go vet ./..." omits. It compiles the
// dependencies as [Build] does, so that the two share the build cache.
func TestVetProgram(t *testing.T) {
	deeptest.Only(t, "it analyzes the standard library")
	root, err := filepath.Abs("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	bugs, _, err := zoo.Combine(root, bugsIn(root, ""))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	overlay, err := bugs.Overlay(root, dir)
	if err != nil {
		t.Fatal(err)
	}
	file, err := gobuild.WriteOverlay(dir, overlay)
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"vet", "-overlay", file}
	for _, pattern := range coldPackages {
		args = append(args, "-gcflags="+pattern+"=-l")
	}
	env := []string{"GOOS=js", "GOARCH=wasm", "GOWORK=off", "GOFLAGS=" + gobuild.Flags}
	if _, err := gobuild.Go(t.Context(), root, env, append(args, "./"+programDir)...); err != nil {
		t.Error(err)
	}
}
