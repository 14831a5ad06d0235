package simdisk

import (
	"bytes"
	"crypto/subtle"
	"slices"

	"github.com/lockstep/lockstep/internal/base/invariant"
)

// Rot is a flipped bit or a bad sector on the device. Only the node's reads see it: Peek returns
// the bytes that were written. So checkers can still compare a file with what a broker has
// appended. It ends when it is overwritten or truncated away.
type Rot struct {
	disk *Disk
	name string
	file *inode
	pos  int64
	mask string // the flipped bits from pos on; empty for a bad sector

	folio       int64 // see InFolio; 0 without a call of it
	isCached    bool
	failedWrite bool
}

// RotBit makes reads return a bit of a file inverted. It returns nil if there is no such bit.
func (d *Disk) RotBit(name string, pos int64, bit uint) *Rot {
	return d.rot(name, pos, string([]byte{1 << (bit % 8)}))
}

// AsRot turns the changes that CorruptBit and Misdirect have made to a file into a Rot. was is the
// file's content before them. It returns nil if nothing has changed.
func (d *Disk) AsRot(name string, was []byte) *Rot {
	data := d.file(name).data
	mask := make([]byte, len(data))
	subtle.XORBytes(mask, data, was)
	copy(data, was)
	if mask = bytes.TrimLeft(mask, "\x00"); len(mask) == 0 {
		return nil
	}
	return d.rot(name, int64(len(data)-len(mask)), string(bytes.TrimRight(mask, "\x00")))
}

// RotSector makes reads of the sector that holds a position of a file fail with disk.ErrIO. It
// returns nil if there is no such position.
func (d *Disk) RotSector(name string, pos int64) *Rot { return d.rot(name, pos, "") }

// MakeUnreadable is RotSector, and reports whether there is such a position.
func (d *Disk) MakeUnreadable(name string, pos int64) bool { return d.RotSector(name, pos) != nil }

func (d *Disk) rot(name string, pos int64, mask string) *Rot {
	n := d.file(name)
	if n == nil || pos < 0 || pos >= n.size() {
		return nil
	}
	r := &Rot{disk: d, name: name, file: n, pos: pos, mask: mask}
	n.rots = append(n.rots, r)
	return r
}

// InFolio puts the page cache between the corruption and the node, with folios of size bytes.
// Without it, all reads see the same, and any write to a bad sector cures it.
//
// While the folio is cached, only ReadUncached sees the corruption, and any write to its sector
// cures it. After Evict or a power loss, a bad sector fails each ReadAt of its whole folio. It also
// fails each write or truncation that keeps a part of it, because the system must read that part.
func (r *Rot) InFolio(size int64, isCached bool) *Rot {
	invariant.Check(size > 0 && size%sector == 0, "simdisk: a folio of %d bytes", size)
	r.folio, r.isCached = size, isCached
	return r
}

// Lasts reports whether the file still has its name and the corruption.
func (r *Rot) Lasts() bool { return r.disk.file(r.name) == r.file && slices.Contains(r.file.rots, r) }

// Place returns the file, and the bytes of it that are changed or unreadable.
func (r *Rot) Place() (name string, pos, end int64) {
	if r.mask == "" {
		return r.name, r.start(), r.start() + sector
	}
	return r.name, r.pos, r.pos + int64(len(r.mask))
}

// IsUnreadable reports whether it is a bad sector.
func (r *Rot) IsUnreadable() bool { return r.mask == "" }

// HasFailedWrite reports whether the bad sector has failed a write or a truncation.
func (r *Rot) HasFailedWrite() bool { return r.failedWrite }

// Cure ends the corruption.
func (r *Rot) Cure() {
	r.file.rots = slices.DeleteFunc(r.file.rots, func(other *Rot) bool { return other == r })
}

// start is the position of the corruption's sector.
func (r *Rot) start() int64 { return r.pos - r.pos%sector }

// touches reports whether [from, to) overlaps the aligned unit of so many bytes around r.
func (r *Rot) touches(from, to, unit int64) bool {
	return from < to && from/unit <= r.pos/unit && r.pos/unit <= (to-1)/unit
}

// cure forgets the corruption that a change of [from, to) replaces. A device writes whole sectors.
func (c *content) cure(from, to int64) {
	c.rots = slices.DeleteFunc(c.rots, func(r *Rot) bool {
		if r.mask == "" || r.isCached {
			return r.touches(from, to, sector)
		}
		return r.touches(from, to, 1)
	})
}
