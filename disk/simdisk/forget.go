package simdisk

import "slices"

// ForgetFailedSyncs changes what a failed Sync leaves behind. Off, the file is poisoned: what a good driver makes of it. On, it is
// as the system behaves (fsyncgate, PostgreSQL 2018): what the Sync was to make durable never will be, reads see it
// nevertheless, later Syncs succeed, and a power loss takes it away. Who retries a Sync loses data without being told.
func (d *Disk) ForgetFailedSyncs(on bool) { d.faults.forgetful = on }

// HasForgotten reports whether there is anything that reads see and the device will never have.
func (d *Disk) HasForgotten() (yes bool) {
	d.root.files("", func(_ string, f *inode) {
		yes = yes || slices.ContainsFunc(f.forgotten, func(s span) bool { return s.pos < f.size() })
	})
	return yes
}

// HasFailedSync reports whether a Sync of a file has failed for the running process.
func (d *Disk) HasFailedSync() bool { return d.hasFailedSync }

// span is bytes that reads see and the device will never have.
type span struct {
	pos, n int64
	old    []byte // what the device has instead; zeros beyond
}

// forget drops the writes up to a stamp from what a Sync makes durable. A file's size is no page: truncations stay.
func (c *content) forget(upTo uint64) {
	n := 0
	for ; n < len(c.changes) && c.changes[n].stamp <= upTo; n++ {
		if w := &c.changes[n]; !w.truncation {
			c.forgotten = append(c.forgotten, span{w.pos, w.n, w.old})
		}
	}
	c.changes = slices.Delete(c.changes, 0, n)
}

// remember takes bytes that are written anew out of what was forgotten: they are dirty again.
func (c *content) remember(pos, n int64) {
	if len(c.forgotten) == 0 {
		return
	}
	var rest []span
	for _, s := range c.forgotten {
		rest = append(rest, s.part(s.pos, min(s.pos+s.n, pos))...)
		rest = append(rest, s.part(max(s.pos, pos+n), s.pos+s.n)...)
	}
	c.forgotten = rest
}

// part is the span between two positions within it; nothing if there is nothing between.
func (s span) part(from, to int64) []span {
	if from >= to {
		return nil
	}
	old := s.old[min(from-s.pos, int64(len(s.old))):min(to-s.pos, int64(len(s.old)))]
	return []span{{from, to - from, old}}
}

// dropForgotten puts in place of what was forgotten what the device has. It keeps the spans after
// the end of the file, because a power loss may undo the truncation.
func (c *content) dropForgotten() {
	c.showForgotten(c.data, 0)
	c.remember(0, c.size())
}

// showForgotten replaces the forgotten bytes in p, which lies at pos, by those of the device.
func (c *content) showForgotten(p []byte, pos int64) {
	for _, whole := range slices.Backward(c.forgotten) {
		for _, s := range whole.part(max(whole.pos, pos), min(whole.pos+whole.n, pos+int64(len(p)))) {
			to := p[s.pos-pos:][:s.n]
			clear(to[copy(to, s.old):])
		}
	}
}
