//go:build !linux

package atomicfile

import "errors"

// exchange does nothing: on this system two folders cannot be swapped.
func exchange(string, string) error { return errors.ErrUnsupported }
