package golden

import (
	"path/filepath"
	"testing"
)

// A fakeTest records failures instead of reporting them.
type fakeTest struct {
	testing.TB
	name    string
	failed  bool
	cleanup func()
}

func (f *fakeTest) Name() string          { return f.name }
func (f *fakeTest) Errorf(string, ...any) { f.failed = true }
func (f *fakeTest) Failed() bool          { return f.failed }
func (f *fakeTest) Cleanup(do func())     { f.cleanup = do }

// set assigns value to *p for the duration of the test.
func set[T any](t *testing.T, p *T, value T) {
	old := *p
	*p = value
	t.Cleanup(func() { *p = old })
}

func TestPrintf(t *testing.T) {
	set(t, &dir, t.TempDir())
	for i, step := range []struct {
		name, text                 string
		update, failedEarly, fails bool
	}{
		{name: "TestA/x", text: "one", fails: true}, // no file yet
		{name: "TestA/x", text: "one", update: true},
		{name: "TestA/y", text: "=== TestA/x\n\x00\r\n\n", update: true},
		{name: "TestA", text: "", fails: true}, // no section yet
		{name: "TestA", text: "", update: true},
		{name: "TestA/x", text: "discarded", update: true, failedEarly: true, fails: true},
		{name: "TestA", text: ""},
		{name: "TestA/x", text: "one"},
		{name: "TestA/x", text: "two", fails: true},
		{name: "TestA/y", text: "=== TestA/x\n\x00\r\n\n"},
		{name: "TestA/y", text: "=== TestA/x\n\x00\n\n", fails: true},
	} {
		set(t, update, step.update)
		f := &fakeTest{TB: t, name: step.name, failed: step.failedEarly}
		Printf(f, "%s", step.text)
		f.cleanup()
		if f.failed != step.fails {
			t.Errorf("step %d: failed = %v, want %v", i, f.failed, step.fails)
		}
	}
}

func TestFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "new", "file")
	for i, step := range []struct {
		text          string
		update, fails bool
	}{{"", false, true}, {"a\n", true, false}, {"a\n", false, false}, {"a", false, true}} {
		set(t, update, step.update)
		f := &fakeTest{TB: t}
		File(f, name, step.text)
		if f.failed != step.fails {
			t.Errorf("step %d: failed = %v, want %v", i, f.failed, step.fails)
		}
	}
}
