package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/admin/rebalance"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	followerList = "follower.replication.throttled.replicas"
	leaderRate   = "leader.replication.throttled.rate"
)

// moving is a cluster whose replicas a test moves.
type moving struct {
	t      *testing.T
	seeds  []string
	client *kgo.Client
	admin  *kadm.Client
}

func newMoving(t *testing.T, seeds []string) *moving {
	client := newClient(t, seeds, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond))
	return &moving{t, seeds, client, kadm.NewClient(client)}
}

// addBroker starts a node that is no controller, with the voters of the first node.
func addBroker(t *testing.T, nodes []*proc, extra string) []*proc {
	t.Helper()
	id, first := len(nodes)+1, read(t, filepath.Join(nodes[0].dir, "server.properties"))
	p := newProc(t, fmt.Sprint("node ", id), "--config", "server.properties")
	write(t, filepath.Join(p.dir, "server.properties"), fmt.Sprintf(
		"node.id=%d\nprocess.roles=broker\nlisteners=PLAINTEXT://127.0.0.1:%d\n%s\n%s", id,
		freePorts(t, 1)[0], regexp.MustCompile(`controller.quorum.voters=.*`).FindString(first), extra))
	startAll([]*proc{p})
	return append(nodes, p)
}

func (m *moving) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *moving) command(line string) *exec.Cmd {
	args := append(strings.Fields(line), "--bootstrap-server", strings.Join(m.seeds, ","))
	return daemonCommand(m.t, args...)
}

// expect runs a command, and checks its exit code and parts of its output.
func (m *moving) expect(line string, code int, parts ...string) {
	m.t.Helper()
	got, out := runCommand(m.t, m.t.TempDir(), m.command(line).Args[1:]...)
	m.t.Logf("$ lockstepd %s\n%s", line, out)
	lacks := func(part string) bool { return !strings.Contains(out, part) }
	if got != code || slices.ContainsFunc(parts, lacks) {
		m.t.Fatalf("exit code %d, want %d and %q", got, code, parts)
	}
}

func (m *moving) report(line string) (r rebalance.Report) {
	m.t.Helper()
	cmd, stderr := m.command(line+" --json"), &bytes.Buffer{}
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", line, err, stderr)
	}
	m.must(json.Unmarshal(out, &r))
	return r
}

// startMoving starts a command, and waits until a reassignment is in progress.
func (m *moving) startMoving(line string) (*exec.Cmd, *bytes.Buffer) {
	m.t.Helper()
	cmd, out := m.command(line), &bytes.Buffer{}
	cmd.Stdout, cmd.Stderr = out, out
	m.must(cmd.Start())
	m.t.Cleanup(func() { _ = cmd.Process.Kill() }) // it may have ended
	eventually(m.t, "a reassignment is in progress", func() bool { return m.inProgress() > 0 })
	return cmd, out
}

func (m *moving) topics() kadm.TopicDetails {
	m.t.Helper()
	time.Sleep(10 * time.Millisecond) // the client caches metadata for so long
	topics, err := m.admin.ListTopicsWithInternal(deadline(m.t))
	m.must(err)
	return topics
}

func (m *moving) inProgress() (n int) {
	all, err := m.admin.ListPartitionReassignments(deadline(m.t), m.topics().TopicsSet())
	m.must(err)
	all.Each(func(r kadm.ListPartitionReassignmentsResponse) { n += min(len(r.AddingReplicas), 1) })
	return n
}

// fill creates a topic with batches of 200 kB, so that a copy takes several fetches.
func (m *moving) fill(name string, partitions int32, factor int16, batches int) {
	m.t.Helper()
	_, err := m.admin.CreateTopic(deadline(m.t), partitions, factor, nil, name)
	m.must(err)
	for range batches {
		var records []*kgo.Record
		for p := range partitions {
			records = append(records, &kgo.Record{Topic: name, Partition: p, Value: make([]byte, 2e5)})
		}
		m.must(m.client.ProduceSync(deadline(m.t), records...).FirstErr())
	}
}

// throttles lists the throttle configs that are set on topics, on broker 1 and on the cluster.
func (m *moving) throttles() (found []string) {
	m.t.Helper()
	topics, err := m.admin.DescribeTopicConfigs(deadline(m.t), m.topics().Names()...)
	m.must(err)
	cluster, err := m.admin.DescribeBrokerConfigs(deadline(m.t))
	m.must(err)
	first, err := m.admin.DescribeBrokerConfigs(deadline(m.t), 1)
	m.must(err)
	for _, r := range slices.Concat(topics, cluster, first) {
		for _, c := range r.Configs {
			if strings.Contains(c.Key, "throttled") && strings.HasPrefix(c.Source.String(), "DYNAMIC") {
				found = append(found, fmt.Sprintf("%s %s=%s", r.Name, c.Key, c.MaybeValue()))
			}
		}
	}
	slices.Sort(found)
	return found
}

func (m *moving) expectThrottles(want ...string) {
	m.t.Helper()
	if got := m.throttles(); !slices.Equal(got, want) {
		m.t.Fatalf("the throttles are %q, want %q", got, want)
	}
}

// setOwnThrottles sets throttles as an operator does, and returns them.
func (m *moving) setOwnThrottles(name string) []string {
	m.t.Helper()
	set := func(key, value string) []kadm.AlterConfig {
		return []kadm.AlterConfig{{Name: key, Value: &value}}
	}
	_, err := m.admin.AlterTopicConfigs(deadline(m.t), set(followerList, "0:1"), name)
	m.must(err)
	_, err = m.admin.AlterBrokerConfigs(deadline(m.t), set(leaderRate, "900000000"), 1)
	m.must(err)
	eventually(m.t, "the throttles are set", func() bool { return len(m.throttles()) == 2 })
	return []string{"1 " + leaderRate + "=900000000", name + " " + followerList + "=0:1"}
}

// expectEven checks that so many brokers have replicas and leaders within 10 % or one of the mean.
func (m *moving) expectEven(brokers int) {
	m.t.Helper()
	var replicas, leaders map[int32]int
	eventually(m.t, "the preferred leaders lead", func() bool {
		replicas, leaders = map[int32]int{}, map[int32]int{}
		arePreferred := true
		m.topics().EachPartition(func(p kadm.PartitionDetail) {
			leaders[p.Leader]++
			for _, id := range p.Replicas {
				replicas[id]++
			}
			arePreferred = arePreferred && p.Leader == p.Replicas[0]
		})
		return arePreferred
	})
	m.t.Logf("replicas %v, leaders %v", replicas, leaders)
	for _, byBroker := range []map[int32]int{replicas, leaders} {
		counts, sum := slices.Sorted(maps.Values(byBroker)), 0
		for _, n := range counts {
			sum += n
		}
		least, most := counts[0], counts[len(counts)-1]
		isOff := most-least > 1 && max(most*brokers-sum, sum-least*brokers) > sum/10
		if len(counts) != brokers || isOff {
			m.t.Fatalf("not even on %d brokers: %v", brokers, byBroker)
		}
	}
}

// growAndShrink takes a loaded cluster of three brokers to five, which grow starts, and back.
func (m *moving) growAndShrink(partitions int32, records int, grow func()) {
	t := m.t
	createTopic(t, m.client, partitions, 3, "2")
	own := m.setOwnThrottles(topic)
	w := startWorkload(t, m.seeds, partitions)
	for range records / 100 { // each wait has a deadline
		w.awaitProgressEverywhere(100)
	}
	grow()
	if r := m.report("rebalance"); r.Moved != 0 || r.CopiedReplicas < int(partitions)*6/5 {
		t.Fatalf("the plan copies %d replicas, and moved %d", r.CopiedReplicas, r.Moved)
	}
	m.expectEven(3)
	for _, step := range []struct {
		line    string
		brokers int
	}{{"rebalance", 5}, {"decommission 5", 4}, {"decommission 4", 3}} {
		began, before := time.Now(), w.count()
		w.resetPause()
		w.flood()
		r := m.report(step.line + " --execute")
		t.Logf("%s: %d replicas, %s in %.1f s; %d records acknowledged meanwhile, longest pause %v",
			step.line, r.CopiedReplicas, sizeText(r.CopiedBytes), time.Since(began).Seconds(),
			w.count()-before, w.resetPause())
		m.expectEven(step.brokers)
		m.expectThrottles(own...)
		w.awaitProgressEverywhere(10)
	}
	w.stop()
	w.verify(m.seeds)
	t.Logf("%d records acknowledged, all there, once and in order", w.total)
}

func TestClusterUnderLoadGrowsToFiveBrokersAndShrinksBack(t *testing.T) {
	t.Parallel()
	partitions, records := int32(20), 100
	if os.Getenv("REBALANCE_LARGE") != "" { // make rebalance-test
		partitions, records = 100, 1000
	}
	nodes := newCluster(t, 3, longSession)
	m := newMoving(t, addrs(nodes))
	m.growAndShrink(partitions, records, func() {
		nodes = addBroker(t, addBroker(t, nodes, longSession), longSession)
	})
	m.expect("rebalance", exitOK, "no partition moves", "broker 4 is cordoned")
	m.expect("rebalance --uncordon 4,5 --execute", exitOK)
	m.expectEven(5)

	m.expect("decommission 4 55 --execute", exitFailed, "broker 55 is not registered")
	m.expect("decommission 4 5 --execute", exitOK)
	nodes[3].terminate()
	m.expect("decommission 4 5 --execute", exitOK, "4 has no replicas, is down", "Stop it")
	nodes[4].terminate()
	m.expect("decommission 4 5 --execute", exitOK, "5 has no replicas, is down")
}

// interruptAndResume raises the replication factor of a topic with a throttle that lets it take
// days. The command is interrupted, killed, cancelled and resumed.
func (m *moving) interruptAndResume() {
	const slow = "rebalance --topic slow --replication-factor 2 --execute --throttle 10"
	m.fill("slow", 3, 1, 20)
	cmd, out := m.startMoving(slow)
	m.must(cmd.Process.Signal(os.Interrupt))
	if _ = cmd.Wait(); cmd.ProcessState.ExitCode() != exitFailed ||
		!strings.Contains(out.String(), "Run the same command to continue") {
		m.t.Fatalf("%v: %s", cmd.ProcessState, out)
	}
	m.expect(slow+" --timeout 2s", exitFailed, "an earlier run has not finished", "raise --throttle")
	m.expect("rebalance --cancel", exitOK, "cancelled 3 reassignments")
	m.expectThrottles()
	cmd, _ = m.startMoving(slow)
	m.must(cmd.Process.Kill())
	_ = cmd.Wait() // killed
	m.expect(strings.Replace(slow, "--throttle 10", "--throttle 1GiB", 1), exitOK,
		"reassignments in progress: 3")
	m.expectThrottles()
	m.expect("rebalance --topic slow --replication-factor 2", exitOK, "no partition moves")
	_, err := m.admin.DeleteTopic(deadline(m.t), "slow")
	m.must(err)
}

func TestRebalanceResumesAndSurvivesOtherChanges(t *testing.T) {
	t.Parallel()
	m := newMoving(t, addrs(newCluster(t, 3, longSession+
		"offsets.topic.replication.factor=1\noffsets.topic.num.partitions=4\n")))
	m.interruptAndResume()

	m.fill("doomed", 3, 1, 20)
	cmd, out := m.startMoving("rebalance --replication-factor 2 --execute --throttle 10")
	_, err := m.admin.DeleteTopic(deadline(t), "doomed")
	m.must(err)
	if err := cmd.Wait(); err != nil || !strings.Contains(out.String(), "doomed was deleted") {
		t.Fatalf("%v: %s", err, out)
	}
	m.expectThrottles()

	m.fill(topic, 2, 1, 1)
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, 1, -1)
	m.must(m.admin.CommitAllOffsets(deadline(t), groupID, offsets))
	m.expect("rebalance --replication-factor 4 --execute", exitFailed, "only 3 brokers can hold")
	m.expect("rebalance --topic none", exitFailed, `topic "none" does not exist`)
	m.expect("decommission 9", exitFailed, "broker 9 is not registered")
	m.expect("decommission 3 --execute", exitOK, "its node is still a controller voter")
	m.expect("decommission 3 --cancel", exitOK)
	m.expect("rebalance --replication-factor 3 --execute", exitOK, "__consumer_offsets-3")
	m.expectEven(3)
	m.expect("decommission 3 --execute", exitFailed, "needs 3 replicas, but only 2 brokers")
	m.expectThrottles()
}

func TestRebalanceStopsWhenAnotherClientCancelsIt(t *testing.T) {
	t.Parallel()
	m := newMoving(t, addrs(newCluster(t, 3, longSession)))
	m.seeds = []string{"PLAINTEXT://" + m.seeds[0]} // as Kafka's tools accept it
	m.fill("slow", 6, 1, 20)
	const slow = "rebalance --replication-factor 2 --execute --throttle 10 --moves-per-broker 1"
	expectStop := func(cmd *exec.Cmd, out *bytes.Buffer, reason string) {
		t.Helper()
		if _ = cmd.Wait(); cmd.ProcessState.ExitCode() != exitFailed ||
			!strings.Contains(out.String(), reason) {
			t.Fatalf("%v: %s", cmd.ProcessState, out)
		}
	}
	cmd, out := m.startMoving(slow)
	m.expect("rebalance --cancel", exitOK)
	expectStop(cmd, out, "another client")
	m.expect("rebalance --cancel", exitOK) // the run may have started a move meanwhile
	m.expectThrottles()

	eventually(t, "no reassignment is in progress", func() bool { return m.inProgress() == 0 })
	m.fill("slower", 9, 1, 10)
	cmd, out = m.startMoving(slow)
	_, err := m.admin.AlterBrokerConfigs(deadline(t), []kadm.AlterConfig{
		{Op: kadm.DeleteConfig, Name: leaderRate},
		{Op: kadm.DeleteConfig, Name: "follower.replication.throttled.rate"},
	})
	m.must(err)
	expectStop(cmd, out, "another client removed the throttle")
	m.expect(strings.Replace(slow, "--throttle 10", "--throttle 1GiB", 1), exitOK)
	m.expectThrottles()
}

func TestDeadBrokerIsDecommissionedButForItsOnlyReplicas(t *testing.T) {
	t.Parallel()
	nodes := addBroker(t, newCluster(t, 3, longSession), longSession)
	m := newMoving(t, addrs(nodes[:3]))
	m.fill("single", 4, 1, 1)
	m.fill(topic, 4, 2, 20)
	cmd, _ := m.startMoving("rebalance --topic events --replication-factor 3 --execute --throttle 10")
	m.must(cmd.Process.Kill())
	_ = cmd.Wait() // killed
	nodes[3].terminate()
	m.expect("rebalance --execute", exitFailed, "broker 4 has replicas and is down")
	m.expect("decommission 4", exitFailed, "4 (down)", "cannot be copied: single-")
	m.expect("decommission 4 --execute", exitFailed, "are cancelled first", "copied: single-")
	m.expectThrottles()
	_, err := m.admin.DeleteTopic(deadline(t), "single")
	m.must(err)
	m.expect("decommission 4 --execute", exitOK, "was unregistered")
	m.expect("rebalance --replication-factor 3 --execute", exitOK)
	m.expectEven(3)
}

func TestMovesKeepCordonsAndReportOfflineDisks(t *testing.T) {
	t.Parallel()
	nodes := addBroker(t, newCluster(t, 1, longSession), longSession+"log.dirs=good,bad\n")
	m := newMoving(t, addrs(nodes[:1]))
	bad, err := filepath.EvalSymlinks(filepath.Join(nodes[1].dir, "bad"))
	m.must(err)
	const configs = "kafka-configs.sh --entity-type brokers --entity-name 2 "
	m.expect("kafka-topics.sh --create --topic one --replica-assignment 2 "+
		"--config min.insync.replicas=2", exitOK)
	m.expect(configs+"--alter --add-config cordoned.log.dirs="+bad, exitOK)
	m.expect("decommission 2 --execute", exitOK, "fewer replicas than min.insync.replicas: one-0")
	m.expect("rebalance --uncordon 2 --execute", exitOK, "keeps cordoned.log.dirs="+bad)
	m.expect(configs+"--describe", exitOK, "cordoned.log.dirs="+bad+" ")
	m.expect(configs+"--alter --delete-config cordoned.log.dirs", exitOK)

	m.fill(topic, 4, 2, 1)
	m.expect("kafka-topics.sh --create --topic two --replica-assignment 1,1", exitOK)
	nodes[1].terminate()
	m.must(os.RemoveAll(bad))
	startAll(nodes[1:])
	eventually(t, "rebalance fails and names the replicas", func() bool {
		code, out := runCommand(t, t.TempDir(), m.command("rebalance --execute").Args[1:]...)
		return code == exitFailed && strings.Contains(out, "stay in offline log directories: events-")
	})
	nodes[1].awaitLog("lockstepd format --join --cluster-id ID")
	m.expect("rebalance --topic two", exitOK, "no partition moves")
	m.expect("rebalance --replication-factor 2 --execute --timeout 30s", exitFailed,
		"note: replicas stay in offline log directories: events-",
		"rebalance: the new replica of ", "replace the disk and restart the broker")
	eventually(t, "the moves are cancelled", func() bool { return m.inProgress() == 0 })
}

func TestRebalanceUsesClientPropertiesAndReportsMissingPermissions(t *testing.T) {
	t.Parallel()
	a := testcerts.New("test authority")
	m := &moving{t: t, seeds: addrs(securedCluster(t, a, controlled))}
	as := func(user, password string) string {
		return " --command-config " + clientProperties(t, a, "SCRAM-SHA-256", scramModule, user, password)
	}
	alice := as("alice", "alice-secret")
	m.expect("kafka-topics.sh --create --topic t --partitions 3 --replication-factor 1"+alice, exitOK)
	m.expect("kafka-configs.sh --alter --entity-type users --entity-name bob "+
		"--add-config SCRAM-SHA-256=[password=b0b]"+alice, exitOK)
	m.expect("rebalance --replication-factor 2 --execute"+alice, exitOK, "reassigned 3 partitions")
	m.expect("rebalance"+as("alice", "wrong"), exitFailed, "SASL_AUTHENTICATION_FAILED")
	m.expect("rebalance"+as("bob", "b0b"), exitFailed, "CLUSTER_AUTHORIZATION_FAILED")

	// A plan without the topics that bob may not describe would be wrong.
	bob, allow := as("bob", "b0b"), "kafka-acls.sh --add --allow-principal User:bob "
	failsWith := func(line, want string) {
		t.Helper()
		eventually(t, line+" fails with "+want, func() bool { // ACLs take a moment
			code, out := runCommand(t, t.TempDir(), m.command(line + bob).Args[1:]...)
			return code == exitFailed && strings.Contains(out, want)
		})
	}
	m.expect(allow+"--cluster --operation All"+alice, exitOK)
	failsWith("rebalance", "log directories: topic t: TOPIC_AUTHORIZATION_FAILED")
	m.expect(allow+"--topic * --operation Describe"+alice, exitOK)
	failsWith("rebalance --replication-factor 3 --execute", "the topics' configs: topic t: TOPIC_AUTH")
	m.expect("rebalance --replication-factor 3"+alice, exitOK, "reassign 3 partitions")
}

func TestWrongRebalanceCommandLineIsRejected(t *testing.T) {
	for line, want := range map[string]string{ // order: independent checks
		"rebalance":                        "--bootstrap-server is required",
		"rebalance 3":                      `unexpected argument "3"`,
		"rebalance --replication-factor 0": "must be at least 1",
		"decommission":                     "the id of a broker is required",
		"decommission 1,b":                 `"b" is not a broker id`,
		"decommission 1 --bootstrap-server 127.0.0.1:1 --execute --cancel": "exclude each other",
		"decommission 1 --bootstrap-server 127.0.0.1:1 --throttle 0":       "between 1 and",
		"decommission 1 --bootstrap-server 127.0.0.1:1 --throttle 5Mb":     "not bytes per second",
	} {
		var out strings.Builder
		if code := run(strings.Fields(line), &out, &out); code != exitUsage ||
			!strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d, %s", line, code, &out)
		}
	}
	for text, want := range map[string]int64{ // order: independent checks
		"1000": 1000, "50MB": 50e6, "50M": 50e6, "1.5 KiB/s": 1536, "2Gi": 2 << 30, "10kB": 1e4,
	} {
		if got, err := parseRate(text); got != want {
			t.Errorf("%s is %d, %v", text, got, err)
		}
	}
}
