package raft

import (
	"bytes"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/tailcopy"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetcher copies the leader's log: as a follower from the leader, and while no leader is known it
// asks one voter after the other, whose refusals name the leader.
//
// One request is under way at a time. The next one leaves when the log has settled: all is written and, on a voter, synced, because
// the fetch offset is this voter's promise.
type fetcher struct {
	n          *Node
	generation int // of the state that fetches; answers to another one are dropped
	inflight   bool
	backingOff bool
	astray     bool // the leader did not answer: ask another voter once
	failures   int  // in a row
	next       int  // voter to ask next
	timer      scheduler.Timer

	// See silence.go.
	searchUntil scheduler.Instant
	sentAt      scheduler.Instant

	truncating  bool
	kept        tailcopy.Copy
	truncations int   // so far
	leaderHW    int64 // latest high watermark that the leader told
	download    *download
	proceedFunc func() // proceed, bound once

	rejectedBy []int32 // see checkClusterID

	// See requestTags.
	tags       kmsg.Tags
	tagsOrigin uint64
}

// restart forgets what was under way and starts anew when the state allows.
func (f *fetcher) restart() {
	f.generation, f.rejectedBy = f.generation+1, nil
	f.inflight, f.backingOff, f.astray, f.failures, f.leaderHW, f.download = false, false, false, 0, -1, nil
	f.n.say(f.proceedFunc)
}

func (f *fetcher) stop() {
	if f.timer != nil {
		f.timer.Stop()
	}
}

// proceed sends the next fetch if there is somebody to ask and the log has settled.
func (f *fetcher) proceed() {
	if f.inflight || f.backingOff || f.n.gone {
		return
	}
	to := f.destination()
	if to == "" || !f.settled() {
		return
	}
	f.inflight = true
	f.send(to)
}

// destination is whom to ask: nobody in states that do not fetch.
func (f *fetcher) destination() network.Addr {
	switch f.n.state.(type) {
	case *follower:
		if v := f.n.peer(f.n.election.leader); v != nil && !f.astray {
			return v.Addr
		}
	case *unattached:
	case *resigned:
		if !f.n.seeksSuccessor() {
			return ""
		}
	default:
		return ""
	}
	return f.anyVoter()
}

// anyVoter takes turns among the other voters, and who else may know the leader.
func (f *fetcher) anyVoter() network.Addr {
	known := f.n.acquaintances()
	for range known {
		f.next = (f.next + 1) % len(known)
		if v := &known[f.next]; v.ID != f.n.cfg.NodeID {
			return v.Addr
		}
	}
	return ""
}

// settled reports whether the log's end is what a fetch may promise. If a sync is missing, it is
// started and will call proceed.
func (f *fetcher) settled() bool {
	n := f.n
	if f.truncating || n.log.NextOffset() != n.log.LogEndOffset() {
		return false
	}
	if n.mustSync() && n.synced < n.log.LogEndOffset() {
		n.sync()
		return false
	}
	return true
}

func (f *fetcher) send(to network.Addr) {
	n, generation := f.n, f.generation
	n.assert(!n.mustSync() || n.synced >= n.log.LogEndOffset(), "a fetch promises unsynced records")
	var req kmsg.Request
	if f.download != nil && !f.astray {
		req = n.fetchSnapshotRequest(f.download)
	} else {
		req = n.fetchRequest()
		f.onSend(req.(*kmsg.FetchRequest))
	}
	n.peers.send(to, req, f.patience(), func(r reply, err error) {
		n.step(func() {
			switch {
			case generation != f.generation:
			case err != nil:
				n.onFetchFailed(to)
				f.beginSearch(err)
			default:
				n.onFetchResponse(to, r.body)
				f.checkClusterID(to, r.body)
			}
			f.onAnswer(generation, r, err)
			if err == nil {
				r.release()
			}
		})
	})
}

// patience is how long an answer is waited for. Another voter than the leader answers at once: one that leads a newer epoch refuses
// ours. If it is dead instead, the leader must not be without our fetches for long: with one of three voters dead it commits nothing
// meanwhile, answers no heartbeat, and gives up in the end.
func (f *fetcher) patience() time.Duration {
	if f.isImpatient() {
		return f.n.cfg.FetchTimeout / 4
	}
	return f.n.cfg.FetchMaxWait + f.n.cfg.RequestTimeout
}

func (n *Node) fetchRequest() kmsg.Request {
	end := n.log.LogEndOffset()
	p := kmsg.NewFetchRequestTopicPartition()
	p.CurrentLeaderEpoch, p.FetchOffset, p.LastFetchedEpoch = n.election.epoch, end, max(0, n.epochBefore(end))
	maxBytes := int32(n.env.Buggify.Threshold("raft/fetch-bytes", fetchMaxBytes))
	p.LogStartOffset, p.PartitionMaxBytes = n.log.LogStartOffset(), maxBytes
	p.ReplicaDirectoryID, p.HighWatermark = n.cfg.DirectoryID, n.fetcher.leaderHW
	p.UnknownTags = n.fetcher.requestTags()
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.TopicID, t.Partitions = metadataTopic, metadataTopicID, append(t.Partitions, p)
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.ClusterID, r.MaxBytes = -1, &n.cfg.ClusterID, maxBytes
	id := n.probation.fetchesAs()
	r.ReplicaID, r.ReplicaState.ID, r.SessionEpoch = id, id, -1
	r.MaxWaitMillis, r.Topics = int32(n.cfg.FetchMaxWait.Milliseconds()), append(r.Topics, t)
	n.reportClock(r)
	return r
}

// requestTags returns the tagged fields of a fetch, which the requests share. They have the log's
// origin once the first batch is known to be committed.
func (f *fetcher) requestTags() kmsg.Tags {
	n, origin := f.n, f.n.history.lineage.origin
	if n.committedEnd() == 0 {
		origin = 0
	}
	if origin != f.tagsOrigin || f.tags.Len() == 0 {
		f.tags, f.tagsOrigin = kmsg.Tags{}, origin
		tagOrigin(&f.tags, origin)
		n.tagProcess(&f.tags)
	}
	return f.tags
}

// onAnswer takes the answer to the request of one generation.
func (f *fetcher) onAnswer(generation int, r reply, err error) {
	if generation != f.generation {
		return
	}
	f.n.assert(f.inflight, "a fetch response has no request")
	f.n.assert(!f.truncating, "a fetch was under way during a truncation")
	f.inflight = false
	ok := false
	if err == nil {
		switch resp := r.body.(type) {
		case *kmsg.FetchResponse:
			ok = f.onFetched(resp, r.frame)
		case *kmsg.FetchSnapshotResponse:
			ok = f.onChunk(resp)
		}
	}
	switch {
	case generation != f.generation && !ok: // the answer sent us elsewhere; become has seen to the rest
	case ok && !f.n.env.Buggify.Fires(buggify.RaftBackoff):
		f.astray, f.failures = false, 0
		f.n.say(f.proceedFunc) // the answer may have named the leader: first let that be durable
	default:
		// A leader whose connection is lost is asked once more before somebody else is: it may have been closed for being idle,
		// and the other voter may be dead, which takes its time to show (patience).
		f.failures++
		f.astray = !f.astray && (f.failures > 1 || err != wire.ErrDisconnected)
		f.backOff()
	}
}

// backOff waits a little before the next request.
func (f *fetcher) backOff() {
	f.backingOff = true
	if f.timer == nil {
		f.timer = f.n.env.Loop.AfterFunc(retryBackoff, func() { f.n.step(f.onBackoff) })
		return
	}
	f.timer.Reset(retryBackoff)
}

func (f *fetcher) onBackoff() {
	f.backingOff = false
	f.astray = f.astray || f.n.isFollower() && f.n.env.Loop.Now() < f.searchUntil
	f.proceed()
}

// onFetched takes records, or the advice to truncate or to load a snapshot. It reports whether the
// leader answered to the point.
func (f *fetcher) onFetched(resp *kmsg.FetchResponse, frame *network.Frame) bool {
	if resp.ErrorCode != 0 || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return false
	}
	p := &resp.Topics[0].Partitions[0]
	if p.ErrorCode == errOtherOrigin.Code {
		if f.n.onOtherOrigin(p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch); f.n.gone {
			return false
		}
	}
	if f.n.learn(p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch, p.ErrorCode, nodeAt(resp.Brokers, p.CurrentLeader.LeaderID, fetchNode)) || p.ErrorCode != 0 {
		return false
	}
	s, ok := f.n.state.(*follower)
	if !ok {
		return false
	}
	f.n.takeClockVerdict(resp)
	s.onHeard()
	switch {
	case p.DivergingEpoch.Epoch >= 0:
		f.truncateSafely(SnapshotID{p.DivergingEpoch.EndOffset, p.DivergingEpoch.Epoch})
	case p.SnapshotID.Epoch >= 0:
		f.download = &download{id: SnapshotID{p.SnapshotID.EndOffset, p.SnapshotID.Epoch}}
	default:
		f.n.probation.onFetched(p.HighWatermark)
		return f.append(p.RecordBatches, p.HighWatermark, frame)
	}
	return true
}

// append writes what the leader sent. Bytes that are no batches of this or an earlier epoch end it.
func (f *fetcher) append(batches []byte, hw int64, frame *network.Frame) bool {
	n := f.n
	n.assert(n.isFollower(), "a node that does not follow appends fetched records")
	whole := wholeBatches(validPrefix(batches, n.log.NextOffset()), n.election.epoch)
	if len(whole) > 0 && n.env.Buggify.Fires(buggify.RaftTakeOne) {
		first, _, _ := record.Parse(whole)
		whole = whole[:len(first)]
	}
	if len(whole) > 0 {
		controls, err := findControls(whole, n.cfg.ListenerName)
		if err != nil {
			return false // what it says of the voters must not be passed over
		}
		info, err := n.log.AppendAsFollower(whole, frame, n.onAppended)
		if err != nil {
			return false
		}
		n.feed.keep(bytes.Clone(whole))
		n.meter.Fetched += info.NextOffset - info.FirstOffset
		n.foundControls(controls)
	}
	if hw >= 0 {
		n.waiting = waiting{heard: n.env.Loop.Now(), hasHeard: true, stranger: none}
	}
	f.leaderHW = max(f.leaderHW, hw)
	n.followHighWatermark()
	return len(whole) > 0 || len(batches) == 0
}

// wholeBatches is the run of whole batches at the start of b whose epoch is not above epoch. A
// response may end in a cut batch.
func wholeBatches(b []byte, epoch int32) []byte {
	rest := b
	for len(rest) > 0 {
		batch, next, err := record.Parse(rest)
		if err != nil || batch.LeaderEpoch() > epoch || batch.LeaderEpoch() < 0 {
			break
		}
		rest = next
	}
	return b[:len(b)-len(rest)]
}

// truncate cuts what the leader does not have.
//
// It never cuts committed records (KAFKA-12460): see truncateSafely.
func (f *fetcher) truncate(to int64) {
	n := f.n
	invariant.Check(to >= n.hw, "leader %d of epoch %d wants the metadata log truncated to %d, below the high watermark %d",
		n.election.leader, n.election.epoch, to, n.hw)
	n.assert(n.isFollower(), "a node that does not follow truncates its log")
	n.emit(event.RaftTruncated, to, n.election.epoch)
	f.cut(to, func(done func(error)) { n.log.TruncateTo(to, done) }, func() {})
	if n.history.truncate(to) {
		n.adoptVoters()
	}
}

// cut runs a truncation to an offset, and then after it; no fetch leaves until it is done.
func (f *fetcher) cut(to int64, truncate func(done func(error)), then func()) {
	n := f.n
	n.assert(!f.truncating, "two truncations are under way")
	f.truncating = true
	f.truncations++
	n.synced = min(n.synced, to)
	truncate(func(err error) {
		n.step(func() {
			f.truncating = false
			if err != nil {
				n.fail(err)
				return
			}
			then()
			f.proceed()
		})
	})
}
