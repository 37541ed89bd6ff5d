// Workload tests the server in ../server. It writes new keys until it receives SIGTERM, and then
// checks that every acknowledged write can be read. The flag -bug plants a bug.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"os/signal"
	"strings"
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
	var written []string
	for ; faults.Err() == nil; time.Sleep(50 * time.Millisecond) {
		key := fmt.Sprint("w", rand.Uint32())
		if *bug != "idle" && send("PUT", key) == http.StatusOK {
			written = append(written, key)
		}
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

// send sends a request to a random server, and returns the status, or 0 if there is no response.
func send(method, key string) int {
	all := strings.Split(*servers, ",")
	url := "http://" + all[rand.IntN(len(all))] + "/" + key
	for {
		request, _ := http.NewRequest(method, url, strings.NewReader("value"))
		response, err := client.Do(request)
		if err != nil {
			return 0
		}
		io.Copy(io.Discard, response.Body)
		response.Body.Close()
		if url = response.Header.Get("Location"); url == "" {
			return response.StatusCode
		}
	}
}
