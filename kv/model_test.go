package kv_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/kv"
)

// model is a second implementation of Store, from its documentation. It shares only Command.
type model struct {
	store   kv.Store
	content map[string]string
	keys    []string // few, so that commands often use the same one
}

func TestStoreFollowsAPlainMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &model{content: map[string]string{}, keys: similarKeys(t)}
		t.Repeat(map[string]func(*rapid.T){
			"put":       m.put,
			"get":       m.get,
			"delete":    m.delete,
			"write":     m.write,
			"append":    m.append,
			"cas":       m.compareAndSet,
			"noop":      m.noop,
			"malformed": m.malformed,
			"reset":     m.reset,
			"restore":   m.restore,
			"":          m.check,
		})
	})
}

// similarKeys returns the empty key, and keys that differ only in their length or their last byte.
func similarKeys(t *rapid.T) []string {
	key := anyBytes(kv.MaxKey).Draw(t, "first key")
	prefix := key[:max(0, len(key)-1)]
	return []string{"", key, prefix, prefix + "\x00", prefix + "\xff", prefix + "a", prefix + "A"}
}

func (m *model) anyKey(t *rapid.T) string {
	return m.keys[rapid.IntRange(0, len(m.keys)-1).Draw(t, "key")]
}

func (m *model) apply(t *rapid.T, c kv.Command, want kv.Result) {
	t.Helper()
	if got := m.store.Apply(1, c.Encode()); got != want {
		t.Fatalf("%v %q: result %+v, want %+v", c.Op, c.Key, got, want)
	}
}

func (m *model) put(t *rapid.T) {
	key := m.anyKey(t)
	value := anyValue(t)
	want := kv.Result{Status: kv.KeyExists}
	if _, exists := m.content[key]; !exists {
		m.content[key] = value
		want.Status = kv.OK
	}
	m.apply(t, kv.Command{Op: kv.Put, Key: key, Value: value}, want)
}

func (m *model) write(t *rapid.T) {
	key := m.anyKey(t)
	value := anyValue(t)
	m.content[key] = value
	m.apply(t, kv.Command{Op: kv.Write, Key: key, Value: value}, kv.Result{Status: kv.OK})
}

func anyValue(t *rapid.T) string {
	return rapid.OneOf(rapid.SampledFrom([]string{"", "1", "2", "b1"}), anyBytes(1<<14+1)).Draw(t, "value")
}

func (m *model) append(t *rapid.T) {
	key := m.anyKey(t)
	value := anyValue(t)
	m.content[key] += value
	m.apply(t, kv.Command{Op: kv.Append, Key: key, Value: value}, kv.Result{Status: kv.OK})
}

func (m *model) compareAndSet(t *rapid.T) {
	c := kv.Command{Op: kv.CompareAndSet, Key: m.anyKey(t), Value: anyValue(t), Expected: anyValue(t)}
	if rapid.Bool().Draw(t, "matches") {
		c.Expected = m.content[c.Key]
		switch rapid.SampledFrom([]string{"", "", "longer", "shorter", "case"}).Draw(t, "but") {
		case "longer":
			c.Expected += "\x00"
		case "shorter":
			c.Expected = c.Expected[:max(0, len(c.Expected)-1)]
		case "case":
			c.Expected = strings.ToUpper(c.Expected)
		}
	}
	want := kv.Result{Status: kv.Differs}
	if value, exists := m.content[c.Key]; exists && value == c.Expected {
		m.content[c.Key] = c.Value
		want.Status = kv.OK
	}
	m.apply(t, c, want)
}

func (m *model) get(t *rapid.T) {
	key := m.anyKey(t)
	want := kv.Result{Status: kv.KeyMissing}
	if value, exists := m.content[key]; exists {
		want = kv.Result{Status: kv.OK, Value: value}
	}
	m.apply(t, kv.Command{Op: kv.Get, Key: key}, want)
}

func (m *model) delete(t *rapid.T) {
	key := m.anyKey(t)
	want := kv.Result{Status: kv.KeyMissing}
	if _, exists := m.content[key]; exists {
		delete(m.content, key)
		want.Status = kv.OK
	}
	m.apply(t, kv.Command{Op: kv.Delete, Key: key}, want)
}

func (m *model) noop(t *rapid.T) {
	m.apply(t, kv.Command{Op: kv.Noop}, kv.Result{Status: kv.OK})
}

func (m *model) malformed(t *rapid.T) {
	encoded := kv.Command{Op: kv.Put, Key: m.anyKey(t), Value: "1"}.Encode()
	cut := rapid.IntRange(0, len(encoded)-1).Draw(t, "cut")
	if got := m.store.Apply(1, encoded[:cut]); got != (kv.Result{Status: kv.Malformed}) {
		t.Fatalf("%q: result %+v", encoded[:cut], got)
	}
}

func (m *model) reset(*rapid.T) {
	m.store.Reset(kv.Options{})
	clear(m.content)
}

func (m *model) restore(t *rapid.T) {
	if err := m.store.Restore(snapshot(&m.store)); err != nil {
		t.Fatal(err)
	}
}

func (m *model) check(t *rapid.T) {
	keys := slices.Sorted(maps.Keys(m.content))
	if got := m.store.Keys(); !slices.Equal(got, keys) || m.store.Len() != len(keys) {
		t.Fatalf("keys %q, length %d, want %q", got, m.store.Len(), keys)
	}
	for key, want := range m.content {
		if got, exists := m.store.Lookup(key); !exists || got != want {
			t.Fatalf("%q is %q (exists: %v), want %q", key, got, exists, want)
		}
	}
	if want := referenceDigest(m.content); m.store.Digest() != want {
		t.Fatalf("digest %#x, want %#x", m.store.Digest(), want)
	}
}
