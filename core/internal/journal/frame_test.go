package journal

import (
	"bytes"
	"slices"
	"testing"
)

func encode(generation uint64, name string, pos int64, data []byte) []byte {
	f := frame{entries: []entry{{member: &member{name: name}, pos: pos, bytes: data}}}
	f.size = frameHeaderSize + f.entries[0].size()
	f.build(generation, 1)
	f.seal()
	return slices.Concat(f.bufs...)
}

// FuzzParse puts any bytes between two frames.
func FuzzParse(f *testing.F) {
	const generation = 1<<62 + 12345
	first, last := encode(generation, "a/1", 7, []byte("one")), encode(generation, "b/2", 0, []byte("two"))
	f.Add([]byte{})
	f.Add(first[:len(first)-1])
	f.Add(encode(generation-2, "old/1", 0, []byte("stale")))
	f.Fuzz(func(t *testing.T, between []byte) {
		if valid, _ := parse(between, generation); len(valid) > 0 {
			return
		}
		all, isCorrupt := parse(slices.Concat(first, between, last), generation)
		if len(all) != 2 || all[0].pos != 7 || all[1].name != "b/2" || !bytes.Equal(all[1].bytes, []byte("two")) {
			t.Fatalf("parsed %v", all)
		}
		if isCorrupt != (len(between) > 0) {
			t.Errorf("corrupt: %t, with %d bytes between the frames", isCorrupt, len(between))
		}
		if all, isCorrupt = parse(slices.Concat(first, between), generation); len(all) != 1 || isCorrupt {
			t.Errorf("with a torn end: %v, corrupt: %t", all, isCorrupt)
		}
	})
}
