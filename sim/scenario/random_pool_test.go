package scenario

import (
	"fmt"

	"pgregory.net/rapid"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
)

func (w *fileBuilder) instant(key string) vtime.Time {
	at := min(w.duration(key, 1), max(1, w.want.Cluster.Duration-1)) // a later one would extend the run
	w.line("%s = %q", key, at)
	return vtime.Time(at)
}

func (w *fileBuilder) stop() vtime.Time {
	if rapid.Bool().Draw(w.t, "until the end") {
		w.line(`stop = "end"`)
		return vtime.Never
	}
	return w.instant("stop")
}

func (w *fileBuilder) pools() {
	c := &w.want.Cluster
	plan := &c.Client.Plan
	for i := range rapid.IntRange(0, 2).Draw(w.t, "pools") {
		p := client.Pool{Name: fmt.Sprint("p", i)}
		w.line("[[workload.pool]]\nname = %q", p.Name)
		p.Clients = uint32(w.int("num_clients", 0, clientsMax-int(c.Clients)))
		if w.include("region") {
			p.Region = "remote"
			w.line("region = %q", p.Region)
		}
		if w.include("keys") {
			var own client.Config
			w.keys(&own)
			p.Keys = &client.KeySpace{Names: own.Keys, Count: own.KeyCount, Skew: own.Skew}
		}
		if w.include("value_size") {
			p.ValueSize = new(random.Constantly(int64(w.int("value_size", 1, client.MaxValueSize))))
		}
		p.Background, p.Preload = w.include("background"), w.include("preload")
		w.line("preload = %t", p.Preload)
		if p.Background || !p.Preload {
			w.line("background = %t", p.Background)
		}
		if !p.Preload {
			w.poolLoad(&p)
		}
		plan.Pools = append(plan.Pools, p)
		c.Clients += p.Clients
	}
}

func (w *fileBuilder) poolLoad(p *client.Pool) {
	if w.include("mix") {
		p.Mix = &client.Mix{Write: uint64(w.int("mix.write", 1, maxWeight))}
	}
	if w.include("arrivals") {
		rate := uint64(w.int("arrivals.rate", 1, 1000))
		p.Arrivals = new(client.SharedArrivals(1000*rate, random.Exponential, w.want.Cluster.Unpooled()))
	} else if w.include("think_time") {
		p.ThinkTime = new(w.dist("think_time"))
	}
	if w.include("start") {
		p.Start = new(w.instant("start"))
	}
	if w.include("stop") {
		p.Stop = new(w.stop())
	}
	if w.include("requests_per_client") {
		p.Requests = new(uint32(w.int("requests_per_client", 0, maxCount)))
	}
}
