package importer

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/operating/importer/source"
	"raftkv/sim/internal/operating/importer/syntax"
)

// unconfirmed is the caveat of a configuration that may not run Raft.
const unconfirmed = "The files do not confirm that it elects a leader."

// assumeRaft records an assumption without which the system does not run Raft at all.
func (c *conversion) assumeRaft(reason string) {
	c.assumptions = append(c.assumptions, assumption{reason: reason})
	c.caveats = append(c.caveats, unconfirmed)
}

// requireServer rejects a client agent.
func (c *conversion) requireServer() {
	role := c.roleOf()
	switch {
	case role == clientRole:
		c.rejectCluster("this is a client agent of " + c.title + ", which does not run Raft; " +
			"import the configuration of a server")
	case role == unknownRole && c.onlyJoins():
		c.rejectCluster("no file enables server mode, so this is a client agent, which does " +
			"not run Raft; import all files of a server")
	case role == unknownRole:
		c.assumeRaft("The agent is a server. No file " +
			"enables server mode, and a client agent does not run Raft.")
	}
}

// onlyJoins reports whether the files are complete, join a cluster, and have no setting of a
// server.
func (c *conversion) onlyJoins() bool {
	return c.section("retry_join") != nil && c.find("server "+c.timer) == nil &&
		len(c.missingConfigs()) == 0
}

// roleBy returns the role that a boolean setting states.
func (c *conversion) roleBy(names string) role {
	s := c.find(names)
	switch {
	case s == nil || syntax.IsUnresolved(s.Value):
		return unknownRole
	case c.isSet(names):
		return serverRole
	}
	return clientRole
}

func consulRole(c *conversion) role {
	const server = "server --server --dev server.enabled"
	isValues := slices.ContainsFunc(c.sources, func(s *source.Source) bool { return s.IsValues })
	mode := c.text("$CONSUL_AGENT_MODE")
	switch {
	case isValues && c.text("server.enabled") == "-", isValues && c.find(server) == nil:
		if c.text("global.enabled") == "false" {
			return clientRole
		}
		return serverRole
	case c.find(server) != nil:
		return c.roleBy(server)
	case mode == "server", mode == "" && c.find(consulExpect+" bootstrap --bootstrap") != nil:
		return serverRole
	case mode == "client":
		return clientRole
	}
	// An agent is a client by default, but a single file may be a fragment.
	isComplete := slices.ContainsFunc(c.sources, func(s *source.Source) bool {
		return s.IsProcess && !s.IsIndirect && len(s.Unknown) == 0
	})
	if isComplete && c.find("--retry-join --join") != nil && len(c.missingConfigs()) == 0 {
		return clientRole
	}
	return unknownRole
}

func nomadRole(c *conversion) role {
	const server = "server.enabled --server --dev"
	if c.find(server) == nil && (c.section("client") != nil || c.isSet("--client")) {
		return clientRole
	}
	return c.roleBy(server)
}

// section returns the last map or list at one of the paths in the documents of c, or nil.
func (c *conversion) section(paths ...string) (found *syntax.Node) {
	for _, s := range c.sources {
		for _, d := range s.Documents {
			if n := d.Root.Get(paths...); n != nil && n.Kind != syntax.Scalar {
				found = n
			}
		}
	}
	return found
}

func vaultRole(c *conversion) role {
	switch {
	case c.section("storage.raft", "ha_storage.raft", "backend.raft") != nil:
		return serverRole
	case c.whyNotRaft() != "":
		return clientRole
	}
	return unknownRole
}

// whyNotRaft returns what Vault uses instead of Raft, or "" if the files do not say.
func (c *conversion) whyNotRaft() string {
	backends := c.section("storage", "backend")
	if backends.Is(syntax.List) && len(backends.Children) > 0 {
		backends = backends.Children[0]
	}
	isValues := slices.ContainsFunc(c.sources, func(s *source.Source) bool {
		return s.IsValues && source.IsHashicorpVaultChart(s.Documents[0].Root)
	})
	switch {
	case len(backends.Items()) > 0 && backends.Children[0].Key != "raft":
		return fmt.Sprintf("uses the %q storage backend", backends.Children[0].Key)
	case c.isSet("--dev server.dev.enabled"),
		c.find("$VAULT_DEV_ROOT_TOKEN_ID") != nil && len(c.missingConfigs()) == 0:
		return "runs in development mode"
	case isValues && !(c.isSet("server.ha.enabled") && c.isSet("server.ha.raft.enabled")):
		return "does not have both server.ha.enabled and server.ha.raft.enabled"
	case c.section("auto_auth") != nil:
		return "is an agent or a proxy"
	}
	return ""
}

func (c *conversion) requireRaftStorage() {
	switch c.roleOf() {
	case clientRole:
		c.rejectCluster("this Vault " + c.whyNotRaft() + ", so it does not run Raft")
	case unknownRole:
		if !c.isSet("server.ha.raft.enabled") {
			c.assumeRaft("Vault uses Raft. No file has " +
				"a storage block, and other storage backends do not run Raft.")
		}
	}
}

func etcdRole(c *conversion) role {
	if mode := c.text("proxy"); mode == "on" || mode == "readonly" {
		return clientRole
	}
	return serverRole
}

func kafkaRole(c *conversion) role {
	roles := c.text("process.roles")
	switch {
	case strings.Contains(roles, "controller"):
		return serverRole
	case roles == "" || syntax.IsUnresolved(roles):
		return unknownRole
	}
	return clientRole
}

// requireKRaft rejects a Kafka that uses ZooKeeper.
func (c *conversion) requireKRaft() {
	zooKeeper := c.find("zookeeper.connect") != nil || c.isSet("zookeeper.enabled") ||
		c.text("kraft.enabled") == "false"
	isValues := slices.ContainsFunc(c.sources, func(s *source.Source) bool { return s.IsValues })
	if c.roleOf() != serverRole && !isValues { // the replicas need not be controllers
		c.deployment = deployment{}
	}
	role := c.roleOf()
	switch {
	case role == clientRole:
		c.warn("This server is a broker. The prediction is for the controllers, whose timeouts " +
			"may differ; import the configuration of a controller.")
	case role == serverRole, c.find("controller.quorum.voters") != nil, c.isSet("kraft.enabled"):
	case zooKeeper:
		c.rejectCluster("this Kafka uses ZooKeeper, so it does not run Raft")
	case !isValues || c.section("controller") == nil:
		c.assumeRaft("Kafka runs in KRaft mode. No " +
			"file sets process.roles, and with ZooKeeper, Kafka does not run Raft.")
	}
}
