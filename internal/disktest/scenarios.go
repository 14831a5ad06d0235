package disktest

import "bytes"

// bad is the block that the scenarios corrupt, and last the one that is half full.
const bad, last = 9, 32

var scenarios = []struct {
	name string
	run  func(r *rig)
}{
	{"a cached page hides a bad sector until it is evicted", func(r *rig) {
		r.BadSector(name, bad*r.block)
		r.restart()
		r.must(works, r.cached(bad))
		r.must(fails, r.direct(bad))
		r.Evict()
		r.must(fails, r.cached(bad))
	}},
	{"a cached page hides a flipped bit until a reboot", func(r *rig) {
		r.FlipBit(name, bad*r.block+7)
		r.must(lies, r.direct(bad))
		r.must(works, r.cached(bad))
		r.reboot()
		r.must(lies, r.cached(bad))
		r.must(works, r.write(bad*r.block, 1, 'b'))
		r.must(lies, r.direct(bad))
	}},
	{"a bad sector fails a folio, but only one direct block", func(r *rig) {
		r.BadSector(name, bad*r.block)
		r.reboot()
		for n := range int64(bad - 1) {
			r.cached(n) // readahead makes large folios
		}
		for _, n := range []int64{bad - 1, bad + 1} {
			r.may(fails, r.cached(n))
			r.must(works, r.direct(n))
		}
	}},
	{"a direct read reaches the device after a rename and a removal", func(r *rig) {
		r.BadSector(name, bad*r.block)
		r.must(works, r.await(func(done func(error)) { r.disk.Rename(name, "other", done) }))
		r.must(fails, r.direct(bad))
		r.must(works, r.await(func(done func(error)) { r.disk.Remove("other", done) }))
		r.must(fails, r.direct(bad))
	}},
	{"a direct read writes a dirty page first, which cures its sector", func(r *rig) {
		r.BadSector(name, bad*r.block)
		r.must(works, r.write(bad*r.block+7, 1, 'b'))
		r.must(works, r.direct(bad))
	}},
	{"only a write of the whole block cures an uncached bad sector", func(r *rig) {
		r.BadSector(name, bad*r.block)
		r.Evict()
		r.must(fails, r.write(bad*r.block, r.block-1, 'b'))
		r.must(fails, r.direct(bad))
		r.must(works, r.write(bad*r.block, r.block, 'b'))
		r.must(works, r.direct(bad))
	}},
	{"an append to a bad last block fails", func(r *rig) {
		r.BadSector(name, last*r.block)
		r.Evict()
		r.must(fails, r.write(int64(len(r.content)), r.block, 'b'))
	}},
	{"a truncation inside a bad block fails, and one before it works", func(r *rig) {
		r.BadSector(name, bad*r.block)
		r.Evict()
		r.may(fails, r.truncate(bad*r.block+7))
		r.must(works, r.truncate(bad*r.block))
		r.must(works, r.write(bad*r.block, 7, 'b'))
		r.must(works, r.direct(bad))
	}},
	{"a failed fsync leaves clean pages that the device lacks", func(r *rig) {
		r.failFsync()
		r.must(works, r.cached(last))
		r.must(lies, r.direct(last))
		r.Evict()
		r.must(lies, r.cached(last))
	}},
	{"later fsyncs do not write those pages", func(r *rig) {
		r.failFsync()
		r.must(works, r.write(int64(len(r.content)), 2*r.block, 'c'))
		r.must(works, r.await(r.file.Sync))
		r.reboot()
		r.must(lies, r.cached(last))
		r.must(works, r.cached(last+6))
	}},
	{"a truncation removes those pages", func(r *rig) {
		size := int64(len(r.content))
		r.failFsync()
		r.must(works, r.truncate(size))
		r.must(works, r.write(size, 6*r.block, 'c'))
		r.must(works, r.await(r.file.Sync))
		r.reboot()
		for n := range int64(7) {
			r.must(works, r.cached(last+n))
		}
	}},
}

// failFsync appends four blocks that the device loses, and starts a process whose fsync succeeds.
func (r *rig) failFsync() {
	r.LoseWrites(bytes.Repeat([]byte{'b'}, 64))
	r.must(works, r.write(int64(len(r.content)), 4*r.block, 'b'))
	r.must(fails, r.await(r.file.Sync))
	r.LoseWrites(nil)
	r.restart()
	r.must(works, r.await(r.file.Sync))
}
