package client

import (
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/sim/check"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lister has a consumer ask where logs begin and end, and which record is the first at a time. It needs none of it: the checkers compare the answers
// with the log.
type lister struct {
	consumer *consumer
	rand     *rand.Rand
	epochs   []int32 // by position: the newest leader epoch whose leader was asked for the end
}

// listVersion is of ListOffsets: the first that knows of the earliest local offset.
const listVersion = 8

func (c *consumer) startListing() {
	if c.o.Asks > 0 {
		c.lister = &lister{c, c.all.world.Stream(c.all.schedule.Seed, "asks/"+c.Name), make([]int32, len(c.Positions))}
		c.lister.later()
	}
}

func (l *lister) later() {
	l.consumer.Loop.After(1+time.Duration(l.rand.Int64N(2*int64(l.consumer.o.Asks))), func() {
		at, kind, age := l.rand.IntN(len(l.consumer.Positions)), l.rand.IntN(8), l.rand.Int64N(20_000)
		l.later()
		timestamp := l.timestamp(kind, age)
		if l.consumer.all.schedule.Options.HasTier() {
			timestamp = l.tieredTimestamp(timestamp)
		}
		l.ask(l.consumer.Positions[at], timestamp)
	})
}

// timestamp is what ListOffsets is asked about: a time of the last seconds, or one of the words that Kafka has for ends and maxima.
func (l *lister) timestamp(kind int, ageMs int64) int64 {
	switch kind {
	case 0:
		return check.Earliest
	case 1:
		return check.EarliestLocal
	case 2:
		return check.MaxTimestamp
	case 3, 4:
		return check.Latest
	}
	return l.consumer.Loop.UnixMilli() - ageMs
}

// tieredTimestamp replaces some questions by those of tiered storage. It moves a time into the run,
// so that most searches end in a remote segment.
func (l *lister) tieredTimestamp(drawn int64) int64 {
	switch l.rand.IntN(8) {
	case 0:
		return check.LatestTiered
	case 1:
		return check.EarliestPendingUpload
	case 2:
		return check.EarliestLocal
	}
	if drawn < 0 {
		return drawn
	}
	loop := l.consumer.Loop
	return loop.UnixMilli() - l.rand.Int64N(1+time.Duration(loop.Now()).Milliseconds())
}

// versionFor is the version of ListOffsets for a question.
func versionFor(timestamp int64) int16 {
	switch timestamp {
	case check.LatestTiered:
		return 9
	case check.EarliestPendingUpload:
		return 11
	}
	return listVersion
}

// greet asks a new leader for the end at once: it may not know yet how far the last one had come (KIP-207).
func (l *lister) greet() {
	for i, p := range l.consumer.Positions {
		if epoch := p.part.leaderEpoch; epoch > l.epochs[i] {
			l.epochs[i] = epoch
			l.ask(p, check.Latest)
		}
	}
}

func (l *lister) ask(p *Position, timestamp int64) {
	c := l.consumer
	state, broker := c.all.state, p.part.Leader
	if broker < 0 {
		return
	}
	req := listRequest(p, timestamp)
	if req.Version = versionFor(timestamp); c.o.Committed {
		req.IsolationLevel = isolationCommitted
	}
	req.TimeoutMillis = int32(c.Timeout.Milliseconds() / 2)
	sent := c.Loop.Now()
	var question *check.Question
	if state != nil {
		question = state.Ask(broker, p.part.ID, timestamp, c.o.Committed)
	}
	c.Send(broker, req, c.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		if err != nil || state == nil {
			return
		}
		answer := &resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
		err = kerr.ErrorForCode(answer.ErrorCode)
		c.reportStorageError(err, broker, p.part, sent)
		switch {
		case err == nil:
			state.Listed(question, check.Listed{Offset: answer.Offset, Timestamp: answer.Timestamp, Epoch: answer.LeaderEpoch}, c.Name, c.all.world.Now())
		case !kerr.IsRetriable(err):
			c.all.unexpected(c.Name, p.part, err)
		}
	}), false)
}

// listRequest asks the leader that the client knows for an offset of one partition.
func listRequest(p *Position, timestamp int64) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version = 7
	t := kmsg.NewListOffsetsRequestTopic()
	t.Topic = p.part.topic.name
	tp := kmsg.NewListOffsetsRequestTopicPartition()
	tp.Partition, tp.CurrentLeaderEpoch, tp.Timestamp = p.part.ID.Index, p.part.leaderEpoch, timestamp
	t.Partitions = append(t.Partitions, tp)
	req.Topics = append(req.Topics, t)
	return req
}
