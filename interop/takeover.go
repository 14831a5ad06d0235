package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// withServers is the patience with cases that start servers of Apache Kafka: one takes a minute on a busy machine.
const withServers = 5 * time.Minute

// serversOfKafka is the name of the suite that runs them.
const serversOfKafka = "Apache Kafka's servers"

// javaServers are Apache Kafka's own servers, before and after lockstepd or beside it.
func javaServers() *suite {
	return &suite{client: serversOfKafka, isOpen: true, version: func() string { return pinned(javaPackages, "<kafka.version>") }, need: needJava, patience: withServers, cases: []testCase{
		{"data of Apache Kafka 4.4, taken over and given back", javaTakeOver},
		{"data of Apache Kafka 4.1, taken over and given back", javaTakeOverOlder},
		{"a tiered topic of Apache Kafka's LocalTieredStorage, taken over and given back", tieredTakeOver},
		{"features and users from kafka-storage format", javaFormatted},
		{"a lockstepd broker in a Kafka cluster", javaMixedUnderKafka},
		{"a Kafka broker in a lockstepd cluster", javaMixedUnderLockstepd},
		{"a tiered partition moves to a lockstepd broker in a Kafka cluster, and back", tieredUnderKafka},
		{"a tiered partition moves to a Kafka broker in a lockstepd cluster, and back", tieredUnderLockstepd},
	}}
}

// javaTakeOver has Apache Kafka write a data directory, lockstepd go on with it, and Kafka again: topics, records, transactions and groups stay.
//
// Kafka formats it with its own defaults. The features among them that lockstepd does not serve are turned off there, and stay so.
func javaTakeOver(ctx context.Context, e *env) error {
	return takeOver(ctx, e, "share.version", "streams.version")
}

// javaTakeOverOlder is the same with a Kafka that knows no newer records than its own.
func javaTakeOverOlder(ctx context.Context, e *env) error {
	if err := needJars(ctx, e, "java-older", "java/older/pom.xml"); err != nil {
		return err
	}
	older := e.at(e.cluster)
	older.kafka = "java-older"
	return takeOver(ctx, older)
}

// takeOver turns features off while lockstepd runs.
func takeOver(ctx context.Context, e *env, unserved ...string) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: the data is one node's", errSkip)
	}
	c, err := formatOne(ctx, e.newDir(), e.apacheKafka())
	if err != nil {
		return err
	}
	defer c.Close()
	n, topic, group := c.Nodes[0], e.name("t"), e.name("g")
	write := func(e *env) error { return writeToTakeOver(ctx, e, topic, group) }
	if err := e.runWith(ctx, n, e.apacheKafka(), write); err != nil {
		return fmt.Errorf("Kafka: %w", err)
	}
	err = e.runWith(ctx, n, e.lockstepd(), func(e *env) error {
		err := isTakenOver(ctx, e, topic, group, 200)
		if err == nil {
			err = e.send(ctx, topic, 1, 50)
		}
		for _, feature := range unserved {
			if err == nil {
				err = e.turnOff(ctx, feature)
			}
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("lockstepd: %w", err)
	}
	check := func(e *env) error { return isTakenOver(ctx, e, topic, group, 250) }
	if err := e.runWith(ctx, n, e.apacheKafka(), check); err != nil {
		return fmt.Errorf("Kafka after lockstepd: %w", err)
	}
	return nil
}

// at is e on another cluster.
func (e *env) at(c *cluster) *env {
	there := *e
	there.cluster = c
	return &there
}

// writeToTakeOver leaves 200 records that count, between them 100 of a transaction that was aborted, and a group that has read 77.
func writeToTakeOver(ctx context.Context, e *env, topic, group string) error {
	flushed := map[string]*string{"flush.messages": new("1")} // so lockstepd has a journal
	if _, err := e.topicNamed(ctx, topic, 1, flushed); err != nil {
		return err
	}
	if err := e.send(ctx, topic, 1, 100, kgo.ProducerBatchCompression(kgo.ZstdCompression())); err != nil {
		return err
	}
	client, err := e.franz(kgo.TransactionalID(topic))
	if err != nil {
		return err
	}
	defer client.Close()
	for _, verdict := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		if err := client.ProduceSync(ctx, numbered(topic, 1, 100)...).FirstErr(); err != nil {
			return err
		}
		if err := client.EndTransaction(ctx, verdict); err != nil {
			return err
		}
	}
	var read kadm.Offsets
	read.AddOffset(topic, 0, 77, -1)
	return kadm.NewClient(client).CommitAllOffsets(ctx, group, read)
}

func isTakenOver(ctx context.Context, e *env, topic, group string, n int) error {
	got, err := e.read(ctx, topic, n, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return err
	}
	for i, r := range got {
		if string(r.Value) != fmt.Sprint(i%100) {
			return fmt.Errorf("record %d is %q", i, r.Value)
		}
	}
	if at := got[100].Offset; at != 201 { // after 100 aborted records and their marker
		return fmt.Errorf("the committed transaction begins at offset %d, not 201", at)
	}
	client, err := e.franz()
	if err != nil {
		return err
	}
	defer client.Close()
	read, err := kadm.NewClient(client).FetchOffsets(ctx, group)
	if at, _ := read.Lookup(topic, 0); err != nil || at.At != 77 {
		return fmt.Errorf("the group's offset is %d, not 77: %v", at.At, err)
	}
	return nil
}
