package source

import (
	"strings"

	"raftkv/sim/internal/operating/importer/syntax"
)

// A Chart describes the values of a program's common Helm charts. Its fields are lists of paths,
// separated by spaces.
type Chart struct {
	Marks    string // the paths that identify the chart
	Server   string // the map that configures the servers, in addition to the top level
	Replicas string // the number of servers, in order of precedence
	Config   string // embedded configuration files, as text or as maps
}

// readValues reads root as Helm values, and reports whether it is. Values may be at the top level
// or, for a subchart, under the name of the program.
func (r *Reader) readValues(root *syntax.Node, o origin) (found bool) {
	if !root.Is(syntax.Map) {
		return false
	}
	for _, p := range r.Programs {
		if r.isChartOf(p, root) {
			r.readChart(p, root, o)
			found = true
		} else if sub := root.Get(p.Name); r.isChartOf(p, sub) || isValues(p, sub) {
			if sub.Get("enabled").Text() != "false" {
				r.readChart(p, sub, o)
			}
			found = true
		}
	}
	p := r.program(func(p Program) bool { return p.Name == r.Preferred })
	if !found && p.Name != "" && isValues(p, root) {
		r.readChart(p, root, o)
		return true
	}
	return found
}

func (r *Reader) isChartOf(p Program, values *syntax.Node) bool {
	if !values.Is(syntax.Map) {
		return false
	}
	if image := imageOf(p, values, origin{}); image != nil {
		if named := r.programOfImage(image.Value).Name; named != "" {
			return named == p.Name
		}
	}
	return values.Get("global.name").Text() == p.Name ||
		values.Get(strings.Fields(p.Chart.Marks)...) != nil
}

// isValues reports whether values has a key that only Helm values would have.
func isValues(p Program, values *syntax.Node) bool {
	paths := strings.Fields(p.Chart.Replicas + " replicaCount extraEnvVars extraArgs image.tag")
	return values.Get(paths...) != nil
}

// imageOf returns the image in values, with its tag, or nil if there is none.
func imageOf(p Program, values *syntax.Node, o origin) *Setting {
	n := values.Get(p.Chart.Server+".image", "image", "global.image", "container.image")
	if n == nil {
		return nil
	}
	image := o.setting(n)
	if n.Kind == syntax.Map {
		image.Value = n.Get("repository", "name").Text()
	}
	tag := n.Get("tag")
	if tag == nil {
		tag = values.Get("imageTag")
	}
	if tag.Text() != "" {
		image.Value += ":" + tag.Value
		image.Position = o.at(tag.Line)
	}
	return &image
}

func (r *Reader) readChart(p Program, values *syntax.Node, o origin) {
	s := &Source{Position: o.at(values.Line), Program: p.Name, IsProcess: true, IsValues: true}
	if image := imageOf(p, values, o); image != nil {
		// The tag of an unknown image need not be a version of the program.
		name, _ := SplitImage(image.Value)
		if name == "" || r.programOfImage(name).Name == p.Name {
			s.Image = image
		}
	}
	s.Replicas = optional(values.Get(strings.Fields(p.Chart.Replicas)...), o)
	s.Documents = []Document{{values, syntax.YAML, o}}
	sh := r.newShell()
	scopes := []*syntax.Node{values, values.Get(p.Chart.Server)}
	for _, scope := range scopes {
		for _, key := range []string{"env", "extraEnv", "extraEnvVars", "extraEnvironmentVars"} {
			sh.readEnvironment(scope.Get(key), o)
		}
		for _, key := range []string{"extraEnvVarsCM", "extraEnvVarsSecret", "existingConfigmap"} {
			if n := scope.Get(key); n.Text() != "" {
				sh.includes = append(sh.includes, o.setting(n))
			}
		}
	}
	sh.finish(s, nil, nil)
	for _, scope := range scopes {
		for _, key := range []string{"args", "extraArgs", "extraFlags"} {
			r.addExtraArguments(s, scope.Get(key), o)
		}
	}
	paths := strings.Fields(p.Chart.Config)
	if p.Name == "vault" && !IsHashicorpVaultChart(values) {
		paths = []string{"server.config", "config"}
		s.Replicas = optional(values.Get("server.replicaCount", "replicaCount"), o)
	} else if p.Name == "vault" {
		paths = []string{vaultConfig(values)}
	}
	if IsStandalone(values) { // there is one server, regardless of the number of replicas
		s.Replicas = nil
		s.IsService = true
	}
	for _, path := range paths {
		if n := values.Get(path); n.Is(syntax.Map) {
			s.Documents = append(s.Documents, Document{n, syntax.JSON, o})
		} else if n.Text() != "" {
			r.embed(s, n.Value, o.inside(n))
		}
	}
	r.add(s)
}

// IsStandalone reports whether values turn off clustering.
func IsStandalone(values *syntax.Node) bool {
	if IsHashicorpVaultChart(values) {
		return values.Get("server.ha.enabled").Text() != "true"
	}
	clustering := values.Get("config.cluster.enabled", "cluster.enabled", "clustering.enabled",
		"replicaSet.enabled")
	return clustering.Text() == "false" || values.Get("architecture").Text() == "standalone"
}

// IsHashicorpVaultChart reports whether values are for HashiCorp's chart of Vault, which uses Raft
// only on request. Other charts have other keys and defaults.
func IsHashicorpVaultChart(values *syntax.Node) bool {
	return values.Get("server.ha", "server.standalone", "server.dataStorage", "server.dev") != nil
}

// IsHashicorpConsulChart reports whether s is the values of HashiCorp's chart of Consul. Other
// charts configure the servers at the top level.
func IsHashicorpConsulChart(s *Source) bool {
	return s.IsValues && s.Documents[0].Root.Get("server", "global.name", "global.image",
		"global.datacenter", "connectInject", "syncCatalog") != nil
}

// vaultConfig returns the path of the configuration that HashiCorp's chart uses. The values
// contain one for each mode.
func vaultConfig(values *syntax.Node) string {
	switch {
	case values.Get("server.ha.enabled").Text() != "true":
		return "server.standalone.config"
	case values.Get("server.ha.raft.enabled").Text() != "true":
		return "server.ha.config"
	}
	return "server.ha.raft.config"
}
