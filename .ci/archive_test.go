package main

import (
	"os"
	"slices"
	"testing"
)

func TestManualFiles(t *testing.T) {
	t.Chdir("..")
	found, err := manualFiles()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range found {
		if _, err := os.Stat(f.from); err != nil {
			t.Error(err)
		}
	}
	for _, name := range []string{
		"sim/guest/etcdserver/etcd.toml", "sim/guest/etcdserver/go.sum", "sim/guest/natsserver/current/client.go",
		"sim/guest/wasm/races.toml", "README.md", "raft/raft.go", "go.mod",
	} {
		if !slices.Contains(found, file{"manual/" + name, name}) {
			t.Errorf("the archive lacks %s", name)
		}
	}
}
