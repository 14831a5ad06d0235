package kafkatools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// timeNames are the words of --time. The first is the timestamp -1 of ListOffsets, the next -2.
var timeNames = []string{
	"latest", "earliest", "max-timestamp", "earliest-local", "latest-tiered",
	"earliest-pending-upload",
}

type offsetsTool struct {
	*tool
	topic, partitions, topicPartitions, time string

	timestamp int64
	rules     []partitionRule
}

// partitionRule selects the partitions from one index to another, the second excluded.
type partitionRule struct {
	topic    *regexp.Regexp
	from, to int64
}

// runGetOffsets is "kafka-get-offsets.sh".
func runGetOffsets(args []string, stdout, stderr io.Writer) int {
	const usage = "[--topic NAME] [--time TIME]"
	t := &offsetsTool{tool: newTool("kafka-get-offsets.sh", usage, stdout, stderr)}
	t.flags.StringVar(&t.topic, "topic", "", "a `name` or regular expression; default: all topics")
	t.flags.StringVar(&t.partitions, "partitions", "", "only these partitions: `0,1,...`")
	t.flags.StringVar(&t.topicPartitions, "topic-partitions", "", "instead of --topic and "+
		"--partitions: `a:1,b:0-3,c:5-,d`; a range excludes its end")
	terminal.JoinWithCommas(t.flags, "partitions", "topic-partitions")
	t.flags.StringVar(&t.time, "time", "latest", "a `time` in Unix milliseconds, or one of "+
		strings.Join(timeNames, ", ")+" (-1 to -6)")
	t.flags.Bool("exclude-internal-topics", false, "leave out the internal topics")
	return t.main(args, t.check, t.run)
}

func (t *offsetsTool) check() (err error) {
	if t.timestamp, err = parseTime(t.time); err != nil {
		return err
	}
	switch {
	case t.flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", t.flags.Arg(0))
	case t.has("topic-partitions") && t.has("topic", "partitions"):
		return errors.New("--topic-partitions excludes --topic and --partitions")
	case t.has("topic-partitions"):
		for _, rule := range config.SplitList(t.topicPartitions) {
			topic, indexes, _ := strings.Cut(rule, ":")
			err = errors.Join(err, t.addRule(topic, indexes))
		}
		return err
	case t.partitions == "":
		return t.addRule(t.topic, "")
	}
	for _, index := range config.SplitList(t.partitions) {
		if strings.Contains(index, "-") {
			return fmt.Errorf("--partitions: %q is not a partition; --topic-partitions takes ranges",
				index)
		}
		err = errors.Join(err, t.addRule(t.topic, index))
	}
	return err
}

func parseTime(text string) (int64, error) {
	if i := slices.Index(timeNames, text); i >= 0 {
		return int64(-1 - i), nil
	}
	timestamp, err := strconv.ParseInt(text, 10, 64)
	if err != nil || timestamp < -int64(len(timeNames)) {
		return 0, fmt.Errorf("--time %s is neither Unix milliseconds nor one of %s (-1 to -6)",
			text, strings.Join(timeNames, ", "))
	}
	return timestamp, nil
}

// addRule takes indexes in the forms "3", "3-5", "3-", "-5" and "".
func (t *offsetsTool) addRule(topic, indexes string) (err error) {
	if topic == "" {
		topic = ".*"
	}
	r := partitionRule{to: math.MaxInt32}
	if r.topic, err = topicExpression(topic); err != nil {
		return err
	}
	from, to, isRange := strings.Cut(indexes, "-")
	if from != "" {
		r.from, err = strconv.ParseInt(from, 10, 32)
	}
	if from != "" && !isRange {
		r.to = r.from + 1
	}
	if to != "" && err == nil {
		r.to, err = strconv.ParseInt(to, 10, 32)
	}
	if err != nil {
		return fmt.Errorf("%q is neither a partition nor a range of partitions", indexes)
	}
	t.rules = append(t.rules, r)
	return nil
}

func (t *offsetsTool) selects(p kadm.PartitionDetail) bool {
	return slices.ContainsFunc(t.rules, func(r partitionRule) bool {
		return r.from <= int64(p.Partition) && int64(p.Partition) < r.to && r.topic.MatchString(p.Topic)
	})
}

// run prints the offsets that it gets, and then fails if one is missing.
func (t *offsetsTool) run(ctx context.Context, client *kgo.Client) (failure error) {
	topics, err := kadm.NewClient(client).ListTopicsWithInternal(ctx)
	if err != nil {
		return err
	}
	if t.has("exclude-internal-topics") {
		topics.FilterInternal()
	}
	var led []topicPartition
	for _, topic := range topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			switch at := (topicPartition{p.Topic, p.Partition}); {
			case !t.selects(p):
			case p.Leader < 0:
				failure = fmt.Errorf("partition %s: %w", at, kerr.LeaderNotAvailable)
			default:
				led = append(led, at)
			}
		}
	}
	if led == nil && failure == nil {
		return errors.New("no partition matches the given topics and partitions")
	}
	offsets, err := listOffsets(ctx, client, led, t.timestamp)
	for _, p := range sortedKeys(offsets) {
		if offsets[p] >= 0 {
			printf(t.stdout, "%s:%d:%d\n", p.topic, p.index, offsets[p])
		}
	}
	if err != nil {
		return err
	}
	return failure
}
