//go:build unix

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"syscall"
	"time"
)

const (
	// healthInterval is how long etcd's members must have been connected before it accepts a
	// membership change.
	healthInterval = 5 * time.Second
	// joinDelay is the time between adding a member and starting its server.
	joinDelay = 15 * time.Second
)

// changesMembership reports whether an event uses etcd's membership API.
func changesMembership(event string) bool { return event == "remove" || event == "add" }

// removeLeader removes the leader from an etcd cluster.
func removeLeader(ctx context.Context, c *cluster, leader int) error {
	response, err := c.sendContext(ctx, leader, request{"POST", "/v3/maintenance/status", "{}"})
	if err != nil {
		return err
	}
	var status struct{ Leader string }
	if err := json.Unmarshal(response, &status); err != nil {
		return err
	}
	// The leader may exit before it responds, so the request goes to a follower.
	_, err = c.sendContext(ctx, (leader+1)%numServers,
		request{"POST", "/v3/cluster/member/remove", fmt.Sprintf(`{"ID": %q}`, status.Leader)})
	return err
}

// addServer adds a voter to an etcd cluster, kills a follower, and starts the new server after
// joinDelay.
func addServer(ctx context.Context, c *cluster, leader int) error {
	member := fmt.Sprintf(`{"peerURLs": ["http://%s"]}`, address(newServer, c.basePort, 1))
	_, err := c.sendContext(ctx, leader, request{"POST", "/v3/cluster/member/add", member})
	if err != nil {
		return err
	}
	if err := c.terminate(ctx, (leader+1)%numServers, syscall.SIGKILL); err != nil {
		return err
	}
	sleep(ctx, joinDelay)
	return c.start(newServer)
}
