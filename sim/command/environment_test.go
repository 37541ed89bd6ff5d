package command

// environmentNames returns the environment variables that stand in for flags or for a job's index.
func environmentNames() (names []string) {
	names = flagVariables()
	for _, index := range indexes {
		names = append(names, index.variable)
	}
	return names
}
