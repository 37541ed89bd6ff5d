package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

var history struct {
	sync.Mutex
	file *os.File
}

// record writes a line of the history.
func record(process int, event, f string, value ...any) {
	history.Lock()
	defer history.Unlock()
	op := map[string]any{"process": process, "type": event, "f": f, "value": value}
	if err := json.NewEncoder(history.file).Encode(op); err != nil {
		log.Fatal(err)
	}
}

// recordRequests reads and writes a few keys from several processes until the context ends.
func recordRequests(ctx context.Context, name string) {
	var err error
	if history.file, err = os.Create(name); err != nil {
		log.Fatal(err)
	}
	switch *bug {
	case "no-history":
		return
	case "bad-line":
		fmt.Fprintln(history.file, "starting")
	case "no-invocation":
		record(7, "ok", "read", "a", nil)
	case "long-line":
		record(7, "invoke", "write", "a", strings.Repeat("x", 2<<20))
	case "huge-history":
		for {
			record(7, "invoke", "write", "a", strings.Repeat("x", 500_000))
		}
	case "unknown-operation":
		record(7, "invoke", "expire", "b")
		record(7, "ok", "expire", "b")
	case "empty-list":
		record(7, "invoke", "read", "list", nil)
		record(7, "ok", "read", "list", []int{})
	case "no-key":
		record(7, "invoke", "read", []any{}...)
	default:
		recordAnomalies(strings.Split(*bug, ","))
	}
	var wg sync.WaitGroup
	for process := range 2 {
		wg.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(rand.N(100 * time.Millisecond)) {
				recordRequest(process, string(rune('a'+rand.IntN(2))))
			}
		})
	}
	wg.Wait()
	if err := history.file.Sync(); err != nil {
		log.Fatal(err)
	}
}

// recordAnomalies records a wrong response for each name.
func recordAnomalies(names []string) {
	complete := func(process int, f, key string, sent, returned any) {
		record(process, "invoke", f, key, sent)
		record(process, "ok", f, key, returned)
	}
	for _, name := range names {
		switch name {
		case "two-holders":
			complete(7, "acquire", "lock", nil, nil)
			complete(8, "acquire", "lock", nil, nil)
		case "old-value":
			complete(7, "write", "x", 1, 1)
			complete(7, "write", "x", 2, 2)
			complete(8, "read", "x", nil, 1)
			complete(8, "read", "x", nil, 2)
		case "list-errors":
			complete(7, "append", "l", 1, 1)
			complete(7, "append", "l", 2, 2)
			for _, list := range [][]int{{1}, {1, 2, 2}, {1, 2}} {
				complete(8, "read", "l", nil, list)
			}
		case "unwritten-value":
			complete(8, "read", "x", nil, 999)
		}
	}
}

func recordRequest(process int, key string) {
	if rand.IntN(2) == 0 {
		value, event := fmt.Sprint(rand.Uint32()), "info"
		record(process, "invoke", "write", key, value)
		if status, _ := exchange("PUT", key, value); status == http.StatusOK {
			event = "ok"
		}
		record(process, event, "write", key, value)
		return
	}
	record(process, "invoke", "read", key, nil)
	var found struct{ Value *string }
	status, body := exchange("GET", key, "")
	if status == http.StatusNotFound || json.Unmarshal(body, &found) == nil {
		record(process, "ok", "read", key, found.Value)
	} else {
		record(process, "fail", "read", key, nil)
	}
}

// exchange sends a request to a random server. The status is 0 if there is no response.
func exchange(method, key, value string) (status int, body []byte) {
	all := strings.Split(*servers, ",")
	url := "http://" + all[rand.IntN(len(all))] + "/" + key
	for {
		request, _ := http.NewRequest(method, url, strings.NewReader(value))
		response, err := client.Do(request)
		if err != nil {
			return 0, nil
		}
		body, _ = io.ReadAll(response.Body)
		response.Body.Close()
		if url = response.Header.Get("Location"); url == "" {
			return response.StatusCode, body
		}
	}
}
