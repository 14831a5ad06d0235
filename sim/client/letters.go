package client

import (
	"fmt"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// letters reads the dead-letter topic of the share group from its start, and tells the checker of each
// letter.
type letters struct {
	*sharer
	topic   *topic
	next    []int64 // by partition
	scratch record.Scratch
}

const lettersInterval = 500 * time.Millisecond

// readLetters has the first member of the group read the dead-letter topic, too.
func (s *sharer) readLetters() {
	t := newTopic(s.all.schedule.Options.Shares.Letters)
	s.topics = append(s.topics, t)
	l := &letters{sharer: s, topic: t, next: make([]int64, len(t.partitions))}
	for i := range t.partitions {
		l.poll(i)
	}
}

func (l *letters) pollLater(index int) {
	l.Loop.After(lettersInterval, func() { l.poll(index) })
}

func (l *letters) poll(index int) {
	leader := l.topic.partitions[index].Leader
	if leader <= 0 {
		l.refresh()
		l.pollLater(index)
		return
	}
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaID, req.SessionEpoch, req.MaxBytes = 12, -1, sessionless, 1<<20
	t, p := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(index), l.next[index], 1<<20
	t.Topic, t.Partitions = l.topic.name, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	l.Send(leader, req, l.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		if err == nil {
			part := &resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
			if err = kerr.ErrorForCode(part.ErrorCode); err == nil {
				l.read(index, part.RecordBatches)
			}
		}
		if err == kerr.OffsetOutOfRange { // the topic has lost records
			l.next[index] = l.logStart(index)
		}
		if err != nil {
			l.refresh()
		}
		l.pollLater(index)
	}), false)
}

// logStart looks into the leader, so that the reader needs no ListOffsets request.
func (l *letters) logStart(index int) int64 {
	id := l.topic.partitions[index].ID
	leader := l.all.cluster.Leader(id)
	if leader == nil || !leader.Up() || leader.Broker.Replicas() == nil {
		return 0
	}
	if p := leader.Broker.Replicas().Partition(id); p != nil && p.Log() != nil {
		return p.Log().LogStartOffset()
	}
	return 0
}

func (l *letters) read(index int, log []byte) {
	for len(log) > 0 {
		b, rest, err := record.Parse(log)
		if err != nil {
			return
		}
		log = rest
		_ = b.Each(&l.scratch, func(r record.Record) error {
			at := b.BaseOffset() + int64(r.OffsetDelta)
			if at >= l.next[index] && l.all.shares != nil {
				l.tell(r, check.Letter{Partition: index, Offset: at, Writer: b.ProducerID()})
			}
			return nil
		})
		l.next[index] = b.NextOffset()
	}
}

// tell tells of a letter by its headers.
func (l *letters) tell(r record.Record, letter check.Letter) {
	headers := map[string]string{}
	for _, h := range r.Headers {
		headers[string(h.Key)] = string(h.Value)
	}
	partition, _ := strconv.Atoi(headers["__dlq.errors.partition"])
	offset, err := strconv.ParseInt(headers["__dlq.errors.offset"], 10, 64)
	known := headers["__dlq.errors.topic"] == l.sharer.topic.name && partition < len(l.sharer.topic.partitions)
	if err != nil || !known || headers["__dlq.errors.group"] != schedule.ShareGroup {
		cause := fmt.Sprintf("producer %d wrote it at offset %d", letter.Writer, letter.Offset)
		l.all.checks.Compare(judge.I20).Fail("P11", cause,
			"%s has a record that is not a dead letter", l.topic.name)
		return
	}
	l.all.reportAll(l.all.shares.Wrote(partition, offset, letter, l.all.world.Now()))
}
