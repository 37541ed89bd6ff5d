package main

import (
	"flag"
	"net/http"
	"time"
)

// These flags imitate a server whose probe key is in another Raft group than the clients' keys.
var (
	twoLeaders = flag.Bool("two-leaders", false, "server 1 serves gets of the probe key, and server 2 all others")
	groupLag   = flag.Duration("group-lag", 0, "the time after a start for which only the probe key is current")
)

var startedAt = time.Now()

// serveByGroup reports whether it has handled the request.
func serveByGroup(w http.ResponseWriter, r *http.Request, primary string) bool {
	key := r.PathValue("key")
	isProbe := key == "simprobe"
	switch {
	case r.Method != "GET", r.URL.RawQuery == "routed":
		return false
	case !isProbe && time.Since(startedAt) < *groupLag:
		http.NotFound(w, r)
	case !*twoLeaders:
		return false
	case isProbe != (*id == 1):
		http.Error(w, "not the leader of this group", http.StatusServiceUnavailable)
	default:
		http.Redirect(w, r, "http://"+primary+"/"+key+"?routed", http.StatusFound)
	}
	return true
}
