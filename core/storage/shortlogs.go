package storage

import "slices"

// distrustCleanShutdown withdraws a directory's claim of a clean shutdown if one of its logs is
// shorter than the shutdown left it, or is missing: an operator removed files, or the disk did. The
// controller then takes the broker off the eligible leaders, so that the short log cannot lead and
// make complete replicas truncate.
func (m *Manager) distrustCleanShutdown(d *LogDir) {
	for p, synced := range d.points { // order: whether there is any
		if m.strays.all.Has(&stray{home: d, name: p.Topic}) {
			continue
		}
		if l := m.Get(p); l == nil || l.written < synced || l.shortened {
			d.cleanEpoch = -1
		}
	}
}

// lacksItsEnd reports whether an opened log ends before its last close. A close writes a producer
// snapshot at the end offset. The recovery point lies before the last record, so it cannot tell.
func (p *opener) lacksItsEnd() bool {
	return p.cut > 0 || slices.ContainsFunc(p.names, func(name string) bool {
		at, isSnapshot := parseFileName(name, snapshotSuffix)
		return isSnapshot && at > p.log.next
	})
}

// wasLonger reports whether the files of a cleanly closed log describe batches that its last
// segment does not have: the segment was shortened since, exactly between two batches.
func (p *opener) wasLonger(g *segment) bool {
	last := g.times.last()
	return last.timestamp >= 0 && g.base+int64(last.relative) >= p.expect ||
		slices.ContainsFunc(p.log.snapshots, func(at int64) bool { return at > p.expect })
}
