package atomicfile

import "golang.org/x/sys/unix"

// exchange swaps two directories atomically. Not all file systems support this.
func exchange(a, b string) error {
	return unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE)
}
