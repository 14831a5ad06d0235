// Package disktest is the conformance test of failing disks. It runs against disk/simdisk, and in
// interop/baddisk against real file systems. Where they differ, the simulated disk must be the
// harsher one.
package disktest

import (
	"bytes"
	"errors"
	"testing"

	"github.com/lockstep/lockstep/disk"
)

// Machine has a disk with one file.
type Machine interface {
	Block() int64       // the size of the unit that a bad sector spoils
	Restart() disk.Disk // ends the process, if there is one, and starts another
	Turn()              // runs one callback of the disk
	Evict()             // drops the clean pages
	Reboot()            // ends the process and empties the page cache
	// BadSector and FlipBit corrupt a position on the device, under a cached page.
	BadSector(name string, pos int64)
	FlipBit(name string, pos int64)
	// LoseWrites has the device fail the writes of these bytes, until it is called with nil.
	LoseWrites(content []byte)
}

// outcome is how an operation has ended.
type outcome string

const (
	works outcome = "works"
	fails outcome = "fails with disk.ErrIO"
	lies  outcome = "returns other bytes than were written"
)

// rig makes blocking calls on the file, and remembers what it should hold.
type rig struct {
	*testing.T
	Machine
	isSimulated bool
	block       int64
	disk        disk.Disk
	file        disk.File
	content     []byte
}

const name = "file"

// Run runs each scenario on a new machine, whose file has 32 blocks and a half.
func Run(t *testing.T, isSimulated bool, newMachine func(*testing.T) Machine) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			m := newMachine(t)
			r := &rig{T: t, Machine: m, isSimulated: isSimulated, block: m.Block()}
			r.restart()
			t.Cleanup(r.close)
			r.must(works, r.write(0, 32*r.block+r.block/2, 'a'))
			r.must(works, r.await(r.file.Sync))
			r.must(works, r.await(func(done func(error)) { r.disk.SyncDir(".", done) }))
			s.run(r)
		})
	}
}

// must requires an outcome of every disk.
func (r *rig) must(want, got outcome) {
	if r.Helper(); got != want {
		r.Errorf("the operation %s; expected: it %s", got, want)
	}
}

// may requires a bad outcome of the simulated disk. A real one may be kinder.
func (r *rig) may(want, got outcome) {
	if r.Helper(); got == works && !r.isSimulated {
		r.Logf("kinder than the simulated disk, where the operation %s", want)
		return
	}
	r.must(want, got)
}

func (r *rig) await(call func(done func(error))) (result outcome) {
	call(func(err error) {
		switch {
		case err == nil:
			result = works
		case errors.Is(err, disk.ErrIO):
			result = fails
		default:
			result = outcome("fails with " + err.Error())
		}
	})
	for result == "" {
		r.Turn()
	}
	return result
}

func (r *rig) close() {
	if r.file != nil {
		r.file.Close()
		r.file = nil
	}
}

func (r *rig) restart() {
	r.close()
	r.disk = r.Restart()
	opened := r.await(func(done func(error)) {
		r.disk.Open(name, func(f disk.File, _ int64, err error) { r.file = f; done(err) })
	})
	if opened != works {
		r.Fatalf("open %s", opened)
	}
}

func (r *rig) reboot() {
	r.close()
	r.Reboot()
	r.restart()
}

func (r *rig) write(pos, n int64, fill byte) outcome {
	b := bytes.Repeat([]byte{fill}, int(n))
	result := r.await(func(done func(error)) { r.file.WriteAt([][]byte{b}, pos, done) })
	if result == works {
		r.content = append(r.content, b[copy(r.content[pos:], b):]...)
	}
	return result
}

func (r *rig) truncate(size int64) outcome {
	r.content = r.content[:size]
	return r.await(func(done func(error)) { r.file.Truncate(size, done) })
}

// cached and direct read the nth block.
func (r *rig) cached(n int64) outcome { return r.read(r.file.ReadAt, n) }
func (r *rig) direct(n int64) outcome {
	return r.read(r.file.(disk.UncachedReader).ReadUncached, n)
}

func (r *rig) read(readAt func([]byte, int64, func(int, error)), n int64) outcome {
	p, pos := make([]byte, r.block), n*r.block
	result := r.await(func(done func(error)) {
		readAt(p, pos, func(got int, err error) { p = p[:got]; done(err) })
	})
	if result == works && !bytes.Equal(p, r.content[pos:min(pos+r.block, int64(len(r.content)))]) {
		return lies
	}
	return result
}
