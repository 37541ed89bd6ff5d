//go:build unix

package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	numServers      = 3
	newServer       = numServers // the index of the server that the add event starts
	portsPerServer  = 3          // for clients, for Raft, and for gossip
	portsPerCluster = (numServers + 1) * portsPerServer
)

// A setup is a system with its timer settings.
type setup struct {
	name     string
	system   *system
	settings string        // lines of the configuration file
	timeout  time.Duration // the minimum election timeout with these settings
}

var setups = []setup{
	{"etcd", &etcd, "", time.Second},
	{"etcd-2500ms", &etcd, "heartbeat-interval: 250\nelection-timeout: 2500\npre-vote: true\n",
		2500 * time.Millisecond},
	{"etcd-3000ms", &etcd, "heartbeat-interval: 300\nelection-timeout: 3000\n", 3 * time.Second},
	{"consul", &consul, "", 5 * time.Second},
	{"consul-1", &consul, "performance { raft_multiplier = 1 }\n", time.Second},
}

func setupNamed(name string) (s setup, known bool) {
	i := slices.IndexFunc(setups, func(s setup) bool { return s.name == name })
	if i < 0 {
		return setup{}, false
	}
	return setups[i], true
}

// A system describes how to start a server and how to talk to it over HTTP.
type system struct {
	command    []string // followed by the path of the configuration file
	configName string
	config     func(server, basePort int, dataDir string) string

	write, status request
	// isLeader reports whether a response to the status request comes from the leader.
	isLeader func(response []byte, raftAddress string) bool
}

type request struct{ method, path, body string }

// address returns a server's address for clients (0), Raft (1), or gossip (2).
func address(server, basePort, kind int) string {
	return fmt.Sprint("127.0.0.1:", basePort+server*portsPerServer+kind)
}

var etcd = system{
	command: []string{"etcd", "--config-file"}, configName: "etcd.yaml", config: etcdConfig,
	write:  request{"POST", "/v3/kv/put", `{"key": "YQ==", "value": "Yg=="}`},
	status: request{"GET", "/metrics", ""},
	isLeader: func(r []byte, _ string) bool {
		return strings.Contains(string(r), "\netcd_server_is_leader 1\n")
	},
}

func etcdConfig(server, basePort int, dataDir string) string {
	var members []string
	for i := range max(numServers, server+1) {
		members = append(members, fmt.Sprintf("s%d=http://%s", i, address(i, basePort, 1)))
	}
	state := "new"
	if server == newServer {
		state = "existing"
	}
	return fmt.Sprintf(`name: s%d
data-dir: %q
listen-client-urls: http://%[3]s
advertise-client-urls: http://%[3]s
listen-peer-urls: http://%[4]s
initial-advertise-peer-urls: http://%[4]s
initial-cluster: %[5]s
initial-cluster-state: %[6]s
enable-grpc-gateway: true
`, server, dataDir, address(server, basePort, 0), address(server, basePort, 1),
		strings.Join(members, ","), state)
}

var consul = system{
	command: []string{"consul", "agent", "-config-file"}, configName: "consul.hcl",
	config: consulConfig,
	write:  request{"PUT", "/v1/kv/a", "b"},
	status: request{"GET", "/v1/status/leader", ""},
	isLeader: func(r []byte, raftAddress string) bool {
		return strings.Contains(string(r), `"`+raftAddress+`"`)
	},
}

func consulConfig(server, basePort int, dataDir string) string {
	port := basePort + server*portsPerServer
	return fmt.Sprintf(`server = true
node_name = "s%d"
data_dir = %q
bootstrap_expect = 3
bind_addr = "127.0.0.1"
client_addr = "127.0.0.1"
retry_join = [%q, %q, %q]
retry_interval = "500ms"
disable_update_check = true
ports { http = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1, grpc = -1 }
`, server, dataDir, address(0, basePort, 2), address(1, basePort, 2), address(2, basePort, 2),
		port, port+1, port+2)
}
