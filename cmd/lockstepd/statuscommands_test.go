package main

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/status"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// runAdvice runs the commands that status prints for a kind of problem, and returns their output.
func runAdvice(t *testing.T, args []string, kind string) (output string) {
	t.Helper()
	_, out := runCommand(t, ".", append(slices.Clone(args), "--json")...)
	var report status.Report
	mustSucceed(t, json.Unmarshal([]byte(out), &report))
	for _, p := range report.Problems {
		for _, command := range p.Commands {
			if p.Kind == kind {
				output += mustRun(t, ".", strings.Fields(command)[1:]...)
			}
		}
	}
	if output == "" {
		t.Fatalf("no command for %s: %s", kind, out)
	}
	return output
}

func TestTheCommandsOfStatusGiveTopicsEnoughCopies(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, quickElections+"transaction.state.log.num.partitions=1\n")
	m, args := newMoving(t, addrs(nodes)), statusArgs(nodes[0].addr())
	const create, one = "kafka-topics.sh --create --topic ", " --config min.insync.replicas=1"
	m.expect(create+topic+" --replication-factor 1", exitOK)
	m.expect(create+"pair --replication-factor 2"+one, exitOK)
	m.expect(create+"scratch --replication-factor 1"+one, exitOK)
	m.produce("a")
	awaitStatus(t, args, exitFailed, "warning 2 topics with too few replicas", "note 1 topic")
	runAdvice(t, args, "topics-few-replicas")
	awaitStatus(t, args, exitOK, "lost disk: scratch", "is healthy")
	awaitFullISR(t, m.admin, 3)

	_, _, err := newClient(t, m.seeds, kgo.TransactionalID("id")).ProducerID(deadline(t))
	m.must(err)
	m.expect("kafka-configs.sh --alter --topic __transaction_state --add-config "+
		"min.insync.replicas=1", exitOK)
	awaitStatus(t, args, exitFailed, "1 topic with min.insync.replicas=1")
	runAdvice(t, args, "topics-low-min-isr")
	awaitStatus(t, args, exitOK, "is healthy")
}

func TestStatusAcceptsTheCopiesThatTheBrokersFilesChoose(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, "default.replication.factor=1\nmin.insync.replicas=1\n")
	m := newMoving(t, addrs(nodes))
	m.expect("kafka-topics.sh --create --topic one", exitOK)
	m.expect("kafka-topics.sh --create --topic three --replication-factor 3", exitOK)
	awaitStatus(t, statusArgs(nodes[0].addr()), exitOK, "lost disk: one", "record: three")
}

// Broker 4 has a record that brokers 2 and 3 have lost with their disks' last writes.
func TestStatusNamesTheCommandThatEndsTheWaitForAReplica(t *testing.T) {
	t.Parallel()
	const keys = quickElections + "unclean.recovery.timeout.ms=-1\n"
	nodes := newCluster(t, 1, keys)
	for range 3 {
		nodes = addBroker(t, nodes, keys)
	}
	m, args := newMoving(t, addrs(nodes[:1])), statusArgs(nodes[0].addr())
	m.expect("kafka-topics.sh --create --replica-assignment 2:3:4 --topic "+topic, exitOK)
	awaitISR := func(size int) {
		eventually(t, "the ISR has changed", func() bool {
			return len(m.topics()[topic].Partitions[0].ISR) == size
		})
	}
	m.produce("a")
	live := nodes[1:3]
	for _, p := range live {
		mustSucceed(t, os.CopyFS(p.dir+"/old", os.DirFS(p.data()+"/"+topic+"-0")))
	}
	m.produce("b")
	nodes[3].terminate()
	awaitISR(2)
	for _, p := range live {
		p.kill()
	}
	for _, p := range live {
		mustSucceed(t, os.RemoveAll(p.data()+"/"+topic+"-0"))
		mustSucceed(t, os.Rename(p.dir+"/old", p.data()+"/"+topic+"-0"))
	}
	startAll(live)

	awaitStatus(t, args, exitFailed, "waiting for broker 4: "+topic+"-0", "ACCEPTS THE LOSS")
	nodes[0].awaitLog("run lockstepd kafka-leader-election.sh")
	mustMention(t, runAdvice(t, args, "partitions-offline"),
		"Successfully completed leader election (UNCLEAN) for partitions "+topic+"-0")
	awaitISR(2)
	m.produce("c")

	const elect = "kafka-leader-election.sh --election-type "
	m.expect(elect+"unclean --partition 0 --topic "+topic, exitOK, "Valid replica already elected")
	m.expect(elect+"preferred --partition 9 --topic "+topic, exitFailed, "1 replica(s) could not")
	eventually(t, "the preferred replica leads", func() bool {
		runCommand(t, ".", m.command(elect + "PREFERRED --all-topic-partitions").Args[1:]...)
		leaders := map[int32]bool{}
		m.topics().EachPartition(func(p kadm.PartitionDetail) { leaders[p.Leader] = true })
		return leaders[2]
	})
}
