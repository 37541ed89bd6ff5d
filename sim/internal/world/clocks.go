package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/world/server"
)

// BaseDrift returns the drift of a server's clock while no fault changes it, in parts per billion.
func (w *World) BaseDrift(id raft.ServerID) int64 { return w.hosts.byID[id].drift }

// UsesLeases reports whether the leaders of a resolved configuration serve reads under a lease.
func (c *Config) UsesLeases() bool { return c.Server.Reads == server.ReadLease }
