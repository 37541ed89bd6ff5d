package marker

import "regexp"

// This file recognizes the output of revisions 6593662, 168b93c, and 03e1398, which wrote no
// markers. The patterns quote the text of those revisions and must not follow changes to the
// current wording. Each requires the complete header, so that a file which merely starts with
// similar words is not overwritten.

// These patterns match a scenario after [unwrap]. They must not change.
const (
	shrinkSentence = `This is what (\w+) convicts(, a \w+)?\. Shrunk from `

	// A case without top-level keys has a blank line before its first table.
	releasedShrink = `# .+\. ` + shrinkSentence + `.+ with seed \w+\.` +
		`( It still leaves something to chance, and needs its seed\.)?` +
		`( .+ was the file with SHA-256 \w+\.)?\n(\w+ = |\n\[)`

	releasedExplore = `# The shortest history that breaks \w+, found by sim explore\. .+\.\n` +
		`(by_hand_may_end|protocol|num_nodes) = `

	releasedImport = `# When the leader of this .+ cluster crashes, nobody is answered ` +
		`(for .+ on average|until it is back, as no (majority is left|other member may lead))\.` +
		`(.* (Assumed, each with the flag that changes it|To look at): |.*\n\n(#.*\n)*[\w."]+ = )`

	releasedRead = `# .+ led (term \d+ )?until .+\. A question mark stands before what the logs ` +
		`do not say: put it right if you know it\. n1 .+ 0s .+\nnum_nodes = `
)

// These patterns match the start of a file. They must not change.
const (
	releasedPageStart = `<!DOCTYPE html>\s*<html lang="en">\s*<head>\s*<meta charset="utf-8">\s*` +
		`<meta name="viewport" content="width=device-width, initial-scale=1">\s*` +
		`<meta name="color-scheme" content="light dark">\s*<title>`
	releasedPageStyle = `</title>\s*<style>:root \{`
	releasedRunPage   = releasedPageStart + `[^<]*,\s+seed\s+\d+` + releasedPageStyle
	releasedLogsPage  = releasedPageStart + `logs\s+of\s[^<]*` + releasedPageStyle

	// Other programs generate pages from the same Porcupine template. A page is from sim only if it
	// renames the rows (as revision 03e1398 did) or starts with an operation in sim's notation,
	// such as "put a=c1-1: ok".
	releasedPorcupinePage = `<!doctype html>\s*<html lang="en">\s*<head>\s*` +
		`<meta charset="UTF-8" />\s*<meta name="viewport" [^>]*/>\s*<title>Porcupine</title>\s*` +
		`<style>\s*html \{(?s:.*)(\? clients\[i\] :|const data = \{"Partitions":\[\{"History":` +
		`\[\{[^{}]*"Description":"(put \w+=c\d+-\d+|(get|delete) \w+): ` +
		`(ok|key exists|key missing|unknown|\\"c\d+-\d+\\")")`

	// The first test case is a sweep's summary, a step of sim course, or a group of failed runs.
	releasedJUnit = `<\?xml version="1\.0" encoding="UTF-8"\?>\s*<testsuites>\s*` +
		`<testsuite name="[^"]*" tests="\d+" failures="\d+"( errors="\d+")?>\s*` +
		`<testcase classname="[^"]*" name="(all seeds">|step 1, election">|[^"]*">\s*` +
		`<(failure|error) type="(violation|unmet|undecided|nondeterministic|internal|void)" )`

	releasedMermaid = `sequenceDiagram\n    %% a part of (.*, seed \d+|logs of .*)\n` +
		`    participant `

	releasedPerfetto = `\{"traceEvents":\[\s*\{"ts":0\.000,"ph":"M","pid":1,"tid":1,` +
		`"name":"process_name","args":\{"name":"servers of `
)

// ReleasedShrinkCheck returns the name of the failed check in a file written by an earlier release
// of sim shrink. It reads the name from the file's leading comment. Unlike [IsShrink], it still
// matches if the user has added text to the comment, so it must not be used to decide whether to
// overwrite a file.
func ReleasedShrinkCheck(file []byte) (check string, found bool) {
	// The pattern is precompiled because this runs for every scenario that is loaded.
	match := shrinkComment.FindStringSubmatch(unwrap(file))
	if match == nil {
		return "", false
	}
	return match[1], true
}

var shrinkComment = regexp.MustCompile(`^.*` + shrinkSentence)
