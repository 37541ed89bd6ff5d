//go:build ignore

// Package client talks to a JetStream stream through the client library of NATS; see nats.toml.
package client

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

var (
	mu sync.Mutex
	js jetstream.JetStream
)

func connect(server int) (jetstream.JetStream, error) {
	mu.Lock()
	defer mu.Unlock()
	if js == nil || js.Conn().IsClosed() {
		nc, err := nats.Connect(fmt.Sprintf("localhost:%d", 4220+server), nats.NoReconnect())
		if err != nil {
			return nil, err
		}
		js, _ = jetstream.New(nc)
	}
	return js, nil
}

// Put appends to the stream KV, which the workload creates.
func Put(ctx context.Context, server int, key, value string) error {
	js, err := connect(server)
	if err != nil {
		return err
	}
	_, err = js.Publish(ctx, "kv."+key, []byte(value), jetstream.WithRetryAttempts(0))
	return err
}

// Get asks the leader of the stream for the last message on the subject.
func Get(ctx context.Context, server int, key string) (string, error) {
	js, err := connect(server)
	if err != nil {
		return "", err
	}
	s, err := js.Stream(ctx, "KV")
	if err != nil {
		return "", err
	}
	m, err := s.GetLastMsgForSubject(ctx, "kv."+key)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	return string(m.Data), nil
}
