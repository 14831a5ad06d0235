package replica

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/internal/fetchwindow"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const fetchVersion = 17

// fetcher fetches all partitions that one other broker leads. It sends a request when the records
// of a response are written, so that the request has the logs' new ends. One request is in
// flight, unless the leader offers a window: see pipeline.go.
type fetcher struct {
	m      *Manager
	leader int32
	addr   network.Addr // empty: not known
	lane   *wire.Peers

	byTopicID map[partitionKey]*following
	active    []*following // in no order
	dirty     []*following // to be looked at before the next request
	forgotten []partitionKey
	dropped   []partitionKey // whose part of the last response was ignored; see repeatDropped
	session   fetchSession
	members   int // partitions in the session
	req       kmsg.FetchRequest

	requests int64     // counts those that were sent, and so numbers them
	offered  int       // the window in the last response
	pipeline *pipeline // nil: one request at a time

	inFlight  bool // without a pipeline
	scheduled bool
	backoff   scheduler.Timer
	backing   bool // off, after a request failed as a whole
	stopped   bool
	hasFailed bool // the last fetch got no response

	isThrottled bool              // at the last request
	singleUntil scheduler.Instant // see noteThrottled

	unwritten    []unwritten  // oldest first; see keep
	settled      int64        // counts the responses before those
	writesFor    network.Addr // that the lane was told of with SetWriting; empty: none
	reportedSize int          // see reportLarge

	// Bound once, so that a request allocates no closure.
	onTurnEnd func()
	onAnswer  func(*wire.Response, error)
}

// partitionKey is a partition as fetches name it.
type partitionKey struct {
	topicID [16]byte
	index   int32
}

func (p *Partition) key() partitionKey { return partitionKey{p.topicID, p.id.Index} }

// follow has p fetched from leader.
func (m *Manager) follow(p *Partition, leader int32) {
	at, found := slices.BinarySearchFunc(m.fetchers, leader, func(f *fetcher, id int32) int { return int(f.leader) - int(id) })
	if !found {
		m.fetchers = slices.Insert(m.fetchers, at, newFetcher(m, leader))
	}
	m.fetchers[at].add(p)
}

// unfollow stops fetching p, if it was.
func (m *Manager) unfollow(p *Partition) {
	m.purgatory.remove(&p.follow.expiry)
	if f := p.follow.fetcher; f != nil {
		f.remove(p)
	}
	p.follow.state = fetching
}

func newFetcher(m *Manager, leader int32) *fetcher {
	f := &fetcher{m: m, leader: leader, byTopicID: map[partitionKey]*following{}, req: kmsg.NewFetchRequest()}
	f.lane = m.fetchLane()
	f.onTurnEnd, f.onAnswer = f.send, f.onResponse
	f.updateAddr()
	return f
}

// updateAddr follows the leader to where it is registered now. It is a new process there, so the session is gone.
func (f *fetcher) updateAddr() {
	addr := network.Addr("")
	if b := f.m.broker(f.leader); b != nil {
		addr = b.addr
	}
	if addr != f.addr {
		f.addr = addr
		f.restartSession()
		f.schedule()
	}
}

func (f *fetcher) add(p *Partition) {
	w := &p.follow
	p.assert(w.fetcher == nil, "two fetchers have the partition")
	p.assert(f.leader != f.m.cfg.NodeID, "the replica follows itself")
	f.forgetOutage()
	w.fetcher, w.state, w.inSession, w.dirty = f, fetching, false, false
	w.awaited = noFrontier
	f.byTopicID[p.key()] = w
	w.activeAt, f.active = len(f.active), append(f.active, w)
	f.touch(w)
}

func (f *fetcher) remove(p *Partition) {
	w := &p.follow
	f.leave(w)
	delete(f.byTopicID, p.key())
	f.active[len(f.active)-1].activeAt = w.activeAt
	f.active = swapOut(w, f.active, w.activeAt)
	if w.dirty {
		f.dirty[len(f.dirty)-1].dirtyAt = w.dirtyAt
		f.dirty = swapOut(w, f.dirty, w.dirtyAt)
	}
	w.fetcher, w.inSession, w.dirty = nil, false, false
}

// swapOut removes w from a list, and puts the last element in its place.
func swapOut(w *following, all []*following, at int) []*following {
	w.p.assert(all[at] == w, "the fetcher has the partition in another place")
	last := len(all) - 1
	all[at], all[last] = all[last], nil
	return all[:last]
}

func (f *fetcher) markDirty(w *following) {
	if !w.dirty {
		w.dirty, w.dirtyAt, f.dirty = true, len(f.dirty), append(f.dirty, w)
	}
}

// touch has w looked at before the next request.
func (f *fetcher) touch(w *following) {
	f.markDirty(w)
	f.schedule()
}

// schedule has the next request sent at the end of the turn, so that all that changes in it is in one request.
func (f *fetcher) schedule() {
	if !f.scheduled && !f.stopped && f.maySend() {
		f.scheduled = true
		f.m.loop.Defer(f.onTurnEnd)
	}
}

func (f *fetcher) maySend() bool {
	if f.pipeline != nil {
		return f.pipeline.hasRoom()
	}
	return !f.inFlight && len(f.unwritten) == 0 && !f.backing && f.addr != ""
}

// restartSession makes the next request a full one.
func (f *fetcher) restartSession() {
	f.session.restart()
	f.pipeline, f.offered = nil, 0
}

func (f *fetcher) stop() {
	f.stopped = true
	if f.backoff != nil {
		f.backoff.Stop()
	}
}

func (f *fetcher) send() {
	f.scheduled = false
	if f.stopped || !f.maySend() || !f.m.mayFetch() {
		return
	}
	if f.m.env.Buggify.Fires(buggify.SessionReset) {
		f.restartSession()
	}
	f.repeatDropped()
	f.takeOffer()
	for f.maySend() {
		f.build()
		if f.m.env.Buggify.Costly() {
			f.checkSession()
		}
		if f.members == 0 { // nothing to fetch; touch will tell
			f.endSession()
			return
		}
		if f.pipeline != nil && f.mustBeSingle() {
			f.restartSession()
			continue
		}
		f.transmit()
	}
}

// endSession leaves a pipeline to its leader, which ends an empty session. Until then the responses
// may have records of throttled partitions; see takesRecords.
func (f *fetcher) endSession() {
	if f.pipeline == nil {
		f.restartSession()
	} else if len(f.req.ForgottenTopics) > 0 {
		f.transmit()
	}
}

func (f *fetcher) transmit() {
	f.requests++
	f.req.UnknownTags = kmsg.Tags{} // the last request's
	f.markStalled()
	f.reportRoom()
	if p := f.pipeline; p != nil {
		fetchwindow.MarkRequest(&f.req, p.window)
		f.session.epoch = nextSessionEpoch(f.session.epoch)
		f.lane.Send(f.addr, &f.req, f.m.cfg.FetchTimeout, p.onDone)
		return
	}
	if f.session.isFull() && f.m.cfg.Pipelining {
		fetchwindow.MarkRequest(&f.req, 0)
	}
	f.inFlight = true
	f.lane.Send(f.addr, &f.req, f.m.cfg.FetchTimeout, f.onAnswer)
}

// build makes f.req: everything, or what changed since the last request of the session.
func (f *fetcher) build() {
	if f.session.isFull() {
		f.startOver()
	}
	f.holdBack()
	cfg, r := &f.m.cfg, &f.req
	r.Version = fetchVersion
	r.ReplicaState.ID, r.ReplicaState.Epoch = cfg.NodeID, f.m.brokerEpoch
	r.MaxWaitMillis, r.MaxBytes = int32(cfg.FetchWaitMax.Milliseconds()), f.maxBytes()
	r.MinBytes = min(cfg.FetchMinBytes, r.MaxBytes)
	r.SessionID, r.SessionEpoch = f.session.id, f.session.epoch
	r.Topics, r.ForgottenTopics = r.Topics[:0], r.ForgottenTopics[:0]
	slices.SortFunc(f.dirty, func(a, b *following) int { return a.p.id.Compare(b.p.id) })
	for _, w := range f.dirty {
		w.dirty = false
		f.include(w)
	}
	clear(f.dirty)
	f.dirty = f.dirty[:0]
	f.forget()
}

// repeatDropped restarts the session if it keeps a partition whose last response was ignored. A
// leader sends a high watermark or log start only once in a session.
//
//  1. Leader A responds with a new log start, and the response is slow.
//  2. A is elected again, so the follower ignores that response.
//  3. No record follows. The follower keeps the deleted records, and A waits for it forever.
//
// A pipeline rewinds such a partition instead, which has the same effect.
func (f *fetcher) repeatDropped() {
	for _, key := range f.dropped {
		if w := f.byTopicID[key]; w != nil && w.isReady() && f.pipeline == nil {
			f.restartSession()
		}
	}
	f.dropped = f.dropped[:0]
}

// noteDropped takes an ignored part of a response. The leader repeats its offsets after an error.
func (f *fetcher) noteDropped(topicID [16]byte, a *kmsg.FetchResponseTopicPartition) {
	if a.ErrorCode == 0 {
		f.dropped = append(f.dropped, partitionKey{topicID, a.Partition})
	}
}

// startOver makes the next request name all that can be fetched.
func (f *fetcher) startOver() {
	f.members, f.forgotten = 0, f.forgotten[:0]
	for _, w := range f.active {
		w.inSession = false
		f.markDirty(w)
	}
}

// include names w in the request if the session does not know where it is, and drops it from the session if it
// cannot be fetched: the leader would report its error again and again, and at once.
func (f *fetcher) include(w *following) {
	isContinued := f.pipeline != nil && w.inSession && w.isFetching() && w.isContinued()
	if !isContinued && !w.isReady() {
		f.leave(w)
		return
	}
	at, rewinds := w.position(), f.pipeline != nil && !isContinued
	if w.inSession && w.sent == at && !rewinds {
		return
	}
	f.noteThrottled(w)
	p := kmsg.NewFetchRequestTopicPartition()
	if rewinds {
		fetchwindow.MarkRewind(&p)
	}
	if !isContinued {
		w.awaited, w.rewoundIn = w.frontier(), f.requests+1
	}
	if at.report.IsSet && (!w.inSession || w.sent.report != at.report) {
		p.UnknownTags.Set(wire.CoordinationTag, at.report.Append(nil))
	}
	if !w.inSession {
		w.inSession = true
		f.members++
	}
	w.sent, w.sentIn = at, f.requests+1
	p.Partition, p.PartitionMaxBytes = w.p.id.Index, f.m.cfg.FetchPartitionMaxBytes
	p.FetchOffset, p.LogStartOffset = at.offset, at.logStartOffset
	p.CurrentLeaderEpoch, p.LastFetchedEpoch = at.leaderEpoch, at.lastFetchedEpoch
	t := f.topic(w.p.topicID)
	t.Partitions = append(t.Partitions, p)
}

// topic is the request's entry for a topic; those of one topic come one after the other.
func (f *fetcher) topic(id [16]byte) *kmsg.FetchRequestTopic {
	topics := f.req.Topics
	n := len(topics)
	if n > 0 && topics[n-1].TopicID == id {
		return &topics[n-1]
	}
	if n < cap(topics) {
		topics = topics[:n+1] // with the memory of its partitions
		topics[n].TopicID, topics[n].Partitions = id, topics[n].Partitions[:0]
	} else {
		t := kmsg.NewFetchRequestTopic()
		t.TopicID = id
		topics = append(topics, t)
	}
	f.req.Topics = topics
	return &topics[n]
}

func (f *fetcher) leave(w *following) {
	if w.inSession {
		w.inSession = false
		f.assert(f.members > 0, "a partition leaves an empty fetch session")
		f.members--
		f.forgotten = append(f.forgotten, w.p.key())
	}
}

// forget names what left the session, unless it is back: a leader takes additions first, and would drop it.
func (f *fetcher) forget() {
	for _, key := range f.forgotten {
		if w := f.byTopicID[key]; w != nil && w.inSession {
			continue
		}
		t := kmsg.NewFetchRequestForgottenTopic()
		t.TopicID, t.Partitions = key.topicID, []int32{key.index}
		f.req.ForgottenTopics = append(f.req.ForgottenTopics, t)
	}
	f.forgotten = f.forgotten[:0]
}

func (f *fetcher) onResponse(r *wire.Response, err error) {
	f.assert(f.inFlight, "a response has no request")
	f.inFlight = false
	f.take(r, err)
}

// take handles a response of the current session.
func (f *fetcher) take(r *wire.Response, err error) {
	if f.stopped {
		r.Release()
		return
	}
	f.noteOutcome(err)
	if err != nil {
		f.backOff(f.retryWait())
		return
	}
	body := r.Body.(*kmsg.FetchResponse)
	if f.advanceSession(body) {
		f.keep(r.Frame())
		f.deliver(body, r.Frame())
		f.settle()
		if f.m.env.Buggify.Fires(buggify.FollowerBackoff) {
			f.onFailure()
		}
		f.schedule()
	} else if isSessionError(body.ErrorCode) {
		f.schedule()
	} else {
		f.onFailure()
	}
	r.Recycle()
}

// advanceSession returns false if the leader has rejected the request as a whole.
func (f *fetcher) advanceSession(body *kmsg.FetchResponse) bool {
	if f.pipeline != nil && body.ErrorCode == 0 {
		return true // the epoch has advanced with each request
	}
	f.pipeline, f.offered = nil, 0
	if tag := fetchwindow.ResponseOf(body); tag != nil && f.m.cfg.Pipelining {
		f.offered = tag.Window()
	}
	return f.session.onResponse(body.ErrorCode, body.SessionID)
}

func (f *fetcher) deliver(body *kmsg.FetchResponse, frame *network.Frame) {
	if f.pipeline != nil {
		f.pipeline.deliver(body, frame)
		return
	}
	for t := range body.Topics {
		topic := &body.Topics[t]
		for i := range topic.Partitions {
			w := f.find(topic.TopicID, topic.Partitions[i].Partition)
			if w != nil && w.inSession {
				w.onAnswer(&topic.Partitions[i], frame)
			} else {
				f.noteDropped(topic.TopicID, &topic.Partitions[i])
			}
		}
	}
}

// fewActive is how many partitions are sooner compared than hashed.
const fewActive = 8

func (f *fetcher) find(topicID [16]byte, index int32) *following {
	if len(f.active) > f.m.env.Buggify.Threshold("replica/few-active", fewActive) {
		return f.byTopicID[partitionKey{topicID, index}]
	}
	for _, w := range f.active {
		if w.p.id.Index == index && w.p.topicID == topicID {
			return w
		}
	}
	return nil
}

// isSessionError reports whether the request was refused for its session alone.
func isSessionError(code int16) bool {
	return code == kerr.FetchSessionIDNotFound.Code || code == kerr.InvalidFetchSessionEpoch.Code || code == kerr.FetchSessionTopicIDError.Code
}

// onFailure backs off: the leader refused the request as a whole.
func (f *fetcher) onFailure() { f.backOff(f.m.cfg.FetchBackoff) }

func (f *fetcher) backOff(wait time.Duration) {
	f.restartSession()
	f.backing = true
	if f.backoff == nil {
		f.backoff = f.m.loop.AfterFunc(wait, f.onBackoff)
	} else {
		f.backoff.Reset(wait)
	}
}

func (f *fetcher) onBackoff() {
	f.backing = false
	f.schedule()
}
