package simdisk

import "github.com/lockstep/lockstep/disk"

// The page cache matters only where it differs from the device: at a Rot, and at the bytes that a
// failed Sync has lost. So a file without either keeps no state for it.

// Evict drops the clean pages of all files that have a name, as memory pressure does. Reads then
// see what the device has.
func (d *Disk) Evict() { d.root.files("", func(_ string, f *inode) { f.evict() }) }

func (c *content) evict() {
	for _, r := range c.rots {
		r.isCached = false
	}
	c.dropForgotten()
}

// read copies what lies at pos, from the device if isDirect. Dirty pages count as written back.
func (c *content) read(p []byte, pos int64, isDirect bool) int {
	if pos >= c.size() {
		return 0
	}
	p = p[:copy(p, c.data[pos:])]
	if isDirect {
		c.showForgotten(p, pos)
	}
	for _, r := range c.rots {
		for i, bits := range []byte(r.mask) {
			if at := r.pos + int64(i) - pos; (isDirect || !r.isCached) && 0 <= at && at < int64(len(p)) {
				p[at] ^= bits
			}
		}
	}
	return len(p)
}

// isReadable reports whether a read of n bytes succeeds.
func (c *content) isReadable(pos, n int64, isDirect bool) bool {
	end := min(pos+n, c.size())
	for _, r := range c.rots {
		switch {
		case r.mask != "" || r.start() >= c.size():
		case isDirect && r.touches(pos, end, sector),
			!isDirect && !r.isCached && r.touches(pos, end, max(r.folio, sector)):
			return false
		}
	}
	return true
}

// blockChange returns how far a change of [from, to) gets before a bad sector fails it, or to. The
// system cannot change a part of a sector that it can neither read nor find in its cache.
func (c *content) blockChange(from, to int64) int64 {
	for _, r := range c.rots {
		isBad := r.mask == "" && r.folio > 0 && !r.isCached && r.start() < c.size()
		if isBad && r.touches(from, to, sector) && (from > r.start() || to < r.start()+sector) {
			r.failedWrite, to = true, max(from, r.start())
		}
	}
	return to
}

// writable returns how many of n bytes at pos can be written. A write after the end of the file
// also fills the gap with zeros.
func (c *content) writable(pos, n int64) int64 {
	if len(c.rots) == 0 || n == 0 {
		return n
	}
	return max(c.blockChange(min(pos, c.size()), pos+n)-pos, 0)
}

// isTruncatable reports whether the system can clear the rest of the sector at the file's end.
func (c *content) isTruncatable(size int64) bool {
	end := min(size, c.size())
	return end%sector == 0 || c.blockChange(end, end+1) > end
}

// RegionErr is disk.ErrIO if a region of any simulated disk is unreadable, else nil. sendfile reads
// through the page cache.
func RegionErr(r disk.Region) error {
	if r.File.(*File).node.isReadable(r.Pos, int64(r.Len), false) {
		return nil
	}
	return disk.ErrIO
}
