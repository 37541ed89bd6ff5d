package study

import (
	"encoding/json"
	"math"

	"raftkv/sim/internal/stats"
	"raftkv/sim/internal/text"
)

// The format of the report in JSON, and its version.
const (
	ReportFormat  = "raftkv-study-report"
	ReportVersion = 1
)

type jsonReport struct {
	Format  string `json:"format"`  // [ReportFormat]
	Version int    `json:"version"` // [ReportVersion]
	// "answered"; "none" if no setting can be taken, "undecided" if there were too few seeds to
	// name one, or merged files lack some
	Status   Status `json:"status"`
	Scenario string `json:"scenario"` // its name
	By       string `json:"by"`       // the measure that counts
	Seeds    string `json:"seeds"`    // those with which each setting was run, as -seeds has them
	Shard    string `json:"shard"`    // the part of them, as -shard has it; "1/1" for all
	Missing  int    `json:"missing"`  // how many seeds merged files lack; 0 otherwise
	Take     *int   `json:"take"`     // the place of the setting to take, from 0; null for none
	// what people are told: which setting to take, and what the others cost
	Answer   string        `json:"answer"`
	Settings []jsonSetting `json:"settings"` // one for each combination of values
	Sources  string        `json:"sources"`  // as in the header of its file
}

type jsonSetting struct {
	Set map[string]string `json:"set"` // each varied key with its value, as -set has it
	// why the values do not fit together; "" if they do, otherwise there is no more
	Impossible string `json:"impossible"`
	// how many seeds it was run with: if one of the first 10 fails, there are no more
	Ran int `json:"ran"`
	// how many showed something that the scenario does not expect
	Failed  int          `json:"failed"`
	Failure *jsonFailure `json:"failure"` // the first; null for none
	Best    bool         `json:"best"`    // whether it was ahead of all others
	// by how much it is worse than that one by the measure that counts; all such ranges hold at
	// once in 95 of 100 studies; null if it cannot be taken
	Worse *jsonRange `json:"worse"`
	// by the names of the measures; null where no run has it
	Measures map[string]*jsonRange `json:"measures"`
}

type jsonFailure struct {
	Seed  uint64 `json:"seed,string"`
	Event uint64 `json:"event"` // 0 for none
	What  string `json:"what"`
}

type jsonRange struct {
	Mean json.Number `json:"mean"` // of all seeds
	// the mean of ever more seeds is at least this, in 95 of 100 studies,
	Low  *json.Number `json:"low"`
	High *json.Number `json:"high"` // and at most this; both are null where one run has it
}

// rangeOf returns an estimate for JSON, nil if there is none.
func rangeOf(e stats.Estimate) *jsonRange {
	if math.IsNaN(e.Mean) {
		return nil
	}
	exact := func(v float64) *json.Number {
		if math.IsInf(v, 0) {
			return nil
		}
		n := json.Number(number(v))
		return &n
	}
	return &jsonRange{*exact(e.Mean), exact(e.Low()), exact(e.High())}
}

// JSON returns the report for programs, in a line.
func (r *Report) JSON() []byte {
	_, missing, _ := r.Missing()
	j := jsonReport{
		Format: ReportFormat, Version: ReportVersion, Status: r.Status(), Sources: r.Sources,
		Scenario: r.Name, By: r.By.column(), Seeds: r.Ran(), Shard: r.Shard.String(),
		Missing: missing, Answer: r.Answer(),
	}
	if r.Status() == Answered {
		j.Take = &r.choice
	}
	for i := range r.Rows {
		j.Settings = append(j.Settings, r.jsonSetting(i))
	}
	return text.JSON(j)
}

func (r *Report) jsonSetting(cell int) jsonSetting {
	row := &r.Rows[cell]
	j := jsonSetting{
		Set: map[string]string{}, Impossible: row.Wrong, Ran: row.ran, Failed: row.failed,
		Best: cell == r.best, Measures: map[string]*jsonRange{},
	}
	for k, value := range row.Values {
		j.Set[r.Axes[k].Key] = value
	}
	if row.Scenario == nil {
		return j
	}
	if row.failed > 0 {
		one := &r.runs[row.first][cell]
		j.Failure = &jsonFailure{r.seed(row.first), one.Event, one.Wrong}
	}
	if row.fits() && len(r.runs) > 0 {
		j.Worse = rangeOf(r.loss(cell, r.best, r.By))
	}
	for i := range measures {
		j.Measures[measures[i].column()] = rangeOf(row.Estimates[i])
	}
	return j
}
