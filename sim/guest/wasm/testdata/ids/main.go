//go:build wasip1

// Command ids is a black box that generates random IDs and fails if another server has one of them.
package main

import (
	"encoding/binary"
	"fmt"
	"math/rand"

	"raftkv/sim/guest/wasm/blackbox"
)

func init() { blackbox.Run(start) }

func main() {}

type server map[uint64]bool

func start(c *blackbox.Config) blackbox.Server {
	ids, data := server{}, []byte(nil)
	for range 5000 {
		id := rand.Uint64()
		ids[id], data = true, binary.LittleEndian.AppendUint64(data, id)
	}
	blackbox.Send(c.ID%c.Servers+1, "IDs", data)
	return ids
}

func (ids server) Receive(from int, data []byte) {
	for ; len(data) > 0; data = data[8:] {
		if ids[binary.LittleEndian.Uint64(data)] {
			blackbox.Fail("unique", fmt.Sprint("server ", from, " has the same ID"))
		}
	}
	fmt.Println("unique")
}

func (server) Submit(uint64, []byte) {}
