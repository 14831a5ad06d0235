package tier

import (
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// checkDue runs before a leader deletes remote segments. A finished segment may have the only copy
// of its records.
func (e *expirer) checkDue(due []verdict) {
	t := e.t
	isTurnedOff := !t.role.tiered && t.topic.DeleteOnDisable
	for _, v := range due {
		if v.State != remotelog.CopyFinished {
			continue
		}
		invariant.Check(v.End < t.log().LogStartOffset() || isTurnedOff,
			"%s: the remote segment up to %d is deleted (%s), and the log starts at %d",
			t.replica.ID(), v.End, v.why, t.log().LogStartOffset())
		invariant.Check(v.lastEpoch() <= t.replica.LeaderEpoch(),
			"%s: the leader of epoch %d deletes a remote segment of epoch %d",
			t.replica.ID(), t.replica.LeaderEpoch(), v.lastEpoch())
	}
}

// checkOrphaned runs before the janitor deletes segments of a topic. It reads the image by name.
func (j *janitor) checkOrphaned(due []verdict, topicID [16]byte) {
	t := j.m.needs.Image().Topic(due[0].Partition.Topic)
	invariant.Check(t == nil || t.ID != topicID,
		"the janitor deletes remote segments of topic %s, which exists", due[0].Partition.Topic)
}

// checkUnfinished runs before the janitor deletes an abandoned copy. The state comes from a topic
// that others may write, so the daemon does not check it.
func checkUnfinished(s *segment) {
	invariant.Check(s.State != remotelog.CopyFinished,
		"the janitor deletes the finished copy of topic %s from offset %d", s.Partition.Topic, s.Start)
}

// checkUploaded runs before the record that lets all replicas rely on a copy.
func (c *copier) checkUploaded(a *attempt) {
	invariant.Check(a.started && a.stored && a.uploaded,
		"%s: the copy from offset %d is finished before it is recorded, stored and read back",
		c.t.replica.ID(), a.segment.Start)
}

// checkCopied runs before the log may delete its segments below upTo. It reads the table, and not
// the view of it. It walks all segments, so it is costly.
func (t *partition) checkCopied(upTo int64) {
	covered := t.log().LocalStartOffset()
	if upTo <= covered {
		return
	}
	for _, s := range t.remote().segments {
		if s.State == remotelog.CopyFinished && s.confirmed.upTo > 0 && s.Start <= covered {
			covered = max(covered, s.End+1)
		}
	}
	invariant.Check(upTo <= covered, "%s: local segments may go up to %d, but the copies that "+
		"were read back end at %d", t.replica.ID(), upTo, covered)
}
