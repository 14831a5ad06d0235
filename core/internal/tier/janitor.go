package tier

import (
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

// janitor deletes the segments that no partition's leader will: those of deleted topics, and the
// copies that this broker has abandoned.
//
// The leader of a partition of the metadata topic is responsible for the deleted topics in it. So
// the work outlasts the brokers that hosted the topic.
type janitor struct {
	m           *Manager
	imageOffset int64
	deleted     []deletedTopic // the latest, oldest first
	sweeping    map[int32]bool // by shard
	deferred    bool           // a sweep runs at the end of the turn
	abandoned   []*abandonedCopy
}

// deletedTopic is a topic that has left this broker's image.
type deletedTopic struct {
	id        [16]byte
	existedAt int64 // an offset of the cluster's metadata log
}

type abandonedCopy struct {
	*attempt
	busy  bool
	swept bool // its objects were deleted once since it left the table
	// settlesAt is when its last upload has arrived at the latest. Only this broker knows that: a
	// slow upload may outlast both deletions by another broker.
	settlesAt scheduler.Instant
}

// deletedTopicsKept bounds janitor.deleted. It matters only for the records of Apache Kafka, which
// lack imageOffsetHeader.
const deletedTopicsKept = 4096

func newJanitor(m *Manager) *janitor { return &janitor{m: m, sweeping: map[int32]bool{}} }

func (j *janitor) apply(img *metadata.Image, d *metadata.Delta) {
	for _, t := range d.Deleted {
		existedAt := img.Offset()
		if d.Snapshot {
			existedAt = j.imageOffset
		}
		j.deleted = append(j.deleted, deletedTopic{t.ID, existedAt})
	}
	j.deleted = j.deleted[max(len(j.deleted)-deletedTopicsKept, 0):]
	j.imageOffset = img.Offset()
	if len(d.Deleted) > 0 {
		j.sweepSoon()
	}
}

// isDeleted reports whether a topic was deleted. That the image lacks it is no proof: the image may
// be older than the topic, or a forced recovery of the quorum may have lost it.
func (j *janitor) isDeleted(id [16]byte, l *remoteLog) bool {
	img := j.m.needs.Image()
	if img.TopicByID(id) != nil {
		return false
	}
	if at := slices.IndexFunc(j.deleted, func(t deletedTopic) bool { return t.id == id }); at >= 0 {
		l.existedAt = max(l.existedAt, j.deleted[at].existedAt)
	}
	return l.existedAt > 0 && l.existedAt <= img.Offset() &&
		img.Offset()-l.existedAt < raft.RecoveryOffsets
}

func (j *janitor) sweepSoon() {
	if !j.deferred {
		j.deferred = true
		j.m.env.Loop.Defer(j.sweep)
	}
}

func (j *janitor) sweep() {
	j.deferred = false
	topic := j.m.needs.Image().Topic(j.m.needs.MetadataTopic)
	if topic == nil || j.m.stopped {
		return
	}
	for i := range topic.Partitions {
		if s := j.m.shardAt(int32(i)); j.leads(s) && !j.sweeping[s.index] {
			j.sweeping[s.index] = true
			s.sync(func() { j.sweepShard(s, s.table.keys()) })
		}
	}
	for _, a := range j.abandoned {
		j.clean(a)
	}
}

func always() bool { return true }

func (j *janitor) leads(s *shard) bool {
	p := j.m.needs.Replicas.Partition(s.partition())
	return p != nil && p.IsLeader()
}

// sweepShard deletes the due segments of these partitions. After a failure it continues with the
// next partition, and the next tick returns to the failed one.
func (j *janitor) sweepShard(s *shard, keys []partitionKey) {
	for ; len(keys) > 0 && j.leads(s); keys = keys[1:] {
		due := j.due(s, keys[0])
		if len(due) == 0 {
			continue
		}
		j.checkOrphaned(due, keys[0].topicID)
		s.remove(due, always, func(err error) {
			if err != nil {
				keys = keys[1:]
			}
			j.sweepShard(s, keys)
		})
		return
	}
	delete(j.sweeping, s.index)
}

// due returns the next segments of a partition, if its topic was deleted. If the image only lacks
// the topic, the janitor finishes the deletions that have begun.
func (j *janitor) due(s *shard, key partitionKey) (all []verdict) {
	l := s.table.logs[key]
	if l == nil || !s.loaded || j.m.needs.Image().TopicByID(key.topicID) != nil {
		return nil
	}
	isDeleted := j.isDeleted(key.topicID, l)
	for _, seg := range l.segments {
		isDue := isDeleted || seg.State == remotelog.DeleteStarted
		if isDue && j.m.isRemovable(seg) && len(all) < j.m.removedAtOnce() {
			all = append(all, verdict{seg, topicDeleted})
		}
	}
	return all
}

// adopt takes a copy that its partition will not finish.
func (j *janitor) adopt(a *attempt) {
	settlesAt := j.m.now().Add(j.m.grace())
	j.abandoned = append(j.abandoned, &abandonedCopy{attempt: a, settlesAt: settlesAt})
	j.sweepSoon()
}

func (j *janitor) clean(a *abandonedCopy) {
	if a.busy {
		return
	}
	m := j.m
	s := m.shardOf(a.segment.Partition)
	if s == nil {
		return
	}
	a.busy = true
	forget := func(err error) {
		if a.busy = false; err == nil {
			j.abandoned = slices.DeleteFunc(j.abandoned, func(o *abandonedCopy) bool { return o == a })
		}
	}
	s.sync(func() {
		isSettled := m.now() >= a.settlesAt
		switch seg := m.lookup(&a.segment); {
		case seg == nil && a.swept && !isSettled:
			a.busy = false
		case seg == nil && a.started:
			// Its deletion is finished, but this broker may have uploaded since.
			m.deleteObjects(&a.segment, func(err error) {
				if a.busy, a.swept = false, err == nil; isSettled {
					forget(err)
				}
			})
		case seg == nil:
			forget(nil)
		case a.uploaded && seg.State < remotelog.DeleteStarted:
			forget(nil) // it is finished or may become so, and the partition's leader decides
		case m.isRemovable(seg):
			if m.env.Buggify.Costly() {
				checkUnfinished(seg)
			}
			s.remove([]verdict{{seg, unfinished}}, always, func(err error) {
				if a.busy = false; seg.State == remotelog.DeleteFinished && isSettled {
					forget(err)
				}
			})
		default:
			a.busy = false
		}
	})
}
