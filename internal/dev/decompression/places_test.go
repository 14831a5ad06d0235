//go:build memory && linux

package decompression

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var program = flag.String("lockstepd", "", "the lockstepd to test; default: a build of this tree")

const patience = 45 * time.Second

// A place makes a node work on a case, and checks the result. topic is a new name.
type place struct {
	name string
	try  func(n *node, topic string, c *worstCase) error
}

// PushTelemetry is no place: the broker drops the metrics without decompressing them.
var places = []place{
	{"produce", produce},
	{"recompression", recompression},
	{"renumbering", renumbering},
	{"record-errors", recordErrors},
	{"compaction", compaction}, // also converts old formats
	{"lookup", lookup},
	{"recovery", recovery},
	{"tiering", tiering},
	{"remote-metadata", remoteMetadata},
	{"dead-letters", deadLetters},
	{"backup", backup}, // also restore and verify
	{"dump-log", dumpLog},
}

func TestMemoryOfEveryPlaceWithEveryWorstCase(t *testing.T) {
	for call, name := range callers {
		isNamed := func(p place) bool { return p.name == name }
		if name != notByClients && !slices.ContainsFunc(places, isNamed) {
			t.Errorf("%s: there is no place %s", call, name)
		}
	}
	if *program == "" {
		built, err := harness.Build(t.Context(), "lockstepd", t.TempDir(), "-pgo=off")
		if *program = built; err != nil {
			t.Fatal(err)
		}
		defer func() { *program = "" }()
	}
	for _, p := range places {
		t.Run(p.name, func(t *testing.T) { p.run(t, worstCases) })
	}
	many := place{"many-partitions", manyPartitions}
	t.Run(many.name, func(t *testing.T) { many.run(t, []*worstCase{uncompressed}) })
}

// run uses one node for all cases, so that what one case leaves behind counts for the next.
func (p place) run(t *testing.T, cases []*worstCase) {
	n, dir := new(node), t.TempDir()
	defer func() { n.kill() }()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			if n.ctx = ctx; n.Capped == nil {
				n.dir = filepath.Join(dir, c.name)
				if err := cmp.Or(os.Mkdir(n.dir, 0o700), n.configure(), n.start()); err != nil {
					t.Fatal(err)
				}
			}
			if err := p.try(n, c.name, c); err != nil || !n.Running() {
				n.kill()
				t.Errorf("%v\n%s", errors.Join(n.Exceeded(), err), harness.Tail(n.Log()))
				n = new(node)
			}
		})
	}
	if n.Capped != nil {
		t.Logf("peak %d of %d MiB, by %s", max(n.peak, n.Peak())>>20, memoryCap>>20, n.Method)
	}
}

// verdict checks the response to a producer. accepted is that for a case that the node can read.
func (c *worstCase) verdict(got, accepted error) error {
	want := accepted
	switch {
	case c.isLegacy:
		want = kerr.InvalidRecord
	case c.isRejected && got != nil && !strings.Contains(got.Error(), "the limit is 8388608"):
		return fmt.Errorf("the error does not name the limit: %w", got)
	case c.isRejected:
		want = kerr.MessageTooLarge
	}
	if !errors.Is(got, want) {
		return fmt.Errorf("the producer got %v, want %v", got, want)
	}
	return nil
}

// produce sends the case on many connections at once.
func produce(n *node, topic string, c *worstCase) error {
	if err := n.create(topic, 1); err != nil {
		return err
	}
	b, errs := c.batch(false), make([]error, cmp.Or(c.copies, 4))
	var producers sync.WaitGroup
	for i := range errs {
		producers.Go(func() {
			client := n.connect()
			defer client.Close()
			errs[i] = c.verdict(n.produce(client, topic, 1, b), nil)
		})
	}
	producers.Wait()
	return cmp.Or(errs...)
}

// produceTo sends a batch to many partitions of a new topic at once.
func produceTo(n *node, topic string, c *worstCase, b record.Batch, want error,
	configs ...string) error {
	partitions := cmp.Or(c.copies, 2)
	if err := n.create(topic, partitions, configs...); err != nil {
		return err
	}
	return c.verdict(n.produce(n.client, topic, partitions, b), want)
}

func recompression(n *node, topic string, c *worstCase) error {
	b, other := c.batch(false), "compression.type=zstd"
	if c.codec == record.Zstd {
		other = "compression.type=lz4"
	}
	tooLarge := error(kerr.MessageTooLarge)
	if c.fitsPlain {
		tooLarge = nil
	}
	if err := produceTo(n, topic, c, b, nil, other, "compression.zstd.level=22",
		"max.message.bytes=8000000"); err != nil {
		return err
	}
	return produceTo(n, topic+"-plain", c, b, tooLarge, "compression.type=uncompressed")
}

func renumbering(n *node, topic string, c *worstCase) error {
	return produceTo(n, topic, c, c.batch(true), nil)
}

func recordErrors(n *node, topic string, c *worstCase) error {
	return produceTo(n, topic, c, c.batch(false), kerr.InvalidTimestamp,
		"message.timestamp.before.max.ms=0")
}

func compaction(n *node, topic string, c *worstCase) error {
	err := n.store(topic, c, "cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0")
	if err != nil {
		return err
	}
	return n.await("the compaction", func() error {
		if err := n.supersede(topic); err != nil {
			return err
		}
		b, err := n.first(topic)
		isLogged := strings.Contains(n.Log(), topic+"-0 at offset 0 exceeds")
		switch {
		case err != nil:
			return err
		case c.isRejected && !c.isLegacy && !isLogged:
			return errors.New("the node has not logged that the batch exceeds its limit")
		case c.isUnreadable != (b.CRC() == c.batch(false).CRC()):
			return fmt.Errorf("the first batch has %d records", b.Count())
		case b.NextOffset() != c.batch(false).NextOffset() || b.Count() == 0:
			return errors.New("the batch is lost")
		}
		return nil
	})
}

func lookup(n *node, topic string, c *worstCase) error {
	if err := n.store(topic, c); err != nil {
		return err
	}
	return findLast(n, topic, c)
}

// findLast looks up the last record of the case by its timestamp.
func findLast(n *node, topic string, c *worstCase) error {
	found, err := kadm.NewClient(n.client).ListOffsetsAfterMilli(n.ctx, began+1, topic)
	want := c.batch(false).LastOffset()
	if c.isUnreadable {
		want = 0
	}
	if got := found[topic][0]; err != nil || got.Err != nil || got.Offset != want {
		return fmt.Errorf("the lookup returns %+v, %v", got, err)
	}
	return nil
}

// isServed checks that a consumer gets the case as it was written.
func isServed(n *node, topic string, c *worstCase) error {
	return n.await("the batch", func() error {
		const checked = 16 // after the offset and the leader epoch
		b, err := n.first(topic)
		if err == nil && !bytes.Equal(b[checked:], c.batch(false)[checked:]) {
			return errors.New("the batch has changed")
		}
		return err
	})
}

func recovery(n *node, topic string, c *worstCase) error {
	if err := n.store(topic, c); err != nil {
		return err
	}
	n.kill()
	if err := n.start(); err != nil {
		return err
	}
	return isServed(n, topic, c)
}

// manyPartitions recovers many logs that have the case, and searches them all in one request.
func manyPartitions(n *node, topic string, c *worstCase) error {
	if err := n.create(topic, c.copies); err != nil {
		return err
	}
	for i := range c.copies {
		if err := n.produceRange(n.client, topic, i, i+1, c.batch(false)); err != nil {
			return err
		}
	}
	n.kill()
	if err := n.start(); err != nil {
		return err
	}
	return cmp.Or(n.awaitLeader(topic), findLast(n, topic, c))
}

var tiered = []string{"remote.storage.enable=true", "segment.ms=1", "local.retention.ms=1"}

func awaitRemote(n *node, topic string) error {
	return n.await("the deletion of the local segment", func() error {
		if _, err := os.Stat(n.segment(topic)); err != nil {
			return nil
		}
		return cmp.Or(n.supersede(topic), os.ErrExist)
	})
}

func tiering(n *node, topic string, c *worstCase) error {
	if err := n.store(topic, c, tiered...); err != nil {
		return err
	}
	return cmp.Or(awaitRemote(n, topic), isServed(n, topic, c), findLast(n, topic, c))
}

// remoteMetadata writes the case to __remote_log_metadata, which Kafka does not protect either.
// A segment is deleted locally only after the broker has read a later record of that topic.
func remoteMetadata(n *node, topic string, c *worstCase) error {
	const metadata = "__remote_log_metadata"
	if err := cmp.Or(n.create(topic, 1, tiered...), n.awaitLeader(metadata)); err != nil {
		return err
	}
	if err := c.verdict(n.produce(n.client, metadata, 1, c.batch(false)), nil); err != nil {
		return err
	}
	return awaitRemote(n, topic)
}

func deadLetters(n *node, topic string, c *worstCase) error {
	letters := "dlq." + topic
	if err := n.create(letters, 1, "errors.deadletterqueue.group.enable=true"); err != nil {
		return err
	}
	features := kmsg.NewPtrUpdateFeaturesRequest()
	features.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{
		{Feature: "share.version", MaxVersionLevel: 2, UpgradeType: 1},
	}
	_, err := features.RequestWith(n.ctx, n.client)
	group := kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")},
			{Name: "errors.deadletterqueue.topic.name", Value: &letters},
			{Name: "errors.deadletterqueue.copy.record.enable", Value: new("true")},
		},
	}
	configs := kmsg.NewPtrIncrementalAlterConfigsRequest()
	configs.Resources = append(configs.Resources, group)
	_, other := configs.RequestWith(n.ctx, n.client)
	if err := cmp.Or(err, other, n.store(topic, c), reject(n, topic)); err != nil {
		return err
	}
	return n.await("a dead letter", func() error { _, err := n.first(letters); return err })
}

// reject joins the share group that has the topic's name, and rejects the second record.
func reject(n *node, topic string) error {
	const member, rejected = "AAAAAAAAAAAAAAAAAAAAAQ", 3
	topics, err := kadm.NewClient(n.client).ListTopics(n.ctx, topic)
	if err != nil {
		return err
	}
	join := kmsg.NewPtrShareGroupHeartbeatRequest()
	join.GroupID, join.MemberID, join.SubscribedTopicNames = topic, member, []string{topic}
	fetch := kmsg.NewPtrShareFetchRequest()
	fetch.GroupID, fetch.MemberID, fetch.MaxRecords, fetch.BatchSize = &topic, new(member), 2, 2
	fetch.Topics = []kmsg.ShareFetchRequestTopic{
		{TopicID: topics[topic].ID, Partitions: make([]kmsg.ShareFetchRequestTopicPartition, 1)},
	}
	broker := n.client.SeedBrokers()[0]
	err = n.await("acquired records", func() error {
		_, joinErr := join.RequestWith(n.ctx, n.client)
		resp, err := fetch.RequestWith(n.ctx, broker)
		if err != nil {
			return err
		}
		if len(resp.Topics) == 0 || len(resp.Topics[0].Partitions[0].AcquiredRecords) == 0 {
			return fmt.Errorf("%v, %+v", joinErr, resp)
		}
		return nil
	})
	if err != nil {
		return err
	}
	p := &fetch.Topics[0].Partitions[0]
	p.AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
		{FirstOffset: 1, LastOffset: 1, AcknowledgeTypes: []int8{rejected}},
	}
	fetch.ShareSessionEpoch = 1
	_, err = fetch.RequestWith(n.ctx, broker)
	return err
}

func backup(n *node, topic string, c *worstCase) error {
	if err := n.store(topic, c); err != nil {
		return err
	}
	saved, restored := topic+"-backup", topic+"-restored"
	defer kadm.NewClient(n.client).DeleteTopic(n.ctx, topic)
	return cmp.Or(
		n.tool("backup", "--bootstrap-server", n.addr(), "--out", saved),
		n.tool("restore", saved, "--config", "server.properties", "--set", "log.dirs="+restored),
		n.tool("verify", restored),
		os.RemoveAll(filepath.Join(n.dir, saved)), os.RemoveAll(filepath.Join(n.dir, restored)))
}

// dumpLog has no budget, so it takes the window that a batch needs.
func dumpLog(n *node, topic string, c *worstCase) error {
	file := filepath.Join(n.dir, "0.log")
	if err := os.WriteFile(file, c.batch(false), 0o600); err != nil {
		return err
	}
	args := []string{"kafka-dump-log.sh", "--files", file}
	if !c.isUnreadable {
		args = append(args, "--print-data-log")
	}
	err := n.tool(args...)
	if c.isLegacy && strings.Contains(fmt.Sprint(err), "requires Apache Kafka's tool") {
		return nil
	}
	return err
}
