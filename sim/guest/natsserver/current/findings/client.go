//go:build ignore

// Package client uses a JetStream stream whose leader the scenario chooses; see server.toml.
package client

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
)

// A response has the fields of all responses that the client needs.
type response struct {
	Error   *nats.APIError
	Message struct{ Data []byte }
	Cluster struct{ Leader string }
}

// request sends one message, and returns the first response.
func request(ctx context.Context, server int, subject, body string) (r response, err error) {
	c, err := nats.Connect(fmt.Sprint("localhost:", 4220+server), nats.NoReconnect())
	if err != nil {
		return r, err
	}
	defer c.Close()
	m, err := c.RequestWithContext(ctx, subject, []byte(body))
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(m.Data, &r); err != nil || r.Error == nil {
		return r, err
	}
	return r, r.Error
}

// Put publishes the value once, without a message ID.
func Put(ctx context.Context, server int, key, value string) error {
	_, err := request(ctx, server, "kv."+key, value)
	return err
}

// Get asks the leader of the stream for the last message on the subject.
func Get(ctx context.Context, server int, key string) (string, error) {
	r, err := request(ctx, server, "$JS.API.STREAM.MSG.GET.KV", `{"last_by_subj": "kv.`+key+`"}`)
	if r.Error != nil && r.Error.ErrorCode == nats.JSErrCodeMessageNotFound {
		return "", nil
	}
	return string(r.Message.Data), err
}

// Lead is like Transfer, with the server itself as the new leader.
func Lead(ctx context.Context, server, _ int) error { return Transfer(ctx, server, server) }

// Transfer creates the stream if it is missing, and transfers its leadership to peer.
func Transfer(ctx context.Context, server, peer int) error {
	// call ignores errors, because the loop checks the outcome.
	call := func(verb, body string) response {
		ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
		defer cancel()
		r, _ := request(ctx, server, "$JS.API.STREAM."+verb+".KV", body)
		return r
	}
	for name := fmt.Sprint("n", peer); ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		switch r := call("INFO", ""); {
		case r.Cluster.Leader == name:
			return nil
		case r.Cluster.Leader != "":
			call("LEADER.STEPDOWN", `{"placement": {"preferred": "`+name+`"}}`)
		case r.Error != nil && r.Error.ErrorCode == nats.JSErrCodeStreamNotFound:
			call("CREATE", `{"name": "KV", "subjects": ["kv.>"], "num_replicas": 3}`)
		}
	}
	return ctx.Err()
}
