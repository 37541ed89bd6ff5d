package scenario

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

// nemesisFields are the keys of [nemesis], the table that configures random fault injection.
var nemesisFields = []toml.Field[fault.Plan]{
	toml.Key("start", `"0s"`, "when to start injecting faults", instant,
		func(p *fault.Plan) *vtime.Time { return &p.Start }).
		WithAliases("begin", "from"),
	toml.Key("stop", "", "when to stop injecting faults", toml.Optional(instant),
		func(p *fault.Plan) *vtime.Time { return &p.Stop }).
		WithAliases("end", "until"),
	toml.Key("every", `{dist = "exponential", mean = "1s"}`, "the time between faults", dist,
		func(p *fault.Plan) *random.Distribution { return &p.Every }).
		WithAliases("interval", "pace"),
	toml.Key("lasts", `{dist = "uniform", min = "50ms", max = "2s"}`, "how long each fault lasts",
		dist, func(p *fault.Plan) *random.Distribution { return &p.Lasts }).
		WithAliases("for", "duration", "length"),
	toml.Key("kinds", "", "the relative weights of fault verbs and of the patterns "+patterns()+
		". By default, churn, demote, and stall_store are off, and all others have equal weight",
		faultWeights,
		func(p *fault.Plan) *fault.Weights { return &p.Kinds }).
		WithAliases("faults", "weights"),
	toml.Key("max_down", `"minority"`, "how many servers may be down at once", maxDown,
		func(p *fault.Plan) *bool { return &p.Majority }),
	toml.Key("swarm", "false",
		"use swarm testing: each seed disables a random subset of the kinds and randomizes the "+
			"weights of the rest", toml.Boolean, func(p *fault.Plan) *bool { return &p.Swarm }),
}

// patterns returns a comma-separated list of the fault kinds that only a nemesis can inject,
// because no verb of a [[fault]] table corresponds to them.
func patterns() string {
	var names []string
	for _, k := range fault.Kinds() {
		if k >= fault.Bridge {
			names = append(names, k.String())
		}
	}
	return strings.Join(names, ", ")
}

// nemesisField returns the [nemesis] table. A scenario without the table has no nemesis.
func nemesisField() toml.Field[Scenario] {
	f := toml.Field[Scenario]{Member: &toml.Member{
		Name: "nemesis", Form: toml.FormOf(nemesisFields),
		About: fmt.Sprintf("random fault injection, up to %d faults per run", fault.DrawnMax),
	}}

	f.Read = func(r *toml.Reader, n *toml.Node, into *Scenario) {
		if n == nil {
			return
		}
		if n.Shape != toml.Table {
			r.Refuse(n, "a table, [nemesis]")
			return
		}

		plan := &fault.Plan{Kinds: defaultWeights()}
		before := len(r.Errors)
		toml.ReadTable(r, nemesisFields, n, plan)
		if len(r.Errors) == before && r.ShouldCrossCheck(n) {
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

// checkPlan rejects a nemesis that would never inject a fault, would inject faults with no time
// between them, or would make leases unsafe.
func checkPlan(r *toml.Reader, n *toml.Node, p *fault.Plan) {
	end := endOfRun(r)
	if start := n.Child("start"); start != nil && end != 0 && p.Start >= vtime.Time(end) {
		r.Refuse(start, "a time before the end of the run (duration = %s)", end)
	}
	if _, most := p.Every.Bounds(); most == 0 {
		r.Refuse(n.Child("every"), "a positive duration")
	}
	if stop := n.Child("stop"); stop != nil && p.Stop <= p.Start {
		r.Refuse(stop, "a time after start (%s)", p.Start.Sub(0))
	}
	checkClocks(r, n.Child("kinds"), p)
}

// checkClocks rejects nemesis clock faults that would make leases unsafe. If the file does not set
// the key "kinds", checkClocks disables those faults instead of reporting an error.
func checkClocks(r *toml.Reader, kinds *toml.Node, p *fault.Plan) {
	s := stateOf(r).scenario
	always := s.Cluster.Server.Reads == server.ReadLease
	const anyDrift = math.MaxInt64 // if leases are randomized, the nemesis adapts to each run
	bounded := p.Kinds.SafeForLeases(anyDrift)
	others := bounded
	if always {
		others = p.Kinds.SafeForLeases(s.Cluster.Rho)
	}
	switch {
	case !s.mayLease():
	case kinds == nil && always:
		p.Kinds = others
	case kinds == nil:
	case others == (fault.Weights{}), always && bounded != p.Kinds:
		r.Reject(kinds, "clock jumps are not allowed with lease reads; use other kinds of faults")
	case always && others != p.Kinds:
		r.Reject(kinds, "clock_drift with lease reads requires a positive clock.rho")
	}
}

// maxDown parses max_down. The result is true if a majority may be down.
var maxDown = enum(option[bool]{"minority", false}, option[bool]{"any", true})

func kindNames() []string { return names(fault.Kinds()) }

// defaultWeights returns equal weights for all fault kinds except those that must be requested.
func defaultWeights() (weights fault.Weights) {
	for _, k := range fault.Kinds() {
		if k != fault.Churn && faultverb.Of(k).Nemesis != faultverb.OnRequest {
			weights[k] = 1
		}
	}
	return weights
}

// faultWeights parses the weights of fault kinds, such as {crash = 3, partition = 1}.
var faultWeights = toml.ValueKind[fault.Weights]{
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
				r.Errorf(c.At, "unknown fault kind %q%s", toml.Truncate(c.Key),
					cmp.Or(text.DidYouMean(c.Key, kindNames()),
						"; valid kinds: "+strings.Join(kindNames(), ", ")))
				ok = false
				continue
			}
			v, valid := weight.Read(r, c)
			weights[fault.Kinds()[i]] = v
			ok = ok && valid
		}
		return weights, ok && (weights != fault.Weights{} ||
			r.Refuse(n, "at least one positive weight"))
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
