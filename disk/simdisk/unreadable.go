package simdisk

import (
	"slices"

	"github.com/lockstep/lockstep/disk"
)

// MakeUnreadable makes reads of the sector that holds a position of a file fail with disk.ErrIO. It
// reports whether there is such a position. A write to the sector cures it, as does a truncation.
func (d *Disk) MakeUnreadable(name string, pos int64) bool {
	n := d.file(name)
	if n == nil || pos < 0 || pos >= n.size() {
		return false
	}
	n.unreadable = append(n.unreadable, pos)
	return true
}

func (c *content) isReadable(pos, n int64) bool {
	end := min(pos+n, c.size())
	return !slices.ContainsFunc(c.unreadable, func(bad int64) bool {
		return pos < end && pos/sector <= bad/sector && bad/sector <= (end-1)/sector
	})
}

// cure forgets the corruption from pos to just before end. A device writes whole sectors.
func (c *content) cure(pos, end int64) {
	c.flips = slices.DeleteFunc(c.flips, func(f flip) bool { return pos <= f.pos && f.pos < end })
	c.unreadable = slices.DeleteFunc(c.unreadable, func(bad int64) bool {
		return pos < end && pos/sector <= bad/sector && bad/sector <= (end-1)/sector
	})
}

// RegionErr is disk.ErrIO if a region of any simulated disk has an unreadable sector, else nil.
func RegionErr(r disk.Region) error {
	if r.File.(*File).node.isReadable(r.Pos, int64(r.Len)) {
		return nil
	}
	return disk.ErrIO
}
