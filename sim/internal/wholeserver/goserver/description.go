package goserver

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/guest"
	"raftkv/sim/internal/claims"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/faultverb"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// A description is the contents of a description file; see [keys].
type description struct {
	claims.Server

	// The build.
	pkg, upgradeModule, tags, ldflags string
	preempt, antithesis               bool

	// The machines.
	env, files                       []guest.Setting
	date                             int64 // in nanoseconds since 1970, or 0
	strictDirectories, restartPanics bool
	forbiddenOutput, workloadReady   *regexp.Regexp // may be nil

	// The requests.
	client                 string
	put, get, delete, join request
	headers                []guest.Setting
	notFound               *regexp.Regexp
	failed, written, value *regexp.Regexp // may be nil
}

var flag = toml.Optional(toml.Boolean)

// keys lists the keys of a description file. A test compares it with the manual.
var keys = []toml.Field[description]{
	toml.Required(toml.Key("package", "", "", packageKind,
		func(d *description) *string { return &d.pkg })),
	toml.Key("tags", "", "", toml.Text, func(d *description) *string { return &d.tags }),
	toml.Key("ldflags", "", "", toml.Text, func(d *description) *string { return &d.ldflags }),
	toml.Key("preempt", "", "", flag, func(d *description) *bool { return &d.preempt }),

	toml.Key("servers", "", "", toml.Integer[int](1, min(9, raft.MaxServers)),
		func(d *description) *int { return &d.Servers }).WithAliases("num_nodes", "nodes"),
	toml.Key("args", "", "", wordsKind, func(d *description) *[]string { return &d.Args }),
	toml.Key("first_args", "", "", wordsKind,
		func(d *description) *[]string { return &d.FirstArgs }),
	toml.Key("join_args", "", "", wordsKind, func(d *description) *[]string { return &d.JoinArgs }),
	toml.Key("join_once", "", "", flag, func(d *description) *bool { return &d.JoinOnce }),
	toml.Key("env", "", "", tableKind(), func(d *description) *[]guest.Setting { return &d.env }),
	toml.Key("files", "", "", tableKind(),
		func(d *description) *[]guest.Setting { return &d.files }),
	toml.Key("election_timeout", `"1s"`, "", timeoutKind,
		func(d *description) *vtime.Duration { return &d.ElectionTimeout }),
	toml.Key("max_drift", "0.05", "", driftKind,
		func(d *description) *random.Ratio { return &d.MaxDrift }).WithAliases("drift", "rho"),
	toml.Key("steady_clock", "", "", flag, func(d *description) *bool { return &d.SteadyClock }),
	toml.Key("date", "", "", dateKind, func(d *description) *int64 { return &d.date }),

	toml.Key("upgrade", "", "", packageKind, func(d *description) *string { return &d.Upgrade }),
	toml.Key("upgrade_module", "", "", toml.Text,
		func(d *description) *string { return &d.upgradeModule }),
	toml.Key("upgrade_args", "", "", wordsKind,
		func(d *description) *[]string { return &d.UpgradeArgs }),

	toml.Key("antithesis", "", "", flag, func(d *description) *bool { return &d.antithesis }),
	toml.Key("forbidden_output", "", "", lineKind,
		func(d *description) **regexp.Regexp { return &d.forbiddenOutput }),
	toml.Key("disk_faults", "", "", diskFaultsKind,
		func(d *description) *faultverb.Set { return &d.DiskFaults }).WithAliases("tolerates"),

	toml.Key("workload", "", "", packageKind, func(d *description) *string { return &d.Workload }),
	toml.Key("workload_args", "", "", wordsKind,
		func(d *description) *[]string { return &d.WorkloadArgs }),
	toml.Key("workload_ready", "", "", patternKind,
		func(d *description) **regexp.Regexp { return &d.workloadReady }),

	toml.Key("client", "", "", toml.Text, func(d *description) *string { return &d.client }),
	toml.Key("put", "", "", requestKind("key", "value"),
		func(d *description) *request { return &d.put }).WithAliases("set", "write"),
	toml.Key("get", "", "", requestKind("key"), func(d *description) *request { return &d.get }),
	toml.Key("delete", "", "", requestKind("key"),
		func(d *description) *request { return &d.delete }),
	toml.Key("join", "", "", requestKind(), func(d *description) *request { return &d.join }),
	toml.Key("headers", "", "", tableKind("request_id"),
		func(d *description) *[]guest.Setting { return &d.headers }),
	toml.Key("not_found", `"^404"`, "", patternKind,
		func(d *description) **regexp.Regexp { return &d.notFound }).WithAliases("missing"),
	toml.Key("failed", "", "", patternKind,
		func(d *description) **regexp.Regexp { return &d.failed }).WithAliases("retry", "refused"),
	toml.Key("written", "", "", patternKind,
		func(d *description) **regexp.Regexp { return &d.written }).WithAliases("ok", "success"),
	toml.Key("value", "", "", groupKind, func(d *description) **regexp.Regexp { return &d.value }),

	toml.Key("stale_reads", "", "", flag, func(d *description) *bool { return &d.StaleReads }),
	toml.Key("every_server", "", "", flag, func(d *description) *bool { return &d.EveryServer }),
	toml.Key("no_failover", "", "", flag, func(d *description) *bool { return &d.NoFailover }),
	toml.Key("strict_directories", "", "", flag,
		func(d *description) *bool { return &d.strictDirectories }),
	toml.Key("restart_panics", "", "", flag,
		func(d *description) *bool { return &d.restartPanics }),
	toml.Key("spare_startup", "", "", flag, func(d *description) *bool { return &d.SpareStartup }),
}

// descriptionMax is the maximum size of a description file in bytes.
const descriptionMax = 1 << 20

func readDescription(path string) (description, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return description{}, errors.New("not a regular file")
	}
	f, err := os.Open(path)
	if err != nil {
		return description{}, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, descriptionMax+1))
	if err != nil {
		return description{}, err
	}
	return parseDescription(path, data)
}

func parseDescription(name string, data []byte) (d description, err error) {
	if len(data) > descriptionMax {
		return d, fmt.Errorf("the file is too large; the limit is %d bytes", descriptionMax)
	}
	r := toml.Reader{Top: toml.FormOf(keys).Members}
	if root := r.Open(name, data); root != nil {
		toml.ReadTable(&r, keys, root, &d)
		d.checkClient(&r, root)
		requireWith(&r, root, "upgrade", "upgrade_module", "upgrade_args")
		requireWith(&r, root, "workload", "workload_args", "workload_ready")
	}
	return d, r.Err()
}

// requireWith rejects the dependent keys if the main one is not set.
func requireWith(r *toml.Reader, root *toml.Node, main string, dependent ...string) {
	if root.Child(main) != nil || root.HasUnknownKeys {
		return
	}
	for _, n := range root.ChildrenNamed(dependent...) {
		r.Errorf(n.At, "%s has no effect without the key %s", n.Key, main)
	}
}

// checkClient requires a Go client, the templates of requests, or a workload.
func (d *description) checkClient(r *toml.Reader, root *toml.Node) {
	switch {
	case root.Child("client") != nil:
		unused := root.ChildrenNamed("put", "get", "delete", "not_found", "failed", "written",
			"value")
		for _, n := range unused {
			r.Errorf(n.At, "%s has no effect with a Go client; remove one of them", n.Key)
		}
	case root.HasUnknownKeys:
	case root.Child("workload") != nil && len(root.ChildrenNamed("put", "get", "delete")) == 0:
		unused := root.ChildrenNamed("workload_ready", "stale_reads", "every_server", "value")
		for _, n := range unused {
			r.Errorf(n.At, "%s has no effect without put and get, or a Go client", n.Key)
		}
	case root.Child("put") == nil:
		r.Missing(root, "put", `"PUT localhost:800{i}/{key} {value}"`)
	case root.Child("get") == nil:
		r.Missing(root, "get", `"GET localhost:800{i}/{key}"`)
	// A line has no status, so only patterns can distinguish its outcomes.
	case (d.put.method == methodLine || d.delete.method == methodLine) &&
		root.Child("written") == nil:
		r.Missing(root, "written", `"^200 OK"`)
	case d.get.method == methodLine && root.Child("not_found") == nil:
		r.Missing(root, "not_found", `"no such key"`)
	case d.join.method == methodLine && root.Child("failed") == nil:
		r.Missing(root, "failed", `"^200 ERR"`)
	}
}

// digest returns a text that depends on the values of d, but not on the layout of its file. The
// modules stand for the keys of the build.
func (d description) digest() string {
	patterns := fmt.Sprintf("%q", []*regexp.Regexp{
		d.notFound, d.failed, d.written, d.value, d.workloadReady, d.forbiddenOutput,
	})
	d.value, d.forbiddenOutput = nil, nil
	d.pkg, d.client, d.notFound, d.failed, d.written = "", "", nil, nil, nil
	d.Upgrade, d.upgradeModule, d.Workload, d.workloadReady = "", "", "", nil
	return fmt.Sprintf("%#v %s", d, patterns)
}

// textKind returns the kind of a string that parse converts to a V.
func textKind[V any](example string, parse func(string) (V, error)) toml.ValueKind[V] {
	want := "a string such as " + example
	return toml.ValueKind[V]{
		Form: toml.Form{Want: want, Example: example},
		Read: func(r *toml.Reader, n *toml.Node) (v V, ok bool) {
			value, ok := n.Value.(string)
			if !ok || strings.Contains(value, "\x00") {
				return v, r.Refuse(n, "%s", want)
			}
			v, err := parse(value)
			return v, err == nil || r.Reject(n, "%v", err)
		},
	}
}

var packageKind = textKind(`"./cmd/server"`, func(value string) (string, error) {
	if value == "" || value[0] == '-' {
		return "", errors.New("want the directory or the import path of a main package")
	}
	return value, nil
})

var patternKind = textKind(`"^404|no such key"`, regexp.Compile)

var groupKind = textKind(`"^200 (.*)$"`, func(value string) (*regexp.Regexp, error) {
	pattern, err := regexp.Compile(value)
	if err == nil && pattern.NumSubexp() != 1 {
		err = errors.New(`want one group around the value, as in "^200 (.*)$"`)
	}
	return pattern, err
})

var lineKind = textKind(`"panic|inconsistent"`, func(value string) (*regexp.Regexp, error) {
	pattern, err := regexp.Compile(value)
	if err == nil && pattern.MatchString("") {
		err = errors.New("the pattern matches even an empty line")
	}
	return pattern, err
})

var dateKind = textKind(`"2030-01-01"`, func(value string) (int64, error) {
	t, err := time.Parse(time.DateOnly, value)
	if err != nil || t.Year() < 1980 || t.Year() > 2200 {
		return 0, errors.New(`want a date from "1980-01-01" to "2200-12-31"`)
	}
	return t.UnixNano(), nil
})

var timeoutKind = textKind(`"1s"`, func(value string) (vtime.Duration, error) {
	const least, most = 10 * vtime.Millisecond, vtime.Minute
	d, err := vtime.ParseDuration(value)
	if err == nil && (d < least || d > most) {
		err = fmt.Errorf("want %v to %v", least, most)
	}
	return d, err
})

var wordsKind = textKind(`"-id {i} -port 800{i}"`, func(value string) ([]string, error) {
	if err := checkPlaceholders(value); err != nil {
		return nil, err
	}
	return splitWords(value)
})

// splitWords splits a command line as a shell does, except that it may span several lines.
func splitWords(line string) ([]string, error) {
	line = strings.NewReplacer("\\\r\n", " ", "\\\n", " ", "\r\n", "\n").Replace(line)
	words, quote := text.ShellSplit(line + " ")
	if quote != "" {
		return nil, fmt.Errorf("the quote %s is not closed", quote)
	}
	return words[:len(words)-1], nil
}

// diskFaultsKind is the kind of a list of the verbs that can be injected into a machine's files.
var diskFaultsKind = toml.ValueKind[faultverb.Set]{
	Form: toml.Form{Want: "a list of fault verbs", Example: `["rot", "io_error"]`},
	Read: func(r *toml.Reader, n *toml.Node) (verbs faultverb.Set, ok bool) {
		if n.Shape != toml.Array {
			return 0, r.Refuse(n, `a list of fault verbs, such as ["rot", "io_error"]`)
		}
		ok = true
		for _, c := range n.Children {
			name, isValid := toml.Enum(faultverb.OfFiles.Names()...).Read(r, c)
			verb, _ := faultverb.Named(name)
			verbs, ok = verbs.With(verb.Number), ok && isValid
		}
		return verbs, ok
	},
}

// tableKind returns the kind of a table of strings, which may contain placeholders. Of the
// operands, it permits only the named ones.
func tableKind(operands ...string) toml.ValueKind[[]guest.Setting] {
	kind := textKind(`"n{i}"`, func(value string) (string, error) {
		return value, checkPlaceholders(value, operands...)
	})
	return toml.ValueKind[[]guest.Setting]{
		Form: toml.Form{Want: "a table of strings", Example: `{NAME = "n{i}"}`},
		Read: func(r *toml.Reader, n *toml.Node) (all []guest.Setting, ok bool) {
			if n.Shape != toml.Table {
				return nil, r.Refuse(n, `a table of strings, such as {NAME = "n{i}"}`)
			}
			for _, c := range n.Children {
				if c.Shape == toml.Table {
					r.Errorf(c.At, "put a name that contains a dot in quotes")
				} else if value, ok := kind.Read(r, c); ok {
					all = append(all, guest.Setting{Name: c.Key, Value: value})
				}
			}
			return all, len(all) == len(n.Children)
		},
	}
}

// driftKind is the kind of the largest drift of a clock.
var driftKind = toml.ValueKind[random.Ratio]{
	Form:  toml.Form{Want: "0 to 0.5", Example: "0.05"},
	Write: random.Ratio.String,
	Read: func(r *toml.Reader, n *toml.Node) (random.Ratio, bool) {
		f, isNumber := n.Number()
		v, err := random.RatioOf(f)
		return v, isNumber && err == nil && v <= random.One/2 || r.Refuse(n, "0 to 0.5")
	},
}
