package record

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/s2"
)

// repetitive returns n bytes in which random runs alternate with copies of earlier bytes.
func repetitive(r *rand.Rand, n int) (p []byte) {
	for len(p) < n {
		length := 1 + r.IntN(1<<r.IntN(9))
		if len(p) > 0 && r.IntN(3) > 0 {
			for from := len(p) - 1 - r.IntN(min(len(p), 1<<r.IntN(18))); length > 0; length-- {
				p, from = append(p, p[from]), from+1
			}
		}
		for range length {
			p = append(p, byte(r.Uint32()))
		}
	}
	return p[:n]
}

func TestTheLibraryDecodesOurSnappyBlocks(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	inputs := [][]byte{make([]byte, 3*snappyWindow+1)}
	for n := range 200 {
		inputs = append(inputs, repetitive(r, n), repetitive(r, r.IntN(1<<r.IntN(19))))
	}
	ours, theirs := 0, 0
	for _, in := range inputs {
		block := appendSnappy(nil, in)
		if out, err := s2.Decode(nil, block); err != nil || !bytes.Equal(out, in) {
			t.Fatalf("%d bytes: %v", len(in), err)
		}
		ours, theirs = ours+len(block), theirs+len(s2.EncodeSnappy(nil, in))
	}
	if ours > theirs*11/10 {
		t.Errorf("our blocks take %d bytes, the library's %d", ours, theirs)
	}
}

func BenchmarkSnappyEncode(b *testing.B) {
	in := repetitive(rand.New(rand.NewPCG(1, 2)), 16<<10)
	for name, encode := range map[string]func(dst, src []byte) []byte{
		"ours": appendSnappy, "library": s2.EncodeSnappy,
	} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(in)))
			for b.Loop() {
				encode(nil, in)
			}
		})
	}
}
