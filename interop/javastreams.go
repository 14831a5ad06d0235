package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

const streamsGroupCommand = "org.apache.kafka.tools.streams.StreamsGroupCommand"

// counting is a Kafka Streams application that counts words, while it runs.
type counting struct {
	*env
	group, from, to string
	exact           bool // it counts each word once, whatever happens
	lines           int  // "to be or not to be", sent so far
	stop            context.CancelFunc
	ended           chan error
}

// startCounting runs an application in a streams group.
func (e *env) startCounting(ctx context.Context, guarantee string) (*counting, error) {
	source, err := filepath.Abs("java/WordCount.java")
	if err != nil {
		return nil, err
	}
	c := &counting{
		env: e, group: e.name("words"), exact: guarantee != "at_least_once", ended: make(chan error, 1),
	}
	if c.from, err = e.topic(ctx, 2, nil); err == nil {
		c.to, err = e.topic(ctx, 1, nil)
	}
	if err != nil {
		return nil, err
	}
	running, stop := context.WithCancel(ctx)
	c.stop = stop
	go func() {
		_, err := e.java(running, "", source, e.bootstrap, c.group, c.from, c.to, "600",
			fmt.Sprint(e.replicas()),
			filepath.Join(e.dir, c.group), "group.protocol=streams", "processing.guarantee="+guarantee)
		c.ended <- err
	}()
	return c, nil
}

// count sends lines, and waits until their words are counted.
func (c *counting) count(ctx context.Context, lines int) error {
	client, err := c.franz()
	if err != nil {
		return err
	}
	defer client.Close()
	for range lines {
		record := &kgo.Record{Topic: c.from, Value: []byte("to be or not to be")}
		if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
			return err
		}
	}
	c.lines += lines
	return c.await(ctx)
}

func (c *counting) await(ctx context.Context) error {
	client, err := c.franz(kgo.ConsumeTopics(c.to), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return err
	}
	defer client.Close()
	counts := map[string]int{}
	for {
		select {
		case err := <-c.ended:
			return fmt.Errorf("the application has ended: %v", err)
		default:
		}
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("after %d lines the counts are %v: %w", c.lines, counts, ctx.Err())
		}
		for _, r := range fetches.Records() {
			counts[string(r.Key)] = int(binary.BigEndian.Uint64(r.Value))
		}
		if done, err := c.compare(counts); done || err != nil {
			return err
		}
	}
}

// compare says whether all words are counted, and whether one was counted twice that must not be.
func (c *counting) compare(counts map[string]int) (done bool, err error) {
	done = true
	for word, each := range map[string]int{"to": 2, "be": 2, "or": 1, "not": 1} { // order: all
		got, want := counts[word], each*c.lines
		if c.exact && got > want {
			return false, fmt.Errorf("%q was counted %d times, not %d", word, got, want)
		}
		done = done && got >= want
	}
	return done, nil
}

// javaStreamsGroup has an application count words in a streams group, and kafka-streams-groups look
// at the group, send it back to its start, and delete it with its topics.
func javaStreamsGroup(ctx context.Context, e *env) error {
	c, err := e.startCounting(ctx, "exactly_once_v2")
	if err != nil {
		return err
	}
	defer c.stop()
	if err := c.count(ctx, 10); err != nil {
		return err
	}
	if err := e.want(ctx, []string{
		"Stable", "sticky",
	}, streamsGroupCommand, "--describe", "--group", c.group, "--state", "--verbose"); err != nil {
		return err
	}
	if err := e.want(ctx, []string{
		"ACTIVE", "0:[0,1]", "1:[0,1]",
	}, streamsGroupCommand, "--describe", "--group", c.group, "--members", "--verbose"); err != nil {
		return err
	}
	c.stop()
	<-c.ended
	leave := []string{"--group", c.group, "--timeout", "20000"}
	err = await(ctx, func() (bool, error) { // its session has to end first
		out, err := e.tool(ctx, streamsGroupCommand, "--list", "--state", "empty")
		return strings.Contains(out, c.group), err
	})
	if err != nil {
		return err
	}
	reset := append(
		[]string{"--reset-offsets", "--to-earliest", "--all-input-topics", "--execute"}, leave...,
	)
	if err := e.want(ctx, []string{c.from}, streamsGroupCommand, reset...); err != nil {
		return err
	}
	return e.want(ctx, []string{"successful"}, streamsGroupCommand, append(
		[]string{"--delete", "--delete-all-internal-topics"}, leave...,
	)...)
}

// javaStreamsOutage kills each broker of a cluster in turn, one at a time, while an application
// counts.
func javaStreamsOutage(ctx context.Context, e *env) error {
	if e.nodes != 3 || e.binary == "" || e.login != nil {
		return fmt.Errorf("%w: it takes three open nodes of its own", errSkip)
	}
	c, err := e.startThree(ctx, e.lockstepd())
	if err != nil {
		return err
	}
	defer c.Close()
	e = e.on(c.Nodes...)
	for _, guarantee := range []string{"exactly_once_v2", "at_least_once"} {
		if err := e.countThroughOutages(ctx, c.Nodes, guarantee); err != nil {
			return fmt.Errorf("%s: %w", guarantee, err)
		}
	}
	return nil
}

func (e *env) countThroughOutages(
	ctx context.Context, nodes []*harness.Node, guarantee string,
) error {
	c, err := e.startCounting(ctx, guarantee)
	if err != nil {
		return err
	}
	defer c.stop()
	if err := c.count(ctx, 5); err != nil {
		return err
	}
	for i, n := range nodes {
		n.Kill()
		if err := c.count(ctx, 5); err != nil {
			return fmt.Errorf("without node %d: %w", i+1, err)
		}
		if err := n.Start(ctx); err != nil {
			return err
		}
		if err := c.count(ctx, 5); err != nil {
			return fmt.Errorf("with node %d back: %w", i+1, err)
		}
	}
	return nil
}
