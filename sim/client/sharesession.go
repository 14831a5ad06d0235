package client

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// shareSession is what a member of the share group fetches from one broker, one request at a time.
type shareSession struct {
	*sharer
	id     string // of the member
	broker int32
	epoch  int32
	born   int // counts sessions with the broker
	busy   bool
	over   bool // the member has died
	known  []int32
	said   []saying // goes with the next request
	sent   []saying
	asked  scheduler.Instant
	// wasPaused: the broker did not run when the request was sent, and may handle it before timers
	// that were due.
	wasPaused bool
}

// saying is what a member says of records that it has.
type saying struct {
	partition   int32
	first, last int64
	kind        int8
	lock        check.Lock // zero after a renewal
}

// The types of acknowledgements.
const (
	sayAccept  = 1
	sayRelease = 2
	sayReject  = 3
	sayRenew   = 4
)

// poll sends the next request unless one is under way.
func (s *shareSession) poll() {
	if s.busy || s.over {
		return
	}
	s.asked, s.wasPaused = s.all.world.Now(), s.all.cluster.ByID(s.broker).Loop.Paused()
	s.sent, s.said = s.said, nil
	s.tell((*check.Shares).Said, s.sent)
	if s.epoch > 0 && len(s.sent) > 0 && s.rand.IntN(4) == 0 {
		s.busy = true
		s.Send(s.broker, s.acknowledgement(), s.Timeout, AskerFunc(s.acknowledged), false)
		return
	}
	if req := s.fetch(); len(s.known)+len(req.Topics)+len(req.ForgottenTopicsData) > 0 {
		s.busy = true
		s.Send(s.broker, req, s.Timeout, AskerFunc(s.fetched), false)
	}
}

func (s *shareSession) fetch() *kmsg.ShareFetchRequest {
	group := schedule.ShareGroup
	req := kmsg.NewPtrShareFetchRequest()
	req.Version, req.GroupID, req.MemberID, req.ShareSessionEpoch = 2, &group, &s.id, s.epoch
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.MaxRecords, req.BatchSize = 300, 1, 64<<10, 50, 50
	if s.epoch%8 > 5 { // a part of a batch, perhaps, or a whole one
		req.MaxRecords, req.ShareAcquireMode = 1+s.epoch%5, int8(s.epoch%2)
	}
	t := kmsg.NewShareFetchRequestTopic()
	t.TopicID = s.topic.id
	gone := kmsg.NewShareFetchRequestForgottenTopicsData()
	gone.TopicID = s.topic.id
	if s.epoch == 0 {
		s.known = nil
	}
	for i, p := range s.topic.partitions {
		index := int32(i)
		mine, known := p.Leader == s.broker && slices.Contains(s.assigned, index), slices.Contains(s.known, index)
		part := kmsg.NewShareFetchRequestTopicPartition()
		part.Partition = index
		for _, a := range s.sent {
			if a.partition == index {
				part.AcknowledgementBatches = append(part.AcknowledgementBatches, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
					FirstOffset: a.first, LastOffset: a.last, AcknowledgeTypes: []int8{a.kind}})
			}
		}
		switch {
		case mine && !known:
			s.known = append(s.known, index)
			t.Partitions = append(t.Partitions, part)
		case len(part.AcknowledgementBatches) > 0:
			t.Partitions = append(t.Partitions, part)
		case !mine && known:
			s.known = slices.DeleteFunc(s.known, func(k int32) bool { return k == index })
			gone.Partitions = append(gone.Partitions, index)
		}
	}
	if len(t.Partitions) > 0 {
		req.Topics = append(req.Topics, t)
	}
	if len(gone.Partitions) > 0 {
		req.ForgottenTopicsData = append(req.ForgottenTopicsData, gone)
	}
	if req.IsRenewAck = s.renews(); req.IsRenewAck { // KIP-1222: such a request waits for nothing
		req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.MaxRecords = 0, 0, 0, 0
	}
	return req
}

func (s *shareSession) renews() bool {
	return slices.ContainsFunc(s.sent, func(a saying) bool { return a.kind == sayRenew })
}

func (s *shareSession) acknowledgement() *kmsg.ShareAcknowledgeRequest {
	group := schedule.ShareGroup
	req := kmsg.NewPtrShareAcknowledgeRequest()
	req.Version, req.GroupID, req.MemberID, req.ShareSessionEpoch = 2, &group, &s.id, s.epoch
	t := kmsg.NewShareAcknowledgeRequestTopic()
	t.TopicID = s.topic.id
	for i := range s.topic.partitions {
		p := kmsg.NewShareAcknowledgeRequestTopicPartition()
		p.Partition = int32(i)
		for _, a := range s.sent {
			if a.partition == p.Partition {
				p.AcknowledgementBatches = append(p.AcknowledgementBatches, kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
					FirstOffset: a.first, LastOffset: a.last, AcknowledgeTypes: []int8{a.kind}})
			}
		}
		if len(p.AcknowledgementBatches) > 0 {
			t.Partitions = append(t.Partitions, p)
		}
	}
	req.Topics, req.IsRenewAck = append(req.Topics, t), s.renews()
	return req
}

func (s *shareSession) acknowledged(msg kmsg.Response, err error) {
	if err == nil {
		err = kerr.ErrorForCode(msg.(*kmsg.ShareAcknowledgeResponse).ErrorCode)
	}
	if !s.goesOn(err) {
		return
	}
	for _, t := range msg.(*kmsg.ShareAcknowledgeResponse).Topics {
		for _, p := range t.Partitions {
			s.heard(p.Partition, p.ErrorCode)
		}
	}
	s.poll()
}

func (s *shareSession) fetched(msg kmsg.Response, err error) {
	if s.all.shares != nil && (s.over || isSilence(err)) {
		for _, partition := range s.known {
			s.all.shares.Unheard(int(partition), s.all.world.Now())
		}
	}
	if err == nil {
		err = kerr.ErrorForCode(msg.(*kmsg.ShareFetchResponse).ErrorCode)
	}
	if !s.goesOn(err) {
		return
	}
	pause := time.Duration(0)
	for _, t := range msg.(*kmsg.ShareFetchResponse).Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			s.heard(p.Partition, p.AcknowledgeErrorCode)
			if p.ErrorCode != 0 {
				s.refresh()
				pause = RetryBackoff
				continue
			}
			for _, a := range p.AcquiredRecords {
				s.take(p.Partition, a.FirstOffset, a.LastOffset, a.DeliveryCount)
			}
		}
	}
	if s.active && s.churn.IntN(10) == 0 { // some are slow, and lose what they have
		pause = time.Duration(s.churn.Int64N(int64(2 * s.all.schedule.Options.Shares.Lock)))
	}
	s.Loop.After(pause, s.poll)
}

// goesOn counts an answer of the session, or gives up the session and all that belongs to it.
func (s *shareSession) goesOn(err error) bool {
	s.busy = false
	if s.over {
		return false
	}
	if err != nil {
		s.epoch, s.said, s.sent = 0, nil, nil
		s.born++
		s.refresh()
		return false // it begins anew with the next heartbeat
	}
	s.epoch++
	return true
}

// heard says what the broker has made of what the member said.
func (s *shareSession) heard(partition int32, code int16) {
	var answered []saying
	s.sent = slices.DeleteFunc(s.sent, func(a saying) bool {
		if a.partition == partition {
			answered = append(answered, a)
		}
		return a.partition == partition
	})
	s.checkLocks(answered, code)
	if code != 0 {
		if code == kerr.InvalidRecordState.Code {
			s.tell((*check.Shares).Refused, answered)
		}
		return
	}
	now := s.all.world.Now()
	s.tell(func(c *check.Shares, partition int, offset int64, a check.Acknowledgement) {
		s.all.reportAll(c.Acknowledged(s.id, partition, offset, a, s.asked, now))
	}, answered)
}

// checkLocks compares the response to a partition's acknowledgements with their records' locks.
func (s *shareSession) checkLocks(answered []saying, code int16) {
	isRefused := code == kerr.InvalidRecordState.Code
	if s.all.shares == nil || len(answered) == 0 || code != 0 && !isRefused {
		return
	}
	var locks []check.Lock
	for _, a := range answered {
		locks = append(locks, a.lock)
	}
	partition, now := int(answered[0].partition), s.all.world.Now()
	if isRefused {
		s.all.reportAll(s.all.shares.LocksDenied(s.broker, partition, locks, now))
	} else if !s.wasPaused {
		s.all.reportAll(s.all.shares.LocksHeld(partition, locks, s.asked, now))
	}
}

// tell tells the checker of each record of which something was said.
func (s *shareSession) tell(f func(c *check.Shares, partition int, offset int64, a check.Acknowledgement), said []saying) {
	for _, a := range said {
		if a.kind == sayRenew || s.all.shares == nil {
			continue
		}
		kind := check.Accepted
		switch a.kind {
		case sayReject:
			kind = check.Rejected
		case sayRelease:
			kind = check.GaveBack
		}
		for offset := a.first; offset <= a.last; offset++ {
			f(s.all.shares, int(a.partition), offset, kind)
		}
	}
}

// take decides what becomes of records.
func (s *shareSession) take(partition int32, first, last int64, count int16) {
	if s.all.shares != nil {
		for offset := first; offset <= last; offset++ {
			s.all.reportAll(s.all.shares.Delivered(
				s.id, s.broker, int(partition), offset, count, s.asked, s.all.world.Now(),
			))
		}
	}
	lasts, poison := s.all.schedule.Options.ShareLock(), int64(s.all.schedule.Options.Shares.Poison)
	for first <= last {
		end, kind := last, int8(sayAccept)
		if s.active {
			end = first + s.churn.Int64N(last-first+1)
			switch n := s.churn.IntN(20); {
			case n < 2, poison > 0 && first%poison == 0:
				kind = sayRelease
			case n == 2:
				kind = sayReject
			case n == 3:
				kind = sayRenew
			case n == 4:
				kind = 0 // it is forgotten
			}
		}
		if kind != 0 {
			lock := check.Lock{Offset: first, From: s.asked, To: s.all.world.Now(), Lasts: lasts}
			s.say(saying{partition, first, end, kind, lock})
		}
		if kind == sayRenew {
			a, born := saying{partition, first, end, sayAccept, check.Lock{}}, s.born
			s.Loop.After(s.all.schedule.Options.Shares.Lock*2/3, func() {
				if s.born == born && !s.over { // else nobody knows of them any more
					s.say(a)
				}
			})
		}
		first = end + 1
	}
}

// say has something go with the next request. It replaces what was to be said of the same records.
func (s *shareSession) say(a saying) {
	s.said = slices.DeleteFunc(s.said, func(o saying) bool {
		return o.partition == a.partition && o.first <= a.last && a.first <= o.last
	})
	s.said = append(s.said, a)
	slices.SortFunc(s.said, func(a, b saying) int { return int(a.first - b.first) })
}
