package quorum

import (
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// quorumRecovery is a copy of the metadata log as `lockstepd recover` read it, before the command
// first wrote to a disk.
type quorumRecovery struct {
	source      heldMetadata // the committed part of that copy
	definitions []string     // in that copy
	err         error        // why that copy cannot be replayed

	from            int32 // the node with that copy
	synced, written int64 // where the copy ended on the disk, and in the page cache
}

// recoveryFrom reads a node's copy as the command would read it now.
func (c *Checker) recoveryFrom(node int32) *quorumRecovery {
	img, err := c.imageOnDisk(node)
	q := &quorumRecovery{
		source: c.metadataOnDisk(node, c.Inspector.File), err: err, from: node,
		synced:  c.metadataEndOnDisk(node, c.Inspector.Durable),
		written: c.metadataEndOnDisk(node, c.Inspector.File),
	}
	if err == nil {
		q.definitions = definitions(img)
	}
	return q
}

// hasLostUnsynced reports whether the chosen copy has lost records since, but only ones that were
// never fsynced. A power loss takes those whatever the command does.
func (q *quorumRecovery) hasLostUnsynced(c *Checker) bool {
	end := c.metadataEndOnDisk(q.from, c.Inspector.File)
	return q.synced <= end && end < q.written
}

// Planning says that `lockstepd recover` is about to read the disks. The checker reads them too,
// because a disk may change while the command waits for the other controllers:
//
//  1. A voter appends the deletion of a topic, and its fsync fails.
//  2. The command reads the deletion from the page cache.
//  3. The page cache evicts the deletion, so the disk shows the topic again.
//  4. The command writes what it has read, which rightly lacks the topic.
//
// Planning and Planned are functions, because package check exports the methods of MetadataCopies.
func Planning(m *MetadataCopies, now scheduler.Instant) {
	m.checker.Now, m.read = now, map[int32]*quorumRecovery{}
	for _, id := range m.checker.Inspector.Nodes() {
		m.read[id] = m.checker.recoveryFrom(id)
	}
}

// Planned says which copy the command has chosen. If the command reports another end than Planning
// found, the disk may have changed before the command read it. Recovering then reads it again.
func Planned(m *MetadataCopies, chosen ReportedCopy) {
	if q := m.read[chosen.Node]; q != nil && q.written != chosen.End {
		delete(m.read, chosen.Node)
	}
}

// Recovering says that `lockstepd recover` is about to write to a stopped node, and has chosen the
// metadata of source. If the command is repeated after a crash, its first choice counts, unless a
// power loss has shortened that copy.
func (m *MetadataCopies) Recovering(node, source int32, lastEpoch int32, now scheduler.Instant) {
	if m.recovery != nil && !m.recovery.hasLostUnsynced(m.checker) {
		return
	}
	c := m.checker
	c.Now = now
	chosen := m.read[source]
	if chosen == nil {
		chosen = c.recoveryFrom(source)
	}
	if check := c.ledger.Compare(judge.I22); chosen.err != nil {
		check.Fail("P12", c.Did(node, "ran recover"),
			"recover on node %d chose the metadata of node %d, which cannot be replayed: %v",
			node, source, chosen.err)
		return
	}
	m.recovery = chosen
	if m.forked {
		return
	}
	m.held = nil
	for _, h := range m.readDisks() {
		check := c.ledger.Compare(judge.I22)
		switch isLeftOut := h.end > m.recovery.source.end; {
		case isLeftOut && h.epoch >= lastEpoch:
			check.Fail("P12", c.Did(node, "ran recover"),
				"recover on node %d chose the metadata of node %d, which lacks the committed "+
					"record %s that the disk of node %d holds",
				node, source, logmodel.RecordName(c.Metadata.ID, m.recovery.source.end), h.node)
		case isLeftOut, h.node == node:
			// No disk shows that a record of an older epoch was committed after the source's last
			// record was written (Raft, figure 8). So a copy is enough.
			m.kept = append(m.kept, h)
		}
	}
}

// Recovered says that the command has succeeded. The node's disk must have all that the chosen copy
// defined. The committed log continues at the end of the node's new snapshot.
func (m *MetadataCopies) Recovered(node int32, now scheduler.Instant) {
	c, before := m.checker, m.recovery
	c.Now, m.recovery, m.exposed = now, nil, 0
	if before == nil {
		return // Recovering has found a violation
	}
	img, err := c.imageOnDisk(node)
	if check := c.ledger.Compare(judge.I22); err != nil {
		check.Fail("P12", c.Did(node, "ran recover"),
			"recover on node %d wrote metadata that cannot be replayed: %v", node, err)
		return
	}
	after := definitions(img)
	for _, d := range before.definitions {
		if check := c.ledger.Compare(judge.I22); !slices.Contains(after, d) {
			check.Fail("P12", c.Did(node, "ran recover"),
				"recover on node %d wrote metadata without %s, which a surviving disk held",
				node, d)
			return
		}
	}
	if !m.forked {
		m.continueAt(c.metadataOnDisk(node, c.Inspector.Durable), before.source.end)
		c.noteStrays(img)
		c.UndoLostChanges(img)
		c.NoteVacancies(img)
	}
}

// continueAt moves the committed log to a recovered snapshot, which has the old log up to an
// offset.
func (m *MetadataCopies) continueAt(snapshot heldMetadata, kept int64) {
	c, committed := m.checker, &m.checker.Metadata.Committed
	if check := c.ledger.Compare(judge.I22); kept < committed.End &&
		!check.Waives(judge.DisksLost, true) {
		check.Fail("P4", c.Did(snapshot.node, "ran recover"),
			"the committed record %s is lost, because no surviving disk held it",
			logmodel.RecordName(c.Metadata.ID, kept))
	}
	committed.End, committed.Unknown = snapshot.end, snapshot.end
	m.held = []heldMetadata{snapshot}
}
