package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type topicsTool struct {
	*tool
	action            string
	topic, topicID    string
	partitions        int32
	replicationFactor int16
	configs           []string
	assignment        [][]int32 // the replicas of each partition
}

// runTopics is "kafka-topics.sh".
func runTopics(args []string, stdout, stderr io.Writer) int {
	const usage = "(--create | --alter | --list | --describe | --delete) [flags]"
	t := &topicsTool{tool: newTool("kafka-topics.sh", usage, stdout, stderr)}
	f := t.flags
	f.Bool("create", false, "create a topic")
	f.Bool("alter", false, "increase the number of partitions to --partitions")
	f.Bool("list", false, "list topics")
	f.Bool("describe", false, "describe topics and their partitions")
	f.Bool("delete", false, "delete topics")
	f.Bool("if-not-exists", false, "with --create: succeed if the topic exists")
	f.Bool("if-exists", false, "with --alter, --describe or --delete: succeed if no topic matches")
	f.Bool("exclude-internal", false, "omit internal topics")
	f.StringVar(&t.topic, "topic", "", "topic `name`; a regular expression except with --create")
	f.StringVar(&t.topicID, "topic-id", "", "with --describe: the topic with this `id`")
	f.Int32Var(&t.partitions, "partitions", -1, "`number` of partitions; -1: the broker's default")
	f.Int16Var(&t.replicationFactor, "replication-factor", -1,
		"`number` of replicas; -1: the broker's default")
	f.Func("replica-assignment", "broker `ids` of each partition's replicas, as in 1:2,2:3",
		t.parseAssignment)
	terminal.Accumulate(f, "replica-assignment")
	f.StringArrayVar(&t.configs, "config", nil, "with --create: `key=value`; may be repeated")
	f.Bool("topics-with-overrides", false, "with --describe: only topics with non-default configs")
	for _, filter := range partitionFilters() {
		f.Bool(filter.flag, false, "with --describe: only partitions "+filter.help)
	}
	return t.main(args, t.check, t.run)
}

func (t *topicsTool) parseAssignment(text string) error {
	for partition := range strings.SplitSeq(text, ",") {
		var replicas []int32
		for id := range strings.SplitSeq(partition, ":") {
			n, err := strconv.ParseInt(strings.TrimSpace(id), 10, 32)
			if err != nil {
				return fmt.Errorf("%q is not a broker id", id)
			}
			replicas = append(replicas, int32(n))
		}
		t.assignment = append(t.assignment, replicas)
	}
	return nil
}

func (t *topicsTool) check() (err error) {
	t.action, err = t.exactlyOne("create", "alter", "list", "describe", "delete")
	switch {
	case err != nil:
		return err
	case t.topic == "" && t.has("create", "alter", "delete"):
		return fmt.Errorf("--%s requires --topic", t.action)
	case t.action == "alter" && t.has("config"):
		return errors.New("--alter does not take --config: use kafka-configs.sh --alter --topic NAME")
	case t.action == "alter" && t.has("replication-factor"):
		return errors.New("--alter cannot change the replication factor: reassign the partitions")
	case t.action == "alter" && t.partitions < 1:
		return errors.New("--alter requires --partitions with a number of at least 1")
	case t.action == "create" && t.assignment != nil && t.has("partitions", "replication-factor"):
		return errors.New("--replica-assignment excludes --partitions and --replication-factor")
	}
	describeOnly := []string{"topic-id", "topics-with-overrides"}
	for _, filter := range partitionFilters() {
		describeOnly = append(describeOnly, filter.flag)
	}
	return t.onlyWith("describe", describeOnly...)
}

func (t *topicsTool) run(ctx context.Context, client *kgo.Client) error {
	if t.action == "create" {
		return t.create(ctx, client)
	}
	found, err := t.find(ctx, client)
	if err != nil || len(found.Topics) == 0 {
		return err
	}
	switch t.action {
	case "describe":
		return t.describe(ctx, client, found)
	case "alter":
		return t.alter(ctx, client, found.Topics)
	}
	for _, topic := range found.Topics {
		if t.action == "list" {
			printf(t.stdout, "%s\n", *topic.Topic)
		} else if _, err := kadm.NewClient(client).DeleteTopic(ctx, *topic.Topic); err != nil {
			return fmt.Errorf("%s: %w", *topic.Topic, err)
		}
	}
	return nil
}

func (t *topicsTool) create(ctx context.Context, client *kgo.Client) error {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions = t.topic, t.partitions
	topic.ReplicationFactor = t.replicationFactor
	for i, replicas := range t.assignment {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: replicas})
	}
	for _, c := range t.configs {
		key, value, ok := strings.Cut(c, "=")
		if !ok {
			return fmt.Errorf("--config %s: not of the form key=value", c)
		}
		key = strings.TrimSpace(key)
		topic.Configs = slices.DeleteFunc(topic.Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool {
			return c.Name == key // the last value wins
		})
		topic.Configs = append(topic.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: new(strings.TrimSpace(value))})
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, r := range resp.Topics {
		err := responseError(r.ErrorCode, r.ErrorMessage)
		if err == nil {
			printf(t.stdout, "Created topic %s.\n", t.topic)
		} else if !errors.Is(err, kerr.TopicAlreadyExists) || !t.has("if-not-exists") {
			return err
		}
	}
	return nil
}

// alter adds partitions. --replica-assignment lists the existing partitions too.
func (t *topicsTool) alter(
	ctx context.Context, client *kgo.Client, topics []kmsg.MetadataResponseTopic,
) error {
	req := kmsg.NewPtrCreatePartitionsRequest()
	for _, topic := range topics {
		x := kmsg.NewCreatePartitionsRequestTopic()
		x.Topic, x.Count = *topic.Topic, t.partitions
		if t.assignment != nil && len(t.assignment) != int(t.partitions) {
			return fmt.Errorf("--replica-assignment lists %d partitions, but --partitions is %d",
				len(t.assignment), t.partitions)
		}
		for _, replicas := range t.assignment[min(len(topic.Partitions), len(t.assignment)):] {
			x.Assignment = append(x.Assignment,
				kmsg.CreatePartitionsRequestTopicAssignment{Replicas: replicas})
		}
		req.Topics = append(req.Topics, x)
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, r := range resp.Topics {
		if err := responseError(r.ErrorCode, r.ErrorMessage); err != nil {
			return fmt.Errorf("%s: %w", r.Topic, err)
		}
	}
	return nil
}

// topicExpression compiles the value of --topic. A comma separates alternatives, as in Kafka,
// unless it is part of a repetition like {1,3}.
func topicExpression(pattern string) (*regexp.Regexp, error) {
	if !strings.Contains(pattern, "{") {
		pattern = strings.Join(config.SplitList(pattern), "|")
	}
	expression, err := regexp.Compile("^(?:" + pattern + ")$")
	if err != nil {
		return nil, fmt.Errorf("--topic: %w", err)
	}
	return expression, nil
}

// find returns the cluster's metadata with the selected topics, sorted by name. It does not use
// kadm, which sorts the replicas and so hides the preferred one.
func (t *topicsTool) find(ctx context.Context, client *kgo.Client) (*kmsg.MetadataResponse, error) {
	expression, err := topicExpression(t.topic)
	if err != nil {
		return nil, err
	}
	resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	resp.Topics = slices.DeleteFunc(resp.Topics, func(x kmsg.MetadataResponseTopic) bool {
		switch {
		case x.Topic == nil || x.IsInternal && t.has("exclude-internal"):
			return true
		case t.topicID != "":
			return formatUUID(x.TopicID) != t.topicID
		}
		return t.topic != "" && !expression.MatchString(*x.Topic)
	})
	slices.SortFunc(resp.Topics, func(a, b kmsg.MetadataResponseTopic) int {
		return strings.Compare(*a.Topic, *b.Topic)
	})
	wanted := cmp.Or(t.topicID, t.topic)
	if len(resp.Topics) == 0 && wanted != "" && !t.has("if-exists", "list") {
		return nil, fmt.Errorf("topic %q does not exist as expected", wanted)
	}
	return resp, nil
}
