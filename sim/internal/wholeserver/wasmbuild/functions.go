package wasmbuild

import (
	"slices"

	"raftkv/sim/internal/names/operation"
)

// A clientFunc is a function that the user's client can declare.
type clientFunc struct {
	name, signature string
	required        bool
	kind            string // the kind of the requests that call it, or "" for that of a call
	// call is the statement that calls it, in the function perform of requestsFile. The function is
	// written as %s. The key is in b, and the other operands are in c.
	call string
}

// field returns the field of the variable user that holds f.
func (f clientFunc) field() string { return "sim__" + f.kind }

// clientFuncs lists the functions that are recognized by their names.
var clientFuncs = append(operationFuncs(),
	clientFunc{"Join", "(ctx context.Context, server int) error", false,
		"join", "err = %s(ctx, server)"},
	funcFor(operation.Of[uint8](operation.Get), "LocalGet", "local_get"))

func operationFuncs() (funcs []clientFunc) {
	for _, row := range operation.Described() {
		f := funcFor(row, row.Request.Function, row.Request.Key)
		f.required = row.Number == operation.Write || row.Number == operation.Get
		if f.name != "" {
			funcs = append(funcs, f)
		}
	}
	return funcs
}

// funcFor returns an optional function whose signature suits an operation.
func funcFor(row *operation.Row, name, kind string) clientFunc {
	const head = "(ctx context.Context, server int, key"
	f := clientFunc{name, head + " string) error", false, kind, "err = %s(ctx, server, b)"}
	switch {
	case row.IsRead():
		f.signature = head + " string) (string, error)"
		f.call = "text, " + f.call
	case row.HasExpected():
		f.signature = head + ", expected, value string) (bool, error)"
		f.call = `expected, value, _ := strings.Cut(c, " "); var ok bool; ` +
			"ok, err = %s(ctx, server, b, expected, value); text = strconv.FormatBool(ok)"
	case row.StoresValue():
		f.signature = head + ", value string) error"
		f.call = "err = %s(ctx, server, b, c)"
	}
	return f
}

// A Named is a key of a description that names a function of the client. The key is also the kind
// of the requests that call the function.
type Named struct{ Key, Function string }

// The keys that may name a function, besides those of operations.
const (
	GetList = "get_list"
	State   = "state"
)

// BodyMax is the number of bytes that the client reads of a response in HTTP.
const BodyMax = 8 << 20

func (n Named) clientFunc() clientFunc {
	f := clientFunc{name: n.Function, kind: n.Key}
	switch n.Key {
	case GetList:
		f.signature = "(ctx context.Context, server int, key string) ([]string, error)"
		f.call = `var list []string; list, err = %s(ctx, server, b); ` +
			`text = strings.Join(list, " ")`
	case State:
		f.signature = "(ctx context.Context, server int) (string, error)"
		f.call = "text, err = %s(ctx, server)"
	default:
		rows := operation.Described()
		i := slices.IndexFunc(rows, func(r *operation.Row) bool { return r.Request.Key == n.Key })
		f = funcFor(rows[i], n.Function, n.Key)
	}
	f.required = true
	return f
}

// callSignature is the signature of the functions in [Server].Calls.
const callSignature = "(ctx context.Context, server, peer int) error"

// namedFuncs returns the functions that the description names, which the client must declare.
func (s *Server) namedFuncs() (funcs []clientFunc) {
	for _, n := range s.Named {
		funcs = append(funcs, n.clientFunc())
	}
	for _, name := range s.Calls {
		funcs = append(funcs, clientFunc{name: name, signature: callSignature, required: true})
	}
	return funcs
}
