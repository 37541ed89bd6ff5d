// Package scenarios holds the scenario files that every binary knows by name.
//
// Those in this folder show how servers behave: sweeps, goldens and tests run them all. Those in
// the folders below are there for sim study, with a page each. No two have the same name, so each
// is found by its name alone.
package scenarios

import "embed"

//go:embed *.toml */*.toml
var files embed.FS

const extension = ".toml"

// Names returns the names of the built-in scenarios, sorted, without those of [Studies].
func Names() []string {
	names, _ := list(".")
	return names
}

// Studies returns the names of the built-in scenarios for sim study, folder by folder and sorted.
func Studies() (names []string) {
	_, folders := list(".")
	for _, folder := range folders {
		inside, _ := list(folder)
		names = append(names, inside...)
	}
	return names
}

// Canary is the name of the scenario that must fail.
const Canary = "canary"

// Storms returns the names of those that look for what nobody has thought of: small worlds that end
// soon, each made for another part of Raft, and the last for all of it at once.
func Storms() []string {
	return []string{
		"disk-storm", "election-storm", "learner-storm", "lease-storm", "log-storm",
		"rewrite-storm", "squall",
	}
}

// Sound returns the names of all that must pass: not [Canary]. [Storms] come first, which find most
// in the least time.
func Sound() []string {
	names := Storms()
	for _, name := range Names() {
		if name != Canary && !isStorm(name) {
			names = append(names, name)
		}
	}
	return names
}

func isStorm(name string) bool {
	for _, storm := range Storms() {
		if name == storm {
			return true
		}
	}
	return false
}

// Read returns what the file of the built-in scenario of that name holds, false if there is none.
// The name can have its folder before it, as in studies/lan. The bytes are the caller's.
func Read(name string) ([]byte, bool) {
	if data, err := files.ReadFile(name + extension); err == nil {
		return data, true
	}
	_, folders := list(".")
	for _, folder := range folders {
		if data, err := files.ReadFile(folder + "/" + name + extension); err == nil {
			return data, true
		}
	}
	return nil, false
}

// list returns the scenarios in a folder, and the folders in it.
func list(folder string) (names, folders []string) {
	entries, err := files.ReadDir(folder)
	if err != nil {
		panic("scenarios: " + err.Error()) // the folder is part of the binary
	}
	for _, entry := range entries {
		if name := entry.Name(); entry.IsDir() {
			folders = append(folders, name)
		} else {
			names = append(names, name[:len(name)-len(extension)])
		}
	}
	return names, folders
}
