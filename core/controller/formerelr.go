package controller

import (
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
)

// noteFormerlyEligible adds to the last known ELR the replicas that left the ISR or the ELR by an
// unclean shutdown, for as long as the partition can commit nothing without them. Such a replica may
// lack its last records, but a log that contradicts it is not the committed one.
//
// A contest trusts the first of the list in that way. That is the last leader, unless it has lost
// its disk:
//
//  1. A leads epoch 1 and writes r at offset 5. C leads epoch 2, writes s there, and stops.
//  2. A leads epoch 3, replicates r to B, and acknowledges r.
//  3. B crashes before it learns that r is committed, and A loses its disk.
//  4. C has the later epoch. Only this list shows that B has the committed record.
func (b *partitionChange) noteFormerlyEligible(r *metadata.PartitionChangeRecord) {
	p := b.partition
	leader, isr := p.Leader, p.ISR
	if r.Leader != metadata.NoLeaderChange {
		leader = r.Leader
	}
	if r.Isr != nil {
		isr = r.Isr
	}
	commits := leader >= 0 && len(isr) >= min(b.minISR, len(b.target.original()))
	keeps := b.keepsFormer && b.elrEnabled && b.comparesLogs() && !b.passesOver && !commits
	if hasFormer := p.Leader >= 0 && len(p.LastKnownELR) > 0; !keeps && !hasFormer {
		return
	}
	var known []int32
	if b.elrEnabled && p.Leader >= 0 && leader < 0 {
		known = []int32{p.Leader}
	}
	if keeps {
		known = slices.Concat(known, r.LastKnownElr, p.LastKnownELR)
		if !p.Recovering && slices.Contains(slices.Concat(p.ISR, p.ELR), b.uncleanShutdown) {
			known = append(known, b.uncleanShutdown)
		}
	}
	listed := []int32{}
	for _, id := range known {
		isLost := b.isWiped && id == b.uncleanShutdown && b.comparesLogs()
		if !isLost && id != leader && slices.Contains(b.target.replicas, id) &&
			!slices.Contains(listed, id) {
			listed = append(listed, id)
		}
	}
	r.LastKnownElr = listed
	if slices.Equal(listed, p.LastKnownELR) {
		r.LastKnownElr = nil
	}
}
