package main

import (
	"context"
	"fmt"
	"log"
	"slices"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

// dropFailedServers waits until at most mayFail servers serve no reads, and removes their clients.
func dropFailedServers() {
	const minAttempts = 2
	failed := slices.Clone(clients)
	for i := 0; len(failed) > *mayFail || (len(failed) > 0 && i < minAttempts); i++ {
		time.Sleep(time.Second)
		failed = slices.DeleteFunc(failed, func(c *etcd.Client) bool {
			_, err := readAll(c)
			return err == nil
		})
	}
	clients = slices.DeleteFunc(clients, func(c *etcd.Client) bool {
		return slices.Contains(failed, c)
	})
}

// compareServers checks that all servers have the same keys and revision. A write that has timed
// out may take effect between the reads, so only a lasting difference counts.
func compareServers() {
	const attempts = 5
	var states []string
	for range attempts {
		states = nil
		isSame := true
		for _, c := range clients {
			states = append(states, stateOf(c))
			isSame = isSame && states[len(states)-1] == states[0]
		}
		if isSame {
			return
		}
		time.Sleep(time.Second)
	}
	log.Print(strings.Join(states, "\n"))
	log.Fatal("the servers have different states")
}

// stateOf reads all keys from a server, and waits for it if necessary.
func stateOf(c *etcd.Client) string {
	for ; ; time.Sleep(time.Second) {
		latest, _ := revisions()
		response, err := readAll(c)
		if err != nil {
			continue
		}
		if response.Header.Revision < latest {
			log.Fatalf("a read has revision %d, after a write with revision %d",
				response.Header.Revision, latest)
		}
		state := fmt.Sprint("revision ", response.Header.Revision)
		for _, kv := range response.Kvs {
			state += fmt.Sprintf(", %s=%s at %d", kv.Key, kv.Value, kv.ModRevision)
		}
		return state
	}
}

// readAll makes one attempt to read all keys from a server, and logs a failure.
func readAll(c *etcd.Client) (*etcd.GetResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	response, err := c.Get(ctx, "", etcd.WithPrefix())
	if err != nil {
		log.Printf("cannot read from %v: %v", c.Endpoints(), err)
	}
	return response, err
}
