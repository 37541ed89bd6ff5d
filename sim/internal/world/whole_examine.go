package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/world/server"
)

// Examine simulates a run until stop or its end, and calls visit for each machine that has run a
// process. The run is then discarded, so visit may change the servers.
func (c *Config) Examine(seed uint64, stop Stop, visit func(raft.ServerID, *server.Server)) {
	w := new(World)
	w.Reset(c, seed, nil)
	w.staysOpen = true
	w.RunUntil(stop)
	defer w.Close()
	w.cluster.each(w.cluster.identities, func(s *server.Server) {
		if s.LastProcess() != nil {
			visit(s.ID(), s)
		}
	})
}

// SpareFiles sets the function for [server.MachineHost.Spares]. Call it after Reset.
func (w *World) SpareFiles(spares func(path string) bool) { w.cluster.submissions.Spares = spares }
