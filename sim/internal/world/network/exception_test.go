package network_test

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
)

// TestExceptions checks that an [Exception] affects exactly one message: the n'th matching message
// from its sender to its receiver after its start time.
func TestExceptions(t *testing.T) {
	n1 := network.Party{Server: 1}
	n2 := network.Party{Server: 2}
	c1 := network.Party{Client: 1}
	config := network.Config{Link: network.Link{Latency: random.Constantly(10)}, Exceptions: []network.Exception{
		{From: n1, To: n2, Type: raft.AppendEntries, Nth: 2, Do: network.Drop},
		{From: n1, To: n2, Nth: 1, Do: network.Delay, By: 5},
		{From: n1, To: n2, Nth: 1, Do: network.Copy, By: 7},
		{From: c1, To: n2, Nth: 1, Do: network.Copy, By: 7},
		{From: n2, To: c1, Nth: 1, Do: network.Drop},
		{From: n2, To: n1, Type: raft.PreVote, Since: 9, Nth: 2, Do: network.Drop},
	}}
	usual := network.Fate{Copies: 1, Delay: 10}
	for _, sessions := range []bool{false, true} {
		config.Sessions = sessions
		n := newNetwork(config, 1)
		copied := usual
		if sessions {
			copied = network.Fate{Copies: 2, Delay: 10, CopyDelay: 17}
		}
		for i, send := range []struct {
			from, to network.Party
			kind     raft.MessageType
			want     network.Fate
		}{
			{n1, n2, raft.RequestVote, network.Fate{Copies: 2, Delay: 15, CopyDelay: 22}},
			{n1, n2, raft.AppendEntries, usual},
			{n2, n1, raft.AppendEntries, usual},
			{n1, n2, raft.AppendEntries, network.Fate{Lost: network.RandomLoss}},
			{n1, n2, raft.AppendEntries, usual},
			{c1, n2, 0, copied},
			{n2, c1, 0, network.Fate{Lost: network.RandomLoss}},
			{n2, c1, 0, usual},
			{n2, n1, raft.PreVote, usual}, // sent at time 8, before Since
			{n2, n1, raft.PreVote, usual},
			{n2, n1, raft.RequestVote, usual},
			{n2, n1, raft.PreVote, network.Fate{Lost: network.RandomLoss}},
		} {
			if got := n.ApplyExceptions(send.from, send.to, network.Subject{Type: send.kind}, vtime.Time(i),
				usual); got.Copies != send.want.Copies ||
				got.Lost != send.want.Lost || got.Delay != send.want.Delay ||
				(got.Copies > 1 && got.CopyDelay != send.want.CopyDelay) {
				t.Errorf("sessions %v, message %d: %+v, want %+v", sessions, i+1, got, send.want)
			}
		}
	}
}
