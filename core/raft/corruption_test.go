package raft

import (
	"strings"
	"testing"
	"time"
)

// The only voter has a corrupt file, and an observer needs the records in it.
func TestLeaderReplacesACorruptFileWithANewSnapshot(t *testing.T) {
	for _, damage := range []struct {
		suffix string
		pos    int64
	}{{".log", 6}, {".log", 10}, {".log", 16}, {".log", 70}, {checkpointSuffix, 70}} {
		c := newClusterOn(t, 1, 1, 1, true)
		c.cutOff(1)
		p := c.awaitLeader()
		for range 5 {
			p.snapshot = damage.suffix == checkpointSuffix
			c.append()
			c.run(time.Second)
		}
		for _, name := range p.m.disk.Names() {
			if strings.HasSuffix(name, damage.suffix) {
				p.m.disk.CorruptBit(name, damage.pos, 2)
			}
		}
		c.heal()
		c.await("wish for a snapshot", func() bool { return p.raft.snapshots.isWanted })
		c.await("due snapshot", p.raft.SnapshotDue)
		p.snapshot = true
		c.awaitCaughtUp()
	}
}
