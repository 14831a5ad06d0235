package labrule

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/rules"
	"github.com/lockstep/lockstep/core/storage"
)

// recordID identifies a record: one leader writes an offset only once in its epoch.
type recordID struct {
	offset int64
	epoch  int32
}

// partition follows the committed records of a partition.
type partition struct {
	id event.Partition
	// below has, by broker, the epoch of each offset that was last below its high watermark. An
	// acknowledgement names only the offset, and may arrive after the broker has truncated.
	below     map[int32]map[int64]int32
	commits   map[recordID]*Call // nil if the built-in rule has committed the record
	committed []recordID         // the same records, in order
	acked     []acked
	drops     []drop
	leader    int32 // of the newest epoch; -1 before the first
	epoch     int32
	inherited []storage.EpochEntry // that leader's epochs at its election
	start     int64                // and its log start offset: retention has deleted what is below
}

type acked struct {
	recordID
	producer int
}

// drop is a truncation by the student's rule.
type drop struct {
	broker   int32
	from, to int64
	call     *Call
}

type election struct {
	call      *Call
	isUnclean bool
}

func (r *Runner) partition(id event.Partition) *partition {
	if r.partitions[id] == nil {
		r.partitions[id] = &partition{
			id: id, below: map[int32]map[int64]int32{}, commits: map[recordID]*Call{}, leader: -1, epoch: -1,
		}
	}
	return r.partitions[id]
}

// Observe sees each event of the core.
func (r *Runner) Observe(node int32, e *event.Event) {
	switch e.Kind {
	case event.HighWatermark:
		r.onHighWatermark(node, r.partition(e.Partition), e.Offset)
	case event.BecameLeader:
		r.onLeader(node, r.partition(e.Partition), e.Epoch)
	case event.RaftHighWatermark:
		r.onMetadataCommitted(node, e.Offset, e.Epoch)
	case event.RaftBecame:
		if e.Note == "leader" {
			r.onQuorumLeader(node, e.Epoch)
		}
	}
}

func (r *Runner) log(broker int32, p *partition) *storage.Log {
	return r.cluster.Broker(broker).Replicas().Partition(p.id).Log()
}

func (r *Runner) onHighWatermark(broker int32, p *partition, hw int64) {
	if p.below[broker] == nil {
		p.below[broker] = map[int64]int32{}
	}
	var call *Call
	if c := r.last; c != nil && c.Function == "commit" {
		call = c // a leader moves its high watermark at once, and before any follower
	}
	log, known, first := r.log(broker, p), p.below[broker], len(p.committed)
	for offset := hw - 1; offset >= log.LogStartOffset(); offset-- {
		id := recordID{offset, log.EpochAt(offset)}
		if epoch, ok := known[offset]; ok && epoch == id.epoch {
			break
		}
		known[offset] = id.epoch
		if _, ok := p.commits[id]; !ok {
			p.commits[id], p.committed = call, append(p.committed, id)
		}
	}
	slices.Reverse(p.committed[first:])
	for _, id := range p.committed[first:] {
		r.check(p, id, wasCommitted)
	}
}

// Acknowledged takes a response that a producer has received. Only acks=all promises anything.
// onHighWatermark has checked these records already.
func (r *Runner) Acknowledged(producer int, broker int32, id event.Partition, first int64, n int) {
	if r.options.Producers[producer].Acks != -1 {
		return
	}
	p := r.partition(id)
	for offset := first; offset < first+int64(n); offset++ {
		if epoch, ok := p.below[broker][offset]; ok {
			p.acked = append(p.acked, acked{recordID{offset, epoch}, producer})
		}
	}
}

func (r *Runner) onLeader(broker int32, p *partition, epoch int32) {
	if epoch <= p.epoch {
		return // the broker has learned of an election that is out of date
	}
	log := r.log(broker, p)
	p.leader, p.epoch, p.inherited, p.start = broker, epoch, log.Epochs(), log.LogStartOffset()
	for _, a := range p.acked {
		r.check(p, a.recordID, wasAcknowledged)
	}
	for _, id := range p.committed {
		r.check(p, id, wasCommitted)
	}
}

// survives reports whether the newest leader has a record.
func (p *partition) survives(id recordID) bool {
	epoch := int32(-1)
	for _, e := range p.inherited {
		if e.Start <= id.offset {
			epoch = e.Epoch
		}
	}
	return epoch == id.epoch || id.offset < p.start
}

// What clients have seen of a record. A producer may have stopped waiting for a committed one.
const (
	wasAcknowledged = "acknowledged to the producer"
	wasCommitted    = "committed, so consumers could read it"
)

func (r *Runner) check(p *partition, id recordID, seen string) {
	if p.survives(id) || r.report.Lost != nil {
		return
	}
	r.lose(durability, r.blame(p, id), Record{p.id.String(), id.offset, id.epoch, fmt.Sprintf(
		"the record %s@%d was %s, and the new leader, broker %d, lacks it",
		p.id, id.offset, seen, p.leader)})
}

func (r *Runner) lose(promise string, call *Call, record Record) {
	if r.hasFailed {
		return
	}
	r.report.Lost, r.report.Call = &record, call
	if !r.options.Rule.MayLose {
		r.fail(promise, record.Text, call)
	}
}

// blame returns the call that is the reason why the leader lacks a record.
func (r *Runner) blame(p *partition, id recordID) *Call {
	for _, d := range slices.Backward(p.drops) {
		if d.broker == p.leader && d.from <= id.offset && id.offset < d.to {
			return d.call
		}
	}
	if e := r.elections[p.leader]; e.isUnclean || p.commits[id] == nil {
		return e.call
	}
	return p.commits[id]
}

func (r *Runner) onElected(replica rules.Replica, c *Call) {
	r.elections[replica.ID] = election{c, !replica.InISR && !replica.InELR}
}

// repeat is a follower's last call of truncate, and how often it has dropped nothing.
type repeat struct {
	call  *Call
	times int
}

// mostRepeats is how often a follower may get the same response from its leader. Each takes one
// round trip, so waiting for the run's end would cost thousands of calls.
const mostRepeats = 20

func (n node) onTruncation(own rules.Log, offset int64, c *Call) {
	if offset < own.EndOffset {
		p := n.partition(event.Partition{Topic: own.Topic, Index: own.Partition})
		p.drops = append(p.drops, drop{n.id, offset, own.EndOffset, c})
		delete(n.repeats, n.id)
		return
	}
	isSame := func(a, b Arg) bool { return bytes.Equal(a.Value, b.Value) }
	last := n.repeats[n.id]
	if last.call == nil || !slices.EqualFunc(last.call.Args, c.Args, isSame) {
		last.times = 0
	}
	if n.repeats[n.id] = (repeat{c, last.times + 1}); last.times >= mostRepeats {
		n.fail(liveness, fmt.Sprintf("broker %d keeps records that its leader does not have, so it "+
			"gets the same response again and again, and never catches up", n.id), c)
	}
}

// Lost counts, by producer, the acknowledged records that the newest leaders lack.
func (r *Runner) Lost() []int64 {
	lost := make([]int64, len(r.options.Producers))
	for _, p := range r.partitions { // order: sums
		for _, a := range p.acked {
			if !p.survives(a.recordID) {
				lost[a.producer]++
			}
		}
	}
	return lost
}
