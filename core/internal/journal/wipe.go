package journal

import (
	"time"

	"github.com/lockstep/lockstep/disk"
)

const (
	// wipeDelay lets the deletions of that time share a wipe, which costs a checkpoint.
	wipeDelay = 10 * time.Second
	// wipeBytes is the size of a step of the wipe. A checkpoint waits for at most one.
	wipeBytes = 256 << 10
)

// Forget removes the bytes of a released file or directory from the journal's files soon.
func (j *Journal) Forget(name string) {
	if j.traces[name] && j.wipeTimer == nil {
		j.wipeTimer = j.Loop.AfterFunc(wipeDelay, j.beginWipe)
	}
}

func (j *Journal) trace(m *member) { j.traces[m.name], j.traces[directoryOf(m.name)] = true, true }

// beginWipe has all frames so far overwritten. So no byte is wiped twice.
func (j *Journal) beginWipe() {
	for _, f := range []*file{j.active, j.other} {
		f.unwiped, f.used = max(f.unwiped, f.used), 0
	}
	j.dropWipe()
	for _, all := range j.members { // order: a set
		for _, m := range all {
			j.trace(m)
		}
	}
	j.wake()
}

func (j *Journal) dropWipe() {
	if j.wipeTimer != nil {
		j.wipeTimer.Stop()
	}
	j.wipeTimer = nil
	clear(j.traces)
}

// wipe writes zeros to the empty file. A truncation would make the next frames extend it again. The
// fsync keeps the zeros out of the fsync of a frame.
func (j *Journal) wipe() {
	f, size := j.other, min(j.other.unwiped, wipeBytes)
	j.isCheckpointing, f.unwiped = true, f.unwiped-size
	disk.WriteAndSync(f.File, [][]byte{j.zerosOf(size)}, f.unwiped, func(err error) {
		if j.isCheckpointing = false; err != nil {
			j.onError(err)
			return
		}
		j.pump()
	})
}
