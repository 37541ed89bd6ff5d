//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

// Package filelock provides exclusive advisory file locks.
package filelock

import (
	"os"
	"syscall"
)

// ErrLocked is the error returned for a file that another process has locked.
const ErrLocked = syscall.EWOULDBLOCK

// TryLock takes an exclusive lock on the file without blocking. The lock is held until it is
// released or the process exits. NFS requires the file to be open for writing. If the file system
// does not support locks, the error is not [ErrLocked].
func TryLock(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

// Unlock unlocks the file. Closing the file may not release the lock immediately, because a child
// process that is being started can still hold the descriptor.
func Unlock(file *os.File) { syscall.Flock(int(file.Fd()), syscall.LOCK_UN) }
