package world

import "raftkv/raft"

// Reseed makes chance follow another seed from now on, also where the configuration leaves nothing
// to chance: constant latencies vary, election timeouts are drawn, and exceptions for single
// messages end. What is under way stays as it is, and so do the faults and requests to come.
func (w *World) Reseed(seed uint64) {
	w.seed = seed
	w.config.Network.Exceptions, w.config.Waits = nil, nil
	w.links.network.Reseed(seed)
	everybody := w.cluster.identities
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		w.hosts.byID[id].config.Waits, w.hosts.byID[id].config.SameWaits = nil, false
		w.cluster.servers[id].Reseed(seed)
	}
}
