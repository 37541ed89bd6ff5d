//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

// Package filelock keeps other processes from a file.
package filelock

import (
	"os"
	"syscall"
)

// Taken is the error of a file that another process has locked.
const Taken = syscall.EWOULDBLOCK

// File locks a file until this process releases it or ends, however it ends. The file must be open
// for writing: NFS wants that. Where the file system has no locks, the error is not [Taken].
func File(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

// Release unlocks a file before it is closed. To close it is not enough at once: a process that is
// just being started may still have it.
func Release(file *os.File) { syscall.Flock(int(file.Fd()), syscall.LOCK_UN) }
