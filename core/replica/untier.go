package replica

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/internal/barrier"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A log that stops being tiered moves its start past its remote records, and a leader then deletes
// them. So the log stays tiered until the controller has confirmed that the setting is not stale:
// the broker requests a barrier, and applies the metadata up to its offset. If tiering is still
// disabled then, it was disabled at a time when those records were already remote.
//
// Counter-example without it:
//  1. An operator disables tiering and enables it again. The metadata of broker B lags.
//  2. Producers write records. The leader copies them, and B deletes its local segments.
//  3. B learns of the first change, and drops them. When B leads, the others take its log start.
//
// A log that is being opened needs no barrier. Its local start is older than the broker's
// registration, and the image has that registration.

// untierPause is the least time between two barriers.
const untierPause = 50 * time.Millisecond

// untierQueue has the replicas whose logs are still tiered, although the image says otherwise.
type untierQueue struct {
	controllerQueue

	asked     []askedUntier // of the barrier under way
	offset    int64         // of that barrier
	hasOffset bool
}

type askedUntier struct {
	p          *Partition
	localStart logOffset // when the broker sent the request
}

// confirmedConfig returns the image's configuration for an open log, as far as it may apply now.
func (p *Partition) confirmedConfig() storage.LogConfig {
	c, q := p.m.cfg.LogConfig(p.id), &p.m.untier
	if c.Tiered {
		q.remove(p)
	} else if p.log.Config().Tiered {
		c.Tiered, c.LocalRetentionMs, c.LocalRetentionBytes = true, -1, -1
		c.Compact = false // a tiered log is never compacted
		q.queue(p)
		q.schedule()
	}
	return c
}

func (q *untierQueue) remove(p *Partition) {
	if at, found := slices.BinarySearchFunc(q.waiting, p.id, comparePartition); found {
		q.waiting = slices.Delete(q.waiting, at, at+1)
		q.asked = slices.DeleteFunc(q.asked, func(a askedUntier) bool { return a.p == p })
	}
}

func (q *untierQueue) flush() {
	if !q.begin() {
		return
	}
	q.waiting = slices.DeleteFunc(q.waiting, func(p *Partition) bool { return !p.isOnline() })
	if len(q.waiting) == 0 {
		return
	}
	for _, p := range q.waiting {
		q.asked = append(q.asked, askedUntier{p, logOffset(p.log.LocalStartOffset())})
	}
	req := q.m.alter.request(nil)
	barrier.Request(req)
	q.inFlight = true
	q.m.alter.send(req, func(resp *kmsg.AlterPartitionResponse, err error) {
		if err != nil || resp.ErrorCode != 0 {
			q.end()
			return
		}
		// A controller without barriers gives no offset. The broker then has only its own image.
		q.offset, _ = barrier.Offset(resp)
		q.hasOffset = true
		q.maybeConfirm()
	})
}

// maybeConfirm runs after the controller's response, and after each new image. A log whose local
// start has moved meanwhile needs another barrier.
func (q *untierQueue) maybeConfirm() {
	if q.stopped || !q.hasOffset || q.m.image.Offset() < q.offset {
		return
	}
	asked := q.asked
	q.end()
	for _, a := range asked {
		if p := a.p; p.isOnline() && logOffset(p.log.LocalStartOffset()) == a.localStart {
			q.remove(p)
			p.log.SetConfig(q.m.cfg.LogConfig(p.id))
			p.onConfigChanged()
		}
	}
}

func (q *untierQueue) end() {
	q.asked, q.hasOffset, q.inFlight = nil, false, false
	if !q.stopped {
		q.retryLater()
	}
}
