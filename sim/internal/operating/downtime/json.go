package downtime

import (
	"encoding/json"
	"math/big"

	"raftkv/sim/internal/batch/caveat"
	"raftkv/sim/internal/text"
)

// The format name and version of the JSON report.
const (
	ReportFormat  = "raftkv-downtime-report"
	ReportVersion = 1
)

type jsonReport struct {
	Format   string `json:"format"`      // [ReportFormat]
	Version  int    `json:"version"`     // [ReportVersion]
	Status   string `json:"status"`      // "answered" if a layout is recommended, or "none"
	Scenario string `json:"scenario"`    // the name of the simulated scenario
	Answer   string `json:"answer"`      // the summary, in English
	Take     *int   `json:"take"`        // index of the recommended layout, from 0; null if none
	Failover int64  `json:"failover_ns"` // mean unavailability after the leader crashes
	// mean unavailability when the leader is stopped as planned; null without graceful shutdown
	Transfer *int64 `json:"transfer_ns"`
	// the runs that failover_ns excludes because they had no crash; omitted if there are none
	Unapplied   *caveat.Unapplied   `json:"unapplied,omitempty"`
	Layouts     []jsonLayout        `json:"layouts"`     // the rows of the table
	Assumptions []caveat.Assumption `json:"assumptions"` // what the estimate depends on
}

type jsonLayout struct {
	Zones []int       `json:"zones"`   // the number of servers in each zone
	Total json.Number `json:"minutes"` // downtime per year
	// the same by cause: servers, zones, restarts, failovers, transfers, and shared
	Causes    map[string]json.Number `json:"minutes_by_cause"`
	Losses    json.Number            `json:"quorum_losses"` // per year
	Failovers json.Number            `json:"failovers"`     // per year
	Transfers json.Number            `json:"transfers"`     // per year, in graceful shutdowns
	// how to reduce the largest cause, in English; "" if all causes are negligible
	Advice string `json:"advice"`
}

// JSON returns the report as one line of JSON.
func (r *Report) JSON() []byte {
	j := jsonReport{
		Format: ReportFormat, Version: ReportVersion, Status: "none", Answer: r.answer(),
		Scenario: r.measured.Scenario.Name, Failover: int64(r.Rates.Failover),
		Unapplied: r.measured.Unapplied.OrNil(), Assumptions: r.assumptions(),
	}
	best := r.best()
	if r.recommends() {
		j.Status = "answered"
		j.Take = &best
	}
	if r.Rates.Graceful {
		j.Transfer = new(int64(r.Rates.Transfer))
	}

	for i := range r.rows {
		d := &r.rows[i]
		layout := jsonLayout{
			Zones: layouts[i], Total: number(d.Total()), Causes: map[string]json.Number{},
			Losses: number(d.Losses), Failovers: number(d.Failovers),
			Transfers: number(d.Transfers),
		}
		for part := range numParts {
			layout.Causes[partNames[part].head] = number(d.Minutes[part])
		}
		if part := d.largest(); part < numParts {
			layout.Advice = r.adviceFor(part, i)
		}
		j.Layouts = append(j.Layouts, layout)
	}

	return text.JSON(j)
}

// number formats x with six significant digits.
func number(x *big.Rat) json.Number { return json.Number(new(big.Float).SetRat(x).Text('g', 6)) }
