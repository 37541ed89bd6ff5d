// Quorumkv is a small replicated key-value store with one deliberate bug, which
// sim/docs/testing/fixing.md diagnoses. It is an ordinary program that uses nothing from raftkv;
// server.toml describes it to the simulator.
//
// It has no leader. Each key is an ABD register (Attiya, Bar-Noy, and Dolev): any server serves a
// request by reading the key from a majority, and then writing it to a majority.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"log"
	"net/http"
	"strings"
	"time"
)

var (
	addr    = flag.String("addr", "localhost:8001", "the address of this server")
	cluster = flag.String("cluster", "localhost:8001", "all addresses, separated by commas")
	logFile = flag.String("log", "kv.log", "the file that stores this server's data")
)

var client = &http.Client{Timeout: 200 * time.Millisecond}

func main() {
	flag.Parse()
	s, err := openStore(*logFile)
	if err != nil {
		log.Fatal(err)
	}
	log.Printf("recovered %d keys from %s", len(s.records), *logFile)
	http.HandleFunc("PUT /kv/{key}", servePut)
	http.HandleFunc("GET /kv/{key}", serveGet)
	http.HandleFunc("POST /merge", s.serveMerge)
	log.Fatal(http.ListenAndServe(*addr, nil))
}

func servePut(w http.ResponseWriter, req *http.Request) {
	value, err := io.ReadAll(req.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r, err := mergeOnMajority(record{Key: req.PathValue("key")})
	if err == nil {
		_, err = mergeOnMajority(record{r.Key, string(value), r.Version + 1})
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}

func serveGet(w http.ResponseWriter, req *http.Request) {
	r, err := mergeOnMajority(record{Key: req.PathValue("key")})
	if err == nil {
		_, err = mergeOnMajority(r) // so that no later read returns an older value
	}
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case r.Version == 0:
		http.NotFound(w, req)
	default:
		io.WriteString(w, r.Value)
	}
}

// mergeOnMajority sends r to all servers, and returns the newest record of the first majority that
// responds. A record with version 0 changes nothing, so it serves as a query.
func mergeOnMajority(r record) (record, error) {
	servers := strings.Split(*cluster, ",")
	responses := make(chan *record, len(servers))
	for _, server := range servers {
		go func() { responses <- mergeOn(server, r) }()
	}
	newest := r
	missing := len(servers)/2 + 1
	for range servers {
		theirs := <-responses
		if theirs == nil {
			continue
		}
		if theirs.isNewerThan(newest) {
			newest = *theirs
		}
		missing--
		if missing == 0 {
			return newest, nil
		}
	}
	return record{}, errors.New("no quorum")
}

// mergeOn sends r to one server, and returns that server's record, or nil if the request fails.
func mergeOn(server string, r record) (theirs *record) {
	body, _ := json.Marshal(r) // a record always encodes
	resp, err := client.Post("http://"+server+"/merge", "application/json", bytes.NewReader(body))
	if err != nil {
		return nil
	}
	defer resp.Body.Close()
	if json.NewDecoder(resp.Body).Decode(&theirs) != nil {
		return nil
	}
	return theirs
}

func (s *store) serveMerge(w http.ResponseWriter, req *http.Request) {
	var r record
	if err := json.NewDecoder(req.Body).Decode(&r); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	newest, err := s.merge(r)
	if err != nil {
		log.Fatal(err) // the log may end with a partial record, which only a restart removes
	}
	json.NewEncoder(w).Encode(newest)
}
