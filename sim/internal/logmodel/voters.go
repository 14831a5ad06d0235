package logmodel

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/record"
)

// Voters are the voter sets of one node's log.
type Voters struct {
	sets        []VoterSet // by offset; the first one may come from a snapshot
	CommittedIn int32      // the last epoch in which the node led and committed something; 0: none
}

// VoterSet is the voters from a record on. Its offset is -1 if the directory was formatted with it.
type VoterSet struct {
	Offset int64
	IDs    []int32
}

// VotersOf are the voters that a node is to count.
func (c *Cluster) VotersOf(n *Node) []int32 {
	if last := n.Voters.Last(); last != nil {
		return last.IDs
	}
	return c.Promises.Voters
}

// SetVoters says that all nodes are down, and start next with these static voters.
func (c *Cluster) SetVoters(ids []int32) { c.Promises.Voters = ids }

// Last returns the newest set, or nil.
func (v *Voters) Last() *VoterSet {
	if len(v.sets) == 0 {
		return nil
	}
	return &v.sets[len(v.sets)-1]
}

// cut forgets what is truncated.
func (v *Voters) cut(end int64) {
	v.sets = slices.DeleteFunc(v.sets, func(set VoterSet) bool { return set.Offset >= end })
}

// onVotersAppended takes the voter sets of a batch of the metadata log.
func (c *Cluster) onVotersAppended(r *Replica, b record.Batch) {
	if r.Partition != c.Metadata || !b.IsControl() {
		return
	}
	v := &r.Node.Voters
	_ = raft.VoterSets(b, func(offset int64, ids []int32) {
		// one that cannot be read the node has refused
		if last := v.Last(); r.Role == Leading && last != nil && !slices.Equal(last.IDs, ids) {
			call(c.On.VotersChanging, r, ids)
		}
		v.sets = append(v.sets, VoterSet{offset, ids})
	})
}

// recoverVoters has the voter sets of a log that is opened, which ends at end. Some may have come
// back: no sync had made durable that they were truncated.
func (c *Cluster) recoverVoters(r *Replica, end int64) {
	v := &r.Node.Voters
	v.cut(end)
	c.WalkLog(r, c.Inspector.File, func(b record.Batch) {
		if !b.IsControl() || b.NextOffset() > end {
			return
		}
		_ = raft.VoterSets(b, func(offset int64, ids []int32) {
			if last := v.Last(); last == nil || last.Offset < offset {
				v.sets = append(v.sets, VoterSet{offset, ids})
			}
		})
	})
}

// onReported takes the voters of a snapshot, or those with which the disk was formatted.
func (v *Voters) onReported(e *event.Event) {
	if last := v.Last(); last == nil || last.Offset != e.Offset {
		v.sets = append(v.sets[:0], VoterSet{e.Offset, ParseIDs(nil, e.Note)})
	}
}
