package kafkatools

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type topicsOptions struct {
	create, list, remove, describe     bool
	ifNotExists, ifExists, noInternals bool
	topic                              string
	partitions                         int32
	replicas                           int16
	configs                            []string
	servers, config                    string
}

// runTopics is "kafka-topics.sh".
func runTopics(args []string, stdout, stderr io.Writer) int {
	o := &topicsOptions{}
	flags := newToolFlags("kafka-topics.sh", &o.servers, &o.config, stdout)
	flags.BoolVar(&o.create, "create", false, "create a topic")
	flags.BoolVar(&o.list, "list", false, "list topics")
	flags.BoolVar(&o.remove, "delete", false, "delete a topic")
	flags.BoolVar(&o.describe, "describe", false, "describe topics")
	flags.BoolVar(&o.ifNotExists, "if-not-exists", false, "with --create: it may be there already")
	flags.BoolVar(&o.ifExists, "if-exists", false, "with --delete and --describe: it need not be there")
	flags.BoolVar(&o.noInternals, "exclude-internal", false, "leave internal topics out")
	flags.StringVar(&o.topic, "topic", "", "a topic's name or, but for --create, a regular `expression`")
	flags.Int32Var(&o.partitions, "partitions", -1, "how many partitions; default: the broker's")
	flags.Int16Var(&o.replicas, "replication-factor", -1, "how many replicas; default: the broker's")
	flags.StringArrayVar(&o.configs, "config", nil, "a topic's config: `key=value`; may be repeated")
	return runTool(flags, args, &o.servers, &o.config, stderr, func(ctx context.Context, client *kgo.Client) error {
		return o.run(ctx, client, stdout)
	})
}

func (o *topicsOptions) run(ctx context.Context, client *kgo.Client, stdout io.Writer) error {
	admin := kadm.NewClient(client)
	switch {
	case o.create && o.topic != "":
		return o.createTopic(ctx, admin, stdout)
	case o.create || o.remove && o.topic == "":
		return errors.New("--topic is needed")
	case !o.list && !o.remove && !o.describe:
		return errors.New("one of --create, --list, --delete and --describe is needed; Apache Kafka's own tools do more")
	}
	found, err := o.find(ctx, client)
	if err != nil {
		return err
	}
	for _, t := range found {
		switch {
		case o.list:
			fmt.Fprintln(stdout, *t.Topic)
		case o.describe:
			describeTopic(stdout, &t)
		default:
			if _, err := admin.DeleteTopic(ctx, *t.Topic); err != nil {
				return fmt.Errorf("%s: %w", *t.Topic, err)
			}
		}
	}
	return nil
}

func (o *topicsOptions) createTopic(ctx context.Context, admin *kadm.Client, stdout io.Writer) error {
	configs := map[string]*string{}
	for _, c := range o.configs {
		key, value, ok := strings.Cut(c, "=")
		if !ok {
			return fmt.Errorf("--config %s: not of the form key=value", c)
		}
		configs[key] = &value
	}
	resp, err := admin.CreateTopic(ctx, o.partitions, o.replicas, configs, o.topic)
	if errors.Is(err, kerr.TopicAlreadyExists) && o.ifNotExists {
		return nil
	}
	if err != nil {
		return fmt.Errorf("%w %s", err, resp.ErrMessage)
	}
	fmt.Fprintf(stdout, "Created topic %s.\n", o.topic)
	return nil
}

// find gives the topics that are meant, by name.
func (o *topicsOptions) find(ctx context.Context, client *kgo.Client) (found []kmsg.MetadataResponseTopic, err error) {
	expression, err := regexp.Compile("^(?:" + o.topic + ")$")
	if err != nil {
		return nil, fmt.Errorf("--topic: %w", err)
	}
	resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client) // kadm would sort the replicas, of which the first is preferred
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(resp.Topics, func(t kmsg.MetadataResponseTopic) bool {
		return t.Topic == nil || t.IsInternal && o.noInternals || o.topic != "" && !expression.MatchString(*t.Topic)
	})
	slices.SortFunc(found, func(a, b kmsg.MetadataResponseTopic) int { return strings.Compare(*a.Topic, *b.Topic) })
	if len(found) == 0 && o.topic != "" && !o.ifExists && !o.list {
		return nil, fmt.Errorf("topic %q does not exist as expected", o.topic)
	}
	return found, nil
}

func describeTopic(w io.Writer, t *kmsg.MetadataResponseTopic) {
	replicas := 0
	if len(t.Partitions) > 0 {
		replicas = len(t.Partitions[0].Replicas)
	}
	id := base64.RawURLEncoding.EncodeToString(t.TopicID[:])
	fmt.Fprintf(w, "Topic: %s\tTopicId: %s\tPartitionCount: %d\tReplicationFactor: %d\n", *t.Topic, id, len(t.Partitions), replicas)
	slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
	for _, p := range t.Partitions {
		fmt.Fprintf(w, "\tTopic: %s\tPartition: %d\tLeader: %d\tReplicas: %s\tIsr: %s\n", *t.Topic, p.Partition, p.Leader, joinIDs(p.Replicas), joinIDs(p.ISR))
	}
}

func joinIDs(ids []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",")
}
