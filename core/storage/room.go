package storage

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/scheduler"
)

const (
	// roomRetry is how long to wait before what found no space is tried again.
	roomRetry = time.Second
	// calmMax is the longest time for which a disk that fills again and again counts as full.
	calmMax = time.Minute
	// relapse is how soon after it had space again a disk that fills is said to do so again and again.
	relapse = 10 * time.Minute
)

// errHeld is the error of what a full disk does not take, so that its reserve lasts.
var errHeld = fmt.Errorf("storage: the remaining disk space is reserved for operations that "+
	"free space: %w", disk.ErrNoSpace)

// use says what is written, and so what becomes of it on a full disk.
type use int8

const (
	forBroker     use = iota // checkpoints, indexes: may take from the reserve
	forOwnRecords            // of the metadata log, and of coordinators: so may these
	forRecords               // of other logs: they wait until the disk has space again
	forCleaning              // compacted segments: the cleaning ends, and is tried again later
)

func (u use) mayTakeReserve() bool { return u <= forOwnRecords }

// room is whether a disk has any, and what waits for it: shared by the PatientDisk and its views.
//
// With a reserve the disk is full from the first operation that finds no space until there is so much that the reserve can be restored, and
// some more is left. Without one it is full as long as something waits.
type room struct {
	loop    scheduler.Loop
	events  event.Sink
	reserve reserve

	waiting  []*attempt // in the order in which they found no space
	armed    bool       // tick will run
	short    int        // attempts that found no space and have not succeeded since
	starving int        // of those the broker's own that found none in the reserve either
	full     bool
	gaveUp   bool
	started  bool // all logs are open

	fullSince, regainedAt scheduler.Instant
	calm                  time.Duration // the least time to be full
	onFull                func()
	watchers              []func()
}

// attempt is one operation, until it succeeds or fails for another reason than a full disk.
type attempt struct {
	disk    *PatientDisk
	use     use
	try     func(done func(error))
	done    func(error)
	err     error
	late    bool // it has found no space before
	starved bool // and none in the reserve
}

// IsFull reports whether the disk has no space for records.
func (r *room) IsFull() bool { return r.full }

// IsStarving reports whether not even the broker's own few bytes find space.
func (r *room) IsStarving() bool { return r.starving > 0 }

// Watch calls f whenever the disk gets full, and when it has space again.
func (r *room) Watch(f func()) { r.watchers = append(r.watchers, f) }

// GiveUp ends all waiting: from here on a full disk is an error, so that a node can stop.
func (r *room) GiveUp() {
	r.gaveUp = true
	r.loop.Defer(r.retry)
}

// holdsRecords reports whether records have to wait without being tried.
func (r *room) holdsRecords() bool { return r.full && r.reserve.size > 0 }

func (a *attempt) onDone(err error) {
	if a.disk.mustWait(err, a.use) && !(a.late && a.disk.retriesOnce) {
		a.err = err
		a.disk.wait(a)
		return
	}
	a.end(err)
}

func (a *attempt) end(err error) {
	if a.late {
		a.disk.settled(a)
	}
	a.done(err)
}

func (r *room) wait(a *attempt) {
	r.waiting = append(r.waiting, a)
	r.arm()
	if a.use.mayTakeReserve() && !a.starved && (a.late || r.reserve.size == 0) {
		a.starved = true
		r.starving++
	}
	if !a.late {
		a.late = true
		r.short++
		r.becomeFull(a.err)
	}
}

// settled notes that an attempt that waited has succeeded, or was given up.
func (r *room) settled(a *attempt) {
	r.short--
	if a.starved {
		r.starving--
	}
	if r.short == 0 && r.reserve.size == 0 {
		r.regain()
	}
}

// becomeFull gives the reserve to what the broker has to write itself.
func (r *room) becomeFull(why error) {
	if r.full {
		return
	}
	now := r.loop.Now()
	if r.calm = min(2*r.calm, calmMax); r.calm == 0 || now.Sub(r.regainedAt) > relapse {
		r.calm = roomRetry
	}
	r.full, r.fullSince = true, now
	report := func(total, free int64) {
		if total > 0 && free < spareFiles {
			why = fmt.Errorf("the file system has run out of inodes (%d in all): %w", total, why)
		}
		r.emit(event.DiskFull, why.Error())
	}
	if r.reserve.inodes == nil {
		report(0, 0)
	} else {
		r.reserve.inodes.Inodes(report)
	}
	if r.reserve.size > 0 {
		r.arm()
		r.reserve.release(r.retry)
	}
	if r.onFull != nil {
		r.onFull()
	}
	r.tell()
}

// regain lets all attempts go on that waited.
func (r *room) regain() {
	if !r.full {
		return
	}
	r.full, r.regainedAt = false, r.loop.Now()
	r.emit(event.DiskHasRoom, "")
	r.retry()
	r.tell()
}

func (r *room) tell() {
	for _, f := range r.watchers {
		f()
	}
}

// arm has the waiting attempts tried again, all at the same time.
func (r *room) arm() {
	if r.armed {
		return
	}
	r.armed = true
	r.loop.AfterFunc(roomRetry, r.tick)
}

func (r *room) tick() {
	r.armed = false
	r.retry()
	if r.holdsRecords() && !r.gaveUp {
		r.arm()
		if r.loop.Now().Sub(r.fullSince) >= r.calm {
			r.reserve.restore(r.regain)
		}
	}
}

func (r *room) retry() {
	all := r.waiting
	r.waiting = nil
	for _, a := range all {
		switch {
		case a.use.mayTakeReserve() || !r.holdsRecords():
			a.try(a.onDone)
		case a.disk.mustWait(a.err, a.use):
			r.waiting = append(r.waiting, a)
		default: // its caller has given it up, or the node stops
			a.end(a.err)
		}
	}
}

func (r *room) emit(kind event.Kind, note string) {
	r.events.Emit(&event.Event{Kind: kind, Peer: -1, Epoch: -1, Offset: -1, Note: note})
}

// mustWait reports whether what ended with err is to be tried again when there is room.
func (p *PatientDisk) mustWait(err error, u use) bool {
	switch {
	case !errors.Is(err, disk.ErrNoSpace) || p.gaveUp || p.abandoned:
		return false
	case u == forCleaning && p.reserve.size > 0:
		p.becomeFull(err)
		return false
	case u == forRecords, u == forOwnRecords:
		return p.isUnwanted == nil || !p.isUnwanted()
	}
	return true
}
