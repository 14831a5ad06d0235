package quorum

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// MetadataCopies checks I22: while a disk holds a committed metadata record, no automatic step and
// no documented step destroys it (P12).
//
// Whenever a disk is lost, the checker reads what the other disks hold. The quorum must continue
// with all of that. Two cases allow a leader that lacks some of it: the operator formatted a
// majority of the voters as a new cluster, or no surviving voter held it. The history of the
// metadata has then forked, so leader epochs may repeat and the other checkers cannot follow. This
// checker goes on: each disk must keep its records, in its log or in a copy.
type MetadataCopies struct {
	checker *Checker
	found   *judge.Violations         // of all checkers that share the model
	files   func(node int32) [][]byte // all files on the disk with a node's metadata log

	held []heldMetadata // by the disks that survived the last loss; the final log must have it
	kept []heldMetadata // the quorum went on without it; the same disk must have it at the end

	// the committed end when a majority was lost; 0: the quorum has all
	exposed    int64
	lostAt     scheduler.Instant // of that majority
	newCluster bool              // the operator formatted that majority as a new cluster
	forked     bool

	recovery *quorumRecovery           // under way; nil: none
	read     map[int32]*quorumRecovery // by node, when the latest `lockstepd recover` began
}

// NewMetadataCopies starts the checker. files returns the contents of all files on the disk that
// has a node's metadata log, in any directory.
func (c *Checker) NewMetadataCopies(
	found *judge.Violations, files func(node int32) [][]byte,
) *MetadataCopies {
	m := &MetadataCopies{checker: c, found: found, files: files}
	c.Harms.Watch(func(h *harm.Harm) {
		if h.Kind&harm.TakesFiles != 0 && strings.HasPrefix(h.Dir, c.Metadata.Dir) {
			m.DiskLost(h.Node)
		}
	})
	return m
}

// Forked reports whether the quorum went on without committed metadata, and without a recovery.
func (m *MetadataCopies) Forked() bool { return m.forked }

// DiskLost says that a fault has just taken or corrupted the metadata log of a node.
func (m *MetadataCopies) DiskLost(node int32) {
	ofNode := func(h heldMetadata) bool { return h.node == node }
	m.kept = slices.DeleteFunc(m.kept, ofNode)
	if !m.forked {
		m.held = slices.DeleteFunc(m.readDisks(), ofNode)
	}
}

// MajorityLost says that the disks of a majority of the voters were just replaced.
func (m *MetadataCopies) MajorityLost(newCluster bool, now scheduler.Instant) {
	m.exposed, m.lostAt, m.newCluster = m.checker.Metadata.Committed.End, now, newCluster
}

// readDisks reads what the disks hold whatever a power loss takes.
func (m *MetadataCopies) readDisks() (all []heldMetadata) {
	for _, id := range m.checker.Inspector.Nodes() {
		if h := m.checker.metadataOnDisk(id, m.checker.Inspector.Durable); h.end > 0 {
			all = append(all, h)
		}
	}
	return all
}

// Observe takes an event before the model does. After a majority was lost, it checks each leader
// that is elected or commits, until one has committed beyond all that was committed before.
func (m *MetadataCopies) Observe(o *inspect.Observation) {
	e, c := o.Event, m.checker
	if m.exposed == 0 || e.Kind != event.RaftBecame && e.Kind != event.RaftHighWatermark {
		return
	}
	r := c.Replica(c.Node(o.Node), c.Metadata)
	commits := e.Kind == event.RaftHighWatermark && r.Role == logmodel.Leading
	if !commits && e.Note != "leader" {
		return
	}
	c.Now, c.Seq = o.T, o.Seq
	r.Agree()
	switch has := r.AgreedEnd(); {
	case has < m.exposed:
		m.onLeaderLacks(o.Node, has)
	case commits && e.Offset > m.exposed:
		m.exposed = 0
	}
}

// onLeaderLacks checks a leader that has the committed log only below an offset.
func (m *MetadataCopies) onLeaderLacks(leader int32, has int64) {
	c := m.checker
	voters := c.VotersOf(c.Node(leader))
	cause := "the metadata of a majority of the voters was lost at " + judge.Seconds(m.lostAt)
	for _, h := range m.readDisks() {
		check := c.ledger.Compare(judge.I22)
		switch {
		case h.end <= has:
		case slices.Contains(voters, h.node) && !m.newCluster:
			check.Fail("P12", cause,
				"node %d leads the quorum without the committed record %s, which the disk of "+
					"voter %d holds",
				leader, logmodel.RecordName(c.Metadata.ID, has), h.node)
			return
		default:
			m.kept = append(m.kept, h)
		}
	}
	if check := c.ledger.Compare(judge.I22); !check.Waives(judge.MetadataForked, true) {
		check.Fail("P4", cause, "node %d leads the quorum without the committed record %s",
			leader, logmodel.RecordName(c.Metadata.ID, has))
	}
	m.forked, m.exposed, m.held = true, 0, nil
}

// Check returns a violation that was found since the last call, or nil. It replaces check.State's
// AfterTurn after a fork.
func (m *MetadataCopies) Check() *judge.Violation {
	*m.found = slices.DeleteFunc(*m.found, func(v judge.Violation) bool {
		isChecker := func(id judge.ID) bool { return id.String() == v.Checker }
		return !slices.ContainsFunc(judge.AfterFork(), isChecker)
	})
	return m.found.TakeFirst()
}

// AtEnd compares the final logs and disks with what the disks held.
func (m *MetadataCopies) AtEnd(now scheduler.Instant) []judge.Violation {
	c := m.checker
	c.Now, *m.found = now, nil
	if len(m.held) > 0 {
		m.checkFinalLogs()
	}
	for _, h := range m.kept {
		has := func(file []byte) bool { return bytes.Contains(file, h.bytes) }
		check := c.ledger.Compare(judge.I22)
		if !slices.ContainsFunc(m.files(h.node), has) && !m.hasOutlivedNewCluster(h) {
			check.Fail("P12", c.Node(h.node).LastEnd(),
				"node %d held the committed record %s, and has neither that log nor a copy of it "+
					"now",
				h.node, logmodel.RecordName(c.Metadata.ID, h.end-1))
		}
	}
	return m.found.Take()
}

// hasOutlivedNewCluster reports whether the old cluster's history has replaced that of a new
// cluster, so that a later snapshot stands for what a disk held. The topic ids show which one it
// is.
func (m *MetadataCopies) hasOutlivedNewCluster(h heldMetadata) (isOld bool) {
	_, end, _ := m.checker.snapshotOnDisk(h.node, m.checker.Inspector.File)
	img, err := m.checker.imageOnDisk(h.node)
	if !m.newCluster || end < h.end || err != nil {
		return false
	}
	img.Partitions(func(p *metadata.Partition) bool {
		// the model saw nothing after the fork
		isOld = m.checker.Topics[logmodel.Incarnation{ID: p.Key(), TopicID: p.TopicID}] != nil
		return !isOld
	})
	return isOld
}

func (m *MetadataCopies) checkFinalLogs() {
	c, best := m.checker, mostComplete(m.held)
	check := c.ledger.Compare(judge.I22)
	if final := mostComplete(m.readDisks()); final.end < best.end {
		cause := fmt.Sprintf("node %d held it at %s", best.node, judge.Seconds(best.at))
		check.Fail("P12", cause, "no metadata log has the committed record %s at the end",
			logmodel.RecordName(c.Metadata.ID, final.end))
	}
}

// mostComplete is the disk that holds most; the zero value if there is none.
func mostComplete(all []heldMetadata) (best heldMetadata) {
	for _, h := range all {
		if h.end > best.end {
			best = h
		}
	}
	return best
}
