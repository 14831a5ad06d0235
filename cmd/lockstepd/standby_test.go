package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

const oneNodeTxn = threeNodesTxn + `
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
`

// pipeline is an application that copies numbers from "input" to the topic in transactions.
type pipeline struct {
	t      *testing.T
	opts   []kgo.Opt
	client *kgo.Client
	sent   int
	stop   func()
}

func newPipeline(t *testing.T, seeds []string, replicas int16, opts ...kgo.Opt) *pipeline {
	t.Helper()
	client := newClient(t, seeds)
	createTopic(t, client, 3, replicas, "1")
	_, err := kadm.NewClient(client).CreateTopic(deadline(t), 4, replicas, nil, "input")
	mustSucceed(t, err)
	p := &pipeline{t: t, opts: opts}
	p.start(seeds)
	p.send(20)
	p.expectExactlyOnce(seeds, p.sent)
	return p
}

func (p *pipeline) start(seeds []string) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for i := range 2 {
		running.Go(func() { transform(ctx, p.t, seeds, fmt.Sprint("worker-", i), p.opts...) })
	}
	p.client, p.stop = newClient(p.t, seeds), func() { cancel(); running.Wait() }
	p.t.Cleanup(p.stop)
}

func (p *pipeline) sendNext() error {
	number := []byte(strconv.Itoa(p.sent))
	p.sent++
	r := &kgo.Record{Topic: "input", Key: number, Value: number}
	return p.client.ProduceSync(deadline(p.t), r).FirstErr()
}

func (p *pipeline) send(n int) {
	p.t.Helper()
	for range n {
		mustSucceed(p.t, p.sendNext())
	}
}

// sendDuring keeps the application busy until a step has ended.
func (p *pipeline) sendDuring(step func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var sender sync.WaitGroup
	defer sender.Wait()
	defer cancel()
	sender.Go(func() {
		for ctx.Err() == nil {
			if err := p.sendNext(); err != nil {
				p.t.Error(err)
				return
			}
		}
	})
	step()
}

// expectExactlyOnce checks that the input has the numbers below one, and that the output has each
// number of the input once.
func (p *pipeline) expectExactlyOnce(seeds []string, acknowledged int) {
	p.t.Helper()
	input, output := map[string]int{}, map[string]int{}
	for _, r := range readTopic(p.t, seeds, "input") {
		input[string(r.Value)]++
	}
	for n := range acknowledged {
		if input[strconv.Itoa(n)] != 1 {
			p.t.Fatalf("the input has %d %d times", n, input[strconv.Itoa(n)])
		}
	}
	eventually(p.t, "all is transformed", func() bool {
		clear(output)
		for _, values := range readCommitted(p.t, seeds) {
			for value, n := range values {
				output[value] += n
			}
		}
		return len(output) >= len(input)
	})
	for value, n := range output {
		if n != 1 || input[value] != 1 {
			p.t.Errorf("%s is %d times in the output, and %d times in the input", value, n, input[value])
		}
	}
	p.t.Logf("%d numbers were sent, and the cluster has %d", p.sent, len(input))
}

// byOffset has the records of a topic, with the markers of transactions.
func byOffset(t *testing.T, seeds []string, name string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, r := range readUpTo(t, seeds, name) {
		all[fmt.Sprint(r.Partition, "@", r.Offset)] = fmt.Sprintf("%q %q %d", r.Key, r.Value,
			r.Timestamp.UnixMilli())
	}
	return all
}

// move stops the application in the middle of its work, and starts it at a site.
func (p *pipeline) move(from []string, to *standbySite) (seeds []string) {
	p.t.Helper()
	p.sendDuring(func() {
		to.follow(from)
		to.expect(to.nodes[0], "promote --planned --yes --timeout 3s", exitFailed,
			"nothing was changed")
	})
	p.stop()
	seeds = to.promote(to.nodes, "--planned")
	for _, name := range []string{"input", topic} {
		had, has := byOffset(p.t, from, name), byOffset(p.t, seeds, name)
		if !reflect.DeepEqual(had, has) {
			p.t.Fatalf("%s had %d records, and has %d or other ones", name, len(had), len(has))
		}
	}
	p.start(seeds)
	p.send(50)
	p.expectExactlyOnce(seeds, p.sent)
	return seeds
}

func TestApplicationMovesFromApacheKafkaExactlyOnce(t *testing.T) {
	for name, opts := range protocols {
		t.Run(name, func(t *testing.T) {
			source, _ := standaloneKafka(t, filepath.Join(t.TempDir(), "data"))
			seeds := []string{source}
			newPipeline(t, seeds, 1, opts...).move(seeds, newStandby(t, 3, threeNodesTxn))
		})
	}
}

func TestApplicationMovesToAStandbyAndBackExactlyOnce(t *testing.T) {
	t.Parallel()
	old := newCluster(t, 1, oneNodeTxn)
	p := newPipeline(t, addrs(old), 1)
	seeds := p.move(addrs(old), newStandby(t, 3, threeNodesTxn))

	old[0].terminate()
	back := &standbySite{t: t, nodes: old}
	back.expect(old[0], "follow --bootstrap-server "+seeds[0], exitFailed, "is not empty")
	mustSucceed(t, os.Rename(old[0].data(), old[0].data()+".old"))
	p.move(seeds, back)
}

func TestApplicationIsConsistentAfterADisaster(t *testing.T) {
	t.Parallel()
	for name, opts := range protocols {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source := newCluster(t, 3, threeNodesTxn)
			p := newPipeline(t, addrs(source), 3, opts...)
			s := newStandby(t, 3, threeNodesTxn).follow(addrs(source))
			p.sendDuring(func() {
				source[0].kill()
				s.nodes[1].kill()
				s.nodes[1].start()
				s.awaitCut()
			})
			acknowledged := p.sent
			p.sendDuring(func() {
				s.awaitCut()
				s.nodes[0].kill() // the application is ahead of the last cut now
			})
			p.send(50)
			p.stop()
			source[1].kill()
			source[2].kill()

			s.expect(s.nodes[1], "promote --yes", exitFailed, "that node comes first", "--without 1")
			s.expect(s.nodes[1], "promote --without 1", exitFailed, "as of", "nothing was changed")
			seeds := s.promote(s.nodes[1:], "--without", "1")
			p.start(seeds)
			p.expectExactlyOnce(seeds, acknowledged)
		})
	}
}

func TestStandbyOfASecuredClusterHasItsSettings(t *testing.T) {
	t.Parallel()
	a := testcerts.New("test authority")
	source := securedCluster(t, a, controlled)
	login := func(seeds []string, user string) *kgo.Client {
		return newClient(t, seeds, kgo.DialTLSConfig(trusting(a)),
			as(scram.Auth{User: user, Pass: user + "-secret"}.AsSha256Mechanism()))
	}
	alice := login(addrs(source), "alice")
	createTopic(t, alice, 3, 3, "2")
	set(t, alice)
	s := newStandby(t, 3, securedProperties+controlled)
	for _, p := range s.nodes {
		write(t, filepath.Join(p.dir, "ca.pem"), string(a.PEM()))
		write(t, filepath.Join(p.dir, "node.pem"), string(a.Issue(p.name).PEM()))
	}
	properties := func(user, password string) string {
		return clientProperties(t, a, "SCRAM-SHA-256", scramModule, user, password)
	}
	s.expect(s.nodes[0], fmt.Sprintf("follow --nodes %s --bootstrap-server %s --command-config %s",
		strings.Join(s.members, ","), source[0].addr(), properties("bob", "bob-secret")),
		exitFailed, "Describe")
	s.follow(addrs(source), "--command-config", properties("alice", "alice-secret"),
		"--credentials", "--controller-config", properties("node", "n0de-secret"))

	later := []kadm.AlterConfig{{Name: "retention.ms", Value: kadm.StringPtr("987654321")}}
	_, err := kadm.NewClient(alice).AlterTopicConfigs(deadline(t), later, topic)
	mustSucceed(t, err)
	for range 10 {
		mustSucceed(t, alice.ProduceSync(deadline(t), &kgo.Record{Topic: topic}).FirstErr())
	}
	seeds := s.promote(s.nodes, "--planned")
	got, want := settings(t, login(seeds, "alice")), settings(t, alice)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the promoted cluster has\n%v\nand the source\n%v", got, want)
	}
	if n := len(readTopicAs(t, login(seeds, "bob"))); n != 10 {
		t.Errorf("bob reads %d records", n)
	}
}

func TestPromotedClusterAndItsSourceShareAnObjectStore(t *testing.T) {
	t.Parallel()
	_, old := newArchiveNode(t)
	before := old.segments()
	s := newStandby(t, 1, quickTiering(old.store)).follow(old.seeds)
	promoted := &archive{newMoving(t, s.promote(s.nodes)), old.store}
	promoted.awaitLocalRetention()
	old.expectRecordsFrom(0)

	old.expect("kafka-topics.sh --delete --topic archive", exitOK)
	eventually(t, "the source has deleted its segments", func() bool {
		isOld := func(name string) bool { return slices.Contains(before, name) }
		return !slices.ContainsFunc(old.segments(), isOld)
	})
	promoted.expectRecordsFrom(0)
}

func TestPromotedNodeLeadsAfterACrashInItsFirstStart(t *testing.T) {
	t.Parallel()
	m := newMoving(t, []string{single(t).addr()})
	createTopic(t, m.client, 1, 1, "1")
	m.produce("a")
	s := newStandby(t, 1, "defaults.profile=kafka\nmin.insync.replicas=3").follow(m.seeds)
	s.expect(s.nodes[0], "promote --yes", exitOK, "can start now", "cluster-wide default of")
	s.expect(s.nodes[0], "promote --yes", exitOK, "has changed nothing")
	mustSucceed(t, os.Remove(filepath.Join(s.nodes[0].data(), ".kafka_cleanshutdown")))
	expectOffsets(t, s.promote(s.nodes), "0:a")
}

func TestFirstPromotionPrintsTheCommandForTheOtherNodes(t *testing.T) {
	t.Parallel()
	s := newStandby(t, 2, "").follow([]string{single(t).addr()})
	first, second := s.nodes[0], s.nodes[1]
	_, out := s.run(first, "promote", "--yes")
	s.expect(second, "promote --planned", exitFailed, "pass the --cut")
	_, command, _ := strings.Cut(out, "with: lockstepd ")
	if out := mustRun(t, second.dir, strings.Fields(command)...); !strings.Contains(out, "can start") {
		t.Errorf("lockstepd %s printed: %s", command, out)
	}
}
