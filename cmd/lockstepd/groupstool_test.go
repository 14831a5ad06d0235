package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// toolUser runs the built-in Kafka tools against a broker, in the test's process.
type toolUser struct {
	t      *testing.T
	server string
}

// run returns standard output with single spaces between fields and " | " between lines.
func (u toolUser) run(command string) (code int, stdout, stderr string) {
	var out, errs strings.Builder
	args := strings.Split(command, " ")
	if u.server != "" {
		args = slices.Insert(args, 1, "--bootstrap-server", u.server)
	}
	code = run(args, &out, &errs)
	var lines []string
	for line := range strings.Lines(strings.TrimSpace(out.String())) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return code, strings.Join(lines, " | "), errs.String()
}

// prints expects exit code 0 and a part of the output; "$" stands for its end.
func (u toolUser) prints(command, want string) {
	u.t.Helper()
	if code, out, errs := u.run(command); code != exitOK || !strings.Contains("^"+out+"$", want) {
		u.t.Errorf("%s: exit code %d: %s %s\nwant: %s", command, code, out, errs, want)
	}
}

func (u toolUser) eventuallyPrints(command, want string) {
	u.t.Helper()
	eventually(u.t, command+" prints "+want, func() bool {
		code, out, _ := u.run(command)
		return code == exitOK && strings.Contains("^"+out+"$", want)
	})
}

func (u toolUser) fails(command, want string) {
	u.t.Helper()
	if code, out, errs := u.run(command); code != exitFailed || !strings.Contains(errs, want) {
		u.t.Errorf("%s: exit code %d: %s %s\nwant: %s", command, code, out, errs, want)
	}
}

const groupsTool = "kafka-consumer-groups.sh "

func TestConsumerGroupsToolResetsOffsets(t *testing.T) {
	t.Parallel()
	p := single(t, "--set", "offsets.topic.num.partitions=2")
	u := toolUser{t, p.addr()}
	client := newClient(t, []string{p.addr()}, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	createTopic(t, client, 2, 1, "1")
	start := time.Now().Add(-10 * time.Hour).Truncate(time.Second)
	for i := range 10 { // one an hour, in partition 0
		r := &kgo.Record{Topic: topic, Timestamp: start.Add(time.Duration(i) * time.Hour)}
		if err := client.ProduceSync(deadline(t), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	const reset, describe = groupsTool + "--reset-offsets --group g ", groupsTool + "--describe --group g"
	// The first command finds no __consumer_offsets, as in an init container.
	u.prints(reset+"--topic events --to-offset 4 --execute",
		"^GROUP TOPIC PARTITION NEW-OFFSET | g events 0 4 | g events 1 0$")
	for scenario, want := range map[string]int{
		"--to-earliest": 0, "--to-latest": 10, "--to-current": 4, "--to-offset 99": 10,
		"--shift-by -3": 1, "--shift-by -9": 0, "--shift-by 9223372036854775807": 10,
		"--by-duration PT2H30M": 8, "--by-duration PT1M": 10,
		"--to-datetime " + start.Add(3*time.Hour).UTC().Format("2006-01-02T15:04:05.000"): 3,
	} {
		u.prints(reset+"--topic events:0 "+scenario, fmt.Sprintf("OFFSET | g events 0 %d$", want))
	}
	u.prints(describe, "LAG CONSUMER-ID HOST CLIENT-ID | g events 0 4 10 6 - - - | g events 1 0 0 0 - - -$")

	u.prints(reset+"--all-topics --to-current --export", "^events,0,4 | events,1,0$")
	u.prints(groupsTool+"--reset-offsets --all-groups --all-topics --to-latest --export", "^g,events,0,10 |")
	plan := filepath.Join(t.TempDir(), "plan.csv")
	write(t, plan, "events,0,7\nmissing,0,1\n")
	u.fails(reset+"--execute --from-file "+plan, "partition missing-0 does not exist")
	u.prints(describe, "g events 0 4 10 6")
	write(t, plan, "events,0,7\n")
	u.prints(reset+"--execute --from-file "+plan, "g events 0 7$")
	u.prints(describe+" --json", `"current_offset":7,"group":"g","host":null,"lag":3,`)

	u.fails(reset+"--topic events:2 --to-latest", "the topic has 0 to 1")
	u.fails(reset+"--topic missing --to-latest", "UNKNOWN_TOPIC_OR_PARTITION")
	u.prints(groupsTool+"--delete-offsets --group g --topic events:1", "events 1 Successful$")
	u.fails(reset+"--topic events --shift-by 1", "events-1: it has no committed offset")
	u.prints(groupsTool+"--delete --group g", "('g') was successful")
	u.prints(describe, "^Error: Consumer group 'g' does not exist.$")

	const awkward = "a\x1b[2J\nb"
	u.prints(groupsTool+"--reset-offsets --topic events:0 --to-earliest --execute --group "+awkward,
		`a\u001b[2J\u000ab events 0 0`)
	u.prints(groupsTool+"--list", `^a\u001b[2J\u000ab$`)
}

func TestConsumerGroupsToolDescribesBothProtocols(t *testing.T) {
	t.Parallel()
	p := single(t, "--set", "offsets.topic.num.partitions=2")
	u := toolUser{t, p.addr()}
	client := newClient(t, []string{p.addr()})
	createTopic(t, client, 2, 1, "1")
	member := func(group string, opts ...kgo.Opt) {
		newClient(t, []string{p.addr()}, append(opts, kgo.ConsumerGroup(group),
			kgo.ConsumeTopics(topic), kgo.ClientID("app"))...)
	}
	member("old", kgo.InstanceID("static"))
	//lint:ignore SA1029 the client library defines this key
	member("new", kgo.WithContext(context.WithValue(t.Context(), "opt_in_kafka_next_gen_balancer_beta", true)))

	u.eventuallyPrints(groupsTool+"--list --state --type",
		"^GROUP TYPE STATE | new Consumer Stable | old Classic Stable$")
	u.prints(groupsTool+"--list --type classic", "^GROUP TYPE | old Classic$")
	u.prints(groupsTool+"--list --state empty", "^GROUP STATE$")
	u.fails(groupsTool+"--list --state busy", "--state busy: not one of")
	u.eventuallyPrints(groupsTool+"--describe --group old --members --verbose",
		"static /127.0.0.1 app 2 - events:0,1 - -$")
	u.eventuallyPrints(groupsTool+"--describe --group new --members", "/127.0.0.1 app 2$")
	u.prints(groupsTool+"--describe --group new", "| new events 0 - 0 - ")
	u.prints(groupsTool+"--describe --group old --state", "(1) cooperative-sticky Stable 1$")
	for _, group := range []string{"old", "new"} {
		u.prints(groupsTool+"--reset-offsets --topic events --to-latest --execute --group "+group,
			"is inactive, but the current state is Stable")
		if offsets, err := kadm.NewClient(client).FetchOffsets(deadline(t), group); len(offsets) > 0 || err != nil {
			t.Errorf("group %s has offsets %v, %v", group, offsets, err)
		}
		u.prints(groupsTool+"--delete --group "+group, "could not be deleted due to: NON_EMPTY_GROUP")
	}
}
