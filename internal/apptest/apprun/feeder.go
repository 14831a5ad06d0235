package apprun

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/clustersecurity"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// feeder writes the input. The input has lanes, each with an order: the partitions of a topic, or
// the instances' standard inputs.
type feeder interface {
	// laneOf is the lane of a record, from 0.
	laneOf(n id, lanes int) int
	// write begins to write a record, and reports whether it could.
	write(n id, lane int) bool
	isIdle() bool // no write is under way
	close()
}

// topicFeeder is an idempotent producer that retries without a limit, and triggers no fault. So a
// fault can delay its records, but neither lose nor repeat them.
type topicFeeder struct {
	client  *kgo.Client
	samples *Samples
	hash    kgo.TopicPartitioner
}

func newTopicFeeder(c *Cluster, o *Options) (*topicFeeder, error) {
	const backoff = 100 * time.Millisecond
	client, err := kgo.NewClient(append(adminAccess(c.Security),
		kgo.SeedBrokers(c.Server.Brokers()...), kgo.ClientID("lockstep-input"),
		kgo.DefaultProduceTopic(o.Input), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), // not every client has every codec
		kgo.ProducerLinger(0), kgo.DisableClientMetrics(), kgo.UnknownTopicRetries(-1),
		kgo.MaxBufferedRecords(maxRecords), kgo.DialTimeout(time.Second),
		kgo.ProduceRequestTimeout(2*time.Second), kgo.RequestTimeoutOverhead(2*time.Second),
		kgo.MetadataMinAge(backoff), kgo.MetadataMaxAge(time.Second), // it finds added partitions
		kgo.RetryBackoffFn(func(int) time.Duration { return backoff }))...)
	hash := kgo.StickyKeyPartitioner(nil).ForTopic(o.Input) // as Kafka's own producer
	return &topicFeeder{client, &o.Samples, hash}, err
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

func (f *topicFeeder) laneOf(n id, lanes int) int {
	key, _ := f.samples.record(n)
	return f.hash.Partition(&kgo.Record{Key: key}, lanes)
}

// write ignores errors. Only a record that the topic has counts as input.
func (f *topicFeeder) write(n id, lane int) bool {
	key, value := f.samples.record(n)
	r := &kgo.Record{Key: key, Value: value, Partition: int32(lane)}
	f.client.TryProduce(context.Background(), r, nil)
	return true
}

func (f *topicFeeder) isIdle() bool { return f.client.BufferedProduceRecords() == 0 }
func (f *topicFeeder) close()       { f.client.Close() }

// lineFeeder writes lines to the instances' standard inputs.
type lineFeeder struct{ *supervisor }

func (f lineFeeder) laneOf(n id, lanes int) int { return int(n) % lanes }

func (f lineFeeder) write(n id, lane int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	p := f.instances[lane].process
	return p != nil && p.send(f.options.Samples.line(n))
}

func (lineFeeder) isIdle() bool { return true }
func (lineFeeder) close()       {}
