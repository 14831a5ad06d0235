package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/status"
	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
)

// statusArgs ignore how full the machine's disk is.
func statusArgs(seed string, args ...string) []string {
	return append([]string{"status", "--bootstrap-server", seed, "--max-disk-use", "100"}, args...)
}

// awaitStatus waits until the status has an exit code, and a text with all the parts.
func awaitStatus(t *testing.T, args []string, code int, parts ...string) {
	t.Helper()
	var out string
	defer func() { t.Logf("the last status:\n%s", out) }()
	eventually(t, fmt.Sprintf("the status has exit code %d and %q", code, parts), func() bool {
		var got int
		got, out = runCommand(t, ".", args...)
		text := strings.Join(strings.Fields(out), " ")
		lacks := func(part string) bool { return !strings.Contains(text, part) }
		return got == code && !slices.ContainsFunc(parts, lacks)
	})
}

// leaveLag gives a group a lag of two in a new topic.
func leaveLag(t *testing.T, seeds []string, replicas int16) *moving {
	m := newMoving(t, seeds)
	createTopic(t, m.client, 1, replicas, fmt.Sprint(replicas))
	m.produce("a", "b", "c")
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, 1, -1)
	eventually(t, "the group commits", func() bool {
		return m.admin.CommitAllOffsets(deadline(t), groupID, offsets) == nil
	})
	return m
}

var lagRow = groupID + " Empty 2 " + topic + "-0"

func TestStatusNamesFailuresOfNodes(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, quickElections+"offsets.topic.num.partitions=1\nbroker.rack=east\n")
	m, args := leaveLag(t, addrs(nodes), 3), statusArgs(nodes[0].addr(), "--timeout", "2s")
	m.expect("kafka-topics.sh --create --topic solo --replica-assignment 3 "+
		"--config min.insync.replicas=1", exitOK)
	awaitStatus(t, args, exitOK, "voters 1, 2, 3 ", "3 east "+nodes[2].addr()+" up", lagRow, "is healthy")

	nodes[2].kill()
	awaitStatus(t, args, exitFailed, "voters 1, 2, 3 (down)", "broker 3 is down",
		"1 partition without a leader that responds: solo-0 cause broker 3 is down see docs/recovery.md",
		"acks=all fail: "+topic+"-0", "short of in-sync replicas: __consumer_offsets-0", lagRow)
	_, out := runCommand(t, ".", append(args, "--json")...)
	var report status.Report
	mustSucceed(t, json.Unmarshal([]byte(out), &report))
	if p := report.Problems[0]; p.Kind != "partitions-offline" || p.Partitions[0] != "solo-0" {
		t.Errorf("--json prints %s", out)
	}

	nodes[1].signal(syscall.SIGSTOP)
	awaitStatus(t, args, exitFailed, "no controller is active", "broker 2 ", "no response from")
	nodes[1].signal(syscall.SIGCONT)
	nodes[2].start()
	awaitStatus(t, args, exitOK, "is healthy")

	unread := kadm.Offsets{}
	unread.AddOffset(topic, 0, 2, -1)
	eventually(t, "a record is deleted", func() bool {
		deleted, err := m.admin.DeleteRecords(deadline(t), unread)
		return err == nil && deleted.Error() == nil
	})
	awaitStatus(t, args, exitOK, groupID+" Empty 2 (1 deleted)")
}

func TestStatusFollowsAReassignment(t *testing.T) {
	t.Parallel()
	nodes := addBroker(t, newCluster(t, 1, quickElections+oneNodeTxn), quickElections)
	m, args := newMoving(t, addrs(nodes[:1])), statusArgs(nodes[0].addr())
	m.expect("kafka-topics.sh --create --replica-assignment 1 --topic "+topic, exitOK)
	m.produce("a")
	nodes[1].terminate()
	move := kadm.AlterPartitionAssignmentsReq{}
	move.Assign(topic, 0, []int32{2})
	_, err := m.admin.AlterPartitionAssignments(deadline(t), move)
	mustSucceed(t, err)
	awaitStatus(t, args, exitFailed, "COPIED "+topic+"-0 2 1 0 B of 69 B", "0 under-replicated",
		"cannot finish: "+topic+"-0 cause broker 2 is down")
	nodes[1].start()
	awaitStatus(t, args, exitOK, "is healthy")
}

func TestStatusNamesMistakesOfASetup(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 1)
	unused := fmt.Sprint("127.0.0.1:", ports[0])
	awaitStatus(t, statusArgs(unused), exitFailed, "no broker responds", "is not running")
	awaitStatus(t, statusArgs("127.0.0.1:port"), exitUsage, "port")

	alone := newCluster(t, 1, "offsets.topic.replication.factor=3\n")[0]
	awaitStatus(t, statusArgs(alone.addr()), exitFailed, "offsets.topic.replication.factor is 3")
	seed := alone.addr()
	alone.terminate()
	alone.args = append(alone.args, "--set", "advertised.listeners=PLAINTEXT://"+unused)
	alone.start()
	awaitStatus(t, statusArgs(seed), exitFailed, "broker 1 does not respond", "advertised.listeners")
}

func TestStatusShowsNoDisksOfBrokersThatShareAnAddress(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, "")
	nodes[2].terminate()
	nodes[2].args = append(nodes[2].args, "--set", "advertised.listeners=PLAINTEXT://"+nodes[1].addr())
	nodes[2].start()
	awaitStatus(t, statusArgs(nodes[0].addr()), exitFailed, "brokers 2 and 3 both advertise",
		"2 - "+nodes[1].addr()+" up 0 0 - 3 - "+nodes[1].addr()+" up 0 0 -")
}

func TestStatusSaysWhatACLsHide(t *testing.T) {
	t.Parallel()
	ca := testcerts.New("test authority")
	seed := securedCluster(t, ca, controlled)[0].addr()
	as := func(user, password string) []string {
		file := clientProperties(t, ca, "SCRAM-SHA-256", scramModule, user, password)
		return []string{"--command-config", file}
	}
	admin := toolUser{t, seed}
	alice, viewer := as("alice", "alice-secret"), statusArgs(seed, as("viewer", "secret")...)
	do := func(line string) { admin.eventuallyPrints(line+" "+strings.Join(alice, " "), "") }
	awaitStatus(t, statusArgs(seed), exitFailed, "no broker accepts", "TLS or SASL")
	awaitStatus(t, viewer, exitFailed, "the password in --command-config is wrong")
	awaitStatus(t, statusArgs(seed, alice...), exitOK, "is healthy")

	do("kafka-topics.sh --create --topic private --replication-factor 3")
	do("kafka-configs.sh --alter --user viewer --add-config SCRAM-SHA-256=[password=secret]")
	awaitStatus(t, viewer, exitUnchecked, "0 in 0 topics", "hide topics or groups: the user lacks")
	const allow = "kafka-acls.sh --add --allow-principal User:viewer --operation Describe "
	do(allow + "--cluster")
	awaitStatus(t, viewer, exitUnchecked, "not checked 1 hidden topic")
	do(allow + "--topic *")
	awaitStatus(t, viewer, exitUnchecked, "1 topic", "lacks DescribeConfigs")
	do(allow + "--operation DescribeConfigs --topic *")
	awaitStatus(t, viewer, exitOK, "1 topic", "is healthy")
}

func TestStatusWatchOutlastsItsBootstrapServer(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, quickElections)
	watch := newProc(t, "status")
	var err error
	watch.process, err = harness.Start(daemonCommand(t, statusArgs(nodes[0].addr(), "--watch")...),
		watch.logFile)
	mustSucceed(t, err)
	watch.awaitLog("is healthy")
	nodes[0].kill()
	watch.awaitLog("broker 1 is down")
	if code := watch.terminate(); code != exitFailed {
		t.Errorf("exit code %d", code)
	}
}

func TestStatusWorksOnApacheKafka(t *testing.T) {
	t.Parallel()
	c := newKafkas(t, 2, "offsets.topic.replication.factor=2", "offsets.topic.num.partitions=1")
	mustSucceed(t, c.Format())
	startKafkas(t, c.Nodes...)
	seed := c.Nodes[0].Addr
	leaveLag(t, []string{seed}, 2)
	awaitStatus(t, statusArgs(seed), exitOK, "leader 1", "% used", lagRow, "is healthy")
	c.Nodes[1].Process.Kill()
	awaitStatus(t, statusArgs(seed), exitFailed, "broker 2 is down", "acks=all fail: "+topic+"-0")
}
