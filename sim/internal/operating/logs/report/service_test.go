package report

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/operating/logs/incident"
)

func (l exportedLine) at() time.Time {
	at, _ := time.Parse(time.RFC3339, l.time)
	return at
}

func (l exportedLine) isJSON() bool {
	return strings.HasPrefix(l.text, "{") && json.Valid([]byte(l.text))
}

func toJSON(value any) string {
	data, _ := json.Marshal(value)
	return string(data)
}

func asCSV(header string, row func(exportedLine) []string) exportForm {
	return asTable("", ',', strings.Split(header, ","), row)
}

// inDocument puts an array between the rest of a document.
func inDocument(before string, record func(exportedLine) object, after string) exportForm {
	return func(all []exportedLine) string { return before + asArray("  ", record)(all) + after }
}

const (
	kibanaTime     = "Jan 2, 2006 @ 15:04:05.000"
	cloudWatchTime = "2006-01-02 15:04:05.000"
)

// services holds the exports that are never refused. Some have a field for a machine that all servers share.
var services = map[string]exportForm{
	"Grafana CSV":       exportForms["Grafana CSV"],
	"Grafana inspector": exportForms["Grafana inspector"],
	"Grafana with OpenTelemetry": shape{container: "array", line: "line", host: "fields.k8s_pod_name",
		time: "date"}.write,
	"CloudWatch CSV":  exportForms["CloudWatch CSV"],
	"CloudWatch JSON": exportForms["CloudWatch JSON"],
	"CloudWatch with Fluent Bit": asCSV("@timestamp,@message,@logStream,@log", func(l exportedLine) []string {
		envelope := fmt.Sprintf(`{"time":%q,"stream":"stderr","log":%s,"kubernetes":{"pod_name":%q,"host":"node"}}`,
			l.time, toJSON(l.text), l.host)
		stream := "node-application.var.log.containers." + l.host + "_default_raft.log"
		return []string{l.at().Format(cloudWatchTime), envelope, stream, "123456789012:/raft"}
	}),
	"aws logs filter-log-events": inDocument(`{"events": `, func(l exportedLine) object {
		at := l.at().UnixMilli()
		return object{"logStreamName": l.host, "timestamp": at, "message": l.text, "ingestionTime": at + 700}
	}, `, "searchedLogStreams": []}`),
	"Kibana": asCSV("@timestamp,host.name,kubernetes.pod.name,message", func(l exportedLine) []string {
		return []string{l.at().Format(kibanaTime), "node", l.host, l.text}
	}),
	"Kibana with empty cells": asCSV("@timestamp,kubernetes.host,kubernetes.pod_name,log,message",
		func(l exportedLine) []string { return []string{l.at().Format(kibanaTime), "node", l.host, l.text, "-"} }),
	"Elasticsearch": inDocument(`{"took": 5, "hits": {"total": {"value": 1}, "hits": `, func(l exportedLine) object {
		source := object{"@timestamp": l.time, "host": object{"name": l.host}, "message": l.text}
		return object{"_index": "raft", "_source": source}
	}, "}}"),
	"Google Cloud CSV": asGoogleTable,
	"Google Cloud JSON": asArray("  ", func(l exportedLine) object {
		record := googleRecord(l)
		if l.isJSON() {
			delete(record, "textPayload")
			record["jsonPayload"] = json.RawMessage(l.text)
		}
		return record
	}),
	"Google Cloud JSON with text": asArray("", googleRecord),
	"Azure": asCSV("TimeGenerated [UTC],Computer,PodName,LogMessage", func(l exportedLine) []string {
		return []string{l.at().Format("1/2/2006, 3:04:05.000 PM"), "node", l.host, l.text}
	}),
	"Azure syslog": asCSV("TimeGenerated [UTC],HostName,SyslogMessage", func(l exportedLine) []string {
		return []string{l.time, l.host, l.text}
	}),
	"Datadog": asCSV("Date,Host,Service,Content", func(l exportedLine) []string {
		return []string{l.time, `"` + l.host + `"`, `"raft"`, l.text}
	}),
	"Splunk": shape{container: ",", line: "_raw", host: "host", time: "_time"}.write,
}

func googleRecord(l exportedLine) object {
	return object{"timestamp": l.time, "textPayload": l.text, "sourceLocation": object{"line": "7"},
		"resource": object{"labels": object{"pod_name": l.host}}}
}

// asGoogleTable writes a column for each member of a JSON line, and an apostrophe before a cell that a spreadsheet
// might evaluate.
func asGoogleTable(all []exportedLine) string {
	guard := func(cell string) string {
		if strings.ContainsAny(cell, "=+-@") {
			return "'" + cell
		}
		return cell
	}

	records := map[exportedLine]map[string]string{}
	columns := map[string]string{}
	for _, l := range all {
		records[l] = googleCells(l)
		maps.Copy(columns, records[l])
	}
	names := slices.Sorted(maps.Keys(columns))

	var header []string
	for _, name := range names {
		header = append(header, guard(name))
	}
	return asTable("", ',', header, func(l exportedLine) (row []string) {
		for _, name := range names {
			row = append(row, guard(records[l][name]))
		}
		return row
	})(all)
}

func googleCells(l exportedLine) map[string]string {
	cells := map[string]string{"insertId": "1", "resource.labels.pod_name": l.host, "timestamp": l.time}
	var members map[string]json.RawMessage
	if json.Unmarshal([]byte(l.text), &members) != nil {
		cells["textPayload"] = l.text
	}

	for key, member := range members {
		if strings.ContainsAny(key, "-@") {
			key = `"` + key + `"`
		}
		var value string
		if json.Unmarshal(member, &value) != nil { // not a string
			value = string(member)
		}
		cells["jsonPayload."+key] = value
	}
	return cells
}

// outages returns the exact periods without a quorum.
func outages(in *incident.Incident) []string {
	return slices.DeleteFunc(findings(in, New(in)), func(f string) bool { return !strings.HasPrefix(f, "no quorum") })
}

func leaderNames(in *incident.Incident) (names []string) {
	for _, l := range in.Leaderships {
		names = append(names, in.Cluster.Server(l.Leader).Name)
	}
	return names
}

func TestServices_GiveTheOutageOfTheLog(t *testing.T) {
	for name, want := range map[string]string{
		"two-of-three-killed": "no quorum 05:18:56.944 to 05:19:06.018",
		"quorum-lost":         "no quorum 07:56:53.359 to 07:57:03.774",
		"vault":               "no quorum 18:52:23.171 to 18:52:44.051",
		"consul":              "no quorum 18:42:58.750 to 18:43:20.820",
	} {
		r := loadRecording(t, name)
		rows := order{direction: "newest", ties: "shuffled"}.arrange(r.lines)
		for service, write := range services {
			t.Run(name+"/"+service, func(t *testing.T) {
				in := r.checkRight(t, write(rows))
				if got := outages(in); !slices.Contains(got, want) || in.Cluster.Partial {
					t.Errorf("got %q and a gap: %v, want %q and no gap", got, in.Cluster.Partial, want)
				}
				if got, want := leaderNames(in), leaderNames(r.want); !slices.Equal(got, want) {
					t.Errorf("got the leaders %q, want %q", got, want)
				}
			})
		}
	}
}

func TestExport_MayHaveTheTimesOfAPollingCollector(t *testing.T) {
	r := loadRecording(t, "two-of-three-killed")
	rows := order{direction: "newest", ties: "shuffled", polled: true}.arrange(r.lines)
	r.checkRight(t, services["CloudWatch CSV"](rows))
}

func timelineOf(in *incident.Incident) (all []string) {
	for _, s := range New(in).Timeline {
		all = append(all, s.Text)
	}
	return all
}

// TestExport_KeepsTheOrderOfWholeSeconds checks that neither sorting nor the ".000" in an export's times changes
// the timeline, as by adding a time without a leader.
func TestExport_KeepsTheOrderOfWholeSeconds(t *testing.T) {
	all := loadRecordings(t)
	maps.DeleteFunc(all, func(_ string, r recording) bool { return !r.hasWholeSeconds() })
	if len(all) == 0 {
		t.Fatal("no recording has whole seconds")
	}

	// In the protocol's order, both elections would follow the step-down.
	var twice []exportedLine
	for _, event := range []string{"candidate at term 2", "leader at term 2", "follower at term 3",
		"candidate at term 4", "leader at term 4"} {
		text := "2021/02/03 04:05:06 INFO: 1a became " + event
		twice = append(twice, exportedLine{"2021-02-03T04:05:06Z", "n1", text})
	}
	all["two elections in a second"] = recording{lines: twice, want: readText(t, asLines(twice))}

	for name, r := range all {
		for i, l := range r.lines {
			r.lines[i].time = l.at().Format(time.RFC3339) // arrange adds ".000"
		}
		want := strings.Join(timelineOf(r.want), "\n")
		for _, direction := range []string{"oldest", "grouped"} {
			file := services["CloudWatch CSV"](order{direction: direction}.arrange(r.lines))
			if got := strings.Join(timelineOf(readText(t, file)), "\n"); got != want {
				t.Errorf("%s, %s: got\n%s\nwant\n%s", name, direction, got, want)
			}
		}
	}
}

// TestRefusal_SaysWhatToRename checks the names that a refusal lists, and that its remedy works.
func TestRefusal_SaysWhatToRename(t *testing.T) {
	r := loadRecording(t, "two-of-three-killed")
	rows := order{}.arrange(r.lines)
	for _, test := range []struct{ container, line, host, found string }{
		{",", "message", "machine", "machine, message, owner, when"},
		{",", "entry", "pod", "entry, owner, pod, when"},
		{"array", "entry", "pod", "entry, owner, pod, when"},
		{"document", "message", "machine", "machine, message, owner, when"},
		{"lines", "message", "machine", "machine, message, owner, when"},
		{"lines", "line", "labels.pod", "labels, line, owner, pod, when"},
	} {
		s := shape{container: test.container, line: test.line, host: test.host, time: "when", other: "owner"}
		_, err := readOrRefuse(s.write(rows))
		want := "to line, pod_name, and time, and drop the others (found: " + test.found + ")"
		if err == nil || !strings.HasSuffix(err.Error(), want) || strings.Contains(err.Error(), otherValue) {
			t.Errorf("%+v: got %v, want a refusal that ends in %q and shows no value", s, err, want)
		}

		renamed := shape{container: test.container, line: "line", host: "pod_name", time: "time"}
		r.checkRight(t, renamed.write(rows))
	}
}

// TestLoki_IsRightOrRefused checks two formats in which no field holds the line.
func TestLoki_IsRightOrRefused(t *testing.T) {
	r := loadRecording(t, "two-of-three-killed")
	download := "Common labels: {\"app\":\"etcd\"}\nLine limit: 5000\n\n"
	values := map[string][][]string{}
	for _, l := range slices.Backward(r.lines) {
		download += l.time + "\t" + l.text + "\n"
		values[l.host] = append(values[l.host], []string{fmt.Sprint(l.at().UnixNano()), l.text})
	}
	r.checkRightOrRefused(t, download)

	var streams []object
	for _, host := range slices.Sorted(maps.Keys(values)) {
		streams = append(streams, object{"stream": object{"pod": host, "owner": otherValue}, "values": values[host]})
	}
	r.checkRightOrRefused(t, toJSON(object{"status": "success", "data": object{"result": streams}}))
}

// FuzzExport checks that a damaged export gives a refusal or a well-formed report.
func FuzzExport(f *testing.F) {
	rows := []exportedLine{
		{"2021-02-03T04:05:06.000Z", "s1", "2021-02-03T04:05:06.000Z [INFO]  raft: entering leader state: leader=s1"},
		{"2021-02-03T04:05:07.000Z", "s2",
			`{"level":"info","ts":"2021-02-03T04:05:07.000Z","msg":"2b became leader at term 3"}`},
		{"2021-02-03T04:05:07.000Z", "s2", "2021/02/03 04:05:07 INFO: 2b became follower at term 4"},
	}
	for _, name := range slices.Sorted(maps.Keys(services)) {
		f.Add(services[name](rows))
	}
	f.Add(shape{container: "lines", line: "log", host: "machine"}.write(rows))

	f.Fuzz(func(t *testing.T, file string) {
		in, err := readOrRefuse(file)
		if err != nil {
			return
		}
		r := New(in)
		for _, s := range slices.Concat(r.Summary, r.State.Statements, r.Timeline) {
			for _, cited := range s.Evidence {
				if cited.Line < 1 || cited.Line > int(in.Cluster.Log.Lines) {
					t.Errorf("%q cites %+v", s.Text, cited)
				}
			}
		}
		if out := render(r) + string(r.JSON()); strings.ContainsAny(out, "\x1b\x00") {
			t.Errorf("the report has a control character: %q", out)
		}
	})
}
