package catalog

import "testing"

// Unlist treats a built-in scenario as a user's own file until the test ends.
func Unlist(t *testing.T, file string) {
	delete(visible, file)
	t.Cleanup(func() { visible[file] = true })
}
