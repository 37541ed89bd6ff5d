package wasmbuild

import (
	"os"
	"path"
	"path/filepath"
	"testing"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
)

const protobuf = "require google.golang.org/protobuf v1.36.11\n"

// TestVetOverlay runs go vet on the files in overlay, in a program that contains all of them.
func TestVetOverlay(t *testing.T) {
	deeptest.Only(t, "downloads modules, and vets the standard library")
	dir := writeTree(t, map[string]string{
		"go.mod":       "module example.com/app\ngo 1.26\n" + protobuf + require(t, "golang.org/x/sys"),
		"main.go":      mainWith("golang.org/x/sys/unix"),
		"etcd/etcd.go": string(overlayFile("etcd")),
	})
	b, err := newBuilder(t.Context(), Server{Dir: dir, Package: ".", GRPC: true, Preempt: true})
	if err != nil {
		t.Fatal(err)
	}
	b.work = t.TempDir()
	if err := b.prepare(); err != nil {
		t.Fatal(err)
	}
	if err := b.load(); err != nil {
		t.Fatal(err)
	}
	for file := range b.overlay { // vet runs in the directory of a package
		if !isBelow(b.Dir, file) {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	// The original code of the runtime and of package unix converts integers to pointers, and some
	// edits return before the original body of a function.
	standard := []string{"-unsafeptr=false", "-unreachable=false", "golang.org/x/sys/unix"}
	for file := range additions {
		standard = append(standard, path.Dir(file))
	}
	for _, args := range [][]string{standard, {"./" + clientDir, "./etcd"}} {
		if _, err := b.goCommand(nil, "vet", args...); err != nil {
			t.Error(err)
		}
	}
}

// TestGRPCClient runs the tests of overlay/grpc.go.txt, which raftkv itself cannot import.
func TestGRPCClient(t *testing.T) {
	deeptest.Only(t, "downloads modules")
	tests, err := os.ReadFile("testdata/grpc_test.go.txt")
	if err != nil {
		t.Fatal(err)
	}
	dir := writeTree(t, map[string]string{
		"go.mod":  "module example.com/client\ngo 1.26\n" + protobuf,
		"grpc.go": string(overlayFile("grpc")), "http.go": string(overlayFile("http")),
		"grpc_test.go": string(tests),
	})
	if out, err := gobuild.Go(t.Context(), dir, nil, "test", "-mod=mod", "-vet=off"); err != nil {
		t.Error(out, err)
	}
}
