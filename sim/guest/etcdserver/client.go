//go:build ignore

// Package client talks to etcd through its own client library; see client.toml.
package client

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/wal"
)

// No flag sets the size at which etcd starts a new log file, but it exports the variable for tests.
// The client runs in the server's process, and is initialized before its main function.
func init() {
	if size, err := strconv.ParseInt(os.Getenv("WAL_SEGMENT_SIZE"), 10, 64); err == nil {
		wal.SegmentSizeBytes = size
	}
}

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
	return valueOf(connect(server).Get(ctx, key))
}

// LocalGet is like Get, but reads the server's own copy.
func LocalGet(ctx context.Context, server int, key string) (string, error) {
	return valueOf(connect(server).Get(ctx, key, etcd.WithSerializable()))
}

func valueOf(r *etcd.GetResponse, err error) (string, error) {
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
