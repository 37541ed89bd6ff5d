package command

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/deeptest"
)

// slurmConf is the configuration of a one-node Slurm cluster that listens only on localhost. Its
// format arguments are the CPU count, two ports, the user, and the directory for all of Slurm's
// files.
const slurmConf = `ClusterName=test
SlurmctldHost=localhost(127.0.0.1)
CommunicationParameters=NoInAddrAny,NoCtldInAddrAny
NodeName=localhost NodeAddr=127.0.0.1 CPUs=%d
PartitionName=all Nodes=ALL Default=YES
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
MailProg=/bin/true
SlurmctldPort=%d
SlurmdPort=%d
SlurmUser=%s
AuthInfo=socket=%[5]s/munge
StateSaveLocation=%[5]s/state
SlurmdSpoolDir=%[5]s/spool
SlurmctldPidFile=%[5]s/slurmctld.pid
SlurmdPidFile=%[5]s/slurmd.pid
SlurmctldLogFile=%[5]s/slurmctld.log
SlurmdLogFile=%[5]s/slurmd.log
`

// startSlurm starts a Slurm cluster that runs until the test ends. It requires slurmctld, slurmd,
// and munged, and ignores the system's configuration.
func startSlurm(t *testing.T) {
	t.Helper()
	for _, program := range []string{"munged", "slurmctld", "slurmd", "sbatch"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	dir := t.TempDir()
	key := make([]byte, 1024)
	rand.Read(key)
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // munged requires a reachable socket
		t.Fatal(err)
	}
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	conf := fmt.Sprintf(slurmConf, runtime.NumCPU(), freePort(t), freePort(t), me.Username, dir)
	for name, data := range map[string][]byte{"key": key, "slurm.conf": []byte(conf)} {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("SLURM_CONF", filepath.Join(dir, "slurm.conf"))
	startDaemon(t, "munged", "-F", "--socket="+dir+"/munge", "--key-file="+dir+"/key", "--pid-file="+dir+"/munged.pid",
		"--seed-file="+dir+"/seed", "--log-file="+dir+"/munged.log")
	waitFor(t, "munged", func() bool { _, err := os.Stat(dir + "/munge"); return err == nil })
	startDaemon(t, "slurmctld", "-D")
	startDaemon(t, "slurmd", "-D")
	waitFor(t, "a node", func() bool { return strings.Contains(slurm(t, "sinfo", "-h"), " idle ") })
}

func freePort(t *testing.T) int {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

// startDaemon starts a program that is interrupted when the test ends and cannot outlive this
// process.
func startDaemon(t *testing.T, words ...string) {
	t.Helper()
	var output bytes.Buffer
	daemon := exec.Command(words[0], words[1:]...)
	daemon.Stdout = &output
	daemon.Stderr = &output
	daemon.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		daemon.Process.Signal(os.Interrupt)
		daemon.Wait()
		t.Logf("%s said %s", words[0], &output)
	})
}

func waitFor(t *testing.T, what string, there func() bool) {
	t.Helper()
	for range 600 {
		if there() {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Fatalf("there is no %s after a minute", what)
}

// slurm runs a Slurm command and returns its output.
func slurm(t *testing.T, words ...string) string {
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	if err != nil {
		t.Logf("%q: %v\n%s", words, err, out)
	}
	return string(out)
}

// TestSlurm checks that a job array of eight shards produces the same report as a single machine,
// even if one shard is canceled and resubmitted.
func TestSlurm(t *testing.T) {
	deeptest.Only(t, "it takes half a minute")
	startSlurm(t)
	t.Setenv("SIM_KEEP", "0")
	s := newSite(t)
	// Use enough seeds that a shard can be canceled while it runs.
	command := strings.Replace(recipe(t, "Slurm"), "1-40", "1-12000", 1)
	ended := func() bool { return strings.TrimSpace(slurm(t, "squeue", "-h")) == "" }

	s.run(nil, "sh", "-c", command)
	waitFor(t, "second shard", func() bool { return linesOf(filepath.Join(s.dir, "sweep-1/2-of-8.jsonl")) > 10 })
	slurm(t, "scancel", "1_2")
	waitFor(t, "end", ended)
	out, code := s.run(nil, "sh", "-c", mergeAll+" -json")
	if report := decodeSweepReport(t, out); code == exitPass || report.Runs >= report.Planned {
		t.Errorf("exit code %d without a shard, the report is\n%s", code, out)
	}
	again := strings.Replace(command, "--array=1-8", "--array=2", 1)
	s.run(nil, "sh", "-c", again)
	waitFor(t, "end", ended)
	s.expectReportOn("1-12000", mergeAll)
}
