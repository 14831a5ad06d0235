package replica

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/barrier"
)

var errNoBarriers = errors.New("the controller is Apache Kafka or an older release")

// barriers shows that the broker's metadata is not stale.
type barriers struct {
	m         *Manager
	unapplied []unappliedBarrier // the controller has committed them
	areAbsent bool               // the controller's last response had no barrier
}

type unappliedBarrier struct {
	offset int64
	done   func(error)
}

// request calls done with nil when the broker has applied all metadata that was committed before
// this call. It never calls done after the manager has stopped.
func (b *barriers) request(done func(error)) {
	req := b.m.alter.request(nil)
	barrier.Request(req)
	b.m.alter.send(req, func(resp *kmsg.AlterPartitionResponse, err error) {
		if b.m.stopped {
			return
		}
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		if err != nil {
			done(err)
			return
		}
		offset, ok := barrier.Offset(resp)
		b.areAbsent = !ok
		if b.areAbsent {
			done(errNoBarriers)
			return
		}
		b.unapplied = append(b.unapplied, unappliedBarrier{offset, done})
		b.onImage()
	})
}

// onImage ends the barriers that the image has reached.
func (b *barriers) onImage() {
	isApplied := func(x unappliedBarrier) bool { return x.offset <= b.m.image.Offset() }
	for at := slices.IndexFunc(b.unapplied, isApplied); at >= 0; {
		done := b.unapplied[at].done
		b.unapplied = slices.Delete(b.unapplied, at, at+1)
		done(nil)
		at = slices.IndexFunc(b.unapplied, isApplied)
	}
}
