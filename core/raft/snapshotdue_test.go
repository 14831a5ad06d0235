package raft

import "testing"

func TestSnapshotIsDueWheneverTheLogHasGrownEnough(t *testing.T) {
	const limit = 2000
	c := newClusterOn(t, 1, 1, 0, true)
	p := c.awaitLeader()
	p.raft.cfg.SnapshotEveryBytes = limit
	for range 3 {
		for p.raft.log.Size()-p.raft.snapshots.kept < limit {
			if p.raft.SnapshotDue() {
				t.Fatalf("a snapshot is due at %d bytes", p.raft.log.Size())
			}
			c.append()
			c.awaitCaughtUp()
		}
		if !p.raft.SnapshotDue() {
			t.Fatalf("no snapshot is due at %d bytes", p.raft.log.Size())
		}
		p.takeSnapshot()
		c.await("the snapshot", func() bool { return !p.raft.snapshots.writing })
	}
}
