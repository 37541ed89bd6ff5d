package scenario

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/toml"
)

// This file decides whether a value that cannot take effect is an error or only a warning.

// A reporter is [toml.Reader.Errorf] or one of its counterparts for warnings.
type reporter func(at toml.Position, format string, args ...any)

// ineffective returns the reporter for the value n, which cannot take effect because of the given
// keys. See [isTolerated].
func ineffective(r *toml.Reader, n *toml.Node, causes ...string) reporter {
	if isTolerated(r, n, causes...) {
		return r.Warnf
	}
	return r.Errorf
}

// isTolerated reports whether a scenario is valid although its value n cannot take effect. That is
// so if the simulator has supplied n, or if an override has set one of the causes, because a study
// must be able to vary them. A cause is a dotted key, whose parts may be patterns such as *.
func isTolerated(r *toml.Reader, n *toml.Node, causes ...string) bool {
	in := stateOf(r)
	if in.lenient || isAdaptable(r, n) || isSavedValue(r, n) {
		return true
	}
	// An override is no excuse for its own value.
	others := slices.DeleteFunc(slices.Clone(in.overrides), func(a Assignment) bool {
		return !n.At.InFile() && overlaps(a.Key, keyOf(n))
	})
	isSet := func(key string) bool {
		return slices.ContainsFunc(others, func(a Assignment) bool { return overlaps(a.Key, key) })
	}
	isSetByProtocol := func(key string) bool {
		value := nodeAt(rootOf(n), key)
		return isSet("protocol") && value != nil && !value.At.InFile()
	}
	return slices.ContainsFunc(causes, isSet) || slices.ContainsFunc(causes, isSetByProtocol)
}

// overlaps reports whether an assignment to key can change a value that matches pattern.
func overlaps(key, pattern string) bool {
	parts := strings.FieldsFunc(key, func(c rune) bool { return strings.ContainsRune(".[] ", c) })
	patterns := strings.Split(pattern, ".")
	for i := range min(len(parts), len(patterns)) {
		if matches, _ := path.Match(patterns[i], parts[i]); !matches {
			return false
		}
	}
	return true
}

// keyOf returns the dotted key of n, with * for the index of an element.
func keyOf(n *toml.Node) string {
	if n.Parent.Parent == nil {
		return n.Key
	}
	return keyOf(n.Parent) + "." + cmp.Or(n.Key, "*")
}

func rootOf(n *toml.Node) *toml.Node {
	for n.Parent != nil {
		n = n.Parent
	}
	return n
}
