package shrink

import (
	"slices"
	"strconv"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/scenario"
)

// removeMax limits how often everything is tried: two equivalent scenarios could replace each other
// forever.
const removeMax = 20

// removeParts leaves out one part after the other, until the case needs all that are left.
func (h *search) removeParts() {
	again := true
	for range removeMax {
		if !again || h.over {
			return
		}
		again = leaveOut(h, func(c *world.Config) *[]fault.Fault { return &c.Faults })
		again = leaveOut(h, func(c *world.Config) *[]client.Scripted {
			return &c.Client.Script
		}) || again
		again = leaveOut(h, func(c *world.Config) *[]network.Exception {
			return &c.Network.Exceptions
		}) || again
		again = leaveOut(h, func(c *world.Config) *[]world.Waits { return &c.Waits }) || again
		again = leaveOut(h, func(c *world.Config) *[]world.Own { return &c.Own }) || again
		again = h.leaveOutKeys() || again
		again = h.smallerNumbers() || again
		again = h.fewerServers() || again
		again = h.fewerClients() || again
	}
}

// leaveOut tries to do without parts of a list: first all, then halves, in the end single ones.
func leaveOut[E any](h *search, list func(*world.Config) *[]E) (found bool) {
	length := func() int { return len(*list(&h.best.Scenario.Cluster)) }
	for size := length(); size > 0; size /= 2 {
		for end := length(); end > 0; end -= size {
			if end > length() {
				continue
			}
			s := *h.best.Scenario
			all := list(&s.Cluster)
			*all = slices.Delete(slices.Clone(*all), max(0, end-size), end)
			found = h.try(&s) || found
		}
	}
	return found
}

// leaveOutKeys tries to leave values to their defaults, as parts of a list.
func (h *search) leaveOutKeys() (found bool) {
	o := outlineOf(&h.best)
	settings := o.settings
	for size := len(settings); size > 0; size /= 2 {
		for end := len(settings); end > 0; end -= size {
			if end > len(settings) {
				continue
			}
			rest := slices.Delete(slices.Clone(settings), max(0, end-size), end)
			if s := o.read(rest, &h.best); s != nil && h.try(s) {
				settings, found = rest, true
			}
		}
	}
	return found
}

// smallerNumbers tries small numbers in the place of others.
func (h *search) smallerNumbers() (found bool) {
	o := outlineOf(&h.best)
	settings := o.settings
	for i := range settings {
		number, err := strconv.Atoi(settings[i].Value)
		if err != nil {
			continue
		}
		for _, smaller := range []int{1, 2, 3, 5, 10, 20, 50, 100} {
			if smaller >= number {
				break
			}
			changed := slices.Clone(settings)
			changed[i].Value = strconv.Itoa(smaller)
			if s := o.read(changed, &h.best); s != nil && h.try(s) {
				settings, found = changed, true
				break
			}
		}
	}
	return found
}

// outline has the values of a case that differ from the default. Of a long case it leaves out
// lists: reading thousands of values takes longer than most runs.
type outline struct {
	settings []scenario.Setting
	whole    bool // it has the lists too
}

// longLines is how many lines a long case has.
const longLines = 80

func outlineOf(c *Case) outline {
	o := outline{whole: c.Frozen && c.Lines() < longLines}
	s := *c.Scenario
	if !o.whole {
		copyLists(&s.Cluster, &world.Config{})
	}
	o.settings = s.Changed()
	return o
}

// read returns the scenario of those settings, if it is another than the outline's; else nil. The
// lists that the outline does not have are taken from the case, and so is how much there is of
// everything, which is no default to go back to.
func (o *outline) read(settings []scenario.Setting, c *Case) *scenario.Scenario {
	s, err := scenario.Of(settings)
	if err != nil {
		return nil
	}
	was, is := &c.Scenario.Cluster, &s.Cluster
	if is.Server.Protocol != was.Server.Protocol {
		return nil // it would be a failure of something else
	}
	is.Servers, is.Clients = was.Servers, was.Clients
	if is.Clients > 0 {
		is.Client.Requests = was.Client.Requests
	}
	if slices.Equal(s.Changed(), o.settings) {
		return nil
	}
	if !o.whole {
		copyLists(is, was)
	}
	return s
}

// copyLists gives a world the lists of another that can be long.
func copyLists(to, from *world.Config) {
	to.Faults, to.Waits = from.Faults, from.Waits
	to.Client.Script, to.Network.Exceptions = from.Client.Script, from.Network.Exceptions
}

// before returns the faults that begin before an instant, or when something happens.
func before(faults []fault.Fault, end vtime.Time) []fault.Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f fault.Fault) bool {
		return f.AtMoment() && f.At >= end
	})
}
