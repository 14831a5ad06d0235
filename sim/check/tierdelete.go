package check

import (
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I41, deletions (P13): an object is deleted only after DELETE_SEGMENT_STARTED. That record takes
// the last remote copy of a committed record only if a checkpointed log start offset is beyond the
// record, the topic is deleted, or an operator has disabled tiering. I14 checks the log start.

func (s *State) onDeleteStarted(g *remoteSegment, was oracle.RemoteState) {
	if was != oracle.CopyFinished {
		return // no broker has relied on it
	}
	p, t := g.part, g.part.tier
	for _, id := range g.batches {
		t.copyOf(id).live--
	}
	s.noteTierConfig(p, s.in.Image(g.deleter))
	if p.deleted || g.isForfeited {
		return
	}
	for _, r := range p.replicas {
		s.sampleTier(r)
	}
	s.compared(judge.I41)
	for _, id := range g.batches {
		b := &p.batches[id]
		isNeeded := b.next > min(t.durableStart, p.start) && !b.gone && t.copyOf(id).live == 0
		if isNeeded && p.committed.at(p, b.base) == id {
			s.violateTier(p, judge.I41, s.did(g.deleter, "began to delete it"),
				"record %s (%s) loses its last remote copy with %s, though no replica has "+
					"checkpointed a log start offset beyond %d",
				recordName(p.id, b.next-1), s.knownAs(p, b), g, min(t.durableStart, p.start))
			return
		}
	}
}

// ObjectDeleted says that a node's Delete has removed an object.
func (s *State) ObjectDeleted(node int32, key string, now scheduler.Instant) {
	s.now = now
	s.followRemoteMetadata()
	k, _ := oracle.ParseObjectKey(key)
	g := s.remote.segments[k.ID]
	if g == nil {
		return // I40 has reported the object
	}
	delete(g.objects, k.Suffix)
	s.compared(judge.I41)
	if g.State < oracle.DeleteStarted {
		s.violateTier(g.part, judge.I41, s.did(node, "deleted it"),
			"the .%s object of %s was deleted in the state %s", k.Suffix, g, g.State)
	}
}
