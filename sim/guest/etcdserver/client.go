//go:build ignore

// Package client talks to etcd through its own client library; see client.toml and all.toml.
package client

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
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

func address(server int) string { return fmt.Sprintf("localhost:2%d379", server) }

func peerURLs(server int) []string {
	return []string{fmt.Sprintf("http://127.0.0.1:2%d380", server)}
}

func connect(server int) *etcd.Client {
	mu.Lock()
	defer mu.Unlock()
	if clients[server] == nil {
		c, err := etcd.NewFromURL(address(server))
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

// Append adds to the value of a key. It tries again only if it has certainly had no effect.
func Append(ctx context.Context, server int, key, value string) error {
	for {
		old, err := Get(ctx, server, key)
		if err != nil {
			return fmt.Errorf("not sent: %w", err)
		}
		if ok, err := CompareAndSet(ctx, server, key, old, old+value); ok || err != nil {
			return err
		}
	}
}

// CompareAndSet replaces the expected value of a key, which is "" if the key must be missing.
func CompareAndSet(ctx context.Context, server int, key, expected, value string) (bool, error) {
	condition := etcd.Compare(etcd.Value(key), "=", expected)
	if expected == "" {
		condition = etcd.Compare(etcd.CreateRevision(key), "=", 0)
	}
	r, err := connect(server).Txn(ctx).If(condition).Then(etcd.OpPut(key, value)).Commit()
	return err == nil && r.Succeeded, err
}

// State returns the revision of a server, and those of its keys.
func State(ctx context.Context, server int) (string, error) {
	r, err := connect(server).Get(ctx, "", etcd.WithPrefix(), etcd.WithKeysOnly(),
		etcd.WithSerializable())
	if err != nil {
		return "", err
	}
	state := fmt.Appendf(nil, "revision %d", r.Header.Revision)
	for _, kv := range r.Kvs {
		state = fmt.Appendf(state, ", %s at %d", kv.Key, kv.ModRevision)
	}
	return string(state), nil
}

// Transfer asks the leader to make its peer the leader.
func Transfer(ctx context.Context, server, peer int) error {
	m, err := find(ctx, peer, server)
	if err == nil {
		_, err = connect(server).MoveLeader(ctx, m.id)
	}
	return err
}

// Compact discards all but the current revision.
func Compact(ctx context.Context, server, _ int) error {
	r, err := connect(server).Get(ctx, "any")
	if err == nil {
		_, err = connect(server).Compact(ctx, r.Header.Revision, etcd.WithCompactPhysical())
	}
	return err
}

// CompactDelete is like Compact, but first makes the current revision that of a delete.
func CompactDelete(ctx context.Context, server, _ int) error {
	if err := Put(ctx, server, "temporary", "value"); err != nil {
		return err
	}
	r, err := connect(server).Delete(ctx, "temporary")
	if err == nil {
		_, err = connect(server).Compact(ctx, r.Header.Revision, etcd.WithCompactPhysical())
	}
	return err
}

// Defragment rewrites the database of a server.
func Defragment(ctx context.Context, server, _ int) error {
	_, err := connect(server).Defragment(ctx, address(server))
	return err
}

// Backup downloads the database of a server.
func Backup(ctx context.Context, server, _ int) error {
	r, err := connect(server).Snapshot(ctx)
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = io.Copy(io.Discard, r)
	return err
}

// A member is an entry of the member list. The zero value stands for a server that is not listed.
type member struct {
	id        uint64
	isLearner bool
}

// find asks a peer for a server's entry. The list is linearizable, so it shows whether an earlier
// call has taken effect.
func find(ctx context.Context, server, peer int) (member, error) {
	list, err := connect(peer).MemberList(ctx)
	if err != nil {
		return member{}, fmt.Errorf("not sent: %w", err)
	}
	for _, m := range list.Members {
		if slices.Equal(m.PeerURLs, peerURLs(server)) {
			return member{m.ID, m.IsLearner}, nil
		}
	}
	return member{}, nil
}

// Add asks a peer to add a server as a voter.
func Add(ctx context.Context, server, peer int) error {
	m, err := find(ctx, server, peer)
	if err == nil && m.id == 0 {
		_, err = connect(peer).MemberAdd(ctx, peerURLs(server))
	}
	return err
}

// AddLearner asks a peer to add a server as a learner.
func AddLearner(ctx context.Context, server, peer int) error {
	m, err := find(ctx, server, peer)
	if err == nil && m.id == 0 {
		_, err = connect(peer).MemberAddAsLearner(ctx, peerURLs(server))
	}
	return err
}

// Ready succeeds once a new server serves clients, which it does only after it has caught up.
func Ready(ctx context.Context, server, _ int) error {
	c, err := etcd.NewFromURL(address(server)) // an old connection would wait before it dials again
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Get(ctx, "any", etcd.WithSerializable())
	return err
}

// Promote asks a peer to make a server a voter.
func Promote(ctx context.Context, server, peer int) error {
	m, err := find(ctx, server, peer)
	if err == nil && (m.isLearner || m.id == 0) {
		_, err = connect(peer).MemberPromote(ctx, m.id)
	}
	return err
}

// Remove asks a peer to remove a server.
func Remove(ctx context.Context, server, peer int) error {
	m, err := find(ctx, server, peer)
	if err == nil && m.id != 0 {
		_, err = connect(peer).MemberRemove(ctx, m.id)
	}
	return err
}
