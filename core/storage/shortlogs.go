package storage

import "github.com/lockstep/lockstep/core/event"

// distrustCleanShutdown withdraws a directory's claim of a clean shutdown if one of its logs is
// shorter than the shutdown left it, or is missing: an operator removed files, or the disk did. The
// controller then takes the broker off the eligible leaders, so that the short log cannot lead and
// make complete replicas truncate.
func (m *Manager) distrustCleanShutdown(d *LogDir) {
	isShort := func(p event.Partition, committed int64) bool {
		if committed == 0 || m.strays.all.Has(&stray{home: d, name: p.Topic}) {
			return false
		}
		l := m.Get(p)
		return l == nil || l.written < committed
	}
	for p, committed := range d.highWatermarks { // order: whether there is any
		if isShort(p, committed) {
			d.cleanEpoch = -1
		}
	}
}
