package journal

import (
	"errors"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/disk"
)

// Dir is the journal's directory. No topic can have its name.
const Dir = "lockstep+journal-0"

// obstacle is the directory on which other brokers fail.
const obstacle = Dir + "/00000000000000000000.log"

// Guard is an empty directory whose name Apache Kafka rejects before it opens any log. Each release
// takes it for a deleted log, so none leaves it behind.
const Guard = "lockstep+journal-1.-delete"

// syncsAtOnce is how many members are fsynced at a time. They share the device's flushes.
const syncsAtOnce = 16

func nameOf(generation uint64) string { return Dir + "/" + strconv.FormatUint(generation, 10) }

// waiter waits until a name is no member's. An empty name waits until the journal is closed.
type waiter struct {
	name string
	done func(error)
}

// Holds reports whether a replay may write to a file, or to one in a directory. j may be nil.
func (j *Journal) Holds(name string) bool { return j != nil && j.members.has(name) }

// Release calls done when Holds is false, and the file is durable with all its entries. The caller
// must not append to it meanwhile. done may run before Release returns.
func (j *Journal) Release(name string, done func(error)) {
	if !j.Holds(name) {
		done(nil)
		return
	}
	j.wait(waiter{name, done})
}

// Close fsyncs all members and removes the directory. The caller must not append any more.
func (j *Journal) Close(done func(error)) {
	if j.state == closed {
		done(nil)
		return
	}
	if j.state == open {
		j.state = closing
	}
	j.wait(waiter{"", done})
}

func (j *Journal) wait(w waiter) {
	if j.state == failed {
		j.Loop.Defer(func() { w.done(j.failure) })
		return
	}
	j.waiting = append(j.waiting, w)
	j.wake()
}

func (j *Journal) tellWaiting() {
	all := j.waiting
	j.waiting = nil
	for _, w := range all {
		if j.state == failed || j.state == closed || w.name != "" && !j.Holds(w.name) {
			w.done(j.failure)
		} else {
			j.waiting = append(j.waiting, w)
		}
	}
}

// open creates the files. Their first generation is random, so that neither an older journal nor a
// client's record has a valid frame. The clock keeps the serial rising if LeastSerial was lost.
func (j *Journal) open() {
	j.state, j.active, j.other = opening, &file{}, &file{}
	j.active.generation = 1<<62 + j.Rand.Uint64N(1<<62)
	j.other.generation = j.active.generation + 1
	j.serial = max(j.LeastSerial, j.Loop.UnixMilli(), 1)
	async.Steps(func(err error) {
		switch {
		case err != nil:
			j.onError(err)
		case len(j.waiting) > 0: // only Close can wait
			j.close()
		default:
			j.state = open
		}
	},
		func(next func(error)) { j.Disk.Mkdir(Guard, next) },
		func(next func(error)) { j.Disk.Mkdir(obstacle, next) },
		func(next func(error)) { j.create(j.active, next) },
		func(next func(error)) { j.create(j.other, next) },
		func(next func(error)) { j.Disk.SyncDir(Dir, next) },
		func(next func(error)) { j.Disk.SyncDir(".", next) })
}

func (j *Journal) create(f *file, done func(error)) {
	j.Disk.Open(nameOf(f.generation), func(opened disk.File, _ int64, err error) {
		f.File = opened
		done(err)
	})
}

// checkpoint gives the frames to the other file, and empties the active one.
//
// Counter-example to a release before the rename is durable: 1. The log is truncated, and takes
// other records. 2. A power loss restores the old name. 3. The replay overwrites those records.
func (j *Journal) checkpoint() {
	invariant.Check(len(j.frame.entries) == 0, "journal: a checkpoint begins during a write")
	invariant.Check(j.other.end == 0 && len(j.other.members) == 0,
		"journal: a file with entries takes new frames")
	full := j.active
	j.active, j.other, j.isCheckpointing = j.other, full, true
	async.Steps(func(err error) {
		if j.isCheckpointing = false; err != nil {
			j.onError(err)
			return
		}
		full.generation, full.end = full.generation+2, 0
		j.dropMembers(full)
		j.tellWaiting()
		j.pump()
	},
		func(next func(error)) { j.syncAll(full.members, next) },
		func(next func(error)) {
			j.checkSynced(full)
			j.Disk.Rename(nameOf(full.generation), nameOf(full.generation+2), next)
		},
		func(next func(error)) { j.Disk.SyncDir(Dir, next) })
}

func (j *Journal) syncAll(all []*member, done func(error)) {
	j.round++
	async.Several(len(all), syncsAtOnce, func(i int, next func(error)) {
		all[i].file.Sync(func(err error) {
			if err == nil {
				all[i].syncedIn = j.round
			}
			next(err)
		})
	}, done)
}

// checkSynced runs before the journal discards the entries of a file.
func (j *Journal) checkSynced(f *file) {
	for _, m := range f.members {
		invariant.Check(m.syncedIn == j.round, "journal: %s loses its entries before its fsync", m.name)
	}
}

func (j *Journal) dropMembers(f *file) {
	for _, m := range f.members {
		j.members.drop(m)
	}
	f.members = nil
}

// close needs no space. The fsyncs of their members make the queued entries durable.
func (j *Journal) close() {
	j.state, j.isCheckpointing = closing, true
	for i := range j.queue {
		j.queue[i].member.enter(j.active)
	}
	async.Steps(func(err error) {
		if j.isCheckpointing = false; err != nil {
			j.fail(err)
			return
		}
		j.dropMembers(j.active)
		j.dropMembers(j.other)
		j.dropWipe()
		if j.hasFrames {
			j.LeastSerial, j.hasFrames = j.serial+1, false
		}
		queue := j.queue
		j.state, j.queue, j.zeros = closed, nil, nil
		j.finish(queue)
		j.tellWaiting()
	},
		func(next func(error)) { j.syncAll(slices.Concat(j.other.members, j.active.members), next) },
		func(next func(error)) { // a failed fsync is final, also if the disk was full
			if j.active.end == 0 {
				next(nil)
				return
			}
			j.active.Sync(func(err error) {
				if errors.Is(err, disk.ErrRemoved) { // the members have everything now
					err = nil
				}
				next(err)
			})
		},
		func(next func(error)) {
			for _, f := range []*file{j.active, j.other} {
				j.checkSynced(f)
				if f.File != nil {
					f.Close()
				}
			}
			remove(j.Disk, next)
		})
}
