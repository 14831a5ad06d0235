package kafkatools

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/twmb/franz-go/pkg/kerr"
)

// None of these commands names a server: they must fail before they would connect.
func TestWrongCommandLinesAreRejected(t *testing.T) {
	const groups, reset = "kafka-consumer-groups.sh ", "kafka-consumer-groups.sh --reset-offsets --group g "
	const election = "kafka-leader-election.sh --election-type unclean "
	const producer, consumer = "kafka-console-producer.sh --topic t ", "kafka-console-consumer.sh --topic t "
	for _, c := range [][2]string{
		{"kafka-console-producer.sh", "--topic is required"},
		{producer, "--bootstrap-server is required"},
		{producer + "--compression-codec --sync", "--bootstrap-server is required"},
		{producer + "--compression-codec brotli", "compression.type=brotli is not one of none, gzip"},
		{producer + "--request-required-acks 2", "acks=2 is not one of"},
		{producer + "--request-required-acks 1 --producer-property enable.idempotence=true", "requires acks=all"},
		{producer + "--batch-size many", "batch.size=many is not a number"},
		{producer + "--line-reader com.example.Reader", `Java class "com.example.Reader"`},
		{producer + "--command-property partitioner.class=com.example.RoundRobinPartitioner", "Java class"},
		{producer + "--command-property transactional.id=a", "does not use transactions"},
		{producer + "-b unused --command-property interceptor.classes=a.B", `Java class "a.B"`},
		{producer + "--property null.marker=: ", "null.marker and headers.key.separator must differ"},
		{producer + "--property headers.separator=(", "is a regular expression"},
		{producer + "--property parse.keys=true", "the property parse.keys has no effect"},
		{producer + "--property parse.key=true key.separator=:", `unexpected argument "key.separator=:"`},
		{producer + "--producer-property parse.key=true", "pass it with --reader-property"},
		{producer + "--command-property null.marker=-", "pass it with --reader-property"},
		{consumer + "--consumer-property print.key=true", "pass it with --formatter-property"},
		{consumer + "--property parse.key=true", "print.key=true prints the keys"},
		{producer + "--producer.config missing.properties", "missing.properties"},
		{consumer + "--whitelist t.*", "exactly one of --topic, --include"},
		{"kafka-console-consumer.sh --include (", "--include: error parsing"},
		{"kafka-console-consumer.sh --include t --partition 0", "--partition requires --topic"},
		{consumer + "--offset 3", "--offset requires --partition"},
		{consumer + "--partition -1", "is negative"},
		{consumer + "--partition 0 --offset -3", "is not earliest, latest or a number"},
		{consumer + "--partition 0 --offset 3 --from-beginning", "exclude each other"},
		{consumer + "--partition 0 --group g", "exclude each other"},
		{consumer + "--group g --consumer-property group.id=h", "--group g and group.id=h differ"},
		{consumer + "--from-beginning --command-property auto.offset.reset=latest", "exclude each other"},
		{consumer + "--isolation-level committed", "not one of read_uncommitted, read_committed"},
		{consumer + "--formatter org.apache.kafka.tools.consumer.OffsetsMessageFormatter", "Java class"},
		{consumer + "--value-deserializer io.confluent.kafka.serializers.KafkaAvroDeserializer", "Java class"},
		{consumer + "--zookeeper unused:2181", "no ZooKeeper. Give a broker's address"},
		{"kafka-topics.sh --list --zookeeper=unused:2181", "such as --bootstrap-server"},
		{"kafka-acls.sh --list --authorizer-properties zookeeper.connect=unused", "no ZooKeeper"},
		{"kafka-topics.sh --list", "--bootstrap-server is required"},
		{"kafka-topics.sh --list --delete --topic t", "exactly one of --create"},
		{"kafka-topics.sh --alter --topic t", "requires --partitions"},
		{"kafka-topics.sh --alter --topic t --config a=b", "use kafka-configs.sh"},
		{"kafka-topics.sh --delete --topic t --topic-id x", "--topic-id requires --describe"},
		{"kafka-topics.sh --create --topic t --replica-assignment 1:x", `"x" is not a broker id`},
		{"kafka-configs.sh --alter --topic t", "requires --add-config"},
		{"kafka-configs.sh --alter --entity-type users --add-config a=1", "requires --entity-name"},
		{"kafka-configs.sh --describe --entity-type topics --entity-default", "does not apply"},
		{"kafka-configs.sh --describe --topic t --user u", "one --entity-type is required"},
		{"kafka-configs.sh --describe --entity-type queues", "queues: not one of topics"},
		{"kafka-cluster.sh", "must be cluster-id"},
		{"kafka-cluster.sh unregister", "requires --id"},
		{"kafka-leader-election.sh --all-topic-partitions", "must be preferred or unclean"},
		{election, "exactly one of --topic, --all-topic-partitions"},
		{election + "--topic t", "require each other"},
		{election + "--all-topic-partitions --partition 0", "require each other"},
		{election + "--path-to-json-file missing.json", "missing.json"},
		{"kafka-metadata-quorum.sh describe", "exactly one of --status, --replication"},
		{"kafka-get-offsets.sh --time yesterday", "neither Unix milliseconds nor one of"},
		{"kafka-get-offsets.sh --time -7", "neither Unix milliseconds nor one of"},
		{"kafka-get-offsets.sh --topic t --topic-partitions t:0", "excludes --topic"},
		{"kafka-get-offsets.sh --topic-partitions t:1-x", "neither a partition nor a range"},
		{"kafka-get-offsets.sh --partitions 0-3", "--topic-partitions takes ranges"},
		{"kafka-dump-log.sh", "--files is required"},
		{"kafka-dump-log.sh --files a.log b.log", "with commas"},
		{"kafka-dump-log.sh --files 0.index", "is not a .log file"},
		{groups + "--describe", "exactly one of --group, --all-groups"},
		{groups + "--describe --group g --members --state", "at most one of"},
		{groups + "--describe --group g --state Stable", "without a value"},
		{groups + "--delete --group g --topic t", "--topic requires"},
		{groups + "--delete --group g --dry-run", "--dry-run requires --reset-offsets"},
		{groups + "--delete --all-groups --state Empty", "--state requires"},
		{reset + "--topic t", "exactly one of --to-earliest"},
		{reset + "--to-latest", "exactly one of --topic, --all-topics"},
		{reset + "--all-topics --to-latest --dry-run --execute", "exclude each other"},
		{reset + "--all-topics --by-duration 5m", "ISO 8601"},
		{reset + "--all-topics --to-datetime yesterday", "not a time such as"},
	} {
		args := strings.Fields(c[0])
		var stdout, stderr strings.Builder
		code := Commands()[args[0]](args[1:], &stdout, &stderr)
		if code != terminal.ExitFailed || stdout.Len() > 0 || !strings.Contains(stderr.String(), c[1]) {
			t.Errorf("%s: exit code %d: %s%s", c[0], code, &stdout, &stderr)
		}
	}
}

func TestEveryToolHasHelpDocsAndAScriptInTheImage(t *testing.T) {
	docs, err := os.ReadFile("../../../../docs/tools.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, run := range Commands() {
		var help strings.Builder
		if run([]string{"--help"}, &help, &help) != terminal.ExitOK || !strings.Contains(help.String(), name) {
			t.Errorf("%s --help: %s", name, &help)
		}
		script, err := os.ReadFile("../../../../packaging/image/root/opt/kafka/bin/" + name)
		if err != nil || !strings.Contains(string(script), "lockstepd "+name+` "$@"`) {
			t.Errorf("the image's %s: %q, %v", name, script, err)
		}
		if !strings.Contains(string(docs), name) {
			t.Errorf("docs/tools.md lacks %s", name)
		}
	}
}

func TestServersMayHaveSchemesAndSpaces(t *testing.T) {
	got := ParseServers("a:1, PLAINTEXT://b:2,SASL_SSL://[::1]:3,")
	if want := []string{"a:1", "b:2", "[::1]:3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDateTimesAreInUTCUnlessTheyHaveAnOffset(t *testing.T) {
	want := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).UnixMilli()
	for _, text := range []string{
		"12:00:00", "12:00:00.000", "12:00:00.000Z", "13:00:00.000+01", "13:00:00.000+0100", "06:30:00-05:30",
	} {
		if got, err := parseDateTime("2026-03-01T" + text); got != want || err != nil {
			t.Errorf("%s: %d, %v", text, got, err)
		}
	}
	if got, err := parseDateTime("1969-12-31T23:59:59.999"); got != 0 || err != nil {
		t.Errorf("before 1970: %d, %v", got, err)
	}
}

func TestResetPlansAreReadAsSpreadsheetsWriteThem(t *testing.T) {
	read := func(text string, groups ...string) (map[string]offsetPlan, error) {
		file := filepath.Join(t.TempDir(), "plan.csv")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return readPlans(file, groups)
	}
	got, err := read("\ufefft,0,5\r\n\r\n\"a,b\", t, 1, 7 \r\n", "g")
	want := map[string]offsetPlan{"g": {{"t", 0}: 5}, "a,b": {{"t", 1}: 7}}
	if err != nil || !maps.EqualFunc(got, want, maps.Equal) {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := read("g,t,0,5\nt,0,5\n"); err == nil || !strings.Contains(err.Error(), "line 2: 3 fields") {
		t.Errorf("a line without a group: %v", err)
	}
}

func TestQuotasArePrintedAsJavaDoubles(t *testing.T) {
	got := []string{formatDouble(1024), formatDouble(2.5), formatDouble(10485760), formatDouble(1e10)}
	if want := []string{"1024.0", "2.5", "1.048576E7", "1.0E10"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTablesEscapeNames(t *testing.T) {
	out := table{columns: []column{{"GROUP", 0}, {"#MEMBERS", 0}}}
	out.add("a\x1b\n\u009b", nil)
	var text strings.Builder
	out.print(&text)
	out.printJSON(&text)
	const want = `GROUP               #MEMBERS
a\u001b\u000a\u009b -
{"group":"a\u001b\n\u009b","members":null}
`
	if text.String() != want {
		t.Errorf("got\n%swant\n%s", &text, want)
	}
}

func TestBrokersMessageReplacesTheDescriptionOfItsCode(t *testing.T) {
	for _, message := range []string{"no key", "no key: " + kerr.InvalidRequest.Error()} {
		err := responseError(kerr.InvalidRequest.Code, &message)
		if err.Error() != "INVALID_REQUEST: no key" || !errors.Is(err, kerr.InvalidRequest) {
			t.Errorf("%q: %v", message, err)
		}
	}
}
