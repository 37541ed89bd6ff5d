package importer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/system/sysinfo"
)

// podWith returns a pod with one container, which has the given keys and volume mounts.
func podWith(keys, mounts, volumes string) string {
	return fmt.Sprintf("-- pod.yaml --\nkind: Pod\nspec:\n  containers: [{%s, volumeMounts: [%s]}]\n  volumes: [%s]\n",
		keys, mounts, volumes)
}

// configMapWith returns a further document of a manifest: a ConfigMap with one file.
func configMapWith(name, file, text string) string {
	return fmt.Sprintf("---\nkind: ConfigMap\nmetadata: {name: %s}\ndata:\n  %s: |\n    %s\n", name, file,
		strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n    "))
}

const (
	consulAgent = "image: consul, args: [agent, -server]"
	consulMount = "{name: a, mountPath: /consul/config}"
)

// TestVolumes_OnlyLoadedOnesCount has pods with several volumes, or manifests with several ConfigMaps.
func TestVolumes_OnlyLoadedOnesCount(t *testing.T) {
	const (
		vault      = "image: vault, command: [vault, server, -config=/vault/config/v.hcl]"
		vaultMount = "{name: a, mountPath: /vault/config}"
		base       = "{name: a, configMap: {name: base}}"
		both       = base + ", {name: b, configMap: {name: tuning}}"
		properties = "process.roles=controller\ncontroller.quorum.fetch.timeout.ms=8000"
	)
	vaultMaps := configMapWith("base", "v.hcl", slowVault) + configMapWith("tuning", "v.hcl", fastVault)
	consulMaps := configMapWith("base", "base.json", consulServer) + configMapWith("tuning", "timers.json", fastConsul)
	checkMounts(t, map[string]mountCase{
		// The warning says that the multiplier was not read.
		"ConfigMap that no pod names": {want: "5s..10s", warnings: 1,
			text: podWith(vault, vaultMount, base) + vaultMaps},
		"ConfigMap that is mounted elsewhere": {want: "5s..10s", warnings: 1, assumed: "ConfigMap tuning",
			text: podWith(vault, vaultMount+", {name: b, mountPath: /vault/examples}", both) + vaultMaps},
		"ConfigMap that an init container copies": {want: "1s..2s", assumed: "although",
			text: podWith("image: consul, args: [agent, -config-file=/etc/consul/base.json]",
				"{name: a, mountPath: /etc/consul}, {name: c, mountPath: /consul/config}",
				both+", {name: c, emptyDir: {}}") +
				"  initContainers: [{image: busybox, command: [cp, /tuning/timers.json, /out],\n" +
				"    volumeMounts: [{name: b, mountPath: /tuning}, {name: c, mountPath: /out}]}]\n" + consulMaps},
		"projected ConfigMaps": {want: "1s..2s", assumed: "Secret certs", text: podWith(consulAgent, consulMount,
			"{name: a, projected: {sources: [{configMap: {name: tuning}}, {secret: {name: certs}}, "+
				"{configMap: {name: base}}]}}") + consulMaps},
		"Secret beside a ConfigMap": {want: "1s..2s", assumed: "Secret gossip",
			text: podWith("image: consul, args: [agent, -config-dir=/etc/consul, -config-dir=/etc/keys]",
				"{name: a, mountPath: /etc/consul}, {name: b, mountPath: /etc/keys}",
				base+", {name: b, secret: {secretName: gossip}}") + configMapWith("base", "a.json", fastConsul)},
		"directory named like a volume": {want: "error pod.yaml:4: Secret prod",
			text: podWith(consulAgent, consulMount, "{name: a, secret: {secretName: prod}}") +
				"-- a/laptop.json --\n" + fastConsul},
		"hostPath for data": {want: "8s..8.5s", assumed: "/srv/example/kafka",
			text: podWith("image: bitnami/kafka", "{name: b, mountPath: /bitnami/kafka}, "+
				"{name: a, mountPath: /opt/bitnami/kafka/config/server.properties, subPath: server.properties}",
				base+", {name: b, hostPath: {path: /srv/example/kafka}}") +
				configMapWith("base", "server.properties", properties)},
	})
}

// TestVolumes_Remedies follows each suggestion of the errors about a volume that was not read.
func TestVolumes_Remedies(t *testing.T) {
	pod := func(volume string) string { return podWith(consulAgent, consulMount, "{name: a, "+volume+"}") }
	for name, test := range map[string]struct{ text, words string }{
		"ConfigMap": {pod("configMap: {name: prod}"), "ConfigMap prod missing"},
		"Secret":    {pod("secret: {secretName: prod}"), "Secret prod files"},
		"hostPath":  {pod("hostPath: {path: /srv/example/prod}"), "/srv/example/prod missing"},
		"Compose secret": {service("consul", "agent -server") +
			"    secrets: [{source: prod, target: /consul/config/a.json}]\nsecrets: {prod: {external: true}}\n",
			"./prod missing"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := follow(test.text)
			if err == nil || !containsAll(err.Error(), test.words) ||
				!strings.Contains(err.Error(), "an empty file named prod ") {
				t.Fatalf("got %v, want an error with %s that suggests an empty file", err, test.words)
			}
			for file, want := range map[string]string{
				"-- copy.json --\n" + fastConsul: `"1s..2s"`,
				"-- prod --\n":                   `"5s..10s"`,
			} {
				c, err := followFirst(2, test.text+file)
				if err != nil {
					t.Errorf("with %q: %v", file, err)
				} else if got := c.raftSetting("election_timeout").Value; got != want {
					t.Errorf("with %q: got %s, want %s", file, got, want)
				}
			}
		})
	}
}

func TestMounts_Paths(t *testing.T) {
	const file = "-- conf/a.json --\n" + fastConsul
	secret := func(command, use string) string {
		return service("consul", command) + "    secrets: [" + use + "]\nsecrets: {s: {file: ./conf/a.json}}\n" + file
	}
	const variable = "    environment: {CONSUL_CONFIG_DIR: /etc/consul.d}\n"
	checkMounts(t, map[string]mountCase{
		"secret with a target": {want: "1s..2s",
			text: secret("agent -server", "{source: s, target: /consul/config/a.json}")},
		"secret with a relative target": {want: "1s..2s",
			text: secret("agent -config-file=/run/secrets/a.json", "{source: s, target: a.json}")},
		"secret that is not loaded": {want: "5s..10s", assumed: "./conf/a.json", text: secret("agent -server", "s")},

		"CONSUL_CONFIG_DIR": {want: "1s..2s",
			text: service("consul", "agent -server", "./conf:/etc/consul.d") + variable + file},
		"CONSUL_CONFIG_DIR replaces the default": {want: "5s..10s", assumed: "./conf",
			text: service("consul", "agent -server", "./conf:/consul/config") + variable + file},
		"CONSUL_CONFIG_DIR for Vault": {want: "1s..2s",
			text: service("vault", "server", "./conf:/vault/config") + variable + "-- conf/v.hcl --\n" + fastVault},

		"working_dir": {want: "1s..2s",
			text: service("consul", "agent -config-file=a.json", "./conf:/app") + "    working_dir: /app\n" + file},
		"workingDir": {want: "1s..2s", text: podWith("image: consul, workingDir: /app, args: [agent, -config-dir=.]",
			"{name: a, mountPath: /app}", "{name: a, hostPath: {path: /srv/example/conf}}") + file},
		"docker run -w": {want: "1s..2s",
			text: "-- run.sh --\ndocker run -w /app -v ./conf:/app consul agent -config-file=a.json\n" + file},
		"backticks": {want: "1s..2s",
			text: "-- run.sh --\ndocker run -v `pwd`/conf:/consul/config consul agent -server\n" + file},
	})
}

// BenchmarkMountedFiles reports how many times as much CPU time 200 mounted files take as 20.
func BenchmarkMountedFiles(b *testing.B) {
	input := func(n int) string {
		var volumes []string
		files := ""
		for i := range n {
			volumes = append(volumes, fmt.Sprintf("./%d.json:/consul/config/%[1]d.json", i))
			files += fmt.Sprintf("-- %d.json --\n"+`{"service": {"name": "web%[1]d"}}`+"\n", i)
		}
		keys := "image: consul, command: agent -server, volumes: [" + strings.Join(volumes, ", ") + "]"
		return "-- compose.yaml --\n" + services(3, keys) + files
	}
	measure := func(n int) time.Duration {
		text := input(n)
		start := sysinfo.CPUTime()
		c, err := follow(text)
		if err != nil {
			b.Fatal(err)
		}
		if len(c.files) != n+1 {
			b.Fatalf("got %d files, want %d", len(c.files), n+1)
		}
		return sysinfo.CPUTime() - start
	}
	var few, many time.Duration
	for b.Loop() {
		few += measure(20)
		many += measure(200)
	}
	b.ReportMetric(many.Seconds()/few.Seconds(), "ratio")
	b.ReportMetric(many.Seconds()/float64(b.N), "cpu-s/200-files")
}

func TestMongoDB_ReadsTheShellScriptOfAJob(t *testing.T) {
	checkReplicaSet(t, mongod()+"  b: {image: mongo, entrypoint: [bash, /s/rs.sh], volumes: [./s:/s]}\n"+
		"-- s/rs.sh --\n#!/bin/sh\nmongosh --host a <<EOF\n"+initiate+"EOF", initiated, 2)
}

func TestMongoDB_IgnoresTheScriptOfAnotherShard(t *testing.T) {
	c, err := follow(mongod("./s:/s") + "-- s/a.js --\n" + initiate + "-- s/b.js --\n" +
		strings.NewReplacer("rs0", "rs1", "5000", "2000").Replace(initiate))
	if err != nil {
		t.Fatal(err)
	}
	if got := describe(c); got != initiated {
		t.Errorf("got %s, want %s", got, initiated)
	}
}

func TestMounts_SubPathAndVariables(t *testing.T) {
	checkMounts(t, map[string]mountCase{
		"subPath of a hostPath": {want: "error /srv/example/consul/config missing",
			text: podWith(consulAgent, "{name: a, mountPath: /consul/config, subPath: config}",
				"{name: a, hostPath: {path: /srv/example/consul}}") + "-- consul/config/a.json --\n" + fastConsul},
		"variable in working_dir": {want: "1s..2s", text: service("consul", "agent -config-dir=.", "./conf:/app") +
			"    working_dir: ${APP:-/app}\n-- conf/a.json --\n" + fastConsul},
		"Secret and CONSUL_LOCAL_CONFIG": {want: "1s..2s", assumed: "Secret gossip",
			text: podWith(
				consulAgent+", env: [{name: CONSUL_LOCAL_CONFIG, value: '"+strings.TrimSpace(fastConsul)+"'}]",
				"{name: a, mountPath: /consul/config/gossip.json}", "{name: a, secret: {secretName: gossip}}")},
	})
}

// TestVolumes_SelectedKeys mounts parts of a ConfigMap whose last key has the longest timeout.
func TestVolumes_SelectedKeys(t *testing.T) {
	const (
		entries = "---\nkind: ConfigMap\nmetadata: {name: m}\ndata:\n" +
			`  production.json: '{"server": true, "performance": {"raft_multiplier": 1}}'` + "\n" +
			`  staging.json: '{"server": true, "performance": {"raft_multiplier": 3}}'` + "\n"
		fast, slow = "1s..2s", "3s..6s"
		onlyFast   = "{key: production.json, path: server.json}"
		inDirs     = "{key: production.json, path: p/server.json}, {key: staging.json, path: s/server.json}"
		oneFile    = "{name: a, mountPath: /consul/config/server.json, subPath: production.json}"
		initMounts = "  initContainers: [{image: busybox, volumeMounts: [{name: a, mountPath: /in}]}]\n"
	)
	pod := func(container, mounts, items string) string {
		return podWith(container, mounts, "{name: a, configMap: {name: m, items: ["+items+"]}}")
	}
	subPath := func(target, sub string) string {
		return "{name: a, mountPath: " + target + ", subPath: " + sub + "}"
	}
	cases := map[string]mountCase{
		"all keys": {want: slow, text: pod(consulAgent, consulMount, "") + entries},
		"items":    {want: fast, text: pod(consulAgent, consulMount, onlyFast) + entries},
		"subPath":  {want: fast, text: pod(consulAgent, oneFile, "") + entries},
		"subPath names the file of an item": {want: fast, text: pod(consulAgent,
			subPath("/consul/config/c.json", "p/server.json"), inDirs) + entries},
		"subPath names the directory of an item": {want: fast,
			text: pod(consulAgent, subPath("/consul/config", "p"), inDirs) + entries},
		"items that reverse the order": {want: fast, text: pod(consulAgent, consulMount,
			"{key: production.json, path: z.json}, {key: staging.json, path: a.json}") + entries},
		"items that keep the order": {want: slow, text: pod(consulAgent, consulMount,
			"{key: staging.json, path: z.json}, {key: production.json, path: a.json}") + entries},
		"subPaths that reverse the order": {want: fast, text: pod(consulAgent,
			oneFile+", "+subPath("/consul/config/a.json", "staging.json"), "") + entries},
		"item with an extension that is not loaded": {want: fast, text: pod(consulAgent, consulMount,
			onlyFast+", {key: staging.json, path: staging.example}") + entries},
		"-config-file names one key": {want: fast,
			text: pod("image: consul, args: [agent, -config-file=/etc/consul/production.json]",
				"{name: a, mountPath: /etc/consul}", "") + entries},
		"init container that can copy only the items": {want: fast,
			text: pod(consulAgent, consulMount, onlyFast) + initMounts + entries},
		"init container that can copy any key": {want: slow, assumed: "although",
			text: pod(consulAgent, oneFile, "") + initMounts + entries},
		"init container without the volume": {want: fast,
			text: pod(consulAgent, oneFile, "") + "  initContainers: [{image: busybox}]\n" + entries},
		"init container with the same subPath": {want: fast, text: pod(consulAgent, oneFile, "") +
			strings.Replace(initMounts, "/in", "/in, subPath: production.json", 1) + entries},
		"-config-file names one key, despite an init container": {want: fast,
			text: pod("image: consul, args: [agent, -config-file=/etc/consul/production.json]",
				"{name: a, mountPath: /etc/consul}", "") + "  initContainers: [{image: busybox}]\n" + entries},
		"-config-file names a key for each pod": {want: slow,
			text: pod("image: consul, args: [agent, -config-file=/etc/consul/$(POD).json]",
				"{name: a, mountPath: /etc/consul}", "") + entries},
		"subPathExpr of a file that is not loaded": {want: fast, text: pod(consulAgent,
			oneFile+", {name: a, mountPath: /etc/f.conf, subPathExpr: $(POD).conf}", "") + entries},
		"subPathExpr": {want: "error pod.yaml:4: subPathExpr subPath",
			text: pod(consulAgent, "{name: a, mountPath: /consul/config/c.json, subPathExpr: $(POD).json}", "") +
				entries},
	}
	for name, test := range cases {
		test.warnings = 1 // about the multiplier that is overridden or not loaded
		cases[name] = test
	}
	checkMounts(t, cases)
}
