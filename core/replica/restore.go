package replica

import (
	"errors"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// LeaderLog is a follower's access to its leader while it looks for a remote segment.
type LeaderLog struct {
	// LocalStart is the least offset at which the follower's local log may start.
	LocalStart int64
	// EndOfEpoch gives where an epoch ends in the leader's log, or -1 if the log lacks its records.
	// It may not call done if the follower has abandoned this attempt.
	EndOfEpoch func(epoch int32, done func(end int64, err error))
	// StartAfter empties the follower's log and restores a state. It sets the state's LogStart.
	StartAfter func(storage.RemoteState) error
}

var errOvertaken = errors.New("replica: the follower has changed meanwhile")

// restore handles OFFSET_MOVED_TO_TIERED_STORAGE: the leader has the next records only in the
// remote store. The follower leaves them there and continues after a remote segment.
func (f *following) restore() {
	p := f.p
	if p.remote == nil || !p.log.Config().Tiered {
		f.delay(p.m.cfg.FetchBackoff) // this broker's metadata is behind or ahead
		return
	}
	f.state = resetting
	f.restores++
	f.changed()
	fetcher, epoch, count := f.fetcher, p.leaderEpoch, f.restores
	isCurrent := func() bool {
		return f.fetcher == fetcher && f.state == resetting && f.restores == count &&
			p.leaderEpoch == epoch && p.isOnline()
	}
	f.ask(earliestTimestamp, func(logStart int64) {
		f.ask(earliestLocalTimestamp, func(localStart int64) {
			if p.remote == nil || localStart <= p.log.LogEndOffset() {
				f.delay(p.m.cfg.FetchBackoff)
				return
			}
			p.remote.Restore(f.leaderLog(logStart, localStart, isCurrent), func(err error) {
				switch {
				case !isCurrent():
				case err != nil:
					f.delay(p.m.cfg.FetchBackoff)
				default:
					f.resume()
				}
			})
		})
	})
}

func (f *following) leaderLog(logStart, localStart int64, isCurrent func() bool) LeaderLog {
	p := f.p
	return LeaderLog{
		LocalStart: max(localStart, f.restartsAfter),
		EndOfEpoch: func(epoch int32, done func(int64, error)) {
			if !isCurrent() {
				done(-1, errOvertaken)
				return
			}
			f.askEndOfEpoch(epoch, func(end int64, err error) {
				if err != nil || end < 0 || !isCurrent() {
					done(-1, err)
					return
				}
				f.confirmEndOfEpoch(end, done)
			})
		},
		StartAfter: func(s storage.RemoteState) error {
			if !isCurrent() || !p.log.Config().Tiered {
				return errOvertaken
			}
			s.LogStart = min(logStart, s.End)
			f.heardRemovable = unknownOffset // takeRemovable must see the restored transactions
			return f.restart(restart{why: movedToStore, at: logOffset(s.End), remote: &s})
		},
	}
}

// confirmEndOfEpoch rejects an end that is not above the leader's log start. For an epoch that it
// has forgotten, a leader returns the start of its first known epoch, which may be much later. If
// the request fails, the follower backs off and done is not called.
//
//  1. Leader A copies offsets 9 and 10 of epoch 0. Broker B is elected uncleanly and reuses them.
//  2. Follower A begins to restore. Leader B then deletes all epochs that start below offset 30.
//  3. Leader B returns 30 as the end of epoch 0, so A would continue after its own lost records.
func (f *following) confirmEndOfEpoch(end int64, done func(int64, error)) {
	f.ask(earliestTimestamp, func(logStart int64) {
		if end <= logStart {
			end = -1
		}
		done(end, nil)
	})
}

func (f *following) askEndOfEpoch(epoch int32, done func(int64, error)) {
	p := f.p
	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	req.Version, req.ReplicaID = -1, p.m.cfg.NodeID
	topic := kmsg.NewOffsetForLeaderEpochRequestTopic()
	part := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	part.Partition, part.CurrentLeaderEpoch, part.LeaderEpoch = p.id.Index, p.leaderEpoch, epoch
	topic.Topic, topic.Partitions = p.id.Topic, append(topic.Partitions, part)
	req.Topics = append(req.Topics, topic)
	lane := p.m.peers.Lane("list-offsets")
	lane.Send(f.fetcher.addr, req, p.m.cfg.FetchTimeout, func(r *wire.Response, err error) {
		end := int64(-1)
		if err == nil {
			end, err = endOfEpoch(r.Body.(*kmsg.OffsetForLeaderEpochResponse), epoch)
		}
		r.Release()
		done(end, err)
	})
}

func endOfEpoch(resp *kmsg.OffsetForLeaderEpochResponse, epoch int32) (int64, error) {
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return -1, kerr.UnknownServerError
	}
	p := &resp.Topics[0].Partitions[0]
	if p.LeaderEpoch != epoch {
		return -1, kerr.ErrorForCode(p.ErrorCode)
	}
	return p.EndOffset, kerr.ErrorForCode(p.ErrorCode)
}
