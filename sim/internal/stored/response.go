package stored

import (
	"regexp"
	"strconv"
	"strings"
)

// The parts of the text of a whole server's Answered record. They are file format and must not
// change.
const (
	NotServing = "not serving: "      // begins the text if the request could not be sent
	TimedOut   = "timed out: "        // begins it if the server has not responded in time
	Redirected = " | after redirect " // precedes the status and the URL of each redirect
	NotJoined  = "it has not joined"  // follows NotServing if no request has added the server
)

// A Response is the decoded text of such a record.
type Response struct {
	Text   string // all of it, for display
	Body   string // Text without the redirects
	Status int    // as in HTTP, or 0

	IsUnsent, HasTimedOut, IsUnjoined, IsRedirected bool

	Host string // the host and port to which the last redirect has led, or ""
}

var lastRedirect = regexp.MustCompile(`^.*` + regexp.QuoteMeta(Redirected) + `\d+ \w+://([^/?#]+)`)

// ResponseOf decodes the text of an Answered record.
func ResponseOf(text string) Response {
	r := Response{
		Text: text, IsUnsent: strings.HasPrefix(text, NotServing),
		HasTimedOut: strings.HasPrefix(text, TimedOut), IsUnjoined: text == NotServing+NotJoined,
	}
	first, _, _ := strings.Cut(text, " ")
	r.Status, _ = strconv.Atoi(first)
	r.Body, _, r.IsRedirected = strings.Cut(text, Redirected)
	if !r.IsRedirected {
		return r
	}
	if m := lastRedirect.FindStringSubmatch(text); m != nil {
		r.Host = m[1]
	}
	return r
}

// String returns r.Text.
func (r Response) String() string { return r.Text }
