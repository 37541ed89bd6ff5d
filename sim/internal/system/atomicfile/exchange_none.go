//go:build !linux

package atomicfile

import "errors"

// exchange always fails, because this system cannot swap two directories atomically.
func exchange(string, string) error { return errors.ErrUnsupported }
