package localstorage

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/twmb/franz-go/pkg/kerr"
)

// I35, DeleteRecords: the log start offset moves exactly to a requested offset, the followers have
// moved theirs before the response, and neither a running broker nor a clean restart moves it back.
// I14 reports whole batches that leave a log without a request.

// deletions is what I35 knows. It is nil in a run without DeleteRecords.
type deletions struct {
	soundDisks bool // no fault keeps a broker from writing its checkpoints, or takes them away
	// requested has the offsets of the requests that have no response yet, or never got one.
	requested map[*logmodel.Partition][]int64
	// the last log start since the log was opened or truncated
	last   map[*logmodel.Replica]int64
	atStop map[*logmodel.Replica]int64 // the log start at the broker's clean shutdown
}

// ExpectDeletions turns I35 on.
func (c *Checker) ExpectDeletions(soundDisks bool) {
	if c.deletions == nil {
		logmodel.Add(&c.On.Event, c.observeDeletions)
		logmodel.Add(&c.On.Opening, c.checkStartKept)
	}
	c.deletions = &deletions{soundDisks: soundDisks, requested: map[*logmodel.Partition][]int64{},
		last: map[*logmodel.Replica]int64{}, atStop: map[*logmodel.Replica]int64{}}
}

// Deletion is a DeleteRecords request for one partition, with the logs as they were when the
// client sent it.
type Deletion struct {
	part      *logmodel.Partition
	offset    int64
	broker    int32
	leader    *logmodel.Replica // nil: the broker had no replica
	before    logmodel.Extent
	followers map[*logmodel.Replica]int32 // in sync, with their nodes' incarnations
}

// Deleting notes that a client sends DeleteRecords to a broker.
func (c *Checker) Deleting(broker int32, id event.Partition, offset int64) *Deletion {
	p := c.Intern(id)
	c.deletions.requested[p] = append(c.deletions.requested[p], offset)
	d := &Deletion{
		part: p, offset: offset, broker: broker, leader: c.Find(broker, p),
		followers: map[*logmodel.Replica]int32{},
	}
	if d.before = c.ExtentOf(d.leader, false); !d.before.Known || offset <= p.Start {
		return d // a follower may have reported such a log start in an earlier incarnation
	}
	for _, r := range p.Replicas {
		if r.Role == logmodel.Following && r.Epoch == d.before.Epoch &&
			slices.Contains(d.leader.ISR, r.Node.ID) {
			d.followers[r] = r.Node.Incarnation
		}
	}
	return d
}

// DeletionAnswered checks the response. steady reports whether the leader has counted a broker as
// unfenced since the request was sent.
func (c *Checker) DeletionAnswered(
	d *Deletion, err error, lowWatermark int64, steady func(broker int32) bool,
	now scheduler.Instant,
) {
	c.Now = now
	open := c.deletions.requested[d.part]
	at := slices.Index(open, d.offset)
	c.deletions.requested[d.part] = slices.Delete(open, at, at+1)
	before, after := d.before, c.ExtentOf(d.leader, false)
	if c.ledger.Waives(judge.I35, judge.LeaderChanged,
		!before.Known || !after.Known || before.Epoch != after.Epoch ||
			before.Incarnation != after.Incarnation) {
		return
	}
	check := c.ledger.Compare(judge.I35)
	wrong := d.judge(err, lowWatermark, &after)
	for _, r := range d.part.Replicas {
		if incarnation, was := d.followers[r]; was && err == nil && wrong == "" &&
			r.Node.Incarnation == incarnation && r.Role == logmodel.Following &&
			r.Epoch == after.Epoch && steady(r.Node.ID) && r.LogStart < d.offset {
			wrong = fmt.Sprintf("succeeded, but the log of follower %d starts at %d", r.Node.ID,
				r.LogStart)
		}
	}
	if wrong != "" {
		check.Fail("P3", fmt.Sprintf("leader %d responded before %s", d.broker, judge.Seconds(now)),
			"DeleteRecords of %s below offset %d %s", d.part.ID, d.offset, wrong)
	}
}

// judge returns what is wrong with a response, given the leader's log; empty if nothing is.
func (d *Deletion) judge(err error, lowWatermark int64, after *logmodel.Extent) string {
	least := d.offset
	if least == logmodel.UpToHighWatermark {
		least = d.before.End
	}
	switch {
	case err == kerr.OffsetOutOfRange && least <= d.before.End:
		return fmt.Sprintf("was out of range, but the high watermark was %d", d.before.End)
	case err != nil:
	case least > after.End:
		return fmt.Sprintf("succeeded, but the high watermark is %d", after.End)
	case after.Start < least:
		return fmt.Sprintf("succeeded, but the leader's log starts at %d", after.Start)
	case lowWatermark < least || lowWatermark > after.Start:
		return fmt.Sprintf("returned the low watermark %d, but the leader's log starts at %d",
			lowWatermark, after.Start)
	}
	return ""
}

// observeDeletions takes an event before the other checkers do.
func (c *Checker) observeDeletions(n *logmodel.Node, e *event.Event) {
	switch e.Kind {
	case event.LogStartMoved:
		c.checkStartMove(c.Replica(n, c.PartitionOf(n, e)), e)
	case event.Truncated, event.Recovered, event.ReplicaRemoved:
		delete(c.deletions.last, c.Replica(n, c.PartitionOf(n, e)))
	case event.NodeStopped:
		for _, r := range n.Replicas {
			if r == nil || !c.deletions.soundDisks {
				continue
			}
			if start, moved := c.deletions.last[r]; moved && r.Opened == n.Incarnation {
				c.deletions.atStop[r] = start
			}
		}
	}
}

func (c *Checker) checkStartMove(r *logmodel.Replica, e *event.Event) {
	p, start := r.Partition, e.Offset
	requested, isDeletedFrom := c.deletions.requested[p]
	if !isDeletedFrom {
		return
	}
	last := c.deletions.last[r]
	if c.deletions.last[r] = start; e.Note != "" {
		return // a follower dropped its whole log
	}
	check := c.ledger.Compare(judge.I35)
	cause := c.Did(r.Node.ID, fmt.Sprintf("moved its log start offset to %d", start))
	isRequested := slices.Contains(requested, start) || c.Outside.AllowsStart(p.ID, start) ||
		start == r.Trusted && slices.Contains(requested, logmodel.UpToHighWatermark)
	switch i := r.SlotAt(start); {
	case start < last:
		check.Fail("P3", cause, "the log start offset of %s on broker %d went back from %d to %d",
			p.ID, r.Node.ID, last, start)
	case r.Role == logmodel.Leading && isRequested:
		p.Start = max(p.Start, start)
	case start > p.Start && i < len(r.Slots) && r.At(i).Base < start:
		check.Fail(p.Topic.Promise(), cause,
			"record %s was deleted by broker %d, though no client requested that",
			logmodel.RecordName(p.ID, start-1), r.Node.ID)
	}
}

// checkStartKept checks a log that its broker has opened again after a clean shutdown.
func (c *Checker) checkStartKept(r *logmodel.Replica, log inspect.Replica) {
	start, stopped := c.deletions.atStop[r]
	if !stopped {
		return
	}
	delete(c.deletions.atStop, r)
	if check := c.ledger.Compare(judge.I35); log.LogStartOffset() < min(start, r.LogStart) {
		check.Fail("P3", c.Did(r.Node.ID, "opened it"),
			"the log start offset of %s on broker %d went back from %d to %d in a clean restart",
			r.Partition.ID, r.Node.ID, start, log.LogStartOffset())
	}
}
