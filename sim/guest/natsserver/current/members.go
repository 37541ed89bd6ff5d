//go:build ignore

// Package client uses and administers a JetStream stream that has a replica on every server; see
// members.toml and rescale.toml.
package client

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

var (
	mu          sync.Mutex
	connections = map[string]*nats.Conn{}
)

func connect(server int, user string) (*nats.Conn, error) {
	mu.Lock()
	defer mu.Unlock()
	url := fmt.Sprintf("nats://%s:%[1]s@localhost:%d", user, 4220+server)
	if c := connections[url]; c != nil && !c.IsClosed() {
		return c, nil
	}
	c, err := nats.Connect(url, nats.NoReconnect())
	connections[url] = c
	return c, err
}

// A response has the fields of all responses that the client needs.
type response struct {
	Error   *nats.APIError
	Message struct{ Data []byte }
	Config  config
	Cluster group
	Seq     int // of a published message
	State   contents
	Data    struct {
		Meta     group `json:"meta_cluster"`
		Accounts []struct {
			Streams []struct {
				Name  string
				State contents
			} `json:"stream_detail"`
		} `json:"account_details"`
	}
}

type contents struct {
	Messages int
	Last     int `json:"last_seq"`
}

type config struct {
	Name     string   `json:"name"`
	Subjects []string `json:"subjects"`
	Replicas int      `json:"num_replicas"`
	History  int      `json:"max_msgs_per_subject"`
}

// A group is a Raft group, as its leader sees it.
type group struct {
	Leader   string
	Replicas []replica // without the leader
	Desired  any       // set during a migration
}

type replica struct {
	Name, Peer       string
	Current, Pending bool
}

func (g group) names() []string {
	names := []string{g.Leader}
	for _, r := range g.Replicas {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	return names
}

func (g group) isCurrent() bool {
	lags := func(r replica) bool { return !r.Current || r.Pending }
	return g.Leader != "" && g.Desired == nil && !slices.ContainsFunc(g.Replicas, lags)
}

func send(ctx context.Context, server int, user string, m *nats.Msg) (r response, err error) {
	c, err := connect(server, user)
	if err != nil {
		return r, err
	}
	if m, err = c.RequestMsgWithContext(ctx, m); err != nil {
		return r, err
	}
	if err := json.Unmarshal(m.Data, &r); err != nil || r.Error == nil {
		return r, err
	}
	return r, r.Error
}

type object = map[string]any

func call(ctx context.Context, server int, user, subject string, body any) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var data []byte
	if body != nil {
		data, _ = json.Marshal(body)
	}
	return send(ctx, server, user, &nats.Msg{Subject: subject, Data: data})
}

func stream(ctx context.Context, server int, verb string, body any) (response, error) {
	return call(ctx, server, "app", "$JS.API.STREAM."+verb+".KV", body)
}

// Put appends to the stream, which the operator's first write creates. The message has an ID,
// because it could otherwise be stored twice.
func Put(ctx context.Context, server int, key, value string) error {
	id := nats.Header{nats.MsgIdHdr: {strings.TrimRight(value, "x")}}
	_, err := send(ctx, server, "app",
		&nats.Msg{Subject: "kv." + key, Header: id, Data: []byte(value)})
	if key == "simprobe" && errors.Is(err, nats.ErrNoResponders) {
		history, _ := strconv.Atoi(os.Getenv("HISTORY"))
		c := config{Name: "KV", Subjects: []string{"kv.>"}, Replicas: 3, History: history}
		_, failure := stream(ctx, server, "CREATE", c)
		return errors.Join(err, failure)
	}
	return err
}

// Get asks the leader of the stream for the last message on the subject.
func Get(ctx context.Context, server int, key string) (string, error) {
	r, err := stream(ctx, server, "MSG.GET", object{"last_by_subj": "kv." + key})
	if r.Error != nil && r.Error.ErrorCode == nats.JSErrCodeMessageNotFound {
		return "", nil
	}
	return string(r.Message.Data), err
}

// StepDown makes the stream elect another leader.
func StepDown(ctx context.Context, server, _ int) error {
	_, err := stream(ctx, server, "LEADER.STEPDOWN", object{})
	return err
}

// MetaStepDown does the same for the metadata group.
func MetaStepDown(ctx context.Context, server, _ int) error {
	_, err := call(ctx, server, "sys", "$JS.API.META.LEADER.STEPDOWN", object{})
	return err
}

// Trim purges all but the last message of one key.
func Trim(ctx context.Context, server, peer int) error {
	_, err := stream(ctx, server, "PURGE", object{"filter": fmt.Sprint("kv.k", peer), "keep": 1})
	return err
}

// DeleteNewest publishes a message that no client reads, and deletes it.
func DeleteNewest(ctx context.Context, server, _ int) error {
	r, err := send(ctx, server, "app", &nats.Msg{Subject: "kv.scratch"})
	if err == nil {
		_, err = stream(ctx, server, "MSG.DELETE", object{"seq": r.Seq})
	}
	return err
}

// Recreate deletes a second stream, creates it again, and publishes to it.
func Recreate(ctx context.Context, server, _ int) error {
	call(ctx, server, "app", "$JS.API.STREAM.DELETE.OTHER", nil) // it may not exist
	c := config{Name: "OTHER", Subjects: []string{"other"}, Replicas: 3, History: -1}
	_, err := call(ctx, server, "app", "$JS.API.STREAM.CREATE.OTHER", c)
	if err == nil {
		_, err = send(ctx, server, "app", &nats.Msg{Subject: "other"})
	}
	return err
}

// ToggleConsumer deletes one of a few consumers of the stream, or creates it if it is missing.
func ToggleConsumer(ctx context.Context, server, peer int) error {
	name := fmt.Sprint("c", peer)
	r, err := call(ctx, server, "app", "$JS.API.CONSUMER.DELETE.KV."+name, nil)
	if r.Error != nil && r.Error.ErrorCode == nats.JSErrCodeConsumerNotFound {
		_, err = call(ctx, server, "app", "$JS.API.CONSUMER.CREATE.KV."+name, object{
			"stream_name": "KV", "config": object{"durable_name": name, "ack_policy": "explicit"},
		})
	}
	return err
}

// Rescale shrinks the stream to one replica, and grows it to three again.
func Rescale(ctx context.Context, server, _ int) error {
	r, err := stream(ctx, server, "INFO", object{})
	for _, replicas := range []int{1, 3} {
		if err == nil && r.Config.Replicas != replicas {
			r.Config.Replicas = replicas
			_, err = stream(ctx, server, "UPDATE", r.Config)
			time.Sleep(time.Second)
		}
	}
	return err
}

// State describes a server's replica of the stream or, if it has none, that of the leader.
func State(ctx context.Context, server int) (string, error) {
	name := fmt.Sprint("n", server)
	leader, err := stream(ctx, server, "INFO", object{})
	if err != nil || !slices.Contains(leader.Cluster.names(), name) {
		return fmt.Sprintf("%+v", leader.State), err
	}
	r, err := call(ctx, server, "sys", "$SYS.REQ.SERVER.PING.JSZ",
		object{"server_name": name, "accounts": true, "streams": true})
	for _, account := range r.Data.Accounts {
		for _, s := range account.Streams {
			if s.Name == "KV" {
				return fmt.Sprintf("%+v", s.State), err
			}
		}
	}
	return "no replica", err
}

// Add waits until a new server has joined by itself, and has a replica.
func Add(ctx context.Context, server, peer int) error {
	return reconcile(ctx, peer, func(meta group) error {
		if !slices.Contains(meta.names(), fmt.Sprint("n", server)) {
			return errors.New("the server has not joined")
		}
		return nil
	})
}

// Remove removes a server from the metadata group, and waits until it has no replica.
func Remove(ctx context.Context, server, peer int) error {
	name := fmt.Sprint("n", server)
	id := peerID(name)
	return reconcile(ctx, peer, func(meta group) error {
		isServer := func(r replica) bool { return r.Peer == id }
		if meta.Leader != name && !slices.ContainsFunc(meta.Replicas, isServer) {
			return nil
		}
		_, err := call(ctx, peer, "sys", "$JS.API.SERVER.REMOVE", object{"peer_id": id})
		return errors.Join(errors.New("the server is still listed"), err)
	})
}

// peerID returns the ID that NATS derives from a server's name. A leader knows only this ID if it
// has not heard from the server since its own restart.
func peerID(name string) (id string) {
	const base62 = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	hash := sha256.Sum256([]byte(name))
	for _, b := range hash[:8] {
		id += string(base62[b%62])
	}
	return id
}

// reconcile waits until check accepts the metadata group, and each of its servers has a current
// replica.
func reconcile(ctx context.Context, peer int, check func(meta group) error) error {
	for deadline, _ := ctx.Deadline(); ; time.Sleep(time.Second) {
		r, err := call(ctx, peer, "sys", "$SYS.REQ.SERVER.PING.JSZ", object{"leader_only": true})
		if err == nil {
			err = check(r.Data.Meta)
		}
		if err == nil {
			err = scale(ctx, peer, r.Data.Meta)
		}
		if err == nil || time.Until(deadline) < 2*time.Second {
			return err
		}
	}
}

// replicasMax is the number of replicas above which NATS rejects a stream.
const replicasMax = 5

// scale asks for a replica on each server, up to replicasMax, and returns an error until they are
// all current.
func scale(ctx context.Context, peer int, meta group) error {
	r, err := stream(ctx, peer, "INFO", object{})
	servers := meta.names()
	isGone := func(name string) bool { return !slices.Contains(servers, name) }
	switch replicas := min(len(servers), replicasMax); {
	case err != nil:
		return err
	case !meta.isCurrent():
		return fmt.Errorf("the metadata group is %v", meta)
	case r.Config.Replicas != replicas:
		r.Config.Replicas = replicas
		_, err = stream(ctx, peer, "UPDATE", r.Config)
	case r.Cluster.isCurrent() && len(r.Cluster.names()) == replicas &&
		!slices.ContainsFunc(r.Cluster.names(), isGone):
		return nil
	}
	return errors.Join(err, fmt.Errorf("the stream's group is %v", r.Cluster))
}
