package goserver

import (
	"errors"
	"fmt"
	gotoken "go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/wholeserver/wasmbuild"
)

// A request is the template of a request. Its target is a URL without the scheme.
type request struct {
	method, target, body string
	arguments            []string // of a command in RESP, if they were given as a list
}

// These methods select a protocol. All others are methods of HTTP.
const (
	methodGRPC = "GRPC"
	methodRESP = "RESP"
	methodLine = "LINE"
	// methodFunction is not written in a file. Its target is a function of the Go client.
	methodFunction = "function"
	// methodNamed is like methodFunction, for a key other than that of a call.
	methodNamed = "named"
)

var requestSyntax = regexp.MustCompile(`(?s)^\s*([A-Z]+|gRPC)\s+(?:http://)?(\S+)\s*(.*)$`)

// requestKind returns the kind of a request that must contain the given placeholders.
func requestKind(needs ...string) toml.ValueKind[request] {
	const example = `"PUT localhost:800{i}/{key} {value}"`
	k := textKind(example, func(value string) (request, error) {
		parts := requestSyntax.FindStringSubmatch(value)
		if parts == nil || strings.HasPrefix(parts[2], "/") {
			return request{}, errors.New("want a method, a URL with its host, and an optional " +
				"body, such as " + example)
		}
		r := request{method: strings.ToUpper(parts[1]), target: parts[2], body: parts[3]}
		if err := r.checkTarget(); err != nil {
			return request{}, err
		}
		for _, name := range needs {
			if !strings.Contains(value, "{"+name+"}") && !strings.Contains(value, "{"+name+"64}") {
				return request{}, fmt.Errorf("the request lacks {%s}", name)
			}
		}
		if slices.Contains(needs, "expected") {
			value = withExpected(value, "")
		}
		return r, checkPlaceholders(value, append(slices.Clip(needs), "request_id")...)
	})
	return withArgumentLists(k)
}

// requestOrFunctionKind is like requestKind, but also accepts the name of a function.
func requestOrFunctionKind(needs ...string) toml.ValueKind[request] {
	k := requestKind(needs...)
	k.Want = "a request, or a function of the Go client"
	k.Read = func(r *toml.Reader, n *toml.Node) (request, bool) {
		name, _ := n.Value.(string)
		if !gotoken.IsIdentifier(name) {
			return requestKind(needs...).Read(r, n)
		}
		isValid := n.Parent.Child("client") != nil && gotoken.IsExported(name)
		return request{method: methodNamed, target: name}, isValid ||
			r.Refuse(n, "a request with a method and a URL, or an exported function of the Go "+
				"file that the key client names")
	}
	return k
}

// isTemplate reports whether a built-in client sends r.
func (r *request) isTemplate() bool {
	return r.method != "" && r.method != methodFunction && r.method != methodNamed
}

// namedFunctions returns the keys, other than those of calls, that name a function.
func (d *description) namedFunctions() (named []wasmbuild.Named) {
	add := func(key string, r request) {
		if r.method == methodNamed {
			named = append(named, wasmbuild.Named{Key: key, Function: r.target})
		}
	}
	for _, row := range operation.Described() {
		add(row.Request.Key, d.requests[row.Number])
	}
	add(wasmbuild.GetList, d.getList)
	add(wasmbuild.State, d.state)
	return named
}

var (
	addressSyntax = regexp.MustCompile(`^[^/]*:[^/]+$`)
	grpcSyntax    = regexp.MustCompile(`^[^/]*:[^/]+/[\w.]+/\w+$`)
)

// checkTarget returns an error if the target does not suit the protocol.
func (r *request) checkTarget() error {
	isText := r.method == methodRESP || r.method == methodLine
	switch {
	case strings.HasPrefix(r.target, "https://"):
		return errors.New("only a Go client can use TLS")
	case r.method == "TCP", r.method == "REDIS":
		return fmt.Errorf("unknown protocol %s; want GRPC, RESP, LINE, or an HTTP method", r.method)
	case r.method == methodGRPC && !grpcSyntax.MatchString(r.target):
		return errors.New("want an address, a service, and a method, such as " +
			"localhost:500{i}/kv.Store/Put")
	case isText && !addressSyntax.MatchString(r.target):
		return fmt.Errorf("want an address after %s, such as localhost:700{i}", r.method)
	}
	return nil
}

// fields returns the kind and the arguments of a request, as the client expects them.
func (d *description) fields(r *request, b bindings) []string {
	target := r.target
	body := r.body
	if b.expected != "" {
		target = withExpected(target, b.expected)
		body = withExpected(body, b.expected)
	}
	target = b.expand(target)
	body = b.expand(body)
	switch r.method {
	case methodFunction:
		return []string{r.method, target, strconv.Itoa(b.i), strconv.Itoa(b.j)}
	case methodGRPC:
		return []string{"grpc", b.key + " " + b.operands(), target, d.header(b, "") + body}
	case methodRESP:
		return []string{"resp", "", target, encodeRESP(r.expandArguments(b, body))}
	case methodLine:
		return []string{"line", "", target, body}
	}
	return []string{"http", r.method, "http://" + target, d.header(b, body) + body}
}

// header returns the header lines of a request and the empty line after them. A body is sent as
// JSON if it looks like JSON, and otherwise as a form, as curl -d does.
func (d *description) header(b bindings, body string) (lines string) {
	needsType := body != ""
	for _, h := range d.headers {
		lines += h.Name + ": " + b.expand(h.Value) + "\n"
		needsType = needsType && !strings.EqualFold(h.Name, "Content-Type")
	}
	switch {
	case !needsType:
	case strings.ContainsAny(body[:1], `{["`):
		lines += "Content-Type: application/json\n"
	default:
		lines += "Content-Type: application/x-www-form-urlencoded\n"
	}
	return lines + "\n"
}

// uses reports whether any request has the given method.
func (d *description) uses(method string) bool {
	all := slices.Concat(d.requests[:], []request{d.getList, d.localGet, d.state, d.join}, d.calls)
	return slices.ContainsFunc(all, func(r request) bool { return r.method == method })
}
