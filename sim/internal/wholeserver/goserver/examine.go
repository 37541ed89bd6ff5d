package goserver

import (
	"io/fs"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/stacks"
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/wholeserver/kernel"
	"raftkv/sim/internal/wholeserver/kernel/files"
	"raftkv/sim/internal/world/server"
)

// This file implements [server.Examinable].

// Goroutines omits the goroutines of the client that the build has added.
func (p *process) Goroutines() (all []stacks.Goroutine) {
	isClient := func(f kernel.Frame) bool { return strings.Contains(f.Function, "/sim__client.") }
	for _, found := range p.kernel.Quit() {
		if slices.ContainsFunc(found.Frames, isClient) {
			continue
		}
		g := stacks.Goroutine{
			Machine: p.start.ID, ID: found.ID, State: found.State,
			Holder: found.Holder, LockedAt: stacks.Frame(found.LockedAt),
			Waited: vtime.Duration(found.Waited), Uptime: vtime.Duration(p.Now() - p.startedAt),
		}
		if found.IsSpinning {
			g.State = stacks.Spinning
		}
		for _, f := range found.Frames {
			g.Frames = append(g.Frames, stacks.Frame(f))
		}
		all = append(all, g)
	}
	return all
}

// programNames holds the values of [server.Image].Program.
var programNames = map[claims.Program]string{
	claims.Original: "SERVER", claims.Upgraded: "UPGRADE", claims.Workload: "WORKLOAD",
}

func (p *process) Image() server.Image {
	p.kernel.Kill() // writes the mappings back
	c := p.kernel.Command()
	isInternal := func(variable string) bool { return variable == antithesisOutput }
	return server.Image{
		Program: programNames[p.program], Args: c.Args[1:], Dir: kernel.Home,
		Env:   slices.DeleteFunc(slices.Clone(c.Env), isInternal),
		Files: filesBelow(p.Machine.Files.Root, "", map[*files.Node]string{}),
	}
}

// filesBelow returns the tree of the directory at path. It adds the first name of each regular file
// to seen.
func filesBelow(dir *files.Node, path string, seen map[*files.Node]string) (all []server.File) {
	for _, name := range dir.Names() {
		n := dir.Child(name)
		f := server.File{Path: path + "/" + name, Mode: fs.FileMode(n.Mode).Perm()}
		switch {
		case n.IsDir():
			f.Mode |= fs.ModeDir
		case n.Mode.Type() == files.Symlink:
			f.Mode = fs.ModeSymlink
			f.Target = n.Target
		case n.Mode.Type() == files.Socket:
			f.Mode |= fs.ModeSocket
		case seen[n] != "":
			f.Target = seen[n]
		default:
			seen[n] = f.Path
			f.Size = n.Size()
			f.Data = n.Pages
		}
		all = append(append(all, f), filesBelow(n, f.Path, seen)...)
	}
	return all
}
