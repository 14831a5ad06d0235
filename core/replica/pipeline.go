package replica

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/internal/fetchwindow"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
)

// pipeline is the follower's half of package fetchwindow: the fetches in flight of one session.
// When the session ends, the fetcher drops its pipeline, which then ignores the remaining responses.
type pipeline struct {
	f         *fetcher
	window    int
	responses int64 // the number of the last request that has a response; see fetcher.requests
	onDone    func(*wire.Response, error)
}

// takeOffer begins a pipeline if the leader has offered a window. The fetcher is idle.
func (f *fetcher) takeOffer() {
	if f.offered < 2 || f.pipeline != nil || f.session.isFull() || f.mustBeSingle() {
		return
	}
	f.assert(!f.inFlight && len(f.unwritten) == 0, "a pipeline begins during another fetch")
	f.pipeline = &pipeline{f: f, window: f.offered, responses: f.requests}
	f.pipeline.onDone = f.pipeline.onResponse
}

// FetchWindows returns the most fetches in flight to each leader that this broker follows.
func (m *Manager) FetchWindows() map[int32]int {
	windows := map[int32]int{}
	for _, f := range m.fetchers {
		switch {
		case f.pipeline != nil:
			windows[f.leader] = f.pipeline.window
		case len(f.byTopicID) > 0:
			windows[f.leader] = 1
		}
	}
	return windows
}

// hasRoom reports whether another request may leave. A response keeps its place in the window until
// it is written, so that the next request acknowledges it.
func (p *pipeline) hasRoom() bool {
	return int(p.f.requests-p.responses)+len(p.f.unwritten) < p.window
}

func (p *pipeline) onResponse(r *wire.Response, err error) {
	p.responses++
	if p.f.pipeline != p {
		r.Release()
		return
	}
	p.f.take(r, err)
}

// deliver gives each partition its part of a response.
func (p *pipeline) deliver(body *kmsg.FetchResponse, frame *network.Frame) {
	tag := fetchwindow.ResponseOf(body)
	if tag == nil {
		p.f.restartSession()
		return
	}
	basis, n := p.responses+int64(tag.Ahead()), 0
	for t := range body.Topics {
		topic := &body.Topics[t]
		for i := range topic.Partitions {
			if w := p.f.find(topic.TopicID, topic.Partitions[i].Partition); w != nil {
				w.onPipelined(&topic.Partitions[i], tag.Span(n), basis, frame)
			}
			n++
		}
	}
}

// frontier is the end of a follower's log, with the batches that it is still writing.
type frontier struct {
	offset                 int64
	leaderEpoch, lastEpoch int32
	wantsProducers         bool
}

// noFrontier is that of no log.
var noFrontier = frontier{offset: unknownOffset}

func (f *following) frontier() frontier {
	next := f.p.log.NextOffset()
	return frontier{next, f.p.leaderEpoch, f.lastEpochAt(next), f.report().WantsProducers}
}

// isContinued reports whether the leader's next records continue the log.
func (f *following) isContinued() bool { return f.awaited == f.frontier() }

// rewind has the leader continue at the end of the log, once that is written.
func (f *following) rewind() {
	f.awaited = noFrontier
	f.changed()
}

// onPipelined takes a part of a response. basis is the number of the last request that the leader
// had read when it made the response.
//
// A log accepts a gap, because compaction leaves gaps. So no part may follow an ignored one:
//  1. The leader sends offsets 0 to 9, and then 10 to 19.
//  2. The follower's disk is full for a moment, and it rejects the first part.
//  3. It appends the second one, and acknowledges offset 20 without the first ten records.
func (f *following) onPipelined(
	a *kmsg.FetchResponseTopicPartition, span fetchwindow.Span, basis int64, frame *network.Frame,
) {
	if basis < f.rewoundIn {
		return
	}
	if a.ErrorCode != 0 || isDivergent(a) || f.awaited.wantsProducers {
		// Such a result is about the position in the request, and acts on a written log.
		if basis >= f.sentIn && f.inSession && f.isContinued() {
			f.onAnswer(a, frame)
		}
		f.rewind()
		return
	}
	isTaken := f.takesRecords() && f.isContinued() && span.From == f.awaited.offset &&
		!f.p.m.env.Buggify.Fires(buggify.FollowerRewinds) && f.onRecords(a, true, frame)
	if !isTaken || f.p.log.NextOffset() != span.To {
		f.rewind()
		return
	}
	f.awaited = f.frontier()
	f.changed() // the follower's own retention may have moved its log start
}

// takesRecords is also true of a throttled partition that has left the session. Its records are
// under way, and fetching them again would exceed the throttle.
func (f *following) takesRecords() bool {
	return (f.state == fetching && f.inSession || f.state == heldBack) && f.isUsable()
}
