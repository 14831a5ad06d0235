package storage

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
)

// The steps with which an opener compares a log's files with its manifest.

// readManifest removes a manifest that is corrupt or outdated.
func (p *opener) readManifest(next func(error)) {
	l, w := p.log, &p.log.manifest
	w.stored.generation = p.o.generation
	w.isLost = p.o.generation > 0 && !l.home.isInherited && !p.isNew()
	w.isWithdrawn = p.has(withdrawnManifestFile)
	switch {
	case !p.has(ManifestFile) || l.home == nil:
		w.isLost = w.isLost && !w.isWithdrawn
		next(nil)
	case l.home.isInherited:
		w.withdraw(next)
	default:
		l.readDerived(l.path(ManifestFile), func(b []byte) error {
			m, err := parseManifest(b, l.partition)
			if err == nil && m.generation < p.o.generation {
				err = fmt.Errorf("%w: it is older than %s requires", ErrCorrupt, generationFile)
			}
			if err == nil {
				w.stored, w.isLost, l.removals.offset = m, false, m.removable
				w.hasGap = m.hasGap
			}
			return err
		}, func(err error) {
			switch {
			case errors.Is(err, ErrCorrupt):
				w.removeCorrupt(next)
			case err != nil:
				next(err)
			default:
				w.clearWithdrawn(next)
			}
		})
	}
}

// segmentBases returns the bases of the segments that the directory has, or should have.
func (p *opener) segmentBases() (all []int64) {
	for _, name := range p.names {
		if base, ok := parseFileName(name, logSuffix); ok {
			all = append(all, base)
		}
	}
	for _, d := range p.log.manifest.stored.segments {
		all = append(all, d.base)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// applyDescription follows the opening of a segment's file, which has created a missing one. A
// settled segment gets its described size, so the bytes that its file lacks are a corrupt range.
func (p *opener) applyDescription(g *segment) {
	l, name := p.log, fileName(g.base, logSuffix)
	d := l.manifest.stored.find(g.base)
	if d == nil {
		return
	}
	g.sums = d.sums
	if !p.has(name) {
		p.o.Clean = p.o.Clean && d.size != unsettled
		l.reportFile(l.path(name), errMissing)
	} else if d.size != unsettled && d.size != g.size {
		l.reportFile(l.path(name), fmt.Errorf("it has %d bytes instead of %d", g.size, d.size))
	}
	if d.size == unsettled {
		return
	}
	if d.size != g.size {
		p.suspects = append(p.suspects, g)
	}
	g.isForeign, g.size, g.isDescribed = g.size > d.size, d.size, true
	g.maxTimestamp, g.maxTimestampOffset = d.maxTimestamp, d.maxTimestampOffset
}

// extendSynced counts settled segments as fsynced, so that no crash explains what they lack.
func (p *opener) extendSynced() {
	for i := 1; i < len(p.all); i++ {
		if g := p.all[i-1]; g.isDescribed && (i == 1 || g.base <= p.synced) {
			p.synced = max(p.synced, p.all[i].base)
		}
	}
}

// restoreEpochs takes the epochs of the closed segments from the manifest, if their checkpoint
// differs. Recovery then finds the others in the batches.
func (p *opener) restoreEpochs(next func(error)) {
	l, m := p.log, &p.log.manifest.stored
	if len(m.epochs) == 0 {
		next(nil)
		return
	}
	start, end := max(p.o.LogStartOffset, m.epochs[0].Start+1), m.segments[len(m.segments)-1].base
	within := func(all []EpochEntry) []EpochEntry {
		c := epochCache{slices.Clone(all)}
		c.truncateFromEnd(end)
		c.truncateFromStart(start)
		return c.entries
	}
	if !l.tier.isPossible {
		start = max(start, p.all[0].base)
	}
	if start <= end && !slices.Equal(within(p.stored), within(m.epochs)) {
		// A crash can take the log start back to epochs that a valid checkpoint has dropped.
		isLater := len(p.stored) > 0 &&
			(p.stored[0].Start >= end || slices.Contains(m.epochs[1:], p.stored[0]))
		if p.stored != nil && (!isLater || p.o.Clean) {
			l.reportFile(l.path(epochFile), errors.New("its epochs are not those of the segments"))
		}
		l.epochs.entries, p.stored = slices.Clone(m.epochs), nil
		p.o.Clean, p.o.RecoveryPoint, p.stale = false, min(p.o.RecoveryPoint, end), true
	}
	next(nil)
}

// withdrawManifest precedes the removal of segments by recovery.
func (p *opener) withdrawManifest(next func(error)) {
	isCut := len(p.gone) > 0 || p.torn != nil && p.torn.isDescribed || p.expect < p.o.LogStartOffset
	if !isCut || !p.has(ManifestFile) {
		next(nil)
		return
	}
	p.log.manifest.withdraw(next)
}

// updateManifest ends the opening. A manifest may describe what recovery has changed, so it must
// follow before the log takes appends. A first one can wait.
func (p *opener) updateManifest(next func(error)) {
	w := &p.log.manifest
	w.isOpen, w.isLost = true, w.isLost && p.log.segments.first().base >= max(p.o.LogStartOffset, 1)
	if w.isLost && !p.has(ManifestFile) {
		p.log.reportFile(p.log.path(ManifestFile), fmt.Errorf("%w, and so may be records before offset %d",
			errMissing, p.log.localStart))
	}
	if len(w.stored.segments) > 0 {
		w.save(next)
		return
	}
	if p.log.Size() > 0 {
		w.saveSoon()
	}
	next(nil)
}

// checkTopicID returns the id that a log has, given the one in partition.metadata, or zero.
func (p *opener) checkTopicID(id [16]byte) [16]byte {
	l, known := p.log, p.log.manifest.stored.topicID
	if l.partition == event.MetadataPartition {
		known = p.o.TopicID
	}
	if known == [16]byte{} {
		return id
	}
	if id != known && id != [16]byte{} {
		l.reportFile(l.path(partitionMetadataFile),
			fmt.Errorf("it has the topic id %s instead of %s", uuidString(id), uuidString(known)))
	}
	return known
}
