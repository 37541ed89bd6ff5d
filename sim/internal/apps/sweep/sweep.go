// Package sweep runs scenarios with many seeds, on all cores, and reports failures by what they
// have in common, the marks that occurred, and estimates for the seeds that were not run. It is a
// campaign: package campaign has the workers, and the file with a line for each run. Start reading
// at [Report.Run]:
//
//	plan.go              which scenarios, in the first line of the file
//	run.go, line.go      a run, and its line
//	report.go, group.go  counts over all lines; failures by their cause, each run again
//	report_text.go       for people; report_json.go and report_junit.go for programs
//	estimate.go          what follows for other seeds
package sweep
