package share

import (
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// run is consecutive offsets of which the same is known.
type run struct {
	first, last int64
	state       sharestate.Delivery
	count       int16             // deliveries so far
	member      string            // who has them, or had
	until       scheduler.Instant // when an acquired run is taken back
	storing     bool              // the coordinator has not confirmed the state yet: nobody gets them
	rejected    bool              // by a member, which is why they are being archived
	hasLetter   bool              // their dead letter is written
}

// release gives acquired records back. Those that were delivered often enough are given up.
func (r *run) release(l *limits) {
	if r.state = sharestate.Available; r.count >= l.deliveries {
		r.giveUp(l)
	}
}

// giveUp ends the deliveries of the records.
func (r *run) giveUp(l *limits) {
	if r.state = sharestate.Archived; l.deadLetters {
		r.state = sharestate.Archiving
	}
}

func (r *run) batch() sharestate.Batch {
	return sharestate.Batch{First: r.first, Last: r.last, Delivery: r.state, Count: r.count}
}

func (r *run) isDone() bool {
	return !r.storing && (r.state == sharestate.Acknowledged || r.state == sharestate.Archived)
}

// runs are the offsets that a group has taken up: from start, below which all is done, to end, from
// where on nothing was delivered.
//
// Invariant: runs are in order, without overlaps, within [start, end). Offsets in gaps between them
// may be acquired.
type runs struct {
	start, end int64
	gone       int64 // what lies below is deleted, whoever had it
	all        []run
}

// load begins with what the coordinator has kept.
func (r *runs) load(start int64, batches []sharestate.Batch) {
	*r = runs{start: start, end: start}
	for _, b := range sharestate.Merge(nil, batches, start) { // a peer may return them in any order
		r.all = append(r.all, run{first: b.First, last: b.Last, state: b.Delivery, count: b.Count})
		r.end = max(r.end, b.Last+1)
	}
	r.settle()
}

// settle moves the start over what is done.
func (r *runs) settle() {
	n := 0
	for n < len(r.all) && r.all[n].first == r.start && r.all[n].isDone() {
		r.start = r.all[n].last + 1
		n++
	}
	r.all = slices.Delete(r.all, 0, n)
}

// startAt takes everything below an offset for done.
func (r *runs) startAt(offset int64) {
	invariant.Check(offset >= r.start, "the share start offset goes back from %d to %d", r.start, offset)
	for len(r.all) > 0 && r.all[0].last < offset {
		r.all = slices.Delete(r.all, 0, 1)
	}
	if len(r.all) > 0 {
		r.all[0].first = max(r.all[0].first, offset)
	}
	r.start, r.end, r.gone = offset, max(r.end, offset), offset
	r.settle()
}

// at is the place of the first run that does not end below an offset.
func (r *runs) at(offset int64) int {
	at, _ := slices.BinarySearchFunc(r.all, offset, func(x run, offset int64) int {
		if x.last < offset {
			return -1
		}
		return 1
	})
	return at
}

// split has a run begin at an offset, if one goes over it.
func (r *runs) split(offset int64) {
	at := r.at(offset)
	if at == len(r.all) || r.all[at].first >= offset {
		return
	}
	right := r.all[at]
	right.first, r.all[at].last = offset, offset-1
	r.all = slices.Insert(r.all, at+1, right)
}

// each calls f for the acquired runs in [first, last], which are cut to fit.
func (r *runs) each(first, last int64, f func(*run)) {
	r.split(first)
	r.split(last + 1)
	for i := r.at(first); i < len(r.all) && r.all[i].first <= last; i++ {
		if r.all[i].state == sharestate.Acquired {
			f(&r.all[i])
		}
	}
}

// check reports whether a member has all that it acknowledges, but for what is deleted.
func (r *runs) check(member string, acks []Ack) error {
	for _, a := range acks {
		offset := max(a.First, r.gone)
		if offset < r.start && offset <= a.Last {
			return kerr.InvalidRecordState // somebody else has acknowledged it
		}
		for i := r.at(offset); offset <= a.Last; i++ {
			if i == len(r.all) || r.all[i].first > offset {
				return kerr.InvalidRecordState
			}
			if x := &r.all[i]; x.state != sharestate.Acquired || x.member != member {
				return kerr.InvalidRecordState
			}
			offset = r.all[i].last + 1
		}
	}
	return nil
}

func (r *runs) firstLock() (until scheduler.Instant, any bool) {
	for i := range r.all {
		if x := &r.all[i]; x.state == sharestate.Acquired && (!any || x.until < until) {
			until, any = x.until, true
		}
	}
	return until, any
}

// available is the first offset below the end that may be acquired.
func (r *runs) available() (offset int64, ok bool) {
	offset = r.start
	for i := range r.all {
		x := &r.all[i]
		if x.first > offset || x.state == sharestate.Available && !x.storing {
			return offset, true
		}
		offset = x.last + 1
	}
	return offset, offset < r.end
}

// acquire gives a member up to most of the offsets in [from, to) that nobody has.
func (r *runs) acquire(
	member string, until scheduler.Instant, from, to, most int64,
) (got []sharestate.Batch) {
	offset := max(from, r.start)
	for offset < to && most > 0 {
		at := r.at(offset)
		if at < len(r.all) && r.all[at].first <= offset {
			r.split(offset)
			at = r.at(offset)
			x := &r.all[at]
			if x.state != sharestate.Available || x.storing {
				offset = x.last + 1
				continue
			}
			r.split(min(to, offset+most))
			x = &r.all[at]
			x.state, x.member, x.until, x.count = sharestate.Acquired, member, until, x.count+1
		} else {
			last := min(to, offset+most) - 1
			if at < len(r.all) {
				last = min(last, r.all[at].first-1)
			}
			fresh := run{
				first: offset, last: last, state: sharestate.Acquired, count: 1, member: member, until: until,
			}
			r.all = slices.Insert(r.all, at, fresh)
		}
		x := &r.all[at]
		got = append(got, x.batch())
		most -= x.last - x.first + 1
		offset = x.last + 1
		r.end = max(r.end, offset)
	}
	return got
}

// reach is the end of what may be acquired of [from, to). What others have behind it need not be read.
func (r *runs) reach(from, to int64) int64 {
	for i := r.at(to - 1); to > from && 0 <= i && i < len(r.all); i-- {
		x := &r.all[i]
		if x.first >= to || x.last < to-1 || x.state == sharestate.Available && !x.storing {
			break
		}
		to = x.first
	}
	return to
}

// apart is the end of what a member may get at once from [from, to). If a record makes its members crash,
// all records that they have with it lose a delivery, too. Records that have had half of their deliveries
// therefore go without others, in ever smaller parts, and each has its last delivery alone.
func (r *runs) apart(from, to int64, l *limits) int64 {
	if l.deliveries <= 2 {
		return to
	}
	half := max(2, (l.deliveries+1)/2)
	next, any := from, false // any: there is something to get below next
	for i := r.at(from); i < len(r.all) && r.all[i].first < to; i++ {
		x := &r.all[i]
		any = any || x.first > next
		first := max(x.first, from)
		next = x.last + 1
		switch {
		case x.state != sharestate.Available || x.storing:
		case x.count < half:
			any = true
		case any:
			return first
		case x.count >= l.deliveries-1:
			return first + 1
		default:
			return first + max(1, (min(next, to)-first)>>(x.count-half+1))
		}
	}
	return to
}

// archive keeps offsets from all who might still get them. A member that has some keeps those.
func (r *runs) archive(first, last int64) (changes []sharestate.Batch) {
	for _, b := range r.acquire("", 0, first, last+1, last+1-first) {
		r.each(b.First, b.Last, func(x *run) {
			x.state, x.storing = sharestate.Archived, true
			changes = append(changes, x.batch())
		})
	}
	return changes
}

// endArchiving has records archived whose dead letters are written.
func (r *runs) endArchiving(first, last int64) (changes []sharestate.Batch) {
	r.split(first)
	r.split(last + 1)
	for i := r.at(first); i < len(r.all) && r.all[i].first <= last; i++ {
		if x := &r.all[i]; x.state == sharestate.Archiving {
			x.state, x.storing, x.hasLetter = sharestate.Archived, true, true
			changes = append(changes, x.batch())
		}
	}
	return changes
}

// stored ends the storing of batches. If that failed they are what they were: with their consumer, or
// about to be archived.
func (r *runs) stored(batches []sharestate.Batch, failed bool) {
	for _, b := range batches {
		for i := r.at(b.First); i < len(r.all) && r.all[i].first <= b.Last; i++ {
			if x := &r.all[i]; x.storing {
				x.storing = false
				if failed {
					x.state = sharestate.Acquired
				}
				if failed && x.hasLetter {
					x.state = sharestate.Archiving
				}
			}
		}
	}
	r.settle()
	r.join()
}

// join makes one run of neighbours of which the same is known. Those that are being stored stay apart:
// they may go with different requests.
func (r *runs) join() {
	joined := r.all[:0]
	for _, x := range r.all {
		if n := len(joined); n > 0 {
			before := joined[n-1]
			before.first, before.last = x.first, x.last
			if joined[n-1].last+1 == x.first && before == x && !x.storing {
				joined[n-1].last = x.last
				continue
			}
		}
		joined = append(joined, x)
	}
	clear(r.all[len(joined):])
	r.all = joined
}

// progress is what the coordinator is told of when all that is to be stored is: the first offset that
// still needs a delivery, and how many after it need none.
func (r *runs) progress() (start int64, complete int32) {
	start = r.start
	for i := range r.all {
		x := &r.all[i]
		switch isDone := x.state == sharestate.Acknowledged || x.state == sharestate.Archived; {
		case isDone && x.first == start:
			start = x.last + 1
		case isDone:
			complete += int32(x.last - x.first + 1)
		}
	}
	return start, complete
}
