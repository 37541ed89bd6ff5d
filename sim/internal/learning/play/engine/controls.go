package engine

import (
	"slices"
	"strconv"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/scenario"
)

// Reseed compares the key "seed" of a scenario with the given seed. If they differ, it returns the
// key's value, and the text with the given seed in its place. The text is unchanged if that seed is
// invalid. Reseed returns empty strings if they agree, or if the scenario has no valid seed.
func Reseed(text, seed string) (own, reseeded string) {
	node := new(toml.Reader).Open("", []byte(text)).Child("seed") // other keys may have errors
	if node == nil {
		return "", ""
	}
	switch value := node.Value.(type) {
	case int64:
		own = strconv.FormatInt(value, 10)
	case string:
		own = value
	}
	inText, hasSeed := scenario.ParseSeed(own)
	given, isValid := scenario.ParseSeed(seed)
	if !hasSeed || (isValid && given == inText) {
		return "", ""
	}
	if merged := Merge(text, "seed = "+toml.Quote(seed)); isValid && merged != "" {
		return own, merged
	}
	return own, text
}

// ValidRange returns the indexes of the first and the last of the patches that leave the scenario
// valid. Each patch sets one position of a slider. If there is none, both are -1.
func ValidRange(name, text string, patches []string) (first, last int) {
	isValid := func(patch string) bool {
		merged := Merge(text, patch)
		_, err := scenario.Read(scenario.Input{Name: name, Data: []byte(merged)})
		return merged != "" && err == nil
	}
	first = slices.IndexFunc(patches, isValid)
	if first < 0 {
		return -1, -1
	}
	last = len(patches) - 1
	for last > first && !isValid(patches[last]) {
		last--
	}
	return first, last
}
