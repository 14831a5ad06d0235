package check

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// MetadataCopies checks I22: while a disk holds a committed metadata record, no automatic step and
// no documented step destroys it (P12).
//
// Whenever a disk is lost, the checker reads what the other disks hold. The quorum must continue
// with all of that. Two cases allow a leader that lacks some of it: the operator formatted a majority
// of the voters as a new cluster, or no surviving voter held it. The history of the metadata has then
// forked, so leader epochs may repeat and the other checkers cannot follow. This checker goes on:
// each disk must keep its records, in its log or in a copy.
type MetadataCopies struct {
	s     *State
	files func(node int32) [][]byte // all files on the disk with a node's metadata log

	held []heldMetadata // by the disks that survived the last loss; the final log must have it
	kept []heldMetadata // the quorum went on without it; the same disk must have it at the end

	exposed    int64             // the committed end when a majority was lost; 0: the quorum has all
	lostAt     scheduler.Instant // of that majority
	newCluster bool              // the operator formatted that majority as a new cluster
	forked     bool

	recovery *quorumRecovery // under way; nil: none
}

// NewMetadataCopies starts the checker. files returns the contents of all files on the disk that
// has a node's metadata log, in any directory.
func NewMetadataCopies(s *State, files func(node int32) [][]byte) *MetadataCopies {
	return &MetadataCopies{s: s, files: files}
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
	m.exposed, m.lostAt, m.newCluster = m.s.metadata.committed.end, now, newCluster
}

// readDisks reads what the disks hold whatever a power loss takes.
func (m *MetadataCopies) readDisks() (all []heldMetadata) {
	for _, id := range m.s.in.Nodes() {
		if h := m.s.metadataOnDisk(id, m.s.in.Durable); h.end > 0 {
			all = append(all, h)
		}
	}
	return all
}

// Observe takes an event before State does. After a majority was lost, it checks each leader that
// is elected or commits, until one has committed beyond all that was committed before.
func (m *MetadataCopies) Observe(o *Observation) {
	e, s := o.Event, m.s
	if m.exposed == 0 || e.Kind != event.RaftBecame && e.Kind != event.RaftHighWatermark {
		return
	}
	r := s.replica(s.node(o.Node), s.metadata)
	commits := e.Kind == event.RaftHighWatermark && r.role == leading
	if !commits && e.Note != "leader" {
		return
	}
	s.now, s.seq = o.T, o.Seq
	r.agree()
	switch has := r.agreedEnd(); {
	case has < m.exposed:
		m.onLeaderLacks(o.Node, has)
	case commits && e.Offset > m.exposed:
		m.exposed = 0
	}
}

// onLeaderLacks checks a leader that has the committed log only below an offset.
func (m *MetadataCopies) onLeaderLacks(leader int32, has int64) {
	s := m.s
	voters := s.votersOf(s.node(leader))
	cause := "the metadata of a majority of the voters was lost at " + Seconds(m.lostAt)
	for _, h := range m.readDisks() {
		s.compared(judge.I22)
		switch {
		case h.end <= has:
		case slices.Contains(voters, h.node) && !m.newCluster:
			s.violate("P12", "I22", cause,
				"node %d leads the quorum without the committed record %s, which the disk of "+
					"voter %d holds",
				leader, recordName(s.metadata.id, has), h.node)
			return
		default:
			m.kept = append(m.kept, h)
		}
	}
	s.compared(judge.I22)
	if !s.excuses.take(MetadataForked) {
		s.violate("P4", "I22", cause, "node %d leads the quorum without the committed record %s",
			leader, recordName(s.metadata.id, has))
	}
	m.forked, m.exposed, m.held = true, 0, nil
}

// checkedAfterFork are the checkers that do not depend on one history of the metadata.
var checkedAfterFork = []string{"I22", "I25", "I26", "I27"}

// Check returns a violation that was found since the last call, or nil. It replaces
// State.AfterTurn after a fork.
func (m *MetadataCopies) Check() *Violation {
	m.s.violations = slices.DeleteFunc(m.s.violations,
		func(v Violation) bool { return !slices.Contains(checkedAfterFork, v.Checker) })
	return m.s.takeViolation()
}

// AtEnd compares the final logs and disks with what the disks held.
func (m *MetadataCopies) AtEnd(now scheduler.Instant) []Violation {
	s := m.s
	s.now, s.violations = now, nil
	if len(m.held) > 0 {
		m.checkFinalLogs()
	}
	for _, h := range m.kept {
		has := func(file []byte) bool { return bytes.Contains(file, h.bytes) }
		s.compared(judge.I22)
		if !slices.ContainsFunc(m.files(h.node), has) && !m.hasOutlivedNewCluster(h) {
			s.violate("P12", "I22", s.node(h.node).lastEnd(),
				"node %d held the committed record %s, and has neither that log nor a copy of it "+
					"now",
				h.node, recordName(s.metadata.id, h.end-1))
		}
	}
	found := s.violations
	s.violations = nil
	return found
}

// hasOutlivedNewCluster reports whether the old cluster's history has replaced that of a new
// cluster, so that a later snapshot stands for what a disk held. The topic ids show which one it is.
func (m *MetadataCopies) hasOutlivedNewCluster(h heldMetadata) (isOld bool) {
	_, end, _ := m.s.snapshotOnDisk(h.node, m.s.in.File)
	img, err := m.s.imageOnDisk(h.node)
	if !m.newCluster || end < h.end || err != nil {
		return false
	}
	img.Partitions(func(p *metadata.Partition) bool {
		isOld = m.s.topics[incarnation{p.Key(), p.TopicID}] != nil // State saw nothing after the fork
		return !isOld
	})
	return isOld
}

func (m *MetadataCopies) checkFinalLogs() {
	s, best := m.s, mostComplete(m.held)
	s.compared(judge.I22)
	if final := mostComplete(m.readDisks()); final.end < best.end {
		cause := fmt.Sprintf("node %d held it at %s", best.node, Seconds(best.at))
		s.violate("P12", "I22", cause, "no metadata log has the committed record %s at the end",
			recordName(s.metadata.id, final.end))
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
