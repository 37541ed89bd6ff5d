//go:build ignore

// Package client talks to etcd through its own client library; see client.toml.
package client

import (
	"context"
	"fmt"
	"sync"

	etcd "go.etcd.io/etcd/client/v3"
)

var (
	mu      sync.Mutex
	clients = map[int]*etcd.Client{}
)

func connect(server int) *etcd.Client {
	mu.Lock()
	defer mu.Unlock()
	if clients[server] == nil {
		c, err := etcd.NewFromURL(fmt.Sprintf("localhost:%d2379", server))
		if err != nil {
			panic(err)
		}
		clients[server] = c
	}
	return clients[server]
}

// Put sets the value of a key.
func Put(ctx context.Context, server int, key, value string) error {
	_, err := connect(server).Put(ctx, key, value)
	return err
}

// Get returns the value of a key, or "" if the key is missing.
func Get(ctx context.Context, server int, key string) (string, error) {
	r, err := connect(server).Get(ctx, key)
	if err != nil || len(r.Kvs) == 0 {
		return "", err
	}
	return string(r.Kvs[0].Value), nil
}

// Delete removes a key.
func Delete(ctx context.Context, server int, key string) error {
	_, err := connect(server).Delete(ctx, key)
	return err
}
