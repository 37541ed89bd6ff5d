// Package realpath computes relative paths that stay valid in the presence of symbolic links.
package realpath

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Rel returns the path that leads from the directory base to target. Neither needs to exist.
func Rel(base, target string) (string, error) {
	base, baseErr := resolve(base)
	target, targetErr := resolve(target)
	if err := cmp.Or(baseErr, targetErr); err != nil {
		return "", err
	}
	return filepath.Rel(base, target)
}

// resolve returns the absolute form of path, without symbolic links.
func resolve(path string) (string, error) {
	if !filepath.IsAbs(path) {
		dir, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = dir + string(filepath.Separator) + path // Abs would remove ".." lexically
	}
	resolved, err := filepath.EvalSymlinks(path)
	if parent := filepath.Dir(path); errors.Is(err, fs.ErrNotExist) && parent != path {
		resolved, err = resolve(parent)
		resolved = filepath.Join(resolved, filepath.Base(path))
	}
	return resolved, err
}
