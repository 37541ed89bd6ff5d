package atomicfile

import "golang.org/x/sys/unix"

// exchange swaps two folders: whoever looks finds one or the other. Not all file systems can.
func exchange(a, b string) error {
	return unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE)
}
