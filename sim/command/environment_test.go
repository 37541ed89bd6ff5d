package command

// environmentNames returns the environment variables that stand in for flags or for a job's index.
func environmentNames() (names []string) {
	for _, f := range new(options).flags() {
		names = append(names, variableOf(f.name))
	}
	for _, index := range indexes {
		names = append(names, index.variable)
	}
	return names
}
