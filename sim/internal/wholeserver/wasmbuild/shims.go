package wasmbuild

import (
	"bytes"
	"path/filepath"
	"regexp"
)

// A shim changes a package that no port can fix.
type shim func(*builder, *goPackage) error

const unixPackage = "golang.org/x/sys/unix"

// shims maps import paths, without the suffix of a major version, to their shims.
var shims = map[string]shim{
	"golang.org/x/sys/cpu":            setCacheLine,
	unixPackage:                       replaceUnix,
	"go.etcd.io/etcd/etcdmain":        addFile("etcd"),
	"go.etcd.io/etcd/server/etcdmain": addFile("etcd"),
}

var majorVersion = regexp.MustCompile(`/v\d+\b`)

func shimOf(p *goPackage) shim { return shims[majorVersion.ReplaceAllString(p.ImportPath, "")] }

// adapt applies shims and ports to the packages that are new to the program. It reports whether it
// has changed any.
func (b *builder) adapt() (changed bool, err error) {
	var unported []*goPackage
	for _, p := range b.packages {
		if p.Standard || p.Dir == "" || b.seen[p.ImportPath] {
			continue
		}
		b.seen[p.ImportPath] = true
		if apply := shimOf(p); apply != nil {
			if err := apply(b, p); err != nil {
				return false, err
			}
			changed = true
		} else if b.ports[p.ImportPath] == nil && !isClient(p) {
			unported = append(unported, p)
		}
	}
	ported, err := b.portToLinux(unported)
	return changed || ported, err
}

// addFile returns a shim that adds a file from the directory overlay.
func addFile(name string) shim {
	return func(b *builder, p *goPackage) error {
		dir, err := b.editableDir(p)
		if err != nil {
			return err
		}
		return b.put(filepath.Join(dir, "sim__"+name+".go"), overlayFile(name))
	}
}

// setCacheLine gives golang.org/x/sys/cpu the cache line of amd64. For WebAssembly its size is 0,
// which makes the padding that programs compute from it negative.
func setCacheLine(b *builder, p *goPackage) error {
	dir, err := b.editableDir(p)
	if err != nil {
		return err
	}
	const old, size = "cacheLineSize = 0", "cacheLineSize = 64"
	for _, name := range p.GoFiles {
		path := filepath.Join(dir, name)
		if text, _ := b.read(path); bytes.Contains(text, []byte(old)) {
			return b.put(path, bytes.Replace(text, []byte(old), []byte(size), 1))
		}
	}
	return nil
}
