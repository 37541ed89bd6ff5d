package against

import (
	"math"
	"strconv"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/text"
)

// Kind has the format of a report.
var Kind = campaign.Kind{Name: "comparison", ReportFormat: "raftkv-costs-report", ReportVersion: 1}

type jsonReport struct {
	Format  string `json:"format"`  // "raftkv-costs-report"
	Version int    `json:"version"` // 1
	// "same", "changed", "worse" (over the limit), "violation" (a run fails that passed before) or
	// "undecided" (too few seeds)
	Status    Status         `json:"status"`
	Answer    string         `json:"answer"`    // the sentences at the end of the report
	Against   string         `json:"against"`   // as -against has it
	Revision  string         `json:"revision"`  // its commit; "" if that is not known
	Seeds     campaign.Seeds `json:"seeds"`     // that were run
	Scenarios []jsonPart     `json:"scenarios"` // in the order of the command line
}

type jsonPart struct {
	Scenario string       `json:"scenario"` // how the command line named it
	Refused  string       `json:"left_out"` // why it is not compared; "" if it is
	Differ   int          `json:"differ"`   // how many runs do not cost exactly the same
	Broken   []string     `json:"fail"`     // the seeds that fail now, and did not before
	Changes  []jsonChange `json:"measures"` // those that both versions have
}

type jsonChange struct {
	Name   string  `json:"measure"` // as sim help against has it
	Before float64 `json:"before"`  // times are in nanoseconds
	Now    float64 `json:"now"`     // likewise
	// how far the difference of the two may be off; null if there are too few runs to say
	Half  *float64 `json:"half"`
	Shown bool     `json:"changed"` // the difference is beyond chance
	Worse bool     `json:"worse"`   // and it is for the worse
	Over  bool     `json:"over"`    // and more than -worse allows
	Seeds []string `json:"seeds"`   // of the three runs that differ most
}

// JSON returns the report as one object.
func (r *Report) JSON() []byte {
	j := jsonReport{
		Kind.ReportFormat, Kind.ReportVersion, r.Status(), r.Answer(), r.Before.Name,
		r.Before.Revision, r.Seeds, nil,
	}
	parts := r.Parts
	for _, s := range r.Scenarios {
		one := jsonPart{s.Argument, s.Refused, 0, []string{}, []jsonChange{}}
		if s.Refused == "" {
			r.fill(&one, &parts[0])
			parts = parts[1:]
		}
		j.Scenarios = append(j.Scenarios, one)
	}
	return text.JSON(j)
}

func (r *Report) fill(j *jsonPart, p *Part) {
	j.Differ = p.Differ
	for _, run := range p.Broken {
		j.Broken = append(j.Broken, strconv.FormatUint(run.Seed, 10))
	}
	for _, c := range p.Changes {
		one := jsonChange{
			c.Name, c.Before, c.Now, &c.Half, c.Shown, c.IsWorse(), r.isOver(c), []string{},
		}
		if math.IsInf(c.Half, 0) {
			one.Half = nil
		}
		for _, seed := range c.Seeds {
			one.Seeds = append(one.Seeds, strconv.FormatUint(seed, 10))
		}
		j.Changes = append(j.Changes, one)
	}
}
