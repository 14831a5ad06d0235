package kafkatools

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// failuresShown bounds the lines about failed records. The last line of the tool has their count.
const failuresShown = 10

// sender sends the console producer's records, and accounts for each of them.
//
// Kafka's producer fills a batch up to batch.size, and gives a larger record a batch of its own.
// The client library has one limit for both. A high limit would fail small records on a topic with
// a low max.message.bytes, so a second client sends the large records, one at a time.
type sender struct {
	*console
	config          producerConfig
	batching, large *kgo.Client
	isSync          bool

	acknowledged, failed atomic.Int64

	stopped context.Context // done after a failure that later records would have too
	stop    context.CancelFunc
}

func newSender(c *console, config producerConfig) (s *sender, err error) {
	s = &sender{console: c, isSync: c.has("sync")}
	if config.isUnacknowledged { // nothing would order the records of two connections
		config.batchSize = config.maxRequestSize
	}
	s.config = config
	common := slices.Clip(append(config.options, kgo.DefaultProduceTopic(c.topic)))
	s.batching, err = c.newClientWith(append(common,
		kgo.ProducerBatchMaxBytes(config.batchSize),
		kgo.ProducerLinger(config.linger),
		kgo.MaxBufferedBytes(max(config.bufferMemory, int(config.batchSize))))...)
	if err != nil {
		return nil, err
	}
	s.large, err = c.newClientWith(append(common,
		kgo.ProducerBatchMaxBytes(config.maxRequestSize))...)
	if err != nil {
		s.batching.Close()
		return nil, err
	}
	s.stopped, s.stop = context.WithCancel(context.Background())
	return s, nil
}

func (s *sender) close() {
	s.stop()
	s.batching.Close()
	s.large.Close()
}

// send blocks while the buffer is full. line is the record's number in the input.
func (s *sender) send(line int, r *kgo.Record) {
	switch {
	case maxBatchedSize(r) > int(s.config.batchSize):
		s.flush() // keeps the order
		s.onResult(line, s.sendLarge(r))
	case s.isSync:
		s.onResult(line, s.batching.ProduceSync(context.Background(), r).FirstErr())
	default:
		s.batching.Produce(context.Background(), r, func(_ *kgo.Record, err error) {
			s.onResult(line, err)
		})
	}
}

func (s *sender) sendLarge(r *kgo.Record) error {
	if s.stopped.Err() != nil {
		return errors.New("not sent after an earlier failure")
	}
	err := s.large.ProduceSync(context.Background(), r).FirstErr()
	if errors.Is(err, kerr.MessageTooLarge) {
		return fmt.Errorf("%w; the limits are max.request.size (%d) and the topic's "+
			"max.message.bytes", err, s.config.maxRequestSize)
	}
	return err
}

// maxBatchedSize is an upper bound of the size of a batch that has only this record.
func maxBatchedSize(r *kgo.Record) int {
	const batchOverhead, headerOverhead = 128, 10
	size := batchOverhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += headerOverhead + len(h.Key) + len(h.Value)
	}
	return size
}

func (s *sender) errTooLarge() error {
	return withMessage(kerr.MessageTooLarge,
		fmt.Sprintf("the line is longer than max.request.size (%d)", s.config.maxRequestSize))
}

// onResult runs once for each line, in any goroutine.
func (s *sender) onResult(line int, err error) {
	if err == nil {
		s.acknowledged.Add(1)
		return
	}
	if s.failed.Add(1) <= failuresShown {
		printf(s.stderr, "Error when sending line %d to topic %s: %v\n", line, s.topic, err)
	}
	isRecordsFault := errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.InvalidRecord)
	if s.isSync || !isRecordsFault {
		s.stop()
	}
}

func (s *sender) flush() {
	_ = s.batching.Flush(context.Background()) // it fails only with its context
}

// finish waits for the result of every record.
func (s *sender) finish() error {
	s.flush()
	if failed := s.failed.Load(); failed > 0 {
		return fmt.Errorf("%d of %d records were not acknowledged",
			failed, failed+s.acknowledged.Load())
	}
	return nil
}

// reportStalls explains a long wait, because the client library retries silently. It runs until
// the sender stops.
func (s *sender) reportStalls() {
	ticker := time.NewTicker(optionalTimeout + s.config.linger)
	defer ticker.Stop()
	var waitedBefore, acknowledgedBefore int64
	for reportedAt := int64(-1); ; {
		select {
		case <-s.stopped.Done():
			return
		case <-ticker.C:
		}
		waiting := s.batching.BufferedProduceRecords() + s.large.BufferedProduceRecords()
		acknowledged := s.acknowledged.Load()
		isStalled := waitedBefore > 0 && waiting > 0 && acknowledged == acknowledgedBefore
		if isStalled && reportedAt != acknowledged {
			reportedAt = acknowledged
			printf(s.stderr, "Waiting for the acknowledgement of %d records: %s\n",
				waiting, s.likelyCause())
		}
		waitedBefore, acknowledgedBefore = waiting, acknowledged
	}
}

func (s *sender) likelyCause() string {
	ctx, cancel := context.WithTimeout(s.stopped, optionalTimeout)
	defer cancel()
	partitions, err := s.describeTopic(ctx, s.batching, false)
	if err != nil {
		return "no metadata: " + err.Error()
	}
	for _, p := range partitions {
		switch at := (topicPartition{s.topic, p.Partition}); {
		case p.Leader < 0:
			return fmt.Sprintf("partition %s has no leader", at)
		case len(p.ISR) < len(p.Replicas):
			return fmt.Sprintf("partition %s has %d of %d replicas in sync; see min.insync.replicas",
				at, len(p.ISR), len(p.Replicas))
		}
	}
	return "check that this machine reaches the brokers' advertised.listeners"
}
