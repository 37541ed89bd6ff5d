package scenario

import (
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
)

// A Duration is a length of virtual time in nanoseconds. It converts to and from time.Duration, as
// in scenario.Duration(2 * time.Second). See [raftkv/sim/internal/vtime.Duration].
type Duration = vtime.Duration

// A Time is an instant of virtual time, in nanoseconds since the start of the run. See
// [raftkv/sim/internal/vtime.Time].
type Time = vtime.Time

// A Ratio is a probability or a fraction, in parts per billion. See
// [raftkv/sim/internal/random.Ratio].
type Ratio = random.Ratio

// A Cluster configures the servers, network, clients, and faults of a [Scenario]. Only [Read] and
// the functions that call it validate a scenario, so prefer an [Assignment] to changing a field.
// [Scenario].Cluster says which parts are promised. See [raftkv/sim/internal/world.Config].
type Cluster = world.Config
