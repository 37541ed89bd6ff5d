// Workload checks that ordered consumers of a JetStream stream deliver every acknowledged message
// once and in order. It also creates the stream that client.go uses.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const timeout = 3 * time.Second

var (
	conns []jetstream.JetStream // one for each server

	mu        sync.Mutex
	messages  = map[uint64]string{} // acknowledged or delivered messages, by sequence number
	sequences = map[string]uint64{} // the inverse of messages
)

func main() {
	servers := flag.String("servers", "localhost:4222", "client addresses, separated by commas")
	flag.Parse()
	log.SetFlags(0)
	faults, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	for addr := range strings.SplitSeq(*servers, ",") {
		conns = append(conns, connect(addr))
	}
	create(jetstream.StreamConfig{
		Name: "KV", Subjects: []string{"kv.>"}, Replicas: 3, MaxMsgsPerSubject: 1,
	})
	create(jetstream.StreamConfig{Name: "LOG", Subjects: []string{"log"}, Replicas: 3})
	log.Print("streams created")

	var wg sync.WaitGroup
	for i, js := range conns {
		wg.Go(func() {
			for n := 0; faults.Err() == nil; n++ {
				publish(js, fmt.Sprintf("m%d-%d", i+1, n)) // may fail during faults
				time.Sleep(rand.N(2 * time.Second))
			}
		})
	}
	for next := uint64(1); faults.Err() == nil; time.Sleep(time.Second) {
		next, _ = consume(faults, anyServer(), next, 0)
	}
	wg.Wait()

	var last uint64
	n := 0
	retry("final publish", func(js jetstream.JetStream) (err error) {
		n++
		last, err = publish(js, fmt.Sprintf("final-%d", n))
		return err
	})
	for seq, data := range messages {
		if seq > last {
			log.Fatalf("lost messages: %s had sequence %d, but the last is %d", data, seq, last)
		}
	}
	// NATS places each consumer on a random replica.
	for range 4 {
		retry("final read", func(js jetstream.JetStream) error {
			_, err := consume(context.Background(), js, 1, last)
			return err
		})
	}
	log.Printf("checked %d messages", last)
}

func connect(addr string) jetstream.JetStream {
	nc, err := nats.Connect(addr, nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1),
		nats.IgnoreDiscoveredServers(), nats.ReconnectBufSize(-1))
	if err != nil {
		log.Fatal(err)
	}
	js, err := jetstream.New(nc, jetstream.WithDefaultTimeout(timeout))
	if err != nil {
		log.Fatal(err)
	}
	return js
}

func anyServer() jetstream.JetStream { return conns[rand.N(len(conns))] }

// retry calls f with random servers until it succeeds.
func retry(what string, f func(jetstream.JetStream) error) {
	for err := f(anyServer()); err != nil; err = f(anyServer()) {
		log.Printf("%s: %v", what, err)
		time.Sleep(500 * time.Millisecond)
	}
}

// create creates a stream. A repeated request succeeds even if the stream has never had a leader.
func create(config jetstream.StreamConfig) {
	retry("create "+config.Name, func(js jetstream.JetStream) error {
		stream, err := js.CreateStream(context.Background(), config)
		if err != nil {
			return err
		}
		if cluster := stream.CachedInfo().Cluster; cluster == nil || cluster.Leader == "" {
			return errors.New("the stream has no leader")
		}
		return nil
	})
}

// publish sends data once, and returns its sequence number.
func publish(js jetstream.JetStream, data string) (uint64, error) {
	ack, err := js.Publish(context.Background(), "log", []byte(data),
		jetstream.WithRetryAttempts(0))
	if err != nil {
		return 0, err
	}
	observe("acknowledged", ack.Sequence, data)
	return ack.Sequence, nil
}

// observe checks that sequence numbers and messages correspond one to one.
func observe(how string, seq uint64, data string) {
	mu.Lock()
	defer mu.Unlock()
	if old, ok := messages[seq]; ok && old != data {
		log.Fatalf("reused sequence: %d was %s, and is now %s as %s", seq, old, how, data)
	}
	if old, ok := sequences[data]; ok && old != seq {
		log.Fatalf("duplicated message: %s was at %d, and is now %s at %d", data, old, how, seq)
	}
	messages[seq] = data
	sequences[data] = seq
}

// consume checks the messages that a new ordered consumer delivers, starting at next. It ends after
// last, if that is not 0, or when the consumer stalls. It returns the next sequence number to read.
func consume(ctx context.Context, js jetstream.JetStream, next, last uint64) (uint64, error) {
	c, err := js.OrderedConsumer(ctx, "LOG", jetstream.OrderedConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: next,
		MaxResetAttempts: 1, InactiveThreshold: 10 * time.Second,
	})
	if err != nil {
		return next, err
	}
	it, err := c.Messages()
	if err != nil {
		return next, err
	}
	defer it.Stop()

	for ; ctx.Err() == nil && (last == 0 || next <= last); next++ {
		m, err := it.Next(jetstream.NextMaxWait(timeout))
		if err != nil {
			return next, fmt.Errorf("waiting for %d: %w", next, err)
		}
		meta, err := m.Metadata()
		if err != nil {
			log.Fatal(err)
		}

		if seq := meta.Sequence.Stream; seq != next {
			if info := c.CachedInfo(); info != nil && info.Cluster != nil {
				log.Printf("the consumer is on %s", info.Cluster.Leader)
			}
			log.Fatalf("gap or disorder: a consumer delivered %d instead of %d", seq, next)
		}
		observe("delivered", next, string(m.Data()))
	}
	return next, nil
}
