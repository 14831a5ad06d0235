package replica

import (
	"time"

	"github.com/lockstep/lockstep/core/storage"
)

// A broker does not delete records by a setting that may be stale. It notes what the setting lets it
// delete, and requests a barrier. If the setting is still the same after that, then it was in force
// at a time when those records were due.
//
// Counter-example for retention:
//  1. An operator shortens retention.ms, and leader A is paused.
//  2. B is elected, and the operator restores retention.ms.
//  3. A resumes with the short value, and deletes records that have aged meanwhile.
//  4. When A leads again, the others take its log start.
//
// Counter-example for tiering:
//  1. An operator disables tiering and enables it again. The metadata of broker B lags.
//  2. Producers write records. The leader copies them, and B deletes its local segments.
//  3. B learns of the first change, and drops them. When B leads, the others take its log start.

// settingsPause is the least time between two barriers.
const settingsPause = 50 * time.Millisecond

// dueStep is a way in which a setting deletes records.
type dueStep int8

const (
	expiresLocal dueStep = iota
	expiresRemote
	expiresCopies
	endsTiering
	offloads // see offload.go
	dueSteps
)

// dueDeletions are a replica's steps that wait for a barrier. A change of its settings drops them.
type dueDeletions struct {
	waiting [dueSteps]func() // for the next barrier
	asked   [dueSteps]func() // for the one under way
}

// settingsQueue has one barrier under way at a time, for all partitions of the broker. The cleaner
// requests its own, one before each compaction.
type settingsQueue struct{ controllerQueue }

// whenSettingsHold runs a step after a barrier. It replaces a waiting step of the same kind.
func (p *Partition) whenSettingsHold(step dueStep, run func()) {
	if q := &p.m.settings; !q.stopped {
		p.due.waiting[step] = run
		q.queue(p)
		q.schedule()
	}
}

func (q *settingsQueue) flush() {
	if !q.begin() || len(q.waiting) == 0 {
		return
	}
	asked := q.waiting
	for _, p := range asked {
		p.due = dueDeletions{asked: p.due.waiting}
	}
	q.waiting, q.inFlight = nil, true
	q.requestBarrier(func(isConfirmed bool) {
		q.inFlight = false
		q.retryLater()
		for _, p := range asked {
			p.onBarrier(isConfirmed)
		}
	})
}

// requestBarrier confirms the settings. If the controller has no barriers, the image has to do.
func (q *settingsQueue) requestBarrier(done func(isConfirmed bool)) {
	q.m.barriers.request(func(err error) { done(err == nil || err == errNoBarriers) })
}

// onBarrier runs the steps that waited for a barrier, or requests another one.
func (p *Partition) onBarrier(isConfirmed bool) {
	for step := range dueSteps {
		run := p.due.asked[step]
		p.due.asked[step] = nil
		switch {
		case run == nil || !p.isOnline():
		case isConfirmed:
			run()
		case p.due.waiting[step] == nil:
			p.whenSettingsHold(step, run)
		}
	}
}

// Confirm keeps the cleaner from compacting a topic that is no longer compacted.
func (q *settingsQueue) Confirm(done func(bool)) {
	if !q.m.started {
		done(false)
		return
	}
	q.requestBarrier(done)
}

// confirmsRetention reports whether retention waits for a barrier. On a full disk it does not,
// because the controller may need that space to commit one.
func (p *Partition) confirmsRetention() bool { return p.m.cfg.Coordination && !p.log.IsFull() }

// DeleteOldSegments applies retention to the log of an online replica. It may call done before it
// returns. done does not wait for the segments that need a barrier.
func (p *Partition) DeleteOldSegments(done func()) {
	log, then := p.log, func(error) { done() }
	p.deleteOldCopies()
	if !p.confirmsRetention() {
		log.DeleteOldSegments(then)
		return
	}
	if upTo := log.ExpiredUpTo(); upTo > log.LogStartOffset() {
		p.whenSettingsHold(expiresLocal, func() { p.log.DeleteOldSegmentsBelow(upTo, ignoreResult) })
	}
	log.DeleteOldSegmentsBelow(log.LogStartOffset(), then)
}

// deleteOldCopies applies retention to the records that the log has set aside.
func (p *Partition) deleteOldCopies() {
	switch remove := storage.ExpiredCopies(p.log); {
	case remove == nil:
	case p.confirmsRetention():
		p.whenSettingsHold(expiresCopies, remove)
	default:
		remove()
	}
}

// ExpireRemote moves a leader's log start past remote segments that retention does not keep.
// expired returns their end. It runs again after a wait, because the clock may have been corrected.
// moved runs after such a wait, unless the settings or the leader have changed.
func (p *Partition) ExpireRemote(expired func() int64, moved func()) {
	epoch, upTo := p.leaderEpoch, expired()
	switch {
	case upTo <= p.log.LogStartOffset():
	case !p.confirmsRetention():
		p.AdvanceLogStart(upTo)
	default:
		p.whenSettingsHold(expiresRemote, func() {
			if p.IsLeader() && p.leaderEpoch == epoch {
				p.AdvanceLogStart(min(upTo, expired()))
				moved()
			}
		})
	}
}

// confirmedConfig returns the image's configuration for an open log, as far as it may apply now. A
// log that stops being tiered moves its start past its remote records, so that waits for a barrier.
//
// A log that is being opened needs none. Its local start is older than the broker's registration,
// and the image has that registration.
func (p *Partition) confirmedConfig() storage.LogConfig {
	p.due = dueDeletions{}
	c := p.m.cfg.LogConfig(p.id)
	if c.Tiered || !p.log.Config().Tiered {
		return c
	}
	c.Tiered, c.LocalRetentionMs, c.LocalRetentionBytes = true, -1, -1
	c.Compact = false // a tiered log is never compacted
	localStart := p.log.LocalStartOffset()
	p.whenSettingsHold(endsTiering, func() {
		if p.log.LocalStartOffset() == localStart { // else the newer records need another barrier
			p.log.SetConfig(p.m.cfg.LogConfig(p.id))
		}
		p.onConfigChanged()
	})
	return c
}
