package client

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/words"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	maxInFlight = 5  // batches of one partition, as Kafka's producer
	maxBacklog  = 40 // batches of one partition that are not acknowledged; then nothing new is made for it
)

// Producer writes numbered records to all partitions and sends each batch until it is acknowledged.
type Producer struct {
	*Client
	o       schedule.ProducerOptions
	index   int
	Lanes   []*Lane
	active  bool
	asking  bool // for a producer id
	id      int64
	next    scheduler.Timer
	tick    int // of next, so far
	keep    schedule.Operations
	Made    []int // the ticks that made a batch
	builder record.Builder
	codec   record.Codec
	value   []byte
	posted  []*Batch // in this instant, see parcel
}

// Lane is one partition as a producer sees it.
type Lane struct {
	Producer *Producer
	Part     *partition
	Ordinal  int // among all partitions
	Counter  int64
	Batches  []*Batch // not acknowledged, oldest first
	inFlight int
	asleep   bool  // a retry is scheduled
	Moved    int64 // when a batch was last done with, by the producer's clock
	free     []*Batch
	req      *kmsg.ProduceRequest

	timestamps []int64 // of its records, by counter

	// The session: the producer id and an epoch, in which sequences count from 0 (KIP-360).
	session  int
	id       int64
	epoch    int16
	sequence int32
}

// Batch is one batch of records until its fate is known.
type Batch struct {
	Lane      *Lane
	First     int64 // counter of its first record
	Count     int
	sequence  int32
	session   int
	Timestamp int64
	made      scheduler.Instant
	sent      scheduler.Instant // last
	broker    int32             // to which that was
	data      []byte
	inFlight  bool
	attempts  int
	abandoned bool // its session ended: it is never sent again
	awaited   awaited

	maxTimestamp int64  // of its records
	appendTime   int64  // in the last response; -1: none
	leaderTime   int64  // the leader's wall clock when the batch was sent last
	clockSets    uint64 // how often that clock had been set
}

// awaited is the leadership that had to take a batch when it was sent; the zero value is none.
type awaited struct {
	yes           bool
	broker, epoch int32
}

func newProducer(a *Clients, index int) *Producer {
	p := &Producer{
		Client: newClient(a, fmt.Sprintf("p%d", index), schedule.ClientNode+int32(index)),
		o:      a.schedule.Options.Producers[index], index: index, id: record.NoProducerID,
	}
	p.Home, p.quota, p.codec = int32(p.o.Only), p.o.Quota, codecOf(p.o.Codec)
	for i, part := range p.partitions() {
		p.Lanes = append(p.Lanes, &Lane{Producer: p, Part: part, Ordinal: i, id: record.NoProducerID, req: p.newRequest(part)})
		p.Lanes[i].sequence = p.firstSequence()
	}
	for i := range max(p.o.Size, schedule.MinValue) {
		p.value = append(p.value, byte('a'+i%26))
	}
	p.onMetadata = p.pumpAll
	p.keep, _ = schedule.ParseOperations(p.o.Keep) // the schedule was checked
	return p
}

func (p *Producer) newRequest(part *partition) *kmsg.ProduceRequest {
	req := p.produceRequest(part)
	req.Version, req.Acks = int16(p.o.Version), int16(p.o.Acks)
	return req
}

// produceRequest is a request for one partition, without a version, acks and records.
func (c *Client) produceRequest(part *partition) *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.TimeoutMillis = int32(c.Timeout.Milliseconds())
	t := kmsg.NewProduceRequestTopic()
	t.Topic = part.topic.name
	t.Partitions = append(t.Partitions, kmsg.NewProduceRequestTopicPartition())
	t.Partitions[0].Partition = part.ID.Index
	req.Topics = append(req.Topics, t)
	return req
}

// Start begins to produce. It must run on the producer's loop.
func (p *Producer) Start() {
	p.active = true
	p.refresh()
	p.next = p.Loop.AfterFunc(p.interval(), p.produce)
}

// Stop makes nothing new; what is under way is still sent until it is acknowledged.
func (p *Producer) Stop() { p.active = false }

// interval draws the time to the next produce: its mean is the option's.
func (p *Producer) interval() time.Duration {
	return time.Duration(1 + p.rand.Int64N(2*int64(p.o.Interval)))
}

// produce is one tick. One that is left out draws as if it were not, so that the others stay as they are.
func (p *Producer) produce() {
	if !p.active {
		return
	}
	p.next.Reset(p.interval())
	l := p.Lanes[p.rand.IntN(len(p.Lanes))]
	count := 1
	if p.o.Records > 1 {
		count += p.rand.IntN(p.o.Records)
	}
	p.tick++
	switch {
	case !p.keep.Pass(p.tick):
	case len(l.Batches) >= maxBacklog:
		p.all.Watching.Wrote(p.index, p.Loop.Now(), p.Loop.Now(), false)
	default:
		p.Made = append(p.Made, p.tick)
		l.Add(count)
		l.Pump()
		for i := 1; i < p.o.Spread; i++ {
			if l := p.Lanes[(l.Ordinal+i)%len(p.Lanes)]; len(l.Batches) < maxBacklog {
				l.Add(count)
				l.Pump()
			}
		}
	}
}

// Add makes a batch of count new records.
func (l *Lane) Add(count int) {
	p := l.Producer
	b := l.newBatch()
	*b = Batch{Lane: l, First: l.Counter, Count: count, session: -1, data: b.data[:0], Timestamp: p.Loop.UnixMilli(), made: p.Loop.Now()}
	b.Timestamp -= p.o.Backfill.Milliseconds()
	l.Number(b)
	l.Batches = append(l.Batches, b)
	p.all.Attempted(p, b)
}

func (l *Lane) newBatch() *Batch {
	if n := len(l.free); n > 0 {
		b := l.free[n-1]
		l.free = l.free[:n-1]
		return b
	}
	return new(Batch)
}

// seal gives the batch its place in the session and its bytes.
func (l *Lane) seal(b *Batch) {
	p := l.Producer
	b.session, b.sequence = l.session, l.sequence
	l.sequence = record.IncrementSequence(l.sequence, int32(b.Count))
	b.data = slices.Grow(b.data[:0], record.HeaderSize+b.Count*(len(p.value)+schedule.RecordOverhead))
	p.builder.Reset(b.data, record.BatchOptions{
		LeaderEpoch: -1, ProducerID: l.id, ProducerEpoch: l.epoch, BaseSequence: b.sequence,
		Codec: p.codec, BaseTimestamp: l.timestamps[b.First],
	})
	for counter := b.First; counter < b.First+int64(b.Count); counter++ {
		c := l.content(counter)
		p.builder.Append(l.timestamps[counter], c.key, c.value, c.headers...)
	}
	p.builder.Build()
	b.data = p.builder.Bytes() // with all its room
}

// tombstoneEvery is how many records of a compacted topic make one tombstone.
const tombstoneEvery = 6

// key is that of a record, which a compacted topic's must have: each comes again soon.
func (l *Lane) key(counter int64) []byte {
	topic := l.Producer.all.schedule.Options.Topic(l.Part.ID.Topic)
	return recordKey(topic, l.Producer.index, counter)
}

func (p *Producer) pumpAll() {
	for _, l := range p.Lanes {
		l.Pump()
	}
}

// Pump sends what may be sent. A batch that is sent again waits until it is the oldest, as Kafka's
// producer has it: else a later one could overtake it.
func (l *Lane) Pump() {
	p := l.Producer
	if len(l.Batches) == 0 || l.asleep || !l.hasSession() {
		return
	}
	if l.Part.Leader < 0 {
		p.refresh()
		return
	}
	for i, b := range l.Batches {
		if b.inFlight || b.abandoned {
			continue
		}
		if l.inFlight >= maxInFlight || p.quota > 0 && l.inFlight > 0 || b.attempts > 0 && i > 0 {
			return
		}
		l.send(b)
	}
}

// hasSession asks for a producer id if the lane needs one.
func (l *Lane) hasSession() bool {
	p := l.Producer
	switch {
	case !p.o.Idempotent || l.id >= 0:
		return true
	case p.id >= 0:
		l.id = p.id
		return true
	case !p.asking:
		p.askID()
	}
	return false
}

func (p *Producer) askID() {
	p.asking = true
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version, req.TransactionTimeoutMillis = 4, 60_000
	p.Send(p.AnyBroker(), req, p.Timeout, AskerFunc(p.onID), false)
}

func (p *Producer) onID(resp kmsg.Response, err error) {
	if err == nil {
		err = kerr.ErrorForCode(resp.(*kmsg.InitProducerIDResponse).ErrorCode)
	}
	if err != nil {
		p.Loop.After(RetryBackoff, p.askID)
		return
	}
	p.asking = false
	p.id = resp.(*kmsg.InitProducerIDResponse).ProducerID
	p.all.controller.ProducerID(p.Name, p.id, p.all.world.Now())
	p.pumpAll()
}

func (l *Lane) send(b *Batch) {
	p := l.Producer
	if b.session < 0 {
		l.seal(b)
	}
	b.inFlight, b.broker, b.sent = true, l.Part.Leader, p.all.world.Now()
	b.awaited = awaited{}
	if leader := p.all.cluster.ByID(b.broker); leader != nil {
		b.leaderTime, b.clockSets = leader.UnixMilli(), leader.ClockSets()
	}
	if b.attempts++; p.o.Idempotent {
		b.awaited = p.all.awaited(l.Part.Leader, l, b)
	}
	l.inFlight++
	if p.o.Spread > 1 {
		p.post(b)
		return
	}
	l.req.Topics[0].TopicID = l.Part.topic.id
	l.req.Topics[0].Partitions[0].Records = b.data
	p.Send(l.Part.Leader, l.req, p.Timeout, b, p.o.Acks == 0)
}

// answered implements asker.
func (b *Batch) answered(resp kmsg.Response, err error) {
	offset := int64(-1)
	if err == nil && resp != nil {
		answer := &resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		offset, err = answer.BaseOffset, kerr.ErrorForCode(answer.ErrorCode)
		b.appendTime = answer.LogAppendTime
	}
	b.told(offset, err)
}

// told takes what became of the batch in one attempt.
func (b *Batch) told(offset int64, err error) {
	l := b.Lane
	b.inFlight = false
	l.inFlight--
	switch {
	case err == nil || err == kerr.DuplicateSequenceNumber:
		l.onDone(b, offset)
	case b.abandoned:
		l.onDropped(b)
	default:
		l.onFailed(b, err)
	}
}

// onDone ends a batch that was acknowledged, or sent without asking for that.
func (l *Lane) onDone(b *Batch, offset int64) {
	l.remove(b)
	l.noteWrap(b)
	l.Producer.all.Acked(l.Producer, b, offset)
	l.free = append(l.free, b)
	l.Pump()
}

// onDropped ends a batch of which nobody knows whether it was written.
func (l *Lane) onDropped(b *Batch) {
	l.remove(b)
	l.Producer.all.gaveUp(l.Producer, b)
	l.free = append(l.free, b)
	l.Pump()
}

func (l *Lane) remove(b *Batch) {
	l.Moved = l.Producer.Loop.UnixMilli()
	for i, x := range l.Batches {
		if x == b {
			n := copy(l.Batches[i:], l.Batches[i+1:])
			l.Batches[i+n] = nil
			l.Batches = l.Batches[:i+n]
			return
		}
	}
}

func (l *Lane) onFailed(b *Batch, err error) {
	p := l.Producer
	p.failed(err)
	if isOfSequence(err) && b.awaited.yes && b.awaited == p.all.awaited(b.awaited.broker, l, b) {
		p.all.refused(l, b, err)
	}
	switch {
	case p.o.Acks == 0:
		l.onDropped(b) // as Kafka: without acknowledgements there is nothing to send again for
		return
	case err == kerr.OutOfOrderSequenceNumber && l.Batches[0] != b:
	case isOfSequence(err):
		p.all.Note(p.Loop.ID(), "new-session", err.Error())
		l.newSession()
	case !isSilence(err) && !kerr.IsRetriable(err):
		p.all.unexpected(p.Name, l.Part, err)
		l.onDropped(b)
		return
	}
	p.refresh()
	l.retry()
}

// isOfSequence reports whether a broker says with an error that a batch does not follow what it knows of the producer.
func isOfSequence(err error) bool {
	return err == kerr.OutOfOrderSequenceNumber || err == kerr.UnknownProducerID || err == kerr.InvalidProducerEpoch
}

// retry sends again after a while.
func (l *Lane) retry() {
	if l.asleep {
		return
	}
	l.asleep = true
	l.Producer.Loop.After(RetryBackoff, func() {
		l.asleep = false
		l.Pump()
	})
}

// newSession gives up what was sent and not answered, and starts over with sequence 0: the broker
// no longer knows what came before (KIP-360).
func (l *Lane) newSession() {
	l.session++
	l.epoch++
	l.sequence = 0
	for _, b := range append([]*Batch(nil), l.Batches...) {
		if b.attempts == 0 {
			continue
		}
		b.abandoned = true
		if !b.inFlight {
			l.onDropped(b)
		}
	}
}

// unsettled says what is not acknowledged; empty if everything is.
func (p *Producer) unsettled() string {
	for _, l := range p.Lanes {
		if len(l.Batches) > 0 {
			return fmt.Sprintf("the records that %s sent to %s are not acknowledged (%s)", p.Name, l.Part.ID, words.Count(len(l.Batches), "batch"))
		}
	}
	return ""
}

// Index is the producer's place among the schedule's.
func (p *Producer) Index() int { return p.index }

// IsLimited reports whether brokers may keep the producer waiting.
func (p *Producer) IsLimited() bool { return p.quota > 0 }
