package record

import "fmt"

// Reply says whether a whole server has responded to a request, whatever the [Outcome] is. It is 0
// in traces from before simulation version 10.
type Reply uint8

// The replies.
const (
	Responded Reply = iota + 1 // if only with an error, or by closing the connection
	Unreached                  // the request could not be passed to the server
	Silent                     // the server has not responded before the timeout

	// ReplyCount is one more than the highest reply.
	ReplyCount
)

// replyNames are part of the file format and must not change: they identify values in traces.
var replyNames = [ReplyCount]string{
	Responded: "responded", Unreached: "unreached", Silent: "silent",
}

// String returns the name under which files store the reply.
func (r Reply) String() string {
	if r > 0 && r < ReplyCount {
		return replyNames[r]
	}
	return fmt.Sprintf("Reply(%d)", uint8(r))
}
