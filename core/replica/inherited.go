package replica

import "time"

// checkpointDelay collects the partitions of one failover into one checkpoint.
const checkpointDelay = 10 * time.Millisecond

// noteInheritedCommit has the high watermark checkpointed soon if it has reached the end of a log
// whose last records are of an earlier leader epoch. Nothing else on the disk shows that the current
// leader has adopted those records, and after an outage they would lose against a deposed leader's
// uncommitted records of a later epoch.
func (p *Partition) noteInheritedCommit(hw int64) {
	m := p.m
	if hw != p.log.NextOffset() || m.checkpointDue || p.log.EpochAt(hw-1) >= p.leaderEpoch {
		return
	}
	m.checkpointDue = true
	m.loop.AfterFunc(checkpointDelay, func() {
		if m.checkpointDue = false; !m.stopped {
			m.logs.Checkpoint(func(error) {}) // see OnDirFailure
		}
	})
}
