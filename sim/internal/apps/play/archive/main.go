// Command archive writes the simulator for browsers to a folder. An archive of sim takes it from
// there, so that sim play needs no Go. It runs at the top of the source tree.
package main

import (
	"context"
	"errors"
	"log"
	"os"

	"raftkv/sim/internal/apps/play"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("archive: ")
	if len(os.Args) != 2 {
		log.Fatal("usage: archive DIRECTORY")
	}
	program, err := play.Build(context.Background(), ".", "")
	if err = errors.Join(err, program.Keep(os.Args[1])); err != nil {
		log.Fatal(err)
	}
}
