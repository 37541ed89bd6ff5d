package stacks

import (
	"path"
	"slices"
	"strings"
)

// A Recovery is a call of recover that has stopped a panic.
type Recovery struct {
	Message string
	// Frames begins with the deferred function that has recovered, and continues with the stack
	// that has panicked.
	Frames []Frame
	// ReadsSocket reports that the goroutine has read from a connection.
	ReadsSocket bool
}

// isOfHTTP reports whether an HTTP server has recovered on behalf of its handler.
func (r *Recovery) isOfHTTP() bool {
	deferred := r.Frames[0].Function
	isServer := strings.HasPrefix(deferred, "net/http") ||
		strings.HasPrefix(deferred, "golang.org/x/net/http2.")
	return isServer && containsAny(deferred, ".serve.", ".runHandler.", ".ServeHTTP.")
}

// IsDeliberate reports whether the panic only unwinds the stack, as http.ErrAbortHandler does.
// Package net/http also turns a second registration of HTTP/2 from a panic into an error.
func (r *Recovery) IsDeliberate() bool {
	return r.Message == "net/http: abort Handler" ||
		strings.Contains(r.Frames[0].Function, "registerHTTPSProtocol")
}

// IsBug reports whether the panic shows a bug in a handler of requests. Correct code may recover
// from some runtime errors, such as a send on a closed channel, and a library may rely on the
// bounds checks to reject its input. The module of mainPackage, an import path or a directory, is
// the server's own code even if it has a version.
func (r *Recovery) IsBug(mainPackage string) bool {
	if r.isOfHTTP() {
		return !r.IsDeliberate()
	}
	isAccident := containsAny(r.Message, "assignment to entry in nil map", "index out of range",
		"slice bounds out of range", "cannot convert slice with length")
	isInHandler := r.ReadsSocket || slices.ContainsFunc(r.Frames, callsHandler)
	return isAccident && isInHandler && !r.isWithinLibrary(mainPackage)
}

// callsHandler reports whether f passes on a request that another goroutine may have read.
func callsHandler(f Frame) bool {
	return strings.HasSuffix(f.Function, ".ServeHTTP") || containsAny(f.Function,
		"google.golang.org/grpc.(*Server).handleStream", "net/rpc.(*service).call")
}

// isWithinLibrary reports whether the standard library has recovered, or a dependency in which the
// panic has also begun.
func (r *Recovery) isWithinLibrary(mainPackage string) bool {
	deferred := r.Frames[0]
	module := moduleOf(deferred)
	isDependency := module != "" && !strings.HasPrefix(mainPackage+"/", module+"/")
	site := r.firstPanicking(func(f Frame) bool { return !IsStandard(f.Function, f.File) })
	return IsStandard(deferred.Function, deferred.File) ||
		(isDependency && module == moduleOf(site))
}

// IsExplicit reports whether the program has called panic itself, as opposed to the runtime.
func (r *Recovery) IsExplicit() bool {
	caller := r.firstPanicking(func(f Frame) bool { return f.Function != "runtime.gopanic" })
	return caller == r.Site()
}

// Site returns the call that has caused the panic, or zero if that is unknown.
func (r *Recovery) Site() Frame {
	return r.firstPanicking(func(f Frame) bool {
		return path.Dir(f.File) != "runtime" && !strings.HasPrefix(f.File, "internal/")
	})
}

// firstPanicking returns the innermost matching frame of the stack that has panicked, or zero.
func (r *Recovery) firstPanicking(matches func(Frame) bool) Frame {
	for _, f := range r.Frames[1:] {
		if matches(f) {
			return f
		}
	}
	return Frame{}
}

func containsAny(s string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(s, part) })
}
