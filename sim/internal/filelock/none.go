//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

// Package filelock keeps other processes from a file, but not on this system.
package filelock

import (
	"errors"
	"os"
)

// Taken is the error of a file that another process has locked.
var Taken = errors.New("another process has locked the file")

// File locks nothing: two sweeps can write one file, and destroy it, and the drafts of a program
// that was killed stay.
func File(*os.File) error { return errors.ErrUnsupported }

// Release has nothing to unlock.
func Release(*os.File) {}
