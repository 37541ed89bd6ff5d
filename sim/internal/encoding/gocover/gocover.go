// Package gocover records which statements of a whole server have run, and writes the profiles that
// go tool cover reads. For the simulator's own coverage points, see package coverage.
//
// A build divides the source into a list of [Block] values. Each run yields a [Set] of them, and a
// [Profile] adds up the sets.
package gocover

import (
	"crypto/sha256"
	"fmt"
	"sync"
)

// OwnModule is the pattern that matches the packages in the module of the server's main package.
const OwnModule = "module"

// A Block is a sequence of statements that share a counter.
type Block struct {
	File       string // the import path of its package, a slash, and the name of its file
	Range      string // as in a profile, such as "10.2,12.16"
	Statements int

	// Func and FuncLine identify the enclosing declaration, such as "Log.Append". Func is "" in a
	// generated file and in the initializer of a variable.
	Func     string
	FuncLine int
}

// A Set holds the blocks that the servers of one run have entered.
type Set struct {
	Source string `json:"source"` // hash of the list of all blocks
	Bits   []byte `json:"bits"`   // in base64, a bit for each block of the list
}

// Add adds the block with the given index.
func (s *Set) Add(block int) {
	for len(s.Bits) <= block/8 {
		s.Bits = append(s.Bits, 0)
	}
	s.Bits[block/8] |= 1 << (block % 8)
}

func (s *Set) has(block int) bool {
	return block/8 < len(s.Bits) && s.Bits[block/8]>>(block%8)&1 != 0
}

// sources maps each value of [Set].Source that this process has built to its []Block.
var sources sync.Map

// Register makes the blocks of a program known to profiles, and returns the value of [Set].Source.
func Register(blocks []Block) (source string) {
	source = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, blocks)))
	sources.Store(source, blocks)
	return source
}
