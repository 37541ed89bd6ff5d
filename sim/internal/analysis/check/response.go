package check

import "raftkv/sim/record"

// A Response is the content of a whole server's Answered record.
type Response struct {
	Reply  record.Reply
	Status int    // as in HTTP, or 0
	Host   string // the host and port to which the last redirect has led, or ""
	Text   string // only for display
}

// ResponseOf returns the response in an Answered record.
func ResponseOf(r *record.Record) Response {
	return Response{Reply: r.Reply, Status: int(r.Count), Host: r.Key, Text: r.Text}
}

// IsRedirected reports whether the client has followed a redirect.
func (r Response) IsRedirected() bool { return r.Host != "" }

// String returns r.Text.
func (r Response) String() string { return r.Text }
