package replica

import (
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
)

// The remote store may have records that an elected replica lacks. Such a replica resumes before it
// leads: it serves nothing until tiered storage has compared its log with the remote segments, and
// has moved its end after them. None of this state is durable, because the election after a crash
// meets the same conditions.

// SetResumes sets the function that reports whether elected replicas of tiered topics resume. The
// caller learns of them through OnPartitionChange, and must call Lead for each.
func (m *Manager) SetResumes(f func() bool) { m.resumes = f }

// IsResuming reports whether the replica is elected, and waits for Lead.
func (p *Partition) IsResuming() bool { return p.role == Resuming && !p.m.stopped }

// mayLackRemoteRecords reports whether a replica has to resume after this election.
//
// A leader copies only committed records that it has fsynced. So a clean election needs no
// comparison. A sole replica is elected uncleanly after a crash; if its log is complete, it waits
// only for the remote segments' metadata, not for the store. An empty log is compared in any case:
// without eligible leader replicas, the last member of the ISR stays in it with a new disk.
func (p *Partition) mayLackRemoteRecords(reg *metadata.Partition) bool {
	keepsLeading := p.IsLeader() && reg.LeaderEpoch == p.leaderEpoch+1
	if !p.log.Config().Tiered || reg.LeaderEpoch == 0 || len(reg.ISR) > 1 || keepsLeading {
		return false
	}
	isEmpty := p.log.NextOffset() == p.log.LogStartOffset()
	return (isEmpty || reg.Recovering) && p.m.resumes != nil && p.m.resumes()
}

// ResumeAfter empties the log of a resuming replica, which continues with a remote segment's state.
// The store may lack the log's records from offset unsaved on. The replica keeps a copy of those, as
// a follower that truncates does, and returns an error until that copy is durable.
func (p *Partition) ResumeAfter(s storage.RemoteState, unsaved int64) error {
	p.assert(p.IsResuming(), "a replica that does not resume drops its log")
	return p.follow.restart(restart{
		why: storeIsAhead, at: logOffset(s.End), unsaved: logOffset(unsaved), remote: &s,
	})
}

// ResumeAt moves the empty log of a resuming replica to an offset below which all has expired.
func (p *Partition) ResumeAt(offset int64) {
	p.assert(p.IsResuming() && offset > p.log.NextOffset(), "a replica resumes within its log")
	_ = p.follow.restart(restart{why: storeExpired, at: logOffset(offset)})
}

// Lead makes a resuming replica the leader.
func (p *Partition) Lead() {
	p.assert(p.IsResuming() && p.reg.LeaderEpoch == p.leaderEpoch, "the replica is not elected")
	p.becomeLeader(p.reg)
	p.checkRole()
	p.tellChanged()
	if p.move != nil {
		p.move.poke()
	}
}
