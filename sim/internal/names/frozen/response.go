package frozen

// The parts of the text of a whole server's Answered record. They are file format and must not
// change. A server or a client may produce the same words, so no verdict may depend on them.
const (
	NotServing = "not serving: "      // begins the text if the request could not be sent
	TimedOut   = "timed out: "        // begins it if the server has not responded in time
	Redirected = " | after redirect " // precedes the status and the URL of each redirect
	NotJoined  = "it has not joined"  // follows NotServing if no request has added the server
)
