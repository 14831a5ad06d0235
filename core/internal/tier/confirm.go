package tier

import (
	"fmt"

	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// confirmCopies tells the log which of its local records the store has. A replica trusts a finished
// segment only after it has seen the segment's log object itself.
//
// Counter-example to trusting the metadata alone: rsm.config.dir names a directory that the brokers
// do not share. The leader copies a segment, the followers delete theirs, and the leader's disk has
// the only copy.
func (t *partition) confirmCopies() {
	v := t.currentView()
	if v == nil || !t.role.tiered {
		return
	}
	log := t.log()
	upTo := v.coveredFrom(log.LocalStartOffset(), t.isConfirmed)
	log.SetCopiedUpTo(upTo)
	if t.confirming {
		return
	}
	if s := t.nextToConfirm(v, upTo); s != nil {
		t.confirm(s)
	}
}

// nextToConfirm returns the segment that extends the confirmed offsets, or else one whose
// confirmation is about to expire, or nil. Without early renewal, each retention check might fall
// into the moment between an expiry and the next confirmation.
func (t *partition) nextToConfirm(v *view, upTo int64) (renew *segment) {
	local, expired := t.log().LocalStartOffset(), t.log().LocallyExpiredUpTo()
	for _, s := range v.spans {
		if s.Start <= upTo && upTo < s.end && isKept(s) && (!s.confirmed || upTo < expired) {
			return s.segment
		}
		isNeeded := s.end > local && max(s.Start, local) < expired && t.isConfirmed(s)
		if renew == nil && isNeeded && t.m.now().Sub(s.confirmedAt) >= t.m.cfg.TaskInterval {
			renew = s.segment
		}
	}
	return renew
}

// isConfirmed reports whether local retention may rely on a span. A confirmation expires,
// because a segment may stay on disk for days, and its object may vanish meanwhile. A
// full disk cannot wait for the store.
func (t *partition) isConfirmed(s span) bool {
	lasts := 2*t.m.cfg.TaskInterval + t.m.cfg.RequestTimeout
	return s.confirmed && isKept(s) && (t.m.now().Sub(s.confirmedAt) <= lasts || t.log().IsFull())
}

func (t *partition) confirm(s *segment) {
	t.confirming = true
	t.m.store.get(t.m.cfg.Layout.LogKey(&s.Segment), 0, nil, func(_ int, size int64, err error) {
		t.confirming = false
		if err == nil {
			err = checkSize(s, size)
		}
		switch {
		case err == nil:
			s.confirmed, s.confirmedAt = true, t.m.now()
			t.confirmCopies()
		case isOfObject(err):
			s.missing, s.broken, s.confirmed = true, true, false
			t.m.reportCorrupt(s, err)
			t.runTasks() // a leader copies the records again
		case !t.closed:
			t.refreshSoon()
		}
	})
}

// checkSize compares the size of a segment's log object with the metadata.
func checkSize(s *segment, size int64) error {
	if size == int64(s.Size) {
		return nil
	}
	return fmt.Errorf("%w: the object has %d bytes instead of %d; it may be compressed or encrypted",
		remotelog.ErrCorrupt, size, s.Size)
}
