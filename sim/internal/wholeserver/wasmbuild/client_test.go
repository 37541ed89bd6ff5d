package wasmbuild

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	put = "func Put(ctx context.Context, server int, key, value string) error { return nil }\n"
	get = "func Get(c context.Context, n int, key string) (string, error) { return key, nil }\n"
)

func TestClientFuncs(t *testing.T) {
	for text, want := range map[string]string{
		put + get: "Put Get",
		"func Join(ctx.Context, int) error {}\n" + get + put:                               "Put Get Join",
		put + "func Get(\n_ Context,\n_ int,\nk string,\n) (v string, err error) {}":       "Put Get",
		put + get + "func Delete(_ context.Context, _ int, _ string) (err error) {}":       "Put Get Delete",
		put + get + "func (T) Join() {}\n// func Delete() {}\nvar s = `func Join()`":       "Put Get",
		put + "func Get(ctx context.Context, n int, key string) ([]byte, error) {}":        "wrong Get",
		put + "func Get(ctx context.Context, n, key string) (string, error) {}":            "wrong Get",
		put + get + "func Join(ctx context.Context, server int) {}":                        "wrong Join",
		put + get + "func Delete(ctx context.Context, n int, key ...string) error {}":      "wrong Delete",
		put + get + "func LocalGet(c context.Context, n int, k string) (string, error) {}": "Put Get LocalGet",
		put + get + "func LocalGet(c context.Context, n int, k string, b bool) error {}":   "Put Get",
		get: "wrong Put",
	} {
		dir := writeTree(t, map[string]string{"client.go": "package p\n" + text})
		funcs, err := ClientFuncs(filepath.Join(dir, "client.go"), false)
		if name, isWrong := strings.CutPrefix(want, "wrong "); isWrong {
			if err == nil || !strings.Contains(err.Error(), "func "+name+"(ctx context.Context, ") {
				t.Errorf("%s\ngot error %v, want the signature of %s", text, err, name)
			}
		} else if got := strings.Join(funcs, " "); got != want || err != nil {
			t.Errorf("%s\ngot %q, %v; want %q", text, got, err, want)
		}
	}
}

// TestOwnFunctionsOfClients checks that no name but the reserved ones makes a client invalid.
func TestOwnFunctionsOfClients(t *testing.T) {
	for _, f := range clientFuncs {
		if slices.Contains([]string{"Put", "Get", "Delete", "Join"}, f.name) {
			continue
		}
		for _, c := range []struct {
			text         string
			hasTemplates bool
		}{
			{put + get + "func " + f.name + "() {}", false},
			{"func " + f.name + f.signature + " {}", true},
		} {
			dir := writeTree(t, map[string]string{"client.go": "package p\n" + c.text})
			funcs, err := ClientFuncs(filepath.Join(dir, "client.go"), c.hasTemplates)
			if err != nil || slices.Contains(funcs, f.name) {
				t.Errorf("%s\ngot %q, %v; want the function to be ignored", c.text, funcs, err)
			}
		}
	}
}
