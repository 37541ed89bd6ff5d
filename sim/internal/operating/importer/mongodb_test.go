package importer

import "testing"

const (
	initiate = `rs.initiate({_id: "rs0", members: [{_id: 0, host: "a"}, {_id: 1, host: "b"}, {_id: 2, host: "c"}],` +
		` settings: {electionTimeoutMillis: 5000}})` + "\n"
	initiated = "MongoDB 3 5s..5.75s"
)

// mongod returns a compose.yaml with one server.
func mongod(volumes ...string) string { return service("mongo", "mongod --replSet rs0", volumes...) }

// checkReplicaSet checks the result of [describe], and the number of files that were read.
func checkReplicaSet(t *testing.T, text, want string, files int) {
	t.Helper()
	c, err := follow(text)
	if err != nil {
		t.Fatal(err)
	}
	if got := describe(c); got != want || len(c.files) != files || len(c.warnings) > 0 {
		t.Errorf("got %s from %d files with warnings %q, want %s from %d", got, len(c.files), c.warnings, want, files)
	}
}

func TestMongoDB_ReadsTheScriptThatInitiates(t *testing.T) {
	const (
		script = "-- s/rs.js --\n" + initiate
		mount  = "./s/rs.js:/s/rs.js"
	)
	for name, text := range map[string]string{
		"health check": mongod(mount) + "    healthcheck: {test: mongosh /s/rs.js}\n" + script,
		"another service": mongod() + "  b: {image: mongo, command: mongosh /s/rs.js, volumes: [" + mount + "]}\n" +
			script,
		"another image": mongod() + "  b: {image: tools, volumes: [" + mount + "]}\n" + script,
		"directory":     mongod("./s:/s") + script + "-- s/seed.js --\ndb.teams.insertOne({})",
		"shell script":  mongod("./rs.sh:/rs.sh") + "-- rs.sh --\nmongosh --eval '" + initiate + "'",
		"here document": mongod("./s:/s") + "-- s/rs.sh --\n#!/bin/sh\nmongosh <<EOF\n" + initiate + "EOF",
	} {
		t.Run(name, func(t *testing.T) { checkReplicaSet(t, text, initiated, 2) })
	}
}

func TestMongoDB_ReadsAScriptInAConfigMap(t *testing.T) {
	const (
		server = "image: mongo, command: [mongod, --replSet, rs0]"
		mount  = "{name: a, mountPath: /s}"
		volume = "{name: a, configMap: {name: init}}"
	)
	job := "---\nkind: Job\nspec:\n  template:\n    spec:\n      volumes: [" + volume + "]\n" +
		"      containers: [{image: mongo, command: [mongosh, /s/rs.js], volumeMounts: [" + mount + "]}]\n"
	for name, text := range map[string]string{
		"of the server": podWith(server, mount, volume),
		"of a job":      podWith(server, "", "") + job,
	} {
		t.Run(name, func(t *testing.T) {
			checkReplicaSet(t, text+configMapWith("init", "rs.js", initiate), initiated, 1)
		})
	}
}

func TestMongoDB_IgnoresOtherScripts(t *testing.T) {
	for name, text := range map[string]string{
		"data with members": mongod("./s:/s") + "-- s/seed.js --\n" + `db.teams.insertOne({members: [{host: "x"}]})`,
		"another server":    mongod("./s:/s") + "-- s/restore.sh --\nmongod --replSet other",
		"invalid script":    mongod("./a.sh:/a.sh") + "-- a.sh --\necho 'unclosed",
		"comment":           mongod("./s:/s") + "-- s/rs.js --\n// " + initiate,
		"missing script":    mongod("./rs.js:/rs.js"),
		"not mounted":       mongod("./s:/s") + "-- rs.js --\n" + initiate,
	} {
		t.Run(name, func(t *testing.T) { checkReplicaSet(t, text, "MongoDB 1? 10s..11.5s", 1) })
	}
}
