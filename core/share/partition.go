package share

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Partition is what a group does with a partition, at the leader of one epoch: which records it has
// taken up, who has them, and until when. What consumers acknowledge is stored by the share
// coordinator, so that the next leader goes on from there. That records are with a consumer is not:
// after a change of the leader they are delivered again.
type Partition struct {
	m       *Manager
	key     sharestate.Key
	id      event.Partition
	epoch   int32 // of the leader
	loading bool
	gone    bool // another one takes its place

	stateEpoch int32
	runs       runs
	writer     writer
	lock       scheduler.Timer // at the end of the first lock
	reading    bool            // a fetch reads what is to be acquired next
	waiting    []*fetch        // for something to acquire, in the order in which they came
	letters    int             // runs of records whose dead letter is not written, or that is not stored
}

// limits are what a group obeys.
type limits struct {
	lock       time.Duration // group.share.record.lock.duration.ms
	deliveries int16         // group.share.delivery.count.limit
	inFlight   int64         // group.share.partition.max.record.locks
	mayRenew   bool          // share.renew.acknowledge.enable
	committed  bool          // share.isolation.level is read_committed
	reset      string        // share.auto.offset.reset
	// deadLetters: records that are given up go to a dead-letter topic.
	deadLetters bool
}

// Ack is what a consumer says of consecutive offsets: one type for all, or one for each.
type Ack struct {
	First, Last int64
	Types       []int8
}

// The types of acknowledgements.
const (
	ackGap     = 0 // there is no record
	ackAccept  = 1
	ackRelease = 2 // somebody else may try
	ackReject  = 3 // nobody need try again
	ackRenew   = 4 // the consumer needs more time
)

// checkAcks is what is wrong with acknowledgements whatever the state.
func checkAcks(acks []Ack, mayRenew bool) error {
	last := int64(-1)
	for _, a := range acks {
		if a.First <= last || a.Last < a.First || len(a.Types) == 0 ||
			len(a.Types) > 1 && int64(len(a.Types)) != a.Last-a.First+1 {
			return kerr.InvalidRequest
		}
		for _, t := range a.Types {
			if t < ackGap || t > ackRenew || t == ackRenew && !mayRenew {
				return kerr.InvalidRequest
			}
		}
		last = a.Last
	}
	return nil
}

// acknowledge takes what a member says of records that it has. All of it counts, or nothing. done is
// called when it is stored.
func (p *Partition) acknowledge(member string, acks []Ack, done func(error)) {
	if p.loading {
		done(kerr.InvalidRecordState) // nobody has anything yet
		return
	}
	if err := p.runs.check(member, acks); err != nil {
		done(err)
		return
	}
	l, now := p.limits(), p.m.now()
	renews := func(a Ack) bool { return slices.Contains(a.Types, ackRenew) }
	if !l.mayRenew && slices.ContainsFunc(acks, renews) {
		done(kerr.InvalidRecordState)
		return
	}
	var changes []sharestate.Batch
	for _, a := range acks {
		p.checkHolder(member, a)
		for offset := a.First; offset <= a.Last; {
			t, last := a.Types[0], a.Last
			if len(a.Types) > 1 {
				t, last = a.Types[offset-a.First], offset
			}
			changes = append(changes, p.apply(offset, last, t, &l, now)...)
			offset = last + 1
		}
	}
	p.arm()
	p.store(changes, done)
}

// apply changes acquired records as one type of acknowledgement says.
func (p *Partition) apply(
	first, last int64, t int8, l *limits, now scheduler.Instant,
) (changes []sharestate.Batch) {
	p.m.acked[t] += last + 1 - first
	p.runs.each(first, last, func(r *run) {
		switch t {
		case ackRenew:
			r.until = now.Add(l.lock)
			return
		case ackRelease:
			r.release(l)
		case ackAccept:
			r.state = sharestate.Acknowledged
		case ackReject:
			r.rejected = true
			r.giveUp(l)
		default:
			r.state = sharestate.Archived
		}
		r.storing = true
		changes = append(changes, r.batch())
	})
	return changes
}

// releaseAll gives back what a member has.
func (p *Partition) releaseAll(member string, done func(error)) {
	p.releaseIf(func(r *run) bool { return r.member == member }, done)
}

func (p *Partition) releaseIf(of func(*run) bool, done func(error)) {
	l := p.limits()
	var changes []sharestate.Batch
	for i := range p.runs.all {
		if r := &p.runs.all[i]; r.state == sharestate.Acquired && of(r) {
			r.release(&l)
			r.storing = true
			changes = append(changes, r.batch())
		}
	}
	p.arm()
	p.store(changes, done)
}

// arm has the timer run until the first lock ends.
func (p *Partition) arm() {
	until, any := p.runs.firstLock()
	if !any || p.gone {
		if p.lock != nil {
			p.lock.Stop()
		}
		return
	}
	wait := max(max(until, p.writer.retryAt).Sub(p.m.now()), 0)
	if p.lock == nil {
		p.lock = p.m.env.Loop.AfterFunc(wait, p.onLock)
		return
	}
	p.lock.Reset(wait)
}

func (p *Partition) onLock() {
	if now := p.m.now(); !p.gone {
		p.releaseIf(func(r *run) bool { return r.until <= now }, nil)
	}
}

// next is the first offset that somebody may acquire; ok is false while nobody may.
func (p *Partition) next(l *limits) (offset int64, ok bool) {
	if p.loading || p.gone || p.reading {
		return 0, false
	}
	if offset, ok = p.runs.available(); ok {
		return offset, true
	}
	return p.runs.end, p.runs.end-p.runs.start < l.inFlight
}

// reach is the end of what a member may get at once of [from, to).
func (p *Partition) reach(from, to int64, l *limits) int64 {
	to = min(to, max(p.runs.start+l.inFlight, p.runs.end))
	return p.runs.apart(from, p.runs.reach(from, to), l)
}

// acquire gives a member what it may have of the offsets in [from, to), which were read: up to most of
// them, or all. The last batch then goes beyond the limits, rather than to be sent again for its rest.
func (p *Partition) acquire(r *Request, from, to, most int64) []sharestate.Batch {
	invariant.Check(!p.loading && !p.gone, "share partition %s acquires while it is not active", p.id)
	l := p.limits()
	if r.WholeBatches {
		most = to - from
		if p.runs.end-p.runs.start < l.inFlight {
			l.inFlight = max(l.inFlight, to-p.runs.start)
		}
	}
	to = p.reach(from, to, &l)
	var before []run
	if p.m.env.Buggify.Costly() {
		before = slices.Clone(p.runs.all)
	}
	got := p.runs.acquire(r.Member, p.m.now().Add(l.lock), from, to, most)
	if p.m.env.Buggify.Costly() {
		p.checkAcquired(before, got)
		p.checkInvariants()
	}
	p.arm()
	return got
}

// advanceTo forgets what lies below the log's start.
func (p *Partition) advanceTo(logStart int64) {
	if logStart > p.runs.start {
		p.runs.startAt(logStart)
		p.storeStart()
	}
}

// wake has those look again who wait for something to acquire.
func (p *Partition) wake() {
	for _, f := range p.waiting {
		f.again()
	}
}

// end fences the partition: another leader epoch or state has taken its place. Whoever waits for
// records is told why.
func (p *Partition) end(err error) {
	if p.gone {
		return
	}
	p.gone = true
	if p.lock != nil {
		p.lock.Stop()
	}
	p.m.forget(p)
	p.writer.fail(err)
	for _, f := range p.waiting {
		f.answer(p.key).Err, f.isFull = err, true
		f.again()
	}
}

// endIfUnused drops the partition when no member of the group fetches here any more, or another broker leads.
// An administrator may reset a group without members, and the next ones must not go on with what was before.
func (p *Partition) endIfUnused() {
	_, err := p.m.leads(p.key)
	isUsed := p.m.members[p.key.Group] > 0 && err == nil
	if !isUsed && !p.writer.isActive() && p.letters == 0 {
		p.end(kerr.NotLeaderForPartition)
	}
}
