package record

import (
	"encoding/binary"
	"math/bits"
)

// xxHash is XXH32 with seed 0, the checksum of lz4's frames. The library does not export its own.
type xxHash struct {
	lanes [4]uint32
	tail  [xxStripe]byte // has size%xxStripe bytes
	size  uint64
}

const (
	xxStripe = 16

	xxPrime1, xxPrime2, xxPrime3 = 2654435761, 2246822519, 3266489917
	xxPrime4, xxPrime5           = 668265263, 374761393
)

func newXXHash() xxHash {
	return xxHash{lanes: [4]uint32{xxPrime1 + xxPrime2 - 1<<32, xxPrime2, 0, 1<<32 - xxPrime1}}
}

func xxHash32(p []byte) uint32 {
	x := newXXHash()
	x.write(p)
	return x.sum()
}

func (x *xxHash) write(p []byte) {
	begun := int(x.size % xxStripe)
	x.size += uint64(len(p))
	if begun > 0 {
		n := copy(x.tail[begun:], p)
		if p = p[n:]; begun+n == xxStripe {
			x.stripes(x.tail[:])
		}
	}
	copy(x.tail[:], x.stripes(p))
}

// stripes hashes the whole stripes of p, and returns the rest.
func (x *xxHash) stripes(p []byte) []byte {
	le := binary.LittleEndian
	a, b, c, d := x.lanes[0], x.lanes[1], x.lanes[2], x.lanes[3]
	for ; len(p) >= xxStripe; p = p[xxStripe:] {
		a = bits.RotateLeft32(a+le.Uint32(p[0:4])*xxPrime2, 13) * xxPrime1
		b = bits.RotateLeft32(b+le.Uint32(p[4:8])*xxPrime2, 13) * xxPrime1
		c = bits.RotateLeft32(c+le.Uint32(p[8:12])*xxPrime2, 13) * xxPrime1
		d = bits.RotateLeft32(d+le.Uint32(p[12:16])*xxPrime2, 13) * xxPrime1
	}
	x.lanes = [4]uint32{a, b, c, d}
	return p
}

func (x *xxHash) sum() uint32 {
	h := uint32(xxPrime5)
	if x.size >= xxStripe {
		h = bits.RotateLeft32(x.lanes[0], 1) + bits.RotateLeft32(x.lanes[1], 7) +
			bits.RotateLeft32(x.lanes[2], 12) + bits.RotateLeft32(x.lanes[3], 18)
	}
	h += uint32(x.size)
	p := x.tail[:x.size%xxStripe]
	for ; len(p) >= 4; p = p[4:] {
		h = bits.RotateLeft32(h+binary.LittleEndian.Uint32(p)*xxPrime3, 17) * xxPrime4
	}
	for _, c := range p {
		h = bits.RotateLeft32(h+uint32(c)*xxPrime5, 11) * xxPrime1
	}
	h = (h ^ h>>15) * xxPrime2
	h = (h ^ h>>13) * xxPrime3
	return h ^ h>>16
}
