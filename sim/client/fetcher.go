package client

import (
	"math"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetcher fetches what one broker leads: one request at a time, in a session if the options say so.
type fetcher struct {
	consumer *consumer
	broker   int32
	busy     bool
	asleep   bool
	sentAt   scheduler.Instant // of the last request

	fullFetches  int
	sessionID    int32
	sessionEpoch int32
	sessionConn  *dialled      // on which the session began
	session      []sessionPart // what the broker's session holds; of a full fetch, what was asked for
	current      []*Position   // what is to be fetched now
	req          kmsg.FetchRequest
	received     receivedBytes
}

// sessionPart is a partition as the session has it.
type sessionPart struct {
	position *Position
	offset   int64
	epoch    int32
}

const (
	sessionless        = -1
	newSession         = 0
	isolationNone      = 0
	isolationCommitted = 1
)

// poll sends the next fetch, if there is something to fetch and none under way.
func (f *fetcher) poll() {
	c := f.consumer
	if f.busy || f.asleep {
		return
	}
	f.current = f.current[:0]
	for _, p := range c.Positions {
		if p.isFetched(f.broker) {
			f.current = append(f.current, p)
		}
	}
	if len(f.current) == 0 && (f.sessionID == 0 || len(f.session) == 0) {
		return
	}
	if f.sessionID == 0 {
		f.rotate()
	}
	f.buildRequest()
	f.busy, f.sentAt = true, c.Loop.Now()
	c.Send(f.broker, &f.req, c.Timeout, f, false)
}

// rotate lets each partition come first in turn. Only the first partition with records gets a batch
// that exceeds the limits, and without a session the broker keeps the order of the request.
func (f *fetcher) rotate() {
	first := f.fullFetches % len(f.current)
	f.current = slices.Delete(append(f.current, f.current[:first]...), 0, first)
	f.fullFetches++
}

func (f *fetcher) buildRequest() {
	c, req := f.consumer, &f.req
	topics, forgotten := req.Topics[:0], req.ForgottenTopics[:0]
	req.Default()
	req.Version, req.ReplicaID = int16(c.o.Version), -1
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(c.o.Wait.Milliseconds()), 1, math.MaxInt32
	if c.o.TotalBytes > 0 {
		req.MaxBytes = int32(min(c.o.TotalBytes, math.MaxInt32))
	}
	if req.IsolationLevel = isolationNone; c.o.Committed {
		req.IsolationLevel = isolationCommitted
	}
	req.SessionEpoch = sessionless
	if c.o.Sessions {
		req.SessionID, req.SessionEpoch = f.sessionID, f.sessionEpoch
	}
	if f.sessionID == 0 {
		f.session = f.session[:0]
	}
	req.ForgottenTopics = f.forget(forgotten)
	req.Topics = f.addChanged(topics)
}

// forget takes out of the session what is no longer fetched.
func (f *fetcher) forget(dst []kmsg.FetchRequestForgottenTopic) []kmsg.FetchRequestForgottenTopic {
	kept := f.session[:0]
	for _, s := range f.session {
		if slices.Contains(f.current, s.position) {
			kept = append(kept, s)
			continue
		}
		t := kmsg.NewFetchRequestForgottenTopic()
		t.Topic, t.TopicID = s.position.part.topic.name, s.position.part.topic.id
		t.Partitions = append(t.Partitions, s.position.part.ID.Index)
		dst = append(dst, t)
	}
	f.session = kept
	return dst
}

// addChanged names what is new in the session or has moved.
func (f *fetcher) addChanged(dst []kmsg.FetchRequestTopic) []kmsg.FetchRequestTopic {
	for _, p := range f.current {
		p.asked, p.askedEpoch = p.Offset, p.valid
		p.fetch = f.consumer.all.state.Fetching(f.broker, p.part.ID, p.valid, p.Offset)
		at := slices.IndexFunc(f.session, func(s sessionPart) bool { return s.position == p })
		if at < 0 {
			at = len(f.session)
			f.session = append(f.session, sessionPart{position: p, offset: -1})
		}
		s := &f.session[at]
		if s.offset == p.Offset && s.epoch == p.valid {
			continue
		}
		s.offset, s.epoch = p.Offset, p.valid
		dst = f.addTo(dst, p)
	}
	return dst
}

// addTo appends a partition, under the topic before it if that is the same.
func (f *fetcher) addTo(dst []kmsg.FetchRequestTopic, p *Position) []kmsg.FetchRequestTopic {
	t := p.part.topic
	if n := len(dst); n == 0 || dst[n-1].Topic != t.name {
		if n < cap(dst) {
			dst = dst[:n+1]
			dst[n].Partitions = dst[n].Partitions[:0]
		} else {
			dst = append(dst, kmsg.FetchRequestTopic{})
		}
		dst[n].Topic, dst[n].TopicID = t.name, t.id
	}
	last := &dst[len(dst)-1]
	part := kmsg.NewFetchRequestTopicPartition()
	part.Partition, part.CurrentLeaderEpoch = p.part.ID.Index, p.valid
	part.FetchOffset, part.PartitionMaxBytes = p.Offset, int32(f.consumer.o.MaxBytes)
	last.Partitions = append(last.Partitions, part)
	return dst
}

// answered implements asker.
func (f *fetcher) answered(msg kmsg.Response, err error) {
	f.busy = false
	if err == nil {
		err = kerr.ErrorForCode(msg.(*kmsg.FetchResponse).ErrorCode)
		f.checkSession(err)
	}
	if err != nil {
		f.onFailed(err)
		return
	}
	resp := msg.(*kmsg.FetchResponse)
	f.received.count(resp)
	f.consumer.checkSize(f.broker, &f.req, resp)
	f.advanceSession(resp)
	if len(resp.Topics) == 0 {
		f.consumer.fetched(0) // in a session: nothing is new
	}
	for i := range resp.Topics {
		t := f.consumer.topicOf(resp.Topics[i].Topic, resp.Topics[i].TopicID)
		for j := range resp.Topics[i].Partitions {
			f.onPartition(t, &resp.Topics[i].Partitions[j])
		}
	}
	f.poll()
}

// checkSize compares the bytes of a response with the limits of its request (I42).
func (c *consumer) checkSize(broker int32, req *kmsg.FetchRequest, resp *kmsg.FetchResponse) {
	c.all.state.FetchedWithin(broker, resp, int(req.MaxBytes), int(c.o.MaxBytes), c.all.world.Now())
}

// checkSession (I50) requires a cause for a lost session: another connection, or an eviction.
func (f *fetcher) checkSession(err error) {
	a, conn := f.consumer.all, f.consumer.link(f.broker).dialled
	evicts := func(x buggify.Armed) bool { return x.Site == buggify.SessionEvicted }
	if o := &a.schedule.Options; f.sessionID == 0 {
		f.sessionConn = conn
	} else if (err == kerr.FetchSessionIDNotFound || err == kerr.InvalidFetchSessionEpoch) &&
		conn == f.sessionConn && a.state != nil && !slices.ContainsFunc(o.Buggify, evicts) &&
		o.Property("max.incremental.fetch.session.cache.slots") == "" {
		a.checks.Compare(judge.I50).Fail("P9", "it responded before "+check.Seconds(a.world.Now()),
			"broker %d has lost the fetch session of %s: %v", f.broker, f.consumer.Name, err)
	}
}

func (f *fetcher) advanceSession(resp *kmsg.FetchResponse) {
	switch {
	case resp.SessionID == 0:
		f.dropSession()
	case f.sessionEpoch == math.MaxInt32:
		f.sessionID, f.sessionEpoch = resp.SessionID, 1
	default:
		f.sessionID = resp.SessionID
		f.sessionEpoch++
	}
}

func (f *fetcher) dropSession() {
	f.sessionID, f.sessionEpoch, f.session = 0, newSession, f.session[:0]
}

func (f *fetcher) onFailed(err error) {
	c := f.consumer
	c.failed(err)
	f.dropSession()
	for _, p := range c.Positions {
		if p.isFollowing(f.broker) {
			p.fetchFrom(follower{})
		}
	}
	c.refresh()
	f.asleep = true
	var pause time.Duration = RetryBackoff
	c.Loop.After(pause, func() {
		f.asleep = false
		f.poll()
	})
}

func (f *fetcher) onPartition(t *topic, answer *kmsg.FetchResponseTopicPartition) {
	c := f.consumer
	part := t.partitions[answer.Partition]
	p := c.positionOf(part)
	if !p.isFetched(f.broker) || p.asked != p.Offset {
		return // moved on while the fetch was under way
	}
	c.all.state.Fetched(p.fetch, f.broker, answer, c.o.Committed, c.all.world.Now())
	err := kerr.ErrorForCode(answer.ErrorCode)
	if err != nil {
		c.failed(err)
		c.reportStorageError(err, f.broker, part, f.sentAt)
	}
	switch {
	case p.isFollowing(f.broker) && (err != nil || len(answer.RecordBatches) == 0):
		p.fetchFrom(follower{})
	case err == nil:
		c.checkStable(p, answer)
		f.checkEpoch(p, answer.RecordBatches)
		before := p.Offset
		p.Read(answer)
		c.fetched(int(p.Offset - before))
	case err == kerr.OffsetOutOfRange:
		p.phase = needsOffset
		p.prepare()
	case err == kerr.CorruptMessage:
		c.all.corrupted(c, p)
		p.pause()
	case !kerr.IsRetriable(err):
		c.all.unexpected(c.Name, part, err)
		p.pause()
	default:
		p.pause()
	}
}

func (c *consumer) positionOf(part *partition) *Position {
	for _, p := range c.Positions {
		if p.part == part {
			return p
		}
	}
	panic(cluster.HarnessError(c.Name + " has no position for " + part.ID.String()))
}

// Read takes the batches of an answer. The first may begin before the position; whatever else lies there should not be.
func (p *Position) Read(answer *kmsg.FetchResponseTopicPartition) {
	p.consumer.all.polled(p.consumer, p)
	from := p.Offset
	left := sieveOf(p.consumer, answer)
	for rest := answer.RecordBatches; len(rest) > 0; {
		b, next, err := record.Parse(rest)
		switch {
		case err == record.ErrShort:
			return // the answer's end cut it off
		case err != nil || !b.CheckCRC():
			p.consumer.all.corrupted(p.consumer, p)
			return
		}
		if b.NextOffset() <= from {
			from = b.BaseOffset()
		}
		if l := p.consumer.lister; l != nil && p.Offset < p.rereadTo {
			l.ask(p, b.MaxTimestamp())
		}
		if left.takes(b) {
			p.readBatch(b, from)
		} else {
			p.advance(b)
		}
		rest, from = next, 0
	}
	if p.Offset >= p.rereadTo {
		p.rereadTo = 0
	}
	p.consumer.all.passed(p.consumer, p)
	if p.consumer.onPolled != nil && len(answer.RecordBatches) > 0 {
		p.consumer.onPolled()
	}
}

// readBatch takes the records from an offset on.
func (p *Position) readBatch(b record.Batch, from int64) {
	c, base := p.consumer, b.BaseOffset()
	if !b.IsControl() {
		format := c.all.formatOf(p.part.ID.Topic)
		err := b.Each(&c.scratch, func(r record.Record) error {
			if offset := base + int64(r.OffsetDelta); offset >= from {
				p.checkContent(b, r, format)
				p.readRecord(offset, check.ValueOf(r))
			}
			return nil
		})
		if err != nil {
			c.all.corrupted(c, p)
		}
		c.saw(b)
	}
	p.advance(b)
}

func (p *Position) readRecord(offset int64, value []byte) {
	c := p.consumer
	producer, ordinal, counter, ok := check.ParseValue(value)
	if !ok || ordinal != p.Ordinal {
		c.all.corrupted(c, p)
		return
	}
	c.all.read(c, p, offset, producer, counter)
	if c.onRead != nil {
		c.onRead(p, offset, producer, counter)
	}
}
