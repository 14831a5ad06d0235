package replica

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/tailcopy"
	"github.com/lockstep/lockstep/core/metadata"
)

// A follower that has to truncate committed records may hold their last copy: its leader was
// elected without them. It copies them first.

// mayDrop reports whether the follower may drop its records from offset on now. If not, it copies
// them and fetches again, and the leader repeats its response.
//
// After an unclean election the follower also copies records above its high watermark. They may be
// committed: a follower learns of the high watermark late, and a crash takes it back further.
func (f *following) mayDrop(offset int64) bool {
	p, log, c := f.p, f.p.log, &f.copy
	offset = max(offset, log.LogStartOffset())
	end := log.LogEndOffset()
	if offset >= end || offset >= log.HighWatermark() && !p.missedUncleanElection() {
		return true
	}
	if c.IsRunning {
		return false
	}
	if c.Covers(log, offset) {
		f.reportCopy(offset)
		return true
	}
	c.Start(log, offset, log.Config().TruncatedMaxBytes, func(error) { f.changed() })
	f.changed()
	return false
}

// noteUncleanElections remembers the last leader epoch of each hosted partition that may have begun
// with an unclean election. A broker that was down reads of it in the metadata log. A snapshot hides
// the elections before it, so any of them counts.
func (m *Manager) noteUncleanElections(d *metadata.Delta) {
	if d == nil {
		return
	}
	note := func(p *metadata.Partition, epoch int32) {
		if p != nil && epoch > 0 && p.HasReplica(m.cfg.NodeID) {
			m.uncleanEpochs[partitionKey{p.TopicID, p.Index}] = epoch
		}
	}
	for _, u := range d.Unclean {
		if t := m.image.TopicByID(u.TopicID); t != nil {
			note(t.Partition(u.Index), u.LeaderEpoch)
		}
	}
	if !d.Snapshot {
		return
	}
	for _, id := range d.Partitions {
		if p := m.image.Partition(id); p != nil {
			note(p, p.LeaderEpoch)
		}
	}
}

// missedUncleanElection reports whether the log has no record from after the last unclean election.
func (p *Partition) missedUncleanElection() bool {
	epoch, found := p.m.uncleanEpochs[p.key()]
	return found && p.log.EpochAt(p.log.LogEndOffset()-1) < epoch
}

// reportCopy warns of a truncation that is about to happen.
func (f *following) reportCopy(offset int64) {
	p, result := f.p, f.copy.Result
	f.copy = tailcopy.Copy{}
	note := fmt.Sprintf("%d records are copied to %s; delete that file when they are not needed",
		result.Records, result.Path)
	if result.Path == "" {
		note = "nothing is copied"
	}
	if result.LeftOut > 0 {
		note += fmt.Sprintf("; %d records did not fit into log.truncated.max.bytes=%d and are deleted",
			result.LeftOut, p.log.Config().TruncatedMaxBytes)
	}
	p.m.env.Event.Emit(&event.Event{
		Kind: event.CommittedSetAside, Partition: p.id, TopicID: p.topicID, Peer: p.reg.Leader,
		Epoch: p.leaderEpoch, Offset: offset, Len: result.Committed, Note: note,
	})
}
