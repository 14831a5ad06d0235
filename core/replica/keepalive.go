package replica

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
)

// A fetcher asks for no records while it waits for writes. If that takes long, it sends Fetch
// requests without partitions, so that the leader does not resign as cut off. Without them:
//
//  1. Both followers write a backlog for replica.lag.time.max.ms. No single write stalls.
//  2. The leader hears neither and resigns. The controller hears both and elects one.
//  3. The acks=1 records of that time are lost, though nothing has failed.
//
// Such a request is outside the fetch session, and does not keep the follower in any ISR.

// keepAlive is the state of a fetcher's empty requests.
type keepAlive struct {
	due      scheduler.Instant // of the next one, if the fetcher still waits then
	timer    scheduler.Timer
	isArmed  bool
	inFlight bool
}

// postponeKeepAlive runs for each request. It allows half of the silence after which isCutOff stops
// counting on a follower.
func (f *fetcher) postponeKeepAlive() {
	f.keepAlive.due = f.m.loop.Now().Add(max(f.m.cfg.ReplicaLagTimeMax/4, time.Millisecond))
}

// waitsForWrites reports whether the fetcher cannot send yet. The follower is still writing the
// last response, or records that it accepted before this leader was elected.
func (f *fetcher) waitsForWrites() bool {
	hasBacklog := func(w *following) bool {
		return w.p.isOnline() && w.p.log.NextOffset() != w.p.log.LogEndOffset()
	}
	return f.writing > 0 || f.members == 0 && slices.ContainsFunc(f.active, hasBacklog)
}

// planKeepAlive runs when the fetcher may begin to wait. A short write needs no keep-alive, even
// after a late response.
func (f *fetcher) planKeepAlive() {
	if !f.m.cfg.CutOffHandOver || f.writing == 0 && f.members > 0 {
		return
	}
	k := &f.keepAlive
	if f.writing > 0 || !k.isArmed { // a fetcher without members may come here often
		k.due = max(k.due, f.m.loop.Now().Add(f.m.cfg.ReplicaLagTimeMax/16))
	}
	if !k.isArmed {
		f.armKeepAlive()
	}
}

func (f *fetcher) armKeepAlive() {
	k := &f.keepAlive
	k.isArmed = true
	if wait := k.due.Sub(f.m.loop.Now()); k.timer == nil {
		k.timer = f.m.loop.AfterFunc(wait, f.onKeepAliveTimer)
	} else {
		k.timer.Reset(wait)
	}
}

func (f *fetcher) onKeepAliveTimer() {
	f.keepAlive.isArmed = false
	if f.stopped || f.inFlight || !f.waitsForWrites() {
		return
	}
	if f.m.loop.Now() >= f.keepAlive.due {
		f.postponeKeepAlive()
		f.sendKeepAlive()
	}
	f.armKeepAlive()
}

func (f *fetcher) sendKeepAlive() {
	if f.keepAlive.inFlight || f.addr == "" || len(f.active) == 0 || !f.m.mayFetch() {
		return
	}
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.SessionEpoch = fetchVersion, -1
	req.ReplicaState.ID, req.ReplicaState.Epoch = f.m.cfg.NodeID, f.m.brokerEpoch
	f.keepAlive.inFlight = true
	f.lane.Send(f.addr, req, f.beginWait(), func(r *wire.Response, _ error) {
		f.keepAlive.inFlight = false
		r.Release()
	})
}
