package logmodel

import (
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
)

// UndoLostChanges follows a recovered image that lacks the last changes to the set of partitions.
// A deleted topic that is back promises nothing of its old records. An added partition that is gone
// from all disks may be added again, with the same topic id and from leader epoch 0.
func (c *Cluster) UndoLostChanges(img *metadata.Image) {
	hasRecords := func(r *Replica) bool { return len(r.Slots) > 0 }
	for _, p := range c.Partitions {
		switch exists := p.In(img) != nil; {
		case p == c.Metadata || img.TopicByID(p.TopicID) == nil:
		case exists && p.Deleted:
			c.ForgetCommitted(p, 0, p.Committed.LastLeader(p)+1)
		case !exists && !slices.ContainsFunc(p.Replicas, hasRecords):
			c.retire(p)
		case exists && p.Registration.contradicts(p.In(img)):
			p.OutdatedIn = p.In(img).LeaderEpoch
		}
	}
}

// contradicts reports whether a recovered partition does not assign a member of the committed ISR,
// or has a last known leader outside it.
func (r Registration) contradicts(recovered *metadata.Partition) bool {
	isUnassigned := func(id int32) bool { return !recovered.HasReplica(id) }
	isOutside := func(id int32) bool { return len(r.ISR) > 0 && !slices.Contains(r.ISR, id) }
	return slices.ContainsFunc(r.ISR, isUnassigned) ||
		slices.ContainsFunc(slices.Concat(recovered.ISR, recovered.LastKnownELR), isOutside)
}

// retire makes later events of a partition's name and topic id those of a new partition.
func (c *Cluster) retire(p *Partition) {
	delete(c.Topics, Incarnation{p.ID, p.TopicID})
	delete(c.Names, p.ID)
	c.known = nil
	p.Deleted = true
	p.TopicID[0] ^= 0xff // so that no event and no image matches it
}

// NoteVacancies tells I21 since when the recovered partitions have no leader. No event says so.
func (c *Cluster) NoteVacancies(img *metadata.Image) {
	for _, p := range c.Partitions {
		if reg := p.In(img); reg != nil && reg.Leader < 0 && p.Vacancy(reg.LeaderEpoch) == nil {
			p.Vacancies = append(p.Vacancies, Vacancy{Epoch: reg.LeaderEpoch, since: c.Now})
		}
	}
}
