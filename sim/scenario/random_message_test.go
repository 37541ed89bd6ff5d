package scenario

import (
	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
)

func (w *fileBuilder) message() {
	e := network.Exception{
		From: network.Party{Server: w.server("sender")},
		Nth:  rapid.Uint64Range(1, maxCount).Draw(w.t, "nth"),
		Do:   rapid.SampledFrom([]network.ExceptionKind{network.Drop, network.Delay, network.Copy}).Draw(w.t, "do"),
	}
	to := uint32(e.From.Server)%uint32(w.want.Cluster.Servers) + 1
	e.To.Server = raft.ServerID(to)
	switch {
	case w.want.Cluster.Servers == 1 && w.want.Cluster.Clients == 0:
		return // there is no possible receiver
	case w.want.Cluster.Servers == 1:
		e.To = network.Party{Client: 1}
		w.line("[[message]]\nlink = {from = %q, to = \"c1\"}", e.From.Server)
	default:
		w.line("[[message]]\nlink = {to = %q, from = %q}", e.To.Server, e.From.Server)
		if w.include("type") {
			e.Type = raft.AppendEntries
			w.line("type = \"AppendEntries\"")
		}
	}
	w.line("nth = %d\ndo = %q", e.Nth, [...]string{"", "drop", "delay", "copy"}[e.Do])
	if w.include("since") {
		since := w.duration("since", 1)
		e.Since = vtime.Time(since)
		w.line("since = %q", since)
	}
	if e.Do == network.Delay || (e.Do == network.Copy && w.include("by")) {
		e.By = w.duration("by", 1)
		w.line("by = %q", e.By)
	}
	w.want.Cluster.Network.Exceptions = append(w.want.Cluster.Network.Exceptions, e)
}
