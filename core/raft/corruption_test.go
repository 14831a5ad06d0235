package raft

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/storage"
)

// fileDamages are what may happen to a file of a machine, which may be running.
var fileDamages = map[string]func(m *machine, name string){
	"bit":        func(m *machine, name string) { m.disk.CorruptBit(name, 70, 2) },
	"cut":        func(m *machine, name string) { m.disk.Overwrite(name, m.disk.Peek(name)[:70]) },
	"removed":    func(m *machine, name string) { m.disk.Lose(name) },
	"unreadable": func(m *machine, name string) { m.disk.RotSector(name, 0) },
}

// lastFile returns the newest segment or snapshot.
func (m *machine) lastFile(suffix string) string {
	names := slices.DeleteFunc(slices.Clone(m.disk.NamesIn(metadataDir+"/")), func(name string) bool {
		return !strings.HasSuffix(name, suffix) || strings.Count(name, "/") > 1
	})
	return names[len(names)-1]
}

// commitSome commits records, with a snapshot among them on each node if hasSnapshot is set.
func (c *cluster) commitSome(hasSnapshot bool) {
	for i := range 5 {
		for _, m := range c.machines {
			m.proc.snapshot = hasSnapshot && i == 2
		}
		c.append()
		c.run(time.Second)
	}
}

// The only voter has a corrupt file, and an observer needs the records in it.
func TestLeaderReplacesACorruptFileWithANewSnapshot(t *testing.T) {
	for _, damage := range []struct {
		suffix string
		pos    int64
	}{{".log", 6}, {".log", 10}, {".log", 16}, {".log", 70}, {checkpointSuffix, 70}} {
		c := newClusterOn(t, 1, 1, 1, true)
		c.cutOff(1)
		p := c.awaitLeader()
		p.raft.OnSnapshotDue(p.takeSnapshot)
		c.commitSome(damage.suffix == checkpointSuffix)
		p.m.disk.CorruptBit(p.m.lastFile(damage.suffix), damage.pos, 2)
		c.heal()
		c.awaitCaughtUp()
	}
}

// A voter on probation fetches without an id.
func TestCorruptLogOfTheLeaderKeepsNoNewDiskOut(t *testing.T) {
	c := newControllers(t, 1, 3, 3, false)
	p := c.awaitLeader()
	p.raft.OnSnapshotDue(p.takeSnapshot)
	c.commitSome(false)
	p.m.damageLog()
	m := c.machines[(p.m.id+1)%3]
	m.wipe()
	m.start(3)
	c.awaitCaughtUp()
	c.await("end of the probation", m.proc.raft.MayVote)
}

func TestScrubberHasAnIdleOnlyVoterRewriteItsMetadata(t *testing.T) {
	for name, damage := range fileDamages {
		for _, suffix := range []string{segmentSuffix, checkpointSuffix} {
			t.Run(name+suffix, func(t *testing.T) {
				c := newControllers(t, 1, 1, 1, false)
				p := c.awaitLeader()
				p.raft.OnSnapshotDue(p.takeSnapshot)
				p.m.node.Post(func() {
					p.raft.StartScrubbing(storage.ScrubConfig{BytesPerSecond: 1 << 20, Interval: time.Second})
				})
				if c.commitSome(true); c.hasTraced("records-corrupt") {
					c.fail("the scrubber reports valid files")
				}
				damage(p.m, p.m.lastFile(suffix))
				if c.run(3 * time.Second); !c.hasTraced("records-corrupt") {
					c.fail("the scrubber has found nothing")
				}
				p.m.stop(true)
				p.m.start(1)
				c.awaitCaughtUp()
			})
		}
	}
}

func TestRecordsThatAreCorruptedBeforeTheirCommitAreDelivered(t *testing.T) {
	c := newControllers(t, 1, 3, 3, false)
	c.awaitCaughtUp()
	c.commitSome(false)
	m := c.machines[(c.leader().m.id+1)%3]
	m.stop(false)
	c.cutOff(m.id)
	m.start(3)
	c.run(100 * time.Millisecond)
	m.damageLog()
	c.heal()
	c.awaitCaughtUp()
	c.await("report", func() bool { return c.hasTraced("records-corrupt") })
}
