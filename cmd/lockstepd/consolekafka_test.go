package main

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestConsoleToolsBehaveLikeKafkas(t *testing.T) {
	t.Parallel()
	checkLikeKafka(newConsoles(t))
}

// Kafka's own tools prove the expectations of the test above.
func TestConsoleToolsOfApacheKafkaBehaveAsExpected(t *testing.T) {
	kafka := installedKafka(t)
	c := newConsoles(t)
	c.program = func(role string, args ...string) *exec.Cmd {
		class := map[string]string{
			"producer": "ConsoleProducer", "consumer": "consumer.ConsoleConsumer",
		}
		return kafka.Tool(t.Context(), "org.apache.kafka.tools."+class[role], args...)
	}
	checkLikeKafka(c)
}

func checkLikeKafka(c consoles) {
	run := func(name string, check func(consoles)) {
		c.t.Run(name, func(t *testing.T) {
			own := c
			own.t = t
			check(own)
		})
	}
	run("lines", checkLines)
	run("fields", checkFields)
	run("keys", checkPartitionsOfKeys)
	run("deserializers", checkDeserializers)
	run("offsets", checkOffsets)
	run("groups", checkGroups)
	run("transactions", checkIsolation)
	run("signals", checkSignals)
}

func checkLines(c consoles) {
	long := strings.Repeat("x", 900_000)
	c.produce("a\r\n\n b \rc\n"+long+"\nü\x1b\nlast", "--topic lines --compression-codec")
	c.consume("a\n\n b \nc\n"+long+"\nü\x1b\nlast\n",
		"--topic lines --from-beginning --max-messages 7")
	c.consume("a\n", "--include l.n.s --from-beginning --max-messages 1")
	c.produce("", "--topic lines-unused")
	c.consume("", "--include ine --from-beginning --timeout-ms 1500")
	waiting := c.start("consumer", "--topic lines-awaited")
	eventually(c.t, "the consumer has created its topic", func() bool {
		return c.hasTopic("lines-awaited")
	})
	waiting.end(syscall.SIGTERM, 143)
	if c.hasTopic("lines-unused") {
		c.t.Error("an empty input has created a topic")
	}
}

func checkFields(c consoles) {
	const headersAndKey = "--reader-property parse.headers=true --reader-property parse.key=TRUE"
	c.produce("a:1,b:-,c:,\tk\tv\tw\n-\t-\t-\na:b:c\t\t\n",
		"--topic fields --reader-property null.marker=- "+headersAndKey)
	c.produce("bare\nh\tv\n", "--topic fields --reader-property ignore.error=true "+headersAndKey)
	code, _, _ := c.run("producer", "k=v=w\nbare\nk=never\n",
		"--topic fields --property parse.key=true --property key.separator==")
	if code != exitFailed {
		c.t.Errorf("a line without a key: exit code %d", code)
	}
	c.produce("end\n", "--topic fields --sync --request-required-acks 1")
	const all = "--topic fields --from-beginning --max-messages "
	c.consume("a:1,b:null,c:\tk\tv\tw\nNO_HEADERS\tnull\tnull\na:b:c\t\t\nNO_HEADERS\tnull\tbare\n"+
		"h:null\tnull\tv\nNO_HEADERS\tk\tv=w\nNO_HEADERS\tnull\tend\n",
		all+"7 --property print.headers=true --property print.key=true")
	c.consume("Partition:0|Offset:0|a:1+b:NIL+c:;", all+"1"+formatterProperties(
		"print.headers=true print.offset=true print.partition=true print.value=false "+
			"key.separator=| line.separator=; headers.separator=+ null.literal=NIL"))
	c.write(&kgo.Record{Topic: "fields-time", Timestamp: time.UnixMilli(1700000000123)})
	c.consume("CreateTime:1700000000123\tnull\n",
		"--topic fields-time --from-beginning --max-messages 1 --property print.timestamp=true")
}

func formatterProperties(pairs string) string {
	return strings.ReplaceAll(" "+pairs, " ", " --formatter-property ")
}

func checkPartitionsOfKeys(c consoles) {
	c.createTopic("keys", 7)
	c.produce(":\na:\nalice:\nbob:\nü:\n1234567:"+strings.Repeat("x", 50_000)+"\n",
		"--topic keys --property parse.key=true --property key.separator=:")
	_, out, _ := c.run("consumer", "", "--topic keys --from-beginning --max-messages 6"+
		formatterProperties("print.partition=true print.key=true print.value=false key.separator=="))
	out = strings.ReplaceAll(out, "Partition:", "")
	got := strings.Join(slices.Sorted(strings.FieldsSeq(out)), " ")
	if want := "0=1234567 0=ü 1=alice 2= 5=a 5=bob"; got != want {
		c.t.Errorf("got %s, want %s", got, want)
	}
}

func checkDeserializers(c consoles) {
	const class = " org.apache.kafka.common.serialization."
	for _, d := range []struct {
		key, value, want string
		fields           [][2]string
	}{
		{"Integer", "Long", "-2\t258\n", [][2]string{
			{"\xff\xff\xff\xfe", "\x00\x00\x00\x00\x00\x00\x01\x02"},
		}},
		{"Short", "Boolean", "-32768\ttrue\n", [][2]string{{"\x80\x00", "\x01"}}},
		{"String", "Bytes", "ü\ta \\x5C\\x00\\xFF~\n", [][2]string{{"ü", "a \\\x00\xff~"}}},
		{"Float", "Double", "0.1\t-1.0E7\nNaN\t9.765625E-4\n-0.0\t-Infinity\n", [][2]string{
			{"\x3d\xcc\xcc\xcd", "\xc1\x63\x12\xd0\x00\x00\x00\x00"},
			{"\x7f\xc0\x00\x00", "\x3f\x50\x00\x00\x00\x00\x00\x00"},
			{"\x80\x00\x00\x00", "\xff\xf0\x00\x00\x00\x00\x00\x00"},
		}},
	} {
		for _, f := range d.fields {
			c.write(&kgo.Record{Topic: d.key, Key: []byte(f[0]), Value: []byte(f[1])})
		}
		c.consume(d.want, fmt.Sprintf("--topic %s --from-beginning --max-messages %d "+
			"--formatter org.apache.kafka.tools.consumer.DefaultMessageFormatter "+
			"--property print.key=true --key-deserializer%s%[1]sDeserializer "+
			"--value-deserializer%[3]s%[4]sDeserializer", d.key, len(d.fields), class, d.value))
	}
	c.produce("odd\n\x00\x00\x00\x07\n", "--topic mixed")
	const mixed = "--topic mixed --from-beginning --max-messages 2 --value-deserializer" +
		class + "IntegerDeserializer"
	if code, out, _ := c.run("consumer", "", mixed); code != exitFailed || out != "" {
		c.t.Errorf("three bytes as an integer: exit code %d: %q", code, out)
	}
	code, out, errs := c.run("consumer", "", mixed+" --skip-message-on-error")
	if code != exitOK || out != "7\n" || !strings.Contains(errs, "total of 2 messages") {
		c.t.Errorf("skipping: exit code %d: %q %s", code, out, errs)
	}
}

func checkOffsets(c consoles) {
	c.produce(numberLines(0, 5), "--topic offsets")
	c.consume("3\n4\n", "--topic offsets --partition 0 --offset 3 --max-messages 2")
	c.consume("0\n", "--topic offsets --partition 0 --offset earliest --max-messages 1")
	c.consume("", "--topic offsets --partition 0 --timeout-ms 1500")
	c.consume("", "--topic offsets --partition 0 --offset 99 --timeout-ms 1500")
	c.consume("", "--topic offsets --from-beginning --max-messages 0")
}

func checkGroups(c consoles) {
	c.produce(numberLines(0, 1000), "--topic groups")
	c.consume(numberLines(0, 3), "--topic groups --group g --from-beginning --max-messages 3")
	c.expectGroup("g", "Empty 3")
	c.consume(numberLines(3, 700), "--topic groups --group g --from-beginning --max-messages 697")
	c.consume("700\n", "--topic groups --consumer-property group.id=g --max-messages 1 "+
		"--consumer-property group.protocol=consumer")
	c.consume("701\n", "--topic groups --group g --max-messages 1 "+
		"--command-property enable.auto.commit=false")
	c.expectGroup("g", "Empty 701")

	// A new group commits the end of a partition of which it has printed nothing.
	late := c.start("consumer", "--topic groups --group late")
	c.expectGroup("late", "Stable 1000")
	late.end(syscall.SIGTERM, 143)

	groups, err := c.admin.ListGroups(deadline(c.t))
	mustSucceed(c.t, err)
	for _, group := range groups.Groups() {
		if regexp.MustCompile(`^console-consumer-\d+$`).MatchString(group) && c.committed(group) != 0 {
			c.t.Errorf("the generated group %s has offsets", group)
		}
	}
}

func checkIsolation(c consoles) {
	c.createTopic("isolation", 1)
	producer := newClient(c.t, []string{c.server}, kgo.TransactionalID("isolation"))
	for _, commit := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		mustSucceed(c.t, producer.BeginTransaction())
		record := &kgo.Record{Topic: "isolation", Value: fmt.Append(nil, commit)}
		mustSucceed(c.t, producer.ProduceSync(deadline(c.t), record).FirstErr())
		mustSucceed(c.t, producer.EndTransaction(deadline(c.t), commit))
	}
	c.consume("false\ntrue\n", "--topic isolation --from-beginning --max-messages 2")
	consumer := c.start("consumer",
		"--topic isolation --from-beginning --group isolated --isolation-level read_committed")
	consumer.expectLine("true\n")
	c.expectGroup("isolated", "Stable 4") // after the last marker, so the lag is 0
	consumer.end(syscall.SIGTERM, 143)
}

func checkSignals(c consoles) {
	c.createTopic("signals", 1)
	consumer := c.start("consumer", "--topic signals --from-beginning --group signals "+
		"--command-property auto.commit.interval.ms=600000")
	producer := c.start("producer", "--topic signals --timeout 60000")
	fmt.Fprintln(producer.stdin, "flushed")
	// The pipe takes this unfinished line only after the producer has buffered the first one.
	fmt.Fprint(producer.stdin, strings.Repeat("x", 500_000))
	c.write(&kgo.Record{Topic: "signals", Value: []byte("direct")})
	consumer.expectLine("direct\n")
	producer.end(syscall.SIGTERM, 143)
	consumer.expectLine("flushed\n")
	if errs := consumer.end(syscall.SIGTERM, 143); !strings.Contains(errs, "total of 2 messages") {
		c.t.Errorf("after a signal: %s", errs)
	}
	c.expectGroup("signals", "Empty 2")

	closed := c.start("consumer", "--topic signals --from-beginning")
	closed.stdout.Close()
	c.write(&kgo.Record{Topic: "signals"})
	if errs := closed.end(0, exitOK); !strings.Contains(errs, "Unable to write to standard out") {
		c.t.Errorf("after the pipe was closed: %s", errs)
	}
}

// committed is the sum of a group's offsets.
func (c consoles) committed(group string) (sum int64) {
	offsets, err := c.admin.FetchOffsets(deadline(c.t), group)
	mustSucceed(c.t, err)
	offsets.Each(func(o kadm.OffsetResponse) { sum += o.At })
	return sum
}
