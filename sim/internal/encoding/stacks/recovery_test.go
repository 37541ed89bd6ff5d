package stacks

import "testing"

func TestRecovery_IsBug(t *testing.T) {
	const (
		nilMap = "assignment to entry in nil map"
		index  = "runtime error: index out of range [3] with length 3"
	)
	var (
		http       = Frame{"net/http.(*conn).serve.func1", "net/http/server.go", 1}
		http2      = Frame{"net/http.(*http2serverConn).runHandler.func1", "net/http/h2_bundle.go", 1}
		timeout    = Frame{"net/http.(*timeoutHandler).ServeHTTP.func1.1", "net/http/server.go", 1}
		handler    = Frame{"net/http.HandlerFunc.ServeHTTP", "net/http/server.go", 1}
		grpc       = Frame{"google.golang.org/grpc.(*Server).handleStream", "grpc@v1.70.0/server.go", 1}
		own        = Frame{"main.put", "kv/main.go", 1}
		middleware = Frame{"example.com/web.Recovery.func1", "example.com/web@v1.0.0/recovery.go", 1}
		decoder    = Frame{"example.com/codec.Decode", "example.com/codec@v1.0.0/decode.go", 1}
		released   = Frame{"example.com/codecdb/api.put", "example.com/codecdb@v1.2.0/api/put.go", 1}
		binary     = Frame{"encoding/binary.bigEndian.Uint32", "encoding/binary/binary.go", 1}
		template   = Frame{"text/template.safeCall.func1", "text/template/funcs.go", 1}
		gopanic    = Frame{"runtime.gopanic", "runtime/panic.go", 1}
	)
	for _, c := range []struct {
		name string
		Recovery
		want bool
	}{
		{"any value in net/http", Recovery{"busy", []Frame{http, gopanic, own, handler}, true}, true},
		{"in HTTP/2", Recovery{"busy", []Frame{http2, gopanic, own, handler}, false}, true},
		{"in a TimeoutHandler", Recovery{"busy", []Frame{timeout, gopanic, own, handler}, false}, true},
		{"ErrAbortHandler", Recovery{"net/http: abort Handler", []Frame{http, gopanic, own, handler}, true}, false},
		{"a handler's own recover", Recovery{nilMap, []Frame{own, gopanic, own, handler}, false}, true},
		{"a method of gRPC", Recovery{index, []Frame{own, gopanic, own, grpc}, false}, true},
		{"a handler of TCP", Recovery{index, []Frame{own, gopanic, binary, own}, true}, true},
		{"middleware", Recovery{index, []Frame{middleware, gopanic, own, handler}, true}, true},
		{"a closed channel", Recovery{"send on closed channel", []Frame{own, gopanic, own, handler}, true}, false},
		{"no handler", Recovery{index, []Frame{own, gopanic, own}, false}, false},
		{"within a dependency", Recovery{index, []Frame{decoder, gopanic, binary, decoder, own, handler}, true}, false},
		{"a server with a version", Recovery{nilMap, []Frame{released, gopanic, released, handler}, true}, true},
		{"the standard library", Recovery{index, []Frame{template, gopanic, own, handler}, true}, false},
	} {
		if got := c.IsBug("example.com/codecdb/cmd/kv"); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestRecovery_IsExplicit(t *testing.T) {
	deferred := Frame{"main.put.func1", "kv/main.go", 1}
	own := Frame{"main.put", "kv/main.go", 2}
	gopanic := Frame{"runtime.gopanic", "runtime/panic.go", 1}
	explicit := Recovery{Frames: []Frame{deferred, gopanic, own}}
	accident := Recovery{Frames: []Frame{deferred, gopanic, {"runtime.panicmem", "runtime/panic.go", 2}, own}}
	if !explicit.IsExplicit() || accident.IsExplicit() {
		t.Errorf("got %v and %v, want true and false", explicit.IsExplicit(), accident.IsExplicit())
	}
}
