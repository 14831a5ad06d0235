package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/signal"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// maxPollRecords bounds the records that a rebalance waits for. It is Kafka's default.
const maxPollRecords = 500

type consumerTool struct {
	*console
	include, group, offset, formatterClass string
	partition                              int32
	maxMessages, timeoutMs                 int64 // negative: no limit

	formatter *formatter
	config    consumerConfig
	positions *positions

	processed   atomic.Int64
	lastWarning atomic.Value // a string
}

// runConsoleConsumer is "kafka-console-consumer.sh".
func runConsoleConsumer(args []string, stdout, stderr io.Writer) int {
	const usage = "--topic NAME [flags]\n\nPrints each record as a line."
	t := &consumerTool{console: newConsole("consumer", "formatter", usage, stdout, stderr)}
	f := t.flags
	f.StringVar(&t.include, "include", "", "instead of --topic: a regular `expression`")
	f.Var(f.Lookup("include").Value, "whitelist", "the same as --include `expression`")
	f.StringVar(&t.group, "group", "", "resume from the offsets of this `group`, and commit them")
	f.Bool("from-beginning", false, "without a committed offset, start at the first record")
	f.Int32Var(&t.partition, "partition", 0, "read only this `partition`, without a group")
	f.StringVar(&t.offset, "offset", "latest", "with --partition: an `offset`, earliest or latest")
	f.Int64Var(&t.maxMessages, "max-messages", -1, "exit after this `number` of records")
	f.Int64Var(&t.timeoutMs, "timeout-ms", -1, "exit after these `milliseconds` without a record")
	f.String("isolation-level", "", "`level`: read_uncommitted (default) or read_committed")
	f.Bool("skip-message-on-error", false, "continue after a record that cannot be deserialized")
	f.StringVar(&t.formatterClass, "formatter", "DefaultMessageFormatter", "only this `class`")
	f.String("key-deserializer", "", "one of Kafka's own: a `class` such as LongDeserializer")
	f.String("value-deserializer", "", "a `class`, as for --key-deserializer")
	t.pairsFlag(&t.formatPairs, "formatter-property", "property", "what to print: `key=value` "+
		"with print.timestamp, print.partition, print.offset, print.epoch, print.headers, "+
		"print.key, print.value, key.separator, line.separator, headers.separator, null.literal, "+
		"key.deserializer, value.deserializer or headers.deserializer")
	return t.main(args, t.run)
}

func (t *consumerTool) configureOutput() error {
	p, err := readProperties(t.formatFile, t.formatPairs...)
	if err != nil {
		return err
	}
	t.overrideWithFlags(p, map[string]string{
		"key-deserializer": "key.deserializer", "value-deserializer": "value.deserializer",
	})
	builtIn(p, "--formatter", t.formatterClass, map[string]bool{"DefaultMessageFormatter": true})
	if t.formatter, err = newFormatter(p); err != nil {
		return err
	}
	t.warnOfMisplaced(p)
	if p.has("parse.key") {
		printf(t.stderr, "warning: parse.key is the producer's; print.key=true prints the keys\n")
	}
	if terminal.Is(t.stdout) { // any producer could send it escape sequences
		t.stdout = safetext.NewWriter(t.stdout)
	}
	return nil
}

func (t *consumerTool) configure() error {
	if err := t.checkFlags(); err != nil {
		return err
	}
	if err := t.configureOutput(); err != nil {
		return err
	}
	p, err := t.clientProperties()
	if err != nil {
		return err
	}
	if t.config, err = t.newConfig(p); err != nil {
		return err
	}
	err = t.configureConnection(p)
	if t.timeoutMs >= 0 {
		t.timeout = min(t.timeout, max(t.idleTimeout(), optionalTimeout))
	}
	return err
}

func (t *consumerTool) idleTimeout() time.Duration {
	const century = 100 * 365 * 24 * time.Hour
	if t.timeoutMs < 0 || t.timeoutMs > century.Milliseconds() {
		return century
	}
	return time.Duration(t.timeoutMs) * time.Millisecond
}

func (t *consumerTool) run(ctx context.Context) error {
	if err := t.configure(); err != nil {
		return err
	}
	signal.Ignore(syscall.SIGPIPE) // it would kill the process before the commit
	admin, err := t.newClientWith()
	if err != nil {
		return err
	}
	defer admin.Close()
	defer func() {
		printf(t.stderr, "Processed a total of %d messages\n", t.processed.Load())
	}()
	if err := t.awaitCluster(ctx, admin); err != nil {
		return err
	}
	if err := t.checkTopic(ctx, admin); err != nil {
		return err
	}
	return t.consume(ctx, admin)
}

// checkTopic warns of a missing topic or partition. The consumer waits for it, as Kafka's does.
func (t *consumerTool) checkTopic(ctx context.Context, admin *kgo.Client) error {
	if t.topic == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	partitions, err := t.describeTopic(ctx, admin, t.config.createsTopic)
	switch {
	case isPermanent(err):
		return err
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		t.warn(fmt.Errorf("topic %s does not exist yet", t.topic))
	case err == nil && int(t.partition) >= len(partitions):
		t.warn(fmt.Errorf("topic %s has no partition %d yet, only 0 to %d",
			t.topic, t.partition, len(partitions)-1))
	case err == nil:
		t.checkOffset(ctx, admin)
	}
	return nil
}

// checkOffset warns of an --offset that the log has not reached.
func (t *consumerTool) checkOffset(ctx context.Context, admin *kgo.Client) {
	offset, err := strconv.ParseInt(t.offset, 10, 64)
	if err != nil { // earliest or latest
		return
	}
	ends, _ := kadm.NewClient(admin).ListEndOffsets(ctx, t.topic) // the fetch reports a failure
	if end, ok := ends.Lookup(t.topic, t.partition); ok && end.Err == nil && offset > end.Offset {
		t.warn(fmt.Errorf("--offset %d is after the end of partition %s, whose log end offset "+
			"is %d, so auto.offset.reset=%s applies",
			offset, topicPartition{t.topic, t.partition}, end.Offset, t.config.reset))
	}
}

// consume joins the group, prints records, commits, and leaves the group.
func (t *consumerTool) consume(ctx context.Context, admin *kgo.Client) error {
	t.positions = &positions{
		config: t.config, admin: kadm.NewClient(admin), next: map[topicPartition]kgo.EpochOffset{},
	}
	options := t.config.options
	if t.config.commits {
		options = append(options, t.positions.groupOptions(t.warn)...)
	}
	client, err := t.newClientWith(options...)
	if err != nil {
		return err
	}
	defer leaveAndClose(client)
	printed := make(chan error, 1)
	go func() { printed <- t.printRecords(ctx, client) }()
	printErr := t.commitUntilPrinted(ctx, client, printed)
	commitErr := t.positions.commit(client)
	t.positions.clear() // the revocation must not repeat the commit
	return cmp.Or(printErr, commitErr)
}

// commitUntilPrinted commits periodically, and returns the result of printRecords.
func (t *consumerTool) commitUntilPrinted(
	ctx context.Context, client *kgo.Client, printed <-chan error,
) error {
	ticker := time.NewTicker(t.config.commitInterval)
	defer ticker.Stop()
	for ctx.Err() == nil {
		select {
		case err := <-printed:
			return err
		case <-ticker.C:
			t.warn(t.positions.commit(client))
		case <-ctx.Done():
		}
	}
	select {
	case err := <-printed:
		return err
	case <-time.After(optionalTimeout): // a write to a full pipe may never end
		return nil
	}
}

// leaveAndClose does not wait long for a coordinator that is down: the session will expire.
func leaveAndClose(client *kgo.Client) {
	closed := make(chan struct{})
	go func() {
		client.CloseAllowingRebalance()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(2 * optionalTimeout):
	}
}

// printRecords returns nil at a signal, at --max-messages, at --timeout-ms or at a closed pipe.
// A rebalance then stays blocked, so the group cannot move a partition before the last commit.
func (t *consumerTool) printRecords(ctx context.Context, client *kgo.Client) error {
	deadline := time.Now().Add(t.idleTimeout())
	for ctx.Err() == nil && !t.hasEnough() {
		client.AllowRebalance()
		before := t.processed.Load()
		limited, cancel := context.WithDeadline(ctx, deadline)
		fetches := client.PollRecords(limited, maxPollRecords)
		cancel()
		switch err := cmp.Or(t.printFetched(ctx, fetches), t.checkFetched(fetches)); {
		case errors.Is(err, syscall.EPIPE):
			printf(t.stderr, "Unable to write to standard out, closing consumer.\n")
			return nil
		case err != nil:
			return err
		case t.processed.Load() > before:
			deadline = time.Now().Add(max(t.idleTimeout(), time.Millisecond))
		case time.Now().After(deadline):
			printf(t.stderr, "No record arrived for %d ms (--timeout-ms).\n", t.timeoutMs)
			return nil
		}
	}
	return nil
}

func (t *consumerTool) hasEnough() bool {
	return t.maxMessages >= 0 && t.processed.Load() >= t.maxMessages
}

// printFetched moves a position only after the write, so no commit covers an unprinted record.
func (t *consumerTool) printFetched(ctx context.Context, fetches kgo.Fetches) error {
	for r := range fetches.RecordsAll() {
		if !r.Attrs.IsControl() {
			if ctx.Err() != nil || t.hasEnough() {
				return nil
			}
			if err := t.printRecord(r); err != nil {
				return err
			}
			t.processed.Add(1)
		}
		if t.config.commits {
			next := kgo.EpochOffset{Epoch: r.LeaderEpoch, Offset: r.Offset + 1}
			t.positions.set(topicPartition{r.Topic, r.Partition}, next)
		}
	}
	return nil
}

func (t *consumerTool) printRecord(r *kgo.Record) error {
	line, err := t.formatter.format(r)
	if err == nil {
		_, err = t.stdout.Write(line)
		return err
	}
	err = fmt.Errorf("offset %d of partition %s: %w",
		r.Offset, topicPartition{r.Topic, r.Partition}, err)
	if !t.has("skip-message-on-error") {
		return err
	}
	t.warn(fmt.Errorf("skipped %w", err))
	return nil
}

// checkFetched returns the first error from which the client library cannot recover.
func (t *consumerTool) checkFetched(fetches kgo.Fetches) error {
	for _, failure := range fetches.Errors() {
		err := failure.Err
		if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
			continue
		}
		if failure.Topic != "" {
			err = fmt.Errorf("partition %s: %w", topicPartition{failure.Topic, failure.Partition}, err)
		}
		if !isRecoverable(err) {
			return err
		}
		t.warn(err)
	}
	return nil
}

func isRecoverable(err error) bool {
	_, isNetwork := errors.AsType[net.Error](err)
	_, isTruncation := errors.AsType[*kgo.ErrDataLoss](err)
	_, isSession := errors.AsType[*kgo.ErrGroupSession](err)
	rejoins := errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration) ||
		errors.Is(err, kerr.RebalanceInProgress) || errors.Is(err, kerr.FencedMemberEpoch) ||
		errors.Is(err, kerr.StaleMemberEpoch)
	return isNetwork || isTruncation || rejoins || kerr.IsRetriable(err) ||
		isSession && !isPermanent(err)
}

// warn prints an error, unless it is nil or the same as the previous one.
func (t *consumerTool) warn(err error) {
	if err != nil && t.lastWarning.Swap(err.Error()) != err.Error() {
		printf(t.stderr, "warning: %v\n", err)
	}
}
