package goserver_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// describeWithFunc returns the path of a description with put, get, and a client of one function.
func describeWithFunc(t *testing.T, signature string) string {
	path := describe(t, "", "client = 'c.go'")
	code := fmt.Appendf(nil, `package c
import "context"
func %s error { println("the client was called"); return nil }`, signature)
	if err := os.WriteFile(filepath.Join(filepath.Dir(path), "c.go"), code, 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestClient_JoinsBesideTemplates(t *testing.T) {
	s := load(t, describeWithFunc(t, "Join(context.Context, int)"), small())
	calls := 0
	r := new(lab.Lab).Run(s, 1, func(r *record.Record) {
		calls += strings.Count(r.Text, "the client was called")
	})
	if r.Status != lab.Pass || calls != 1 {
		t.Errorf("status %v after %d calls of Join, want a pass after 1", r.Status, calls)
	}
}

func TestClient_RejectedIfUnusedBesideTemplates(t *testing.T) {
	for signature, want := range map[string]string{
		"join(context.Context, int)":                "func Join",
		"Put(context.Context, int, string, string)": "func Put",
	} {
		text := fmt.Appendf(nil, "protocol = %q", describeWithFunc(t, signature))
		if _, err := scenario.Parse("", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one that names %s", signature, err, want)
		}
	}
}
