//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

// Package filelock provides exclusive advisory file locks. They are not supported on this system.
package filelock

import (
	"errors"
	"os"
)

// ErrLocked is the error returned for a file that another process has locked.
var ErrLocked = errors.New("another process has locked the file")

// TryLock returns [errors.ErrUnsupported]. Without locks, two sweeps can corrupt a file by writing
// to it concurrently, and package atomicfile cannot clean up after killed processes.
func TryLock(*os.File) error { return errors.ErrUnsupported }

// Unlock does nothing on this system.
func Unlock(*os.File) {}
