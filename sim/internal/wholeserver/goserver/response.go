package goserver

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// This file classifies responses by the patterns of a description.

// A response is the result of a request, as the client reports it.
type response struct {
	status string
	body   string // as the server has sent it
	text   string // the body with short forms of padded values
	reply  record.Reply
	values abbreviations // those in text
	// redirects has a line for each HTTP redirect that the client followed, in order: the status, a
	// space, and the absolute URL to which it led. Each line ends in "\n".
	redirects string
}

func newResponse(status, body string) response {
	r := response{status: status, body: body, values: abbreviations{}}
	r.text = r.values.abbreviate(body)
	return r
}

// typed returns r as the response to the request or call with the given number.
func (r response) typed(number uint64, outcome record.Outcome) server.Response {
	typed := server.Response{Request: number, Reply: r.reply, Outcome: outcome, Detail: r.String()}
	if outcome.Answered() { // however late
		typed.Reply = record.Responded
	}
	typed.Status, _ = strconv.Atoi(r.status)
	for redirect := range strings.Lines(r.redirects) {
		_, location, _ := strings.Cut(strings.TrimSpace(redirect), " ")
		if target, err := url.Parse(location); err == nil {
			typed.Host = strings.ToValidUTF8(target.Host, "?")
		}
	}
	return typed
}

// provesNoEffect reports whether the request was not sent, or r matches the pattern of the key
// rejected, which may be nil.
func (r response) provesNoEffect(rejected *regexp.Regexp) bool {
	switch {
	case r.status == "unsent":
		return true
	case strings.Contains("\n"+r.redirects, "\n303 "): // r answers the get that has followed
		return false
	case r.status == "error":
		return rejected != nil && rejected.MatchString(r.text)
	}
	return r.matches(rejected)
}

// hasCode reports whether the status is a code of HTTP, which all built-in clients use.
func (r response) hasCode() bool { return r.status != "" && r.status[0] <= '9' }

// matches reports whether a pattern, which may be nil, matches the status, a space, and the body.
func (r response) matches(pattern *regexp.Regexp) bool {
	return pattern != nil && r.hasCode() && pattern.MatchString(r.status+" "+r.text)
}

// matchesInFull is like matches for a pattern that depends on the length of a value.
func (r response) matchesInFull(pattern *regexp.Regexp) bool {
	return r.body != r.text && pattern.MatchString(r.status+" "+withPlainPadding(r.body))
}

// selected returns the groups of all matches of a pattern in the body, or the whole matches if it
// has no group. The pattern sees padding of only x, but the result has the server's own bytes. A
// nil pattern selects the whole body.
func (r response) selected(pattern *regexp.Regexp) (parts []string) {
	if pattern == nil {
		return []string{r.body}
	}
	for _, match := range pattern.FindAllStringSubmatchIndex(withPlainPadding(r.body), -1) {
		for group := range slices.Chunk(match[min(2, len(match)-2):], 2) {
			parts = append(parts, r.body[max(0, group[0]):max(0, group[1])]) // -1 if it is unused
		}
	}
	return parts
}

// String returns the beginning of the response and its redirects as one line. It becomes part of
// trace hashes.
func (r response) String() string {
	const shownMax = 160
	line := strings.Join(strings.Fields(r.text[:min(len(r.text), 8*shownMax)]), " ")
	line = longPadding.ReplaceAllString(line, "${1}...")
	if r.hasCode() && !strings.HasPrefix(line, r.status+" ") { // as in "404 page not found"
		line = strings.TrimSpace(r.status + " " + line)
	}
	line = text.Truncate(line, shownMax)
	for redirect := range strings.Lines(r.redirects) {
		line += frozen.Redirected + text.Truncate(strings.TrimSpace(redirect), shownMax)
	}
	return strings.ToValidUTF8(line, "?")
}

// longPadding matches a token whose padding would displace the rest of a response.
var longPadding = regexp.MustCompile(`(c\d+-\d+xxx)x{4,}`)

func (d *description) isSuccess(r response) bool {
	return r.status == "ok" || (strings.HasPrefix(r.status, "2") && !r.matches(d.failed))
}

// isAcknowledgment reports whether r says that a change has taken effect.
func (d *description) isAcknowledgment(r response) bool {
	if d.written == nil || !r.hasCode() {
		return d.isSuccess(r)
	}
	return d.isSuccess(r) && (r.matches(d.written) || r.matchesInFull(d.written))
}

// isMismatch reports whether r says that a compare-and-set has found another value.
func (d *description) isMismatch(r response) bool {
	return (r.status == "ok" && r.text == "false") || r.matches(d.mismatch)
}

// classify returns the outcome of a request, and the value that it has read. A write that has
// failed may still take effect, unless the description says otherwise. The outcome is 0 if
// the description does not explain a successful read.
func (d *description) classify(action record.Action, r response) (_ record.Outcome, value string) {
	isChange := operation.Of(action).IsChange()
	switch {
	case operation.Of(action).HasExpected() && d.isMismatch(r):
		return record.Differs, ""
	case r.status == "unsent", isChange && r.provesNoEffect(d.rejected):
		return record.Rejected, ""
	case isChange && d.isAcknowledgment(r):
		return record.OK, ""
	case isChange:
		return record.Unknown, ""
	case r.status == "ok" && r.text == "":
		return record.KeyMissing, ""
	case r.status == "ok":
		return record.OK, r.text
	}

	if value := findValue(r.text); value != "" && d.isSuccess(r) {
		return d.exactValue(r, value)
	}
	if r.matches(d.notFound) && !r.matches(d.failed) {
		return record.KeyMissing, ""
	}
	if d.isSuccess(r) {
		return 0, ""
	}
	return record.Rejected, ""
}
