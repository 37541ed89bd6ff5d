package command

import "slices"

// environmentNames returns the environment variables that stand in for flags or for a job's index.
func environmentNames() (names []string) {
	names = flagVariables()
	for _, index := range indexes {
		names = append(names, index.variable)
	}
	slices.Sort(names) // golden files must not depend on the order of commands and flags
	return slices.Compact(names)
}
