package main

import (
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestConsoleProducerFailsForEachRecordThatWasNotAcknowledged(t *testing.T) {
	t.Parallel()
	c := newConsoles(t)
	c.createTopic("small", 1, "max.message.bytes=20000")
	many := numberLines(0, 50_000)
	large, huge := strings.Repeat("x", 30_000), strings.Repeat("x", 2<<20)
	c.fails("producer", many+large+"\n"+huge+"\nafter\n", "--topic small",
		"line 50001 to topic small: MESSAGE_TOO_LARGE", "line 50002 to topic small: MESSAGE_TOO_LARGE",
		"2 of 50003 records were not acknowledged")
	c.fails("producer", large+"\nnever\n", "--topic small --sync", "1 of 1 records")
	c.produce("end\n", "--topic small")
	c.consume(many+"after\nend\n", "--topic small --from-beginning --max-messages 50002")

	c.createTopic("large", 1, "max.message.bytes=3000000")
	c.produce(huge, "--topic large --producer-property max.request.size=3000000")
	c.consume(huge+"\n", "--topic large --from-beginning --max-messages 1")

	c.createTopic("compacted", 1, "cleanup.policy=compact")
	c.fails("producer", "no key\n", "--topic compacted", "INVALID_RECORD", "1 of 1 records")
	c.fails("producer", "a\n", "--topic a/b", "INVALID_TOPIC")
	c.fails("consumer", "", "--topic a/b", "INVALID_TOPIC")
}

func TestConsoleToolsReportAMissingTopicOrBroker(t *testing.T) {
	t.Parallel()
	node := single(t, "--set", "auto.create.topics.enable=false")
	c := consolesOf(t, node.addr())
	c.fails("producer", "a\n", "--topic missing --max-block-ms 2000", "UNKNOWN_TOPIC", "max.block.ms")

	c.createTopic("events", 1)
	consumer := c.start("consumer", "--topic events --partition 0 --from-beginning")
	producer := c.start("producer", "--topic events --command-property delivery.timeout.ms=5000")
	fmt.Fprintln(producer.stdin, "stored")
	consumer.expectLine("stored\n")
	node.kill()
	fmt.Fprintln(producer.stdin, "lost")
	if errs := producer.end(0, exitFailed); !strings.Contains(errs, "sending line 2 to") {
		t.Errorf("without a broker: %s", errs)
	}
	consumer.end(syscall.SIGINT, 130)
	c.fails("consumer", "", "--topic events --timeout-ms 1", "timed out", "total of 0 messages")
}

func TestConsoleToolsKeepBytesWithEveryCodecAndAcks(t *testing.T) {
	t.Parallel()
	c := newConsoles(t)
	line := "\xff\x00\x1b[2J\xc3" + strings.Repeat("a", 200) + "\n"
	for codec, flags := range []string{
		"--request-required-acks 0",
		"--compression-codec --request-required-acks all",
		"--compression-codec snappy --request-required-acks 1",
		"--compression-codec=lz4 --command-property enable.idempotence=false",
		"--producer-property compression.type=zstd",
	} {
		topic := fmt.Sprint("codec", codec)
		c.produce(line, "--topic "+topic+" "+flags)
		c.consume(line, "--topic "+topic+" --from-beginning --max-messages 1")
		fetches := newClient(t, []string{c.server}, kgo.ConsumeTopics(topic)).PollFetches(deadline(t))
		if got := fetches.Records()[0].Attrs.CompressionType(); int(got) != codec {
			t.Errorf("%s: codec %d", flags, got)
		}
	}
	c.consume("Epoch:0\t"+line, "--whitelist codec0 --from-beginning --max-messages 1 "+
		"--property print.epoch=true --value-deserializer StringDeserializer")
}

func TestConsoleProducerKeepsTheOrderWithoutAcknowledgements(t *testing.T) {
	t.Parallel()
	c := newConsoles(t)
	var lines strings.Builder
	for i := range 400 {
		fmt.Fprintln(&lines, i, strings.Repeat("x", i%2*20_000))
	}
	c.createTopic("events", 1)
	c.produce(lines.String(), "--topic events --request-required-acks 0")
	if _, got, _ := c.run("consumer", "", "--topic events --from-beginning --max-messages 400"); got != lines.String() {
		t.Error("the records are out of order")
	}
}

func TestConsoleConsumerResetsAnOffsetAfterTheEndOfTheLog(t *testing.T) {
	t.Parallel()
	c := newConsoles(t)
	c.produce("a\nb\n", "--topic events")
	offsets := kadm.Offsets{}
	offsets.AddOffset("events", 0, 100, -1)
	admin := kadm.NewClient(newClient(t, []string{c.server}))
	eventually(t, "the group commits", func() bool {
		return admin.CommitAllOffsets(deadline(t), "ahead", offsets) == nil
	})
	eventually(t, "a run without records commits the end", func() bool {
		c.run("consumer", "", "--topic events --group ahead --timeout-ms 2000")
		return c.committed("ahead") == 2
	})
}

func TestConsoleConsumerWarnsOfAnOffsetAfterTheEnd(t *testing.T) {
	t.Parallel()
	c := newConsoles(t)
	c.produce("a\nb\n", "--topic events")
	const warning = "after the end of partition events-0, whose log end offset is 2"
	for offset, want := range map[string]bool{"2": false, "3": true, "latest": false} {
		code, _, errs := c.run("consumer", "",
			"--topic events --partition 0 --max-messages 0 --offset "+offset)
		if code != exitOK || strings.Contains(errs, warning) != want {
			t.Errorf("--offset %s: exit code %d: %s", offset, code, errs)
		}
	}
}

func TestConsoleConsumerCommitsExactlyWhatItHasPrinted(t *testing.T) {
	t.Parallel()
	c := newConsoles(t)
	c.createTopic("events", 3)
	c.produce(numberLines(0, 200_000), "--topic events") // more than a pipe holds

	busy := c.start("consumer", "--topic events --from-beginning --group busy")
	_, err := busy.lines.Peek(1)
	mustSucceed(t, err)
	mustSucceed(t, busy.cmd.Process.Signal(syscall.SIGINT))
	printed, err := io.ReadAll(busy.lines)
	mustSucceed(t, err)
	busy.end(0, 130)
	c.expectGroup("busy", fmt.Sprint("Empty ", strings.Count(string(printed), "\n")))

	// The write of the second record never ends, because the test stops reading.
	c.produce("short\n"+strings.Repeat("x", 500_000), "--topic long")
	blocked := c.start("consumer", "--topic long --from-beginning --group blocked")
	blocked.expectLine("short\n")
	_, err = blocked.lines.Peek(1)
	mustSucceed(t, err)
	blocked.end(syscall.SIGTERM, 143)
	c.expectGroup("blocked", "Empty 1")

	closed := c.start("consumer", "--topic later --from-beginning --group closed")
	closed.stdout.Close()
	c.produce("unseen\n", "--topic later")
	closed.end(0, exitOK)
	c.expectGroup("closed", "Empty 0")
}

func TestConsoleConsumersOfAGroupPrintEachRecordOnce(t *testing.T) {
	t.Parallel()
	const records = 60_000
	c := newConsoles(t)
	c.createTopic("events", 4)
	c.produce(numberLines(0, records), "--topic events "+
		"--producer-property partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner")
	for group, property := range map[string]string{ // order: each alone
		"eager":       "group.protocol=classic",
		"cooperative": "partition.assignment.strategy=CooperativeStickyAssignor",
		"consumer":    "group.protocol=consumer",
	} {
		flags := "--topic events --from-beginning --group " + group + " --command-property " + property
		outputs := make(chan string)
		for range 3 {
			consumer := c.start("consumer", fmt.Sprint(flags, " --max-messages ", records/3))
			go func() {
				out, _ := io.ReadAll(consumer.lines) // a failure shows as missing records
				consumer.end(0, exitOK)
				outputs <- string(out)
			}()
		}
		got := slices.Sorted(strings.Lines(<-outputs + <-outputs + <-outputs))
		if distinct := len(slices.Compact(got)); distinct != records {
			t.Errorf("group %s has printed %d distinct records", group, distinct)
		}
		c.expectGroup(group, fmt.Sprint("Empty ", records))
	}
}

func TestConsoleToolsSurviveTheLossOfTheLeader(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, quickElections)
	c := consolesOf(t, addrs(nodes)[0])
	c.server = strings.Join(addrs(nodes), ",")
	createTopic(t, c.client, 1, 3, "2")
	awaitFullISR(t, c.admin, 3)
	topics, err := c.admin.ListTopics(deadline(t), topic)
	mustSucceed(t, err)

	consumer := c.start("consumer", "--from-beginning --group g --max-messages 2000 --topic "+topic)
	producer := c.start("producer", "--topic "+topic)
	fmt.Fprint(producer.stdin, numberLines(0, 1000))
	consumer.expectLine("0\n")
	nodes[topics[topic].Partitions[0].Leader-1].kill()
	fmt.Fprint(producer.stdin, numberLines(1000, 2000))
	producer.stdin.Close()
	producer.end(0, exitOK)
	if rest, err := io.ReadAll(consumer.lines); string(rest) != numberLines(1, 2000) {
		t.Errorf("the consumer has printed %d more lines: %v", strings.Count(string(rest), "\n"), err)
	}
	consumer.end(0, exitOK)

	toolUser{t, c.server}.prints(
		"kafka-configs.sh --alter --add-config min.insync.replicas=3 --topic "+topic, "Completed")
	eventually(t, "the producer explains its wait", func() bool {
		code, _, errs := c.run("producer", "a\n",
			"--command-property delivery.timeout.ms=12000 --topic "+topic)
		return code == exitFailed && strings.Contains(errs, "has 2 of 3 replicas in sync")
	})
	c.fails("producer", "a\n", "--message-send-max-retries 3 --topic "+topic, "NOT_ENOUGH_REPLICAS")
}

func TestConsoleToolsAuthenticateAndObeyACLs(t *testing.T) {
	t.Parallel()
	a := testcerts.New("test authority")
	c := consolesOf(t, addrs(securedCluster(t, a, controlled))[0])
	alice := clientProperties(t, a, "SCRAM-SHA-256", scramModule, "alice", "alice-secret")
	c.produce("a\nb\n", "--topic events --producer.config "+alice)
	c.consume("a\n", "--topic events --from-beginning --max-messages 1 --consumer.config "+alice)

	// The chart's lockstep-admin appends its flags, and its file can be read only once.
	wrapped := c
	wrapped.program = func(role string, args ...string) *exec.Cmd {
		script := `exec "$@" --command-config <(cat "$0")`
		return exec.Command("bash", slices.Concat([]string{"-c", script, alice},
			c.program(role, args...).Args)...)
	}
	own := filepath.Join(t.TempDir(), "own.properties")
	write(t, own, "auto.offset.reset=earliest\nsecurity.protocol=PLAINTEXT\n")
	wrapped.produce("c\n", "--topic wrapped --broker-list 127.0.0.1:1 --producer.config "+own)
	wrapped.consume("c\n", "--topic wrapped --max-messages 1 --consumer.config "+own)

	// KAFKA_OPTS applies to the result of the files and the command line.
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	write(t, jaas, "KafkaClient { org.apache.kafka.common.security."+scramModule+
		` required username="alice" password="alice-secret"; };`)
	withJAAS := c
	withJAAS.program = func(role string, args ...string) *exec.Cmd {
		cmd := c.program(role, args...)
		cmd.Env = append(cmd.Environ(), "KAFKA_OPTS=-Djava.security.auth.login.config="+jaas)
		return cmd
	}
	withJAAS.produce("d\n",
		"--topic events --producer-property sasl.jaas.config= --producer.config "+alice)

	admin := toolUser{t, c.server}
	admin.prints("kafka-configs.sh --alter --user app --add-config SCRAM-SHA-256=[password=secret] "+
		"--command-config "+alice, "Completed")
	app := " --command-config " +
		clientProperties(t, a, "SCRAM-SHA-256", scramModule, "app", "secret")
	eventually(t, "the user exists", func() bool {
		code, _, _ := c.run("producer", "", "--topic events"+app)
		return code == exitOK
	})
	c.fails("producer", "a\n", "--topic events"+app, "TOPIC_AUTHORIZATION_FAILED")
	c.fails("consumer", "", "--topic events"+app, "TOPIC_AUTHORIZATION_FAILED")
	admin.prints("kafka-acls.sh --add --allow-principal User:app --operation Describe "+
		"--topic events --command-config "+alice, "DESCRIBE")
	c.fails("producer", "a\n", "--topic events"+app, "AUTHORIZATION_FAILED")
	c.fails("consumer", "", "--topic events --group g"+app, "AUTHORIZATION_FAILED")
	c.fails("consumer", "", "--topic events --partition 0 --from-beginning"+app,
		"TOPIC_AUTHORIZATION_FAILED")
	wrong := clientProperties(t, a, "SCRAM-SHA-256", scramModule, "app", "wrong")
	c.fails("consumer", "", "--topic events --command-config "+wrong, "SASL_AUTHENTICATION_FAILED")
}
