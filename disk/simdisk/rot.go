package simdisk

import "slices"

// Rot is corruption that only the node's reads see: Peek returns the bytes that were written. So
// checkers can still compare a file with what a broker has appended. A write to its position ends
// it, as does a truncation.
type Rot struct {
	disk *Disk
	name string
	file *inode
	pos  int64
}

// flip is a bit that reads return inverted.
type flip struct {
	pos  int64
	mask byte
}

// RotBit makes reads return a bit of a file inverted. It returns nil if there is no such bit.
func (d *Disk) RotBit(name string, pos int64, bit uint) *Rot {
	n := d.file(name)
	if n == nil || pos < 0 || pos >= n.size() {
		return nil
	}
	n.flips = append(n.flips, flip{pos, 1 << (bit % 8)})
	return &Rot{d, name, n, pos}
}

// RotSector is MakeUnreadable. It returns nil if there is no such position.
func (d *Disk) RotSector(name string, pos int64) *Rot {
	if !d.MakeUnreadable(name, pos) {
		return nil
	}
	return &Rot{d, name, d.file(name), pos}
}

// Lasts reports whether the file still has its name and the corruption.
func (r *Rot) Lasts() bool {
	isHere := func(f flip) bool { return f.pos == r.pos }
	return r.disk.file(r.name) == r.file &&
		(slices.ContainsFunc(r.file.flips, isHere) || slices.Contains(r.file.unreadable, r.pos))
}

// Cure ends the corruption.
func (r *Rot) Cure() { r.file.cure(r.pos, r.pos+1) }

// applyFlips corrupts the bytes that were read from a position.
func (c *content) applyFlips(p []byte, pos int64) {
	for _, f := range c.flips {
		if at := f.pos - pos; 0 <= at && at < int64(len(p)) {
			p[at] ^= f.mask
		}
	}
}
