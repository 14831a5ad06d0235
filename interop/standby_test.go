package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// stage is a part of a disaster.
type stage int

const (
	beforeCut stage = iota
	afterCut        // the follower has stopped, so the standby lacks these records
	reelected       // the same, in a leader epoch that the standby has never seen
	promoted        // the new site runs, and the clients cannot reach it yet
	switched        // the new site has the source's address
	finally         // the clients have been at the new site for a while
	stages
)

func (s stage) String() string {
	return [...]string{"copied", "lost", "reelected", "promoted", "switched", "finally"}[s]
}

// growth is the number of records that each consumed topic gets in each stage.
var growth = map[string][stages]int{
	"fewer":     {beforeCut: 10, afterCut: 10, promoted: 3},
	"more":      {beforeCut: 10, afterCut: 10, promoted: 15},
	"idle":      {beforeCut: 10, afterCut: 10, finally: 15},
	"empty":     {afterCut: 10, promoted: 15},
	"reelected": {beforeCut: 10, reelected: 10, promoted: 15},
}

// valuesOf returns the records that a topic gets in the stages from first to last.
func valuesOf(topic string, first, last stage) (values []string) {
	for s := first; s <= last; s++ {
		for i := range growth[topic][s] {
			values = append(values, fmt.Sprint(s, "-", i))
		}
	}
	return values
}

// TestClientsSurviveAPromotion keeps clients running while a standby that lacks the last records
// replaces their cluster. No client may hang, or miss or duplicate a record without an error.
func TestClientsSurviveAPromotion(t *testing.T) {
	t.Parallel()
	d := newDisaster(t)
	follower, err := harness.Start(d.standbyCommand("follow", "--bootstrap-server", d.source.Addr),
		filepath.Join(d.standby.Dir, "follower.log"))
	check(t, err)
	defer follower.Kill()
	d.run(beforeCut)
	d.awaitCut(follower)
	check(t, follower.Stop(d.ctx))
	d.run(afterCut)
	d.source.Kill()
	check(t, d.source.Start(d.ctx))
	d.run(reelected)
	d.source.Kill()

	// The new site begins at its own address, so that its records precede the clients' requests.
	check(t, harness.Run(d.standbyCommand("promote", "--yes")))
	check(t, d.standby.Start(d.ctx))
	d.connect(d.standby)
	d.run(promoted)
	check(t, d.standby.Stop(d.ctx))
	d.standby.Addr = d.source.Addr
	check(t, d.standby.Start(d.ctx))
	d.connect(d.standby)
	d.run(switched)
	d.run(finally)
}

// disaster is two sites and their clients.
type disaster struct {
	t               *testing.T
	ctx             context.Context
	binary          string
	source, standby *harness.Node
	env             *env        // of the site that runs
	client          *kgo.Client // the same
	topics          kadm.CreateTopicResponses
	consumers       []*survivingConsumer
	producers       []*survivingProducer
}

func newDisaster(t *testing.T) *disaster {
	d := &disaster{t: t, binary: needLockstepd(t)}
	for _, n := range []**harness.Node{&d.source, &d.standby} {
		broker := harness.Lockstepd{Binary: d.binary}
		c, err := harness.NewCluster(t.Context(), t.TempDir(), broker, 1, 1)
		check(t, err)
		t.Cleanup(c.Close)
		c.Settings = []string{
			"offsets.topic.num.partitions=3", "offsets.topic.replication.factor=1",
			"transaction.state.log.num.partitions=3", "transaction.state.log.replication.factor=1",
			"transaction.state.log.min.isr=1", "group.initial.rebalance.delay.ms=0",
		}
		*n = c.Nodes[0]
	}
	var o options
	check(t, o.findCache())
	var err error
	site := &cluster{nodes: 1, bootstrap: d.source.Addr}
	d.env, err = newEnv(site, t.TempDir(), o.cache, "standby", 0)
	check(t, err)
	for _, l := range startLibraries(t, d.env) {
		d.consumers = append(d.consumers, consumersOf(l)...)
		d.producers = append(d.producers, producersOf(l)...)
	}
	var cancel func()
	d.ctx, cancel = context.WithTimeout(t.Context(), 6*time.Minute)
	t.Cleanup(cancel)
	check(t, d.source.Start(d.ctx))
	d.connect(d.source)
	topics := slices.Collect(maps.Keys(growth))
	for _, p := range d.producers {
		topics = append(topics, p.name)
	}
	d.topics, err = kadm.NewClient(d.client).CreateTopics(d.ctx, 1, 1, nil, topics...)
	check(t, errors.Join(err, d.topics.Error()))
	for _, c := range d.consumers { // so that no consumer begins with a reset
		start := kadm.OffsetsList{{Topic: c.topic, LeaderEpoch: -1}}.Offsets()
		check(t, kadm.NewClient(d.client).CommitAllOffsets(d.ctx, c.name, start))
	}
	return d
}

func (d *disaster) standbyCommand(command string, args ...string) *exec.Cmd {
	config, err := d.standby.WriteProperties()
	check(d.t, err)
	args = append([]string{"standby", command, "--config", config}, args...)
	return harness.Command(d.ctx, d.binary, args...)
}

func (d *disaster) connect(n *harness.Node) {
	d.env.bootstrap = n.Addr
	var err error
	d.client, err = d.env.franz()
	check(d.t, err)
	d.t.Cleanup(d.client.Close)
}

// awaitCut waits until the standby has all that the source has acknowledged so far.
func (d *disaster) awaitCut(follower *harness.Process) {
	now := time.Now()
	check(d.t, follower.Await(d.ctx, "a cut", func() error {
		var status struct{ AsOf time.Time }
		out, _ := d.standbyCommand("status", "--json").CombinedOutput() // it fails without a cut
		if json.Unmarshal(out, &status) != nil || !status.AsOf.After(now) {
			return fmt.Errorf("the status is %s", out)
		}
		return nil
	}))
}

// run writes the records of a stage, and waits until all clients have done their part.
func (d *disaster) run(s stage) {
	var records []*kgo.Record
	for topic := range growth {
		for _, value := range valuesOf(topic, s, s) {
			records = append(records, &kgo.Record{Topic: topic, Value: []byte(value)})
		}
	}
	check(d.t, d.client.ProduceSync(d.ctx, records...).FirstErr())
	var parts []func() error
	for _, c := range d.consumers {
		parts = append(parts, func() error { return named(c.name, c.run(d.ctx, d, s)) })
	}
	for _, p := range d.producers {
		parts = append(parts, func() error { return named(p.name, p.run(d.ctx, d, s)) })
	}
	if err := harness.Each(parts, func(part func() error) error { return part() }); err != nil {
		d.t.Fatalf("stage %q:\n%v", s, err)
	}
}

func named(name string, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// pollSlowly is harness.Poll for more than a hundred clients at a time.
func pollSlowly(ctx context.Context, what string, try func() error) error {
	return harness.Poll(ctx, what, func() error {
		err := try()
		if err != nil {
			time.Sleep(100 * time.Millisecond)
		}
		return err
	})
}

// survivingConsumer reads one partition, in a group of its own.
type survivingConsumer struct {
	*library
	name, topic, protocol, reset string
	// starts is afterCut for a member that the new site does not know. It is switched for the
	// successor of a member that sends its old position to the new site.
	starts stage

	predecessor *kgo.Client
	lateCommit  *kmsg.OffsetCommitRequest // of the predecessor
}

func consumersOf(l *library) (all []*survivingConsumer) {
	add := func(topic, protocol, reset string, starts stage) {
		name := fmt.Sprintf("%s.%s.%s.%s.%s", l.name, protocol, reset, topic, starts)
		all = append(all, &survivingConsumer{
			library: l, name: name, topic: topic, protocol: protocol, reset: reset, starts: starts,
		})
	}
	for _, protocol := range []string{"assigned", "classic", "consumer"} {
		for _, topic := range []string{"fewer", "more", "idle"} {
			for _, reset := range []string{"earliest", "latest", "none"} {
				add(topic, protocol, reset, beforeCut)
			}
			if protocol != "assigned" {
				add(topic, protocol, "latest", afterCut)
				add(topic, protocol, "latest", switched)
			}
		}
		add("empty", protocol, "latest", beforeCut)
		add("reelected", protocol, "latest", beforeCut)
	}
	return all
}

func (c *survivingConsumer) run(ctx context.Context, d *disaster, s stage) error {
	if s == c.starts {
		c.command(c.name, fmt.Sprint("consume ", c.topic, " ", c.protocol, " ", c.reset))
	}
	if s < switched && c.starts == switched {
		return c.precede(ctx, d, s)
	}
	if s < c.starts || s == promoted {
		return nil
	}
	want, end := valuesOf(c.topic, beforeCut, s), 0
	if s > promoted {
		want, end = valuesOf(c.topic, promoted, s), growth[c.topic][beforeCut]
	}
	hasFailed := false
	err := pollSlowly(ctx, "records", func() error {
		missing, errs := c.lacks(want)
		// Only this error counts: each library also reports the outage in some way.
		hasFailed = s > promoted && c.reset == "none" && strings.Contains(errs, c.truncated)
		if len(missing) > 0 && !hasFailed {
			return fmt.Errorf("%v are missing; the errors are: %s", missing, errs)
		}
		return nil
	})
	if err != nil || hasFailed || len(want) == 0 || c.protocol == "assigned" && !c.commitsAssigned {
		return err
	}
	return pollSlowly(ctx, "its commit", func() error {
		offsets, err := kadm.NewClient(d.client).FetchOffsets(ctx, c.name)
		if o, _ := offsets.Lookup(c.topic, 0); err == nil && o.At != int64(end+len(want)) {
			err = fmt.Errorf("it has offset %d, and the log ends at %d", o.At, end+len(want))
		}
		return err
	})
}

// lacks returns the records that the application has not got, and the errors that it has.
func (c *survivingConsumer) lacks(want []string) (missing []string, errs string) {
	missing = slices.Clone(want)
	for _, e := range c.eventsOf(c.name) {
		missing = slices.DeleteFunc(missing, func(v string) bool { return v == e.text })
		if e.kind == "error" && !strings.Contains(errs, e.text) {
			errs += e.text + "; "
		}
	}
	return missing, errs
}

// precede plays a member whose commit of lost records is the first request to the new site.
func (c *survivingConsumer) precede(ctx context.Context, d *disaster, s stage) (err error) {
	switch s {
	case beforeCut:
		opts := []kgo.Opt{kgo.ConsumerGroup(c.name), kgo.ConsumeTopics(c.topic)}
		if c.protocol == "consumer" {
			opts = append(opts, kgo.ServerSideBalancer())
		}
		if c.predecessor, err = d.env.franz(opts...); err != nil {
			return err
		}
		records, err := poll(ctx, c.predecessor, growth[c.topic][s])
		if err != nil {
			return err
		}
		c.lateCommit = &kmsg.OffsetCommitRequest{Group: c.name}
		c.lateCommit.Topics = []kmsg.OffsetCommitRequestTopic{{
			Topic: c.topic, TopicID: d.topics[c.topic].ID,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{
				Offset:      int64(len(valuesOf(c.topic, beforeCut, afterCut))),
				LeaderEpoch: records[0].LeaderEpoch,
			}},
		}}
		c.lateCommit.MemberID, c.lateCommit.Generation = c.predecessor.GroupMetadata()
	case afterCut:
		c.predecessor.Close()
	case promoted:
		resp, err := c.lateCommit.RequestWith(ctx, d.client)
		if err != nil {
			return err
		}
		if code := resp.Topics[0].Partitions[0].ErrorCode; code != kerr.UnknownMemberID.Code {
			return fmt.Errorf("the predecessor's commit gets the error code %d", code)
		}
	}
	return nil
}

// survivingProducer writes to a topic of its own.
type survivingProducer struct {
	*library
	name            string
	isTransactional bool
	plan            [stages]string // commands, separated by spaces
	sent            []sentCommand  // the client's events are their results
	awaited         int            // how many of them
}

type sentCommand struct {
	stage       stage
	verb, value string
}

func producersOf(l *library) (all []*survivingProducer) {
	const whole, open = "begin send send commit", "transactional begin send"
	for name, plan := range map[string][stages]string{
		"idempotent.busy":  {"idempotent send send", "send send", "send", "send", "send", "send"},
		"idempotent.quiet": {beforeCut: "idempotent send", promoted: "send", finally: "send"},
		"idempotent.young": {afterCut: "idempotent send send", promoted: "send", finally: "send"},
		"txn.between":      {beforeCut: open + " commit", afterCut: whole, switched: whole},
		"txn.across":       {beforeCut: open, afterCut: "send", switched: "send commit"},
		"txn.ending":       {beforeCut: open, afterCut: "send", switched: "commit"},
		"txn.lost":         {afterCut: open, switched: "send commit"},
	} {
		all = append(all, &survivingProducer{
			library: l, name: l.name + "." + name, plan: plan, isTransactional: name[:3] == "txn",
		})
	}
	return all
}

var errReported = errors.New("the client reports")

// run handles an error of the new site as an application would: it tries again, and then replaces
// the producer.
func (p *survivingProducer) run(ctx context.Context, d *disaster, s stage) error {
	remedies := []string{"send", "idempotent send"}
	if p.isTransactional {
		remedies = []string{"abort begin send commit", "transactional begin send commit"}
	}
	err := p.execute(ctx, s, p.plan[s])
	for _, remedy := range remedies {
		if s > promoted && errors.Is(err, errReported) {
			d.t.Logf("%s: %.200v; next: %s", p.name, err, remedy)
			err = p.execute(ctx, s, remedy)
		}
	}
	if err != nil || s != finally {
		return err
	}
	// The last record is the test's own, and shows that no transaction hangs.
	if err := d.env.send(ctx, p.name, 1, 1); err != nil {
		return err
	}
	want := append(p.acknowledged(), "0")
	records, err := d.env.read(ctx, p.name, len(want), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	var got []string
	for _, r := range records {
		got = append(got, string(r.Value))
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("the log has %v, and the acknowledged records are %v: %v", got, want, err)
	}
	return err
}

// execute runs commands until one fails. It does not wait for the last one during the outage.
func (p *survivingProducer) execute(ctx context.Context, s stage, commands string) error {
	for verb := range strings.FieldsSeq(commands) {
		if err := p.awaitResult(ctx); err != nil {
			return err
		}
		c := sentCommand{stage: s, verb: verb}
		if verb == "send" {
			c.value = fmt.Sprint(s, "-", len(p.sent))
		}
		p.sent = append(p.sent, c)
		p.command(p.name, c.verb+" "+c.value)
	}
	if s == promoted {
		return nil
	}
	return p.awaitResult(ctx)
}

func (p *survivingProducer) awaitResult(ctx context.Context) error {
	if p.awaited == len(p.sent) {
		return nil
	}
	last := p.awaited
	p.awaited++
	err := pollSlowly(ctx, p.sent[last].verb, func() error {
		if len(p.eventsOf(p.name)) <= last {
			return errors.New("the client hangs")
		}
		return nil
	})
	if err == nil && p.eventsOf(p.name)[last].kind == "error" {
		err = fmt.Errorf("%s: %w %s", p.sent[last].verb, errReported, p.eventsOf(p.name)[last].text)
	}
	return err
}

// acknowledged returns the records that the new site must have. A transaction that it commits must
// also have its records from the source.
func (p *survivingProducer) acknowledged() (all []string) {
	var open []string
	for i, e := range p.eventsOf(p.name) {
		c := p.sent[i]
		if c.verb == "send" && e.kind == "done" {
			open = append(open, c.value)
		}
		if c.verb == "send" && p.isTransactional {
			continue
		}
		isLost := c.stage == afterCut || c.stage == reelected
		if (c.verb == "send" || c.verb == "commit") && e.kind == "done" && !isLost {
			all = append(all, open...)
		}
		open = nil
	}
	return all
}
