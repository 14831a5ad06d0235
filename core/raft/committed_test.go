package raft

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
)

// damageLog flips a bit of an early batch in the metadata log of a machine that is down.
func (m *machine) damageLog() {
	const early = 200
	for _, name := range m.disk.NamesIn(metadataDir + "/") {
		if len(m.disk.Peek(name)) > early && name[len(name)-4:] == ".log" {
			m.disk.CorruptBit(name, early, 3)
			return
		}
	}
	m.c.fail("node %d has no log to damage", m.id)
}

// A topic is committed by 0 and 1 while 2 is down. The power fails, and a bit flips in 1's log before it starts again: what recovery
// leaves of that log is as short as 2's, and the two must not elect a leader that has never heard of the topic.
func TestVoterWithACorruptLogDoesNotHelpToElect(t *testing.T) {
	for seed := range uint64(20) {
		electNobodyAfter(t, seed, func(m *machine) {
			m.stop(true)
			m.damageLog()
		})
	}
}

// An only controller whose log is damaged says so, each time it starts, until an operator has decided. Its cluster does not begin anew.
func TestOnlyVoterDoesNotGoOnWithADamagedOrLostLog(t *testing.T) {
	for name, harm := range map[string]func(m *machine){
		"damaged": (*machine).damageLog,
		"lost":    func(m *machine) { m.disk.Lose(metadataDir) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newControllers(t, 1, 1, 1, false)
			c.awaitLeader()
			before := c.end
			c.await("records", func() bool { c.append(); return c.end > before+10 })
			c.run(3 * time.Second)
			m := c.machines[0]
			m.stop(false)
			harm(m)
			for range 2 {
				m.refused = nil
				m.start(1)
				c.run(10 * time.Second)
				if m.refused == nil {
					c.fail("the node goes on")
				}
				m.stop(false)
			}
			m.disk.Lose(committedFile)
			opened := false
			e := &env.Env{Loop: m.node, Disk: m.disk, Event: event.Discard, Rand: func(string) *rand.Rand { return c.rand }}
			m.node.Post(func() {
				open(e, Config{CanBecomeVoter: true, Voters: c.voters(1)}, nil, nil, func(_ *Node, err error) { opened = err == nil })
			})
			if c.run(time.Second); !opened {
				t.Error("the node does not go on though its operator has decided")
			}
		})
	}
}

// The file tells how much was committed in a directory, and the voters of that time. It says
// nothing where a write was torn, or of another directory.
func TestCommittedFileIsReadBackWholeOrNotAtAll(t *testing.T) {
	dir := [16]byte{1, 2, 3}
	n := &Node{synced: 70_000, cfg: Config{DirectoryID: dir}}
	n.history.voters = []votersAt{{offset: 5, voters: []Voter{{ID: 0}, {ID: 12}}}, {offset: 700, voters: []Voter{{ID: 12}}}}
	mark := committedMark{n: n, isKept: true, offset: 699}
	b := mark.content()
	if offset, voters := parseCommitted(b, dir); offset != 699 || !slices.Equal(voters, []int32{0, 12}) {
		t.Errorf("read back: offset %d, voters %v", offset, voters)
	}
	if len(b) != committedSize+len(appendKnown(nil, dir, SnapshotID{1 << 62, 1 << 30})) {
		t.Errorf("%d bytes, so an older and longer file shows behind a shorter one", len(b))
	}
	mark.offset = 69_999
	for cut := range b {
		torn := append(slices.Clone(mark.content()[:cut]), b[cut:]...)
		if offset, _ := parseCommitted(torn, dir); offset != 0 && offset != 699 && offset != 69_999 {
			t.Errorf("offset %d, after a write that was torn at %d", offset, cut)
		}
	}
	if offset, _ := parseCommitted(b, [16]byte{1}); offset != 0 {
		t.Errorf("offset %d of another directory", offset)
	}
}

// The last records commit while the file is being written for earlier ones.
func TestCleanShutdownRecordsAllThatIsCommitted(t *testing.T) {
	c := newControllers(t, 1, 1, 1, false)
	c.awaitCaughtUp()
	c.run(time.Second)
	m := c.machines[0]
	n := m.proc.raft
	n.committed.isWriting = true
	c.commitSome(false)
	if n.committed.offset >= c.end {
		t.Fatalf("the mark is at %d already", n.committed.offset)
	}
	ended := false
	m.node.Post(func() { n.Shutdown(func() { ended = true }) })
	c.await("shutdown", func() bool { return ended })
	offset, _ := parseCommitted(m.disk.PeekDurable(committedFile), n.cfg.DirectoryID)
	if offset != c.end {
		t.Errorf("the file has offset %d, and %d is committed", offset, c.end)
	}
}
