package scenario

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// nemesisFields are the keys of [nemesis].
var nemesisFields = []toml.Field[fault.Plan]{
	toml.Key("start", `"0s"`, "when it begins to draw faults", instant,
		func(p *fault.Plan) *vtime.Time { return &p.Start }).
		Called("begin", "from"),
	toml.Key("stop", "", "when it draws no more", toml.Optional(instant),
		func(p *fault.Plan) *vtime.Time { return &p.Stop }).
		Called("end", "until"),
	toml.Key("every", `{dist = "exponential", mean = "1s"}`, "from one fault to the next", dist,
		func(p *fault.Plan) *random.Distribution { return &p.Every }).
		Called("interval", "pace"),
	toml.Key("lasts", `{dist = "uniform", min = "50ms", max = "2s"}`, "how long one is in force",
		dist, func(p *fault.Plan) *random.Distribution { return &p.Lasts }).
		Called("for", "duration", "length"),
	toml.Key("kinds", "", "how likely each kind is: weights of verbs, and of "+patterns()+
		"; without it, all alike, but no demote or stall_store", faultWeights,
		func(p *fault.Plan) *fault.Weights { return &p.Kinds }).
		Called("faults", "weights"),
	toml.Key("max_down", `"minority"`, "how many servers it takes down at once", maxDown,
		func(p *fault.Plan) *bool { return &p.Majority }),
	toml.Key("swarm", "false",
		"whether each seed switches some kinds off, and draws how often the "+
			"others come", toml.Boolean, func(p *fault.Plan) *bool { return &p.Swarm }),
}

// patterns names the kinds that are no verbs.
func patterns() string {
	var names []string
	for _, k := range fault.Kinds() {
		if k >= fault.Bridge {
			names = append(names, k.String())
		}
	}
	return strings.Join(names, ", ")
}

// nemesisField is [nemesis]: without it, there is none.
func nemesisField() toml.Field[Scenario] {
	f := toml.Field[Scenario]{Member: toml.Member{
		Name: "nemesis", Form: toml.FormOf(nemesisFields),
		About: fmt.Sprintf("faults drawn from the seed, %d in a run at most", fault.DrawnMax),
	}}
	f.Read = func(r *toml.Reader, n *toml.Node, into *Scenario) {
		if n == nil {
			return
		}
		if n.Shape != toml.Table {
			r.Refuse(n, "a table, [nemesis]")
			return
		}
		plan := &fault.Plan{Kinds: alike()}
		before := len(r.Mistakes)
		toml.ReadTable(r, nemesisFields, n, plan)
		if len(r.Mistakes) == before && r.AsWhole(n) {
			checkPlan(r, n, plan)
		}
		into.restrictKinds(plan)
		into.Cluster.Nemesis = plan
	}
	f.Write = func(w *toml.Writer, n *toml.Node, from *Scenario) {
		if plan := from.Cluster.Nemesis; plan != nil {
			w.Header("[nemesis]")
			toml.WriteTable(w, nemesisFields, n, plan)
		}
	}
	return f
}

// checkPlan notes a nemesis that never draws, does nothing else, or has nothing to draw.
func checkPlan(r *toml.Reader, n *toml.Node, p *fault.Plan) {
	end := of(r).scenario.Cluster.Duration
	if start := n.Child("start"); start != nil && end != 0 && p.Start >= vtime.Time(end) {
		r.Refuse(start, "less than duration, which is %s", end)
	}
	if _, most := p.Every.Bounds(); most == 0 {
		r.Refuse(n.Child("every"), "more than 0s: faults without a pause leave no run to look at")
	}
	if stop := n.Child("stop"); stop != nil && p.Stop <= p.Start {
		r.Refuse(stop, "more than start, which is %s", p.Start.Sub(0))
	}
	checkClocks(r, n.Child("kinds"), p)
}

// checkClocks notes faults of clocks that a nemesis must not draw, since leases rely on clocks. If
// the file names no kinds of faults, the nemesis leaves these out.
func checkClocks(r *toml.Reader, kinds *toml.Node, p *fault.Plan) {
	s := of(r).scenario
	always := s.Cluster.Server.Reads == server.ReadLease
	others := p.Kinds
	others[record.ClockJump] = 0
	if always && s.Cluster.Rho == 0 {
		others[record.ClockDrift] = 0
	}
	switch {
	case !s.mayLease():
	case kinds == nil && always:
		p.Kinds = others
	case kinds == nil:
	case others == (fault.Weights{}), always && p.Kinds[record.ClockJump] != 0:
		r.Refuse(kinds, "none but other kinds: where reads rely on leases, no clock jumps")
	case always && s.Cluster.Rho == 0 && p.Kinds[record.ClockDrift] != 0:
		r.Refuse(kinds, "no clock_drift, or more than 0 for [clock] rho, which leases allow for")
	}
}

// maxDown is whether a majority may be down.
var maxDown = among(option[bool]{"minority", false}, option[bool]{"any", true})

func kindNames() []string { return names(fault.Kinds()) }

// alike is weights that make all kinds as likely, but for a change that operators seldom want,
// and for a store that stands still, which only costs time.
func alike() (weights fault.Weights) {
	for _, k := range fault.Kinds() {
		weights[k] = 1
	}
	weights[record.Demote], weights[record.StallStore] = 0, 0
	return weights
}

// faultWeights is {crash = 3, ...}.
var faultWeights = toml.Kind[fault.Weights]{
	Form: toml.Form{Want: "weights such as {crash = 3, partition = 1}", Example: "{crash = 3}",
		Schema: toml.JSONSchema{"type": "object", "not": allZero(),
			"propertyNames":        toml.JSONSchema{"enum": kindNames()},
			"additionalProperties": weight.Schema}},
	Read: func(r *toml.Reader, n *toml.Node) (weights fault.Weights, ok bool) {
		if n.Shape != toml.Table || len(n.Children) == 0 {
			return weights, r.Refuse(n, "weights such as {crash = 3, partition = 1}")
		}
		ok = true
		for _, c := range n.Children {
			i := slices.Index(kindNames(), c.Key)
			if i < 0 {
				r.Note(c.At, "unknown kind %q, want %s%s", toml.Brief(c.Key),
					text.Either(kindNames()), text.DidYouMean(c.Key, kindNames()))
				ok = false
				continue
			}
			v, fine := weight.Read(r, c)
			weights[fault.Kinds()[i]], ok = v, ok && fine
		}
		return weights, ok && (weights != fault.Weights{} || r.Refuse(n, "a weight above 0"))
	},
	Write: func(weights fault.Weights) string {
		var texts []string
		for _, k := range fault.Kinds() {
			if weights[k] > 0 {
				texts = append(texts, fmt.Sprintf("%v = %d", k, weights[k]))
			}
		}
		return "{" + strings.Join(texts, ", ") + "}"
	},
}
