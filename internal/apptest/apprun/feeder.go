package apprun

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/apptest/clustersecurity"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// feeder writes the input.
type feeder interface {
	// lanes returns the names of the input's lanes so far. See item.lane.
	lanes() []string
	// route decides where a record goes. There must be a lane.
	route(it *item)
	// write begins to write a record, and reports whether it could.
	write(it *item) bool
	isIdle() bool // no write is under way
	close()
}

// topicFeeder is an idempotent producer that retries without a limit, and triggers no fault. So a
// fault can delay its records, but neither lose nor repeat them.
type topicFeeder struct {
	client  *kgo.Client
	options *Options
	inputs  []*topicReader
}

func newTopicFeeder(c *Cluster, o *Options, inputs []*topicReader) (*topicFeeder, error) {
	const backoff = 100 * time.Millisecond
	client, err := kgo.NewClient(append(adminAccess(c.Security),
		kgo.SeedBrokers(c.Server.Brokers()...), kgo.ClientID("lockstep-input"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), // not every client has every codec
		kgo.ProducerLinger(0), kgo.DisableClientMetrics(), kgo.UnknownTopicRetries(-1),
		kgo.MaxBufferedRecords(maxRecords*len(inputs)), kgo.DialTimeout(time.Second),
		kgo.ProduceRequestTimeout(2*time.Second), kgo.RequestTimeoutOverhead(2*time.Second),
		kgo.MetadataMinAge(backoff), kgo.MetadataMaxAge(time.Second), // it finds added partitions
		kgo.RetryBackoffFn(func(int) time.Duration { return backoff }))...)
	return &topicFeeder{client, o, inputs}, err
}

// adminAccess connects as the super user.
func adminAccess(s *clustersecurity.Security) (options []kgo.Opt) {
	if ca := s.CA(); ca != nil {
		trusted := x509.NewCertPool()
		trusted.AppendCertsFromPEM(ca)
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: trusted}))
	}
	password, ok := s.Password(clustersecurity.Admin)
	if !ok {
		return options
	}
	login := scram.Auth{User: clustersecurity.Admin, Pass: password}
	return append(options, kgo.SASL( // the client chooses a mechanism that the cluster has
		plain.Auth{User: login.User, Pass: password}.AsMechanism(), login.AsSha256Mechanism(),
		login.AsSha512Mechanism()))
}

// lanes returns none until all inputs exist. The first input has the lanes of a join.
func (f *topicFeeder) lanes() (all []string) {
	for i, t := range f.inputs {
		if t.next == nil {
			return nil
		}
		for index := range t.next {
			if i == 0 || !f.options.Join {
				all = append(all, event.Partition{Topic: t.name, Index: int32(index)}.String())
			}
		}
	}
	return all
}

// route chooses a partition as Kafka's own producer does. Without a key the partitions take turns.
func (f *topicFeeder) route(it *item) {
	inputs := f.inputs
	if !f.options.Join {
		inputs, it.turn = inputs[it.turn%len(inputs):][:1], it.turn/len(inputs)
	}
	for _, t := range inputs {
		index := it.turn % len(t.next)
		if r := f.options.Samples.record(t.name, it); r.Key != nil {
			index = kgo.StickyKeyPartitioner(nil).ForTopic(t.name).Partition(r, len(t.next))
		}
		it.places = append(it.places, place{event.Partition{Topic: t.name, Index: int32(index)}, -1})
	}
	it.lane = it.places[0].Partition.String()
}

// write ignores errors. Only a record that the topic has counts as input.
func (f *topicFeeder) write(it *item) bool {
	for _, p := range it.places {
		r := f.options.Samples.record(p.Topic, it)
		r.Partition = p.Index
		f.client.TryProduce(context.Background(), r, nil)
	}
	return true
}

func (f *topicFeeder) isIdle() bool { return f.client.BufferedProduceRecords() == 0 }
func (f *topicFeeder) close()       { f.client.Close() }

// instanceFeeder gives the records to the instances, as lines or as requests.
type instanceFeeder struct{ *supervisor }

func laneOfInstance(number int) string { return fmt.Sprint("the input of instance-", number) }

func (f instanceFeeder) lanes() (all []string) {
	for i := range f.options.Instances {
		all = append(all, laneOfInstance(i+1))
	}
	return all
}

func (f instanceFeeder) route(it *item) {
	it.instance = int(it.id)%f.options.Instances + 1
	it.lane = laneOfInstance(it.instance)
}

func (f instanceFeeder) write(it *item) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	in := f.instances[it.instance-1]
	if in.process == nil {
		return false
	}
	select {
	case in.input <- it:
		return true
	default:
		return false
	}
}

func (instanceFeeder) isIdle() bool { return true }
func (instanceFeeder) close()       {}

// deliver passes an instance's input to its process, until that has ended. Requests are concurrent
// unless their order counts.
func (s *supervisor) deliver(in *instance, stream string, port int) {
	const concurrentRequests = 8
	o, p, input, name := s.options, in.process, in.input, in.name()
	workers, pass := 1, func(it *item) {
		_, _ = io.WriteString(p.stdin, o.Samples.line(it)+"\n") // a dead process acknowledges nothing
	}
	if o.Request != nil {
		pass = func(it *item) {
			text, status := o.Request.send(p.lifetime, port, it.id, o.Samples.record("", it).Value)
			s.hasResponses.CompareAndSwap(false, status != 0)
			if status/100 == 2 {
				s.journal.print(name, text, []id{it.id}, stream)
			} else if text != "" {
				s.journal.print(name, text, []id{it.id}, "")
			}
		}
		if !o.Ordered {
			workers = concurrentRequests
		}
	}
	for range workers {
		go func() {
			for {
				select {
				case it := <-input:
					pass(it)
				case <-p.lifetime.Done():
					return
				}
			}
		}()
	}
}
