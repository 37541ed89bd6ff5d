// Workload tests the server in ../server. It writes new keys until it receives SIGTERM, and then
// checks that every acknowledged write can be read. If the variable HISTORY names a file, it
// records random requests there instead. The flag -bug plants a bug.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

var (
	servers = flag.String("servers", "", "the HTTP addresses of all servers")
	setup   = flag.Duration("setup", 0, "the time that the setup takes")
	journal = flag.String("journal", "", "the name of a file to create and sync during the setup")
	bug     = flag.String("bug", "", "the name of a bug to plant")
)

var client = http.Client{
	Timeout: 300 * time.Millisecond,
	// It would follow a redirect with a GET.
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func main() {
	flag.Parse()
	faults := context.Background()
	if *bug != "no-handler" {
		faults, _ = signal.NotifyContext(faults, syscall.SIGTERM, os.Interrupt)
	}
	time.Sleep(*setup)
	if *journal != "" {
		createJournal()
	}
	fmt.Println("ready")
	if *bug == "early-exit" {
		return
	}
	if name := os.Getenv("HISTORY"); name != "" {
		recordRequests(faults, name)
	}
	var written []string
	for ; faults.Err() == nil; time.Sleep(50 * time.Millisecond) {
		key := fmt.Sprint("w", rand.Uint32())
		if *bug != "idle" && send("PUT", key) == http.StatusOK {
			written = append(written, key)
		}
	}
	for os.Getenv("HISTORY") != "" && send("GET", "any") == 0 {
		time.Sleep(100 * time.Millisecond)
	}
	switch *bug {
	case "hang":
		fmt.Println("waiting")
		time.Sleep(time.Hour)
	case "panic":
		panic("oops")
	}
	for _, key := range written {
		check(key)
	}
	fmt.Println("checked", len(written), "writes")
}

func createJournal() {
	f, err := os.OpenFile(*journal, os.O_CREATE|os.O_WRONLY|os.O_SYNC, 0o666)
	if err == nil {
		_, err = f.WriteString("started\n")
	}
	if err != nil {
		log.Fatal(err)
	}
}

func check(key string) {
	status := send("GET", key)
	for ; status == 0; status = send("GET", key) {
		time.Sleep(100 * time.Millisecond)
	}
	if status != http.StatusOK {
		log.Printf("get %s: status %d", key, status)
		log.Fatalf("the write of %s is lost", key)
	}
}

// send is like exchange, but returns only the status.
func send(method, key string) int {
	status, _ := exchange(method, key, "value")
	return status
}
