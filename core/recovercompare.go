package core

import (
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/record"
)

// A recovery compares the contents of the copies, because epochs and offsets can mislead.
//
// Counter-example: voters 2 and 3 commit a topic while 1 is down. 3 returns from an older disk
// snapshot and elects 1. Their log has the same origin and a later epoch, and lacks the topic.

// MetadataLoss is what one copy of the metadata log has, and the chosen copy lacks.
type MetadataLoss struct {
	Survivor int // the index in RecoveryPlan.Survivors
	// Items name topics, partitions, configs, ACLs, quotas, credentials, tokens and feature levels.
	Items []string
	// MayBeOutdated: the chosen log starts with a later snapshot, so it does not show whether a
	// client has deleted or changed the items.
	MayBeOutdated bool
	Err           error // why Items is incomplete
}

// comparison is a copy as seen from the source.
type comparison struct {
	own, chosen []definition // at the ends of the copy and of the source
	lost        []definition // of own: those that the source lacks, and is not known to have deleted
	diverged    bool         // the copy has committed records of another history
	err         error
}

// definitionsAt replays a copy up to an offset, or to its end if that comes first.
func (p *RecoveryPlan) definitionsAt(c *raft.Copy, offset int64) ([]definition, error) {
	invariant.Check(offset >= c.Snapshot.EndOffset, "offset %d is inside the snapshot", offset)
	size := 0
	for size < len(c.Batches) {
		batch, _, err := record.Parse(c.Batches[size:])
		if err != nil || batch.NextOffset() > offset {
			break
		}
		size += len(batch)
	}
	img, err := replay(p.env, c.Snapshot, c.Records, c.Batches[:size])
	return definitionsOf(img), err
}

// compare relies on this: copies of one history have the same definitions at the same offset.
func (p *RecoveryPlan) compare(c, source *raft.Copy) (x comparison) {
	at := func(c *raft.Copy, offset int64) []definition {
		all, err := p.definitionsAt(c, offset)
		if err != nil {
			x.err = err
		}
		return all
	}
	end, start := c.End.EndOffset, source.Snapshot.EndOffset
	x.own, x.chosen = at(c, end), at(source, source.End.EndOffset)
	if x.lost = missingFrom(x.own, x.chosen); len(x.lost) > 0 && start <= end {
		x.lost = missingFrom(x.lost, at(source, end))
	}
	x.diverged = source.HasForkedFrom(c)
	if committed := min(c.Committed, end); !x.diverged && start <= committed {
		x.diverged = !slices.Equal(at(c, committed), at(source, committed))
	}
	return x
}

// preferFullerHistory replaces the source with the most complete copy that outweighs it.
func (p *RecoveryPlan) preferFullerHistory() {
	first := p.copies[p.Source]
	for i, c := range p.copies {
		source := p.copies[p.Source]
		if c != first && (source == first || c.End.IsAhead(source.End)) && p.outweighs(c, first) {
			p.Source = i
		}
	}
}

// outweighs reports whether c is of another history than the source, and either has all its
// definitions and more, or the source is that of an unused cluster.
//
// More definitions do not undo an earlier recovery: the new one would repeat its leader epochs.
func (p *RecoveryPlan) outweighs(c, source *raft.Copy) bool {
	isSuperseded := source.Supersedes(c)
	switch x := p.compare(c, source); {
	case x.err != nil, !x.diverged && (isSuperseded || !source.HasOtherOrigin(c)):
		return false
	case isUnused(x.chosen) && !isUnused(x.lost):
		return true
	default:
		return !isSuperseded && len(x.lost) > 0 && len(missingFrom(x.chosen, x.own)) == 0 &&
			!p.hasDeletedAny(source, c, missingFrom(x.own, x.chosen))
	}
}

// hasDeletedAny reports whether the source had one of c's definitions when their histories parted.
// c has more only because it missed a deletion then, which may have revoked an access. If a
// snapshot hides where they parted, the source may have had any of them.
func (p *RecoveryPlan) hasDeletedAny(source, c *raft.Copy, lost []definition) bool {
	checksums, shared := map[int64]uint32{}, source.Snapshot.EndOffset
	for b, rest, err := record.Parse(c.Batches); err == nil; b, rest, err = record.Parse(rest) {
		checksums[b.NextOffset()] = b.CRC()
	}
	for b, rest, err := record.Parse(source.Batches); err == nil; b, rest, err = record.Parse(rest) {
		if crc, found := checksums[b.NextOffset()]; found && crc == b.CRC() {
			shared = max(shared, b.NextOffset())
		}
	}
	if shared == source.Snapshot.EndOffset && !source.HasOtherOrigin(c) {
		return true
	}
	then, err := p.definitionsAt(source, shared)
	return err != nil || len(missingFrom(lost, then)) < len(lost)
}

// findLosses compares each other copy with the source.
func (p *RecoveryPlan) findLosses() {
	source := p.copies[p.Source]
	for i, c := range p.copies {
		if c == source {
			continue
		}
		x := p.compare(c, source)
		p.Survivors[i].Diverged = x.diverged
		if len(x.lost) > 0 || x.err != nil {
			p.Losses = append(p.Losses, MetadataLoss{
				Survivor: i, Items: definitionNames(x.lost), Err: x.err,
				MayBeOutdated: !x.diverged && c.End.EndOffset < source.Snapshot.EndOffset,
			})
		}
	}
}
