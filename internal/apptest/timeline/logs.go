package timeline

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
)

// logs follows the replicas of all partitions. It keeps what retention and compaction remove.
type logs struct {
	partitions map[event.Partition]*partition
	topics     map[[16]byte]string
	// offsetsPartitions is the partition count of __consumer_offsets.
	offsetsPartitions int
	scratch           record.Scratch
	byContent         map[topicRecord][]placed // nil until copies has built it
}

type partition struct {
	leader, epoch int32
	replicas      map[int32][]*batch
	highWatermark int64
	batches       map[batchID]*batch
	isCompacted   bool
}

type batchID struct {
	offset int64
	epoch  int32
}

// batch is a batch that a leader has appended. Replicas share it.
type batch struct {
	content
	partition   event.Partition
	log         *partition
	first, last int64
	node        int32
	at          scheduler.Instant
	raw         record.Batch // only in internal topics
	client      string
	writer      *attempt // nil if a simulated client or a coordinator has written it

	isTransactional, isMarker bool
	isAbort                   bool // of a marker

	// settle sets these.
	inLog  bool   // of the last leader
	marker *batch // that ends its transaction; nil if there is none
}

// content is what a producer decides about a batch.
type content struct {
	producer      int64
	producerEpoch int16
	sequence      int32
	prints        []uint64 // a hash of each record's key and value
	exact         []uint64 // the same with the headers, and with null unlike empty
}

func (c *content) equals(d *content) bool {
	return c.producer == d.producer && c.producerEpoch == d.producerEpoch &&
		c.sequence == d.sequence && slices.Equal(c.exact, d.exact)
}

func (t *batch) isAborted() bool { return t.marker != nil && t.marker.isAbort }

// counts reports whether the batch has records that a consumer should process.
func (t *batch) counts() bool { return t.inLog && !t.isMarker && !t.isAborted() }

// isDecided reports whether no open transaction has the batch.
func (t *batch) isDecided() bool { return !t.isTransactional || t.marker != nil }

func (t *batch) span() Range { return span(t.partition, t.first, t.last) }

func newLogs() logs {
	return logs{partitions: map[event.Partition]*partition{}, topics: map[[16]byte]string{}}
}

// name resolves a partition of a request, which has either a topic's name or its id.
func (l *logs) name(topic string, id [16]byte, index int32) event.Partition {
	if topic == "" {
		if topic = l.topics[id]; topic == "" {
			topic = "(unknown topic)"
		}
	}
	return event.Partition{Topic: topic, Index: index}
}

func (l *logs) of(name event.Partition) *partition {
	if l.partitions[name] == nil {
		l.partitions[name] = &partition{
			leader: -1, epoch: -1, replicas: map[int32][]*batch{}, batches: map[batchID]*batch{},
		}
	}
	return l.partitions[name]
}

// onEvent returns the batch if the event is a leader's append.
func (l *logs) onEvent(node int32, e *event.Event, now scheduler.Instant) *batch {
	if e.Partition == event.MetadataPartition {
		return nil
	}
	switch e.Kind {
	case event.TopicCreated:
		l.topics[e.TopicID] = e.Topic
		for index := range int32(e.Len) { // of a deleted topic with this name
			delete(l.partitions, event.Partition{Topic: e.Topic, Index: index})
		}
		if e.Topic == config.ConsumerOffsets {
			l.offsetsPartitions = int(e.Len)
		}
	case event.BecameLeader:
		if p := l.of(e.Partition); e.Epoch >= p.epoch {
			p.leader, p.epoch = node, e.Epoch
		}
	case event.HighWatermark:
		if p := l.of(e.Partition); node == p.leader {
			p.highWatermark = e.Offset
		}
	case event.Truncated, event.Recovered:
		l.of(e.Partition).truncate(node, e.Offset)
	case event.SegmentsReplaced:
		l.of(e.Partition).isCompacted = true
	case event.Appended:
		return l.onAppended(node, e, now)
	}
	return nil
}

func (p *partition) truncate(node int32, end int64) {
	log := p.replicas[node]
	for len(log) > 0 && log[len(log)-1].last >= end {
		log = log[:len(log)-1]
	}
	p.replicas[node] = log
}

func (l *logs) onAppended(node int32, e *event.Event, now scheduler.Instant) (added *batch) {
	p, id, raw := l.of(e.Partition), batchID{e.Offset, e.Epoch}, record.Batch(e.Batch)
	if p.batches[id] == nil { // else a follower copies it
		added = &batch{
			partition: e.Partition, first: e.Offset, last: e.Offset + e.Len - 1, node: node, at: now,
			log:     p,
			content: l.contentOf(raw), isTransactional: raw.IsTransactional(),
			isMarker: raw.IsControl(),
		}
		if marker, ok := record.ParseMarker(raw); ok {
			added.isAbort = !marker.Commit
		}
		if config.IsInternal(e.Partition.Topic) {
			added.raw = slices.Clone(raw)
		}
		p.batches[id] = added
	}
	p.truncate(node, e.Offset)
	p.replicas[node] = append(p.replicas[node], p.batches[id])
	return added
}

func (l *logs) contentOf(raw record.Batch) content {
	c := content{raw.ProducerID(), raw.ProducerEpoch(), raw.BaseSequence(), nil, nil}
	h := fnv.New64a()
	// A broker rejects a batch with a record that cannot be read, so the other records suffice.
	_ = raw.Each(&l.scratch, func(r record.Record) error {
		h.Reset()
		h.Write(binary.BigEndian.AppendUint32(nil, uint32(len(r.Key))))
		h.Write(r.Key)
		h.Write(r.Value)
		c.prints = append(c.prints, h.Sum64())
		h.Write(appendLength(appendLength(nil, r.Key), r.Value))
		for _, header := range r.Headers {
			h.Write(appendLength(appendLength(nil, header.Key), header.Value))
			h.Write(header.Key)
			h.Write(header.Value)
		}
		c.exact = append(c.exact, h.Sum64())
		return nil
	})
	return c
}

// appendLength appends -1 for null.
func appendLength(to, field []byte) []byte {
	if field == nil {
		return binary.AppendVarint(to, -1)
	}
	return binary.AppendVarint(to, int64(len(field)))
}

// final is the log of the last leader.
func (p *partition) final() []*batch { return p.replicas[p.leader] }

// isReplicated reports whether a batch of the final log is below the high watermark.
func (l *logs) isReplicated(t *batch) bool {
	return t.inLog && t.last < l.of(t.partition).highWatermark
}

// settle finds which batches are left at the end, and how their transactions ended.
func (l *logs) settle() {
	for _, p := range l.partitions { // order: each is settled alone
		markers := map[int64]*batch{} // the next one of each producer
		for _, t := range slices.Backward(p.final()) {
			if t.inLog = true; t.isMarker {
				markers[t.producer] = t
			} else if t.isTransactional {
				t.marker = markers[t.producer]
			}
		}
	}
}

// has reports whether a batch is of a topic that has not been created again since.
func (l *logs) has(t *batch) bool { return l.partitions[t.partition] == t.log }
