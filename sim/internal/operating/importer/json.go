package importer

import (
	"slices"
	"strconv"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
)

// ReportFormat and ReportVersion identify the output of sim import -json.
const (
	ReportFormat  = "raftkv-import"
	ReportVersion = 1
)

type jsonReport struct {
	Format  string `json:"format"`  // [ReportFormat]
	Version int    `json:"version"` // [ReportVersion]
	Status  string `json:"status"`  // "pass"
	System  string `json:"system"`  // the name that -system takes
	// the version from -version or an image tag; omitted if unknown
	SystemVersion string `json:"system_version,omitempty"`
	Nodes         int    `json:"nodes"`         // the number of servers, including learners
	NodesAssumed  bool   `json:"nodes_assumed"` // whether no file or flag states that number
	// the mean unavailability after a leader crash; null if it lasts until the server returns
	Unavailable *int64 `json:"unavailable_ns"`
	Runs        int    `json:"runs"` // the number of simulated crashes
	// how predictions for this system were validated: "real_servers", "real_library", or
	// "documentation" (not measured)
	Validation string `json:"validation"`
	// what was compared, and with what result; omitted if nothing was
	ValidationDetail string           `json:"validation_detail,omitempty"`
	Files            []jsonFile       `json:"files"`       // the files that were read
	Settings         []jsonSetting    `json:"settings"`    // the keys of the scenario's raft table
	Assumptions      []jsonAssumption `json:"assumptions"` // what no file or flag provides
	Warnings         []string         `json:"warnings"`    // what was not read or is not modeled
	Scenario         string           `json:"scenario"`    // the scenario, as TOML
}

type jsonFile struct {
	Name           string `json:"name"`            // as given on the command line
	Syntax         string `json:"syntax"`          // such as "YAML" or "shell"
	PatternMatched bool   `json:"pattern_matched"` // whether any of it was read without a parser
}

type jsonSetting struct {
	Key    string `json:"key"`    // such as "raft.heartbeat"
	Value  string `json:"value"`  // as -set takes it
	Origin string `json:"origin"` // the setting or default that it came from, for people
}

type jsonAssumption struct {
	// the scenario key that replaces it, or "version"; omitted if no flag changes it
	Key   string `json:"key,omitempty"`
	Value string `json:"value,omitempty"` // the assumed value of the key
	Text  string `json:"text"`            // the assumption, for people
}

// JSON returns the report as one line of JSON. The scenario has the given number of servers, and
// file is its text.
func (c *Cluster) JSON(servers int, file []byte, set []toml.Assignment) []byte {
	r := jsonReport{
		Format: ReportFormat, Version: ReportVersion, Status: "pass", System: c.name,
		SystemVersion: c.version, Nodes: servers, Runs: c.Runs,
		Validation: c.validation.level, ValidationDetail: c.validation.detail,
		Warnings: append([]string{}, slices.Concat(c.caveats, c.warnings)...),
		Scenario: string(file),
	}
	if c.Outage > 0 && !c.onlyOne {
		r.Unavailable = new(int64(c.Outage))
	}

	for i, f := range c.files {
		r.Files = append(r.Files,
			jsonFile{f.Name, string(c.reader.Files[i].Format), c.reader.Matched[i]})
	}

	for _, s := range c.settings(set) {
		if s.Table == "[raft]" {
			if unquoted, err := strconv.Unquote(s.Value); err == nil {
				s.Value = unquoted
			}
			r.Settings = append(r.Settings, jsonSetting{s.Path(), s.Value, s.Comment})
		}
	}

	for _, a := range c.openAssumptions(set) {
		r.NodesAssumed = r.NodesAssumed || a.key == "num_nodes"
		r.Assumptions = append(r.Assumptions, jsonAssumption{a.key, a.value, a.reason})
	}
	return text.JSON(r)
}

// ErrorJSON returns the report of an import that failed with the given status.
func ErrorJSON(status string, err error) []byte {
	return text.JSON(struct {
		Format  string `json:"format"`
		Version int    `json:"version"`
		Status  string `json:"status"`
		Error   string `json:"error"`
	}{ReportFormat, ReportVersion, status, err.Error()})
}
