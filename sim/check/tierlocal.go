package check

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I39, the local start offset (P13): a record leaves a replica's disk only if a finished remote
// segment has the same batch. A replica starts after a remote segment on the same condition. No
// restart, truncation or election moves the log start offset of a tiered log.

func (s *State) onLocalStartMoved(r *replica, e *event.Event) {
	s.checkCopied(r, r.local(), e.Offset, fmt.Sprintf("moved its local start offset to %d", e.Offset))
	r.localStart = e.Offset
	s.mark(r, dirtyLogStart)
}

// checkCopied checks the batches between two offsets, which a replica does not have on disk.
func (s *State) checkCopied(r *replica, from, to int64, act string) {
	p, t := r.part, s.tierOf(r.part)
	if s.remote != nil {
		s.followRemoteMetadata()
	}
	if from = max(from, p.start); from >= to || s.exempt(judge.TopicDeleted, p.deleted) {
		return
	}
	for i := r.slotAt(from); i < len(r.slots) && r.at(i).base < to; i++ {
		b, c := r.at(i), t.copyOf(r.slots[i].batch)
		s.compared(judge.I39)
		if c.live > 0 || b.gone || s.exempt(judge.TierDisabled, c.wasForfeitedByOther(r)) {
			continue
		}
		s.violateTier(p, judge.I39, s.did(r.node.id, act), "record %s (%s) is not on the disk of "+
			"broker %d, and no finished remote segment has it",
			recordName(p.id, b.base), s.knownAs(p, b), r.node.id)
		return
	}
}

// wasForfeitedByOther reports whether another broker has deleted the copy because tiering was
// disabled. A replica learns of that only later.
func (c *remoteCopy) wasForfeitedByOther(r *replica) bool {
	return c.last != nil && c.last.isForfeited && c.last.deleter != r.node.id
}

// checkLocalStart compares a log's local start offset with its events.
func (s *State) checkLocalStart(r *replica, log Replica) {
	if r.part.tier == nil {
		return
	}
	s.compared(judge.I39)
	if local := localStartOf(log); local != r.local() || local > log.HighWatermark() {
		s.violate("P13", "I39", s.did(r.node.id, "changed its log"), "%s on broker %d has the local "+
			"start offset %d and the high watermark %d, but its records on disk begin at %d",
			r.part.id, r.node.id, local, log.HighWatermark(), r.local())
	}
}

// checkTieredStart checks the log start offset of a replica that has opened its log or become the
// leader. I14 has seen every move that retention made.
func (s *State) checkTieredStart(r *replica, start int64, act string) {
	p := r.part
	if p.tier == nil {
		return
	}
	s.allowTieredStart(r, start)
	s.compared(judge.I39)
	if start > p.start {
		s.violateTier(p, judge.I39, s.did(r.node.id, act), "%s on broker %d starts at %d, though "+
			"retention and DeleteRecords have deleted only the records below %d",
			p.id, r.node.id, start, p.start)
	}
}

// allowTieredStart lets a log start after records that were only remote when an operator disabled
// tiering or deleted the topic, or whose metadata is lost.
func (s *State) allowTieredStart(r *replica, start int64) {
	p := r.part
	if p.tier == nil || start <= p.start {
		return
	}
	s.noteTierConfig(p, s.in.Image(r.node.id))
	if start <= r.local() && (start <= p.tier.forfeitedTo ||
		s.exempt(judge.TopicDeleted, p.deleted) || s.hasLostRemoteMetadata(p)) {
		p.start = start
	}
}
