// Archive compiles the simulator for browsers and writes it to a directory. Release builds of sim
// embed the result so that sim play does not need a Go toolchain. Run it from the repository root.
package main

import (
	"context"
	"errors"
	"log"
	"os"

	"raftkv/sim/internal/learning/play"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("archive: ")
	if len(os.Args) != 2 {
		log.Fatal("usage: archive DIRECTORY")
	}
	program, err := play.Build(context.Background(), ".", "")
	if err = errors.Join(err, program.Save(os.Args[1])); err != nil {
		log.Fatal(err)
	}
}
