package journal

import (
	"errors"
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/scheduler"
)

const (
	// inlineBytes is the size up to which the loop computes a frame's CRC itself. The hand-over to
	// another goroutine would take longer.
	inlineBytes = 256 << 10
	// mostGrowth bounds the zeros by which a file grows ahead of its frames.
	mostGrowth = 1 << 20
	// reopenDelay is how long a journal stays closed after such an error as a full disk.
	reopenDelay = 10 * time.Second
)

// Options are what a Journal needs.
type Options struct {
	Loop scheduler.Loop
	// Disk must not wait for space: a deletion that would free some may wait for the journal.
	Disk      disk.Disk
	Rand      *rand.Rand // differs in each process
	MaxBytes  int64      // of both files together
	OnFailure func(error)
	// LeastSerial is above the serial of each journal that this disk has had. The journal raises it
	// when it closes. The caller keeps it outside Dir for the next Replay.
	LeastSerial int64
}

type state int8

const (
	closed  state = iota // it has no directory
	opening              // it creates the directory
	open
	closing // it takes no more entries, fsyncs all members, and removes the directory
	failed  // the disk has failed, and the directory stays for a replay
)

// Journal is the journal of one disk. It creates its files when it is first needed.
type Journal struct {
	Options
	state   state
	failure error
	opensAt scheduler.Instant // not before
	serial  int64             // rises each time that it opens

	active *file // takes frames
	other  *file // is empty, unless isCheckpointing

	queue           []entry
	frame           frame // has entries while it is written
	hasFrames       bool  // since it opened
	isWoken         bool
	isCheckpointing bool // or wiping
	round           int  // counts the calls of syncAll
	zeros           []byte

	members members
	waiting []waiter

	traces    map[string]bool // the files, and their directories, whose bytes no wipe is due for
	wipeTimer scheduler.Timer // nil unless a wipe waits for its time

	// Bound once, so that a frame allocates no closure.
	pumpFunc, sealFunc, writeFunc func()
	onSync                        func(error)
}

// file is one of the two files of a journal.
type file struct {
	disk.File
	generation uint64
	end, size  int64     // of its frames; of the file
	members    []*member // that have entries in it
	used       int64     // the end of all frames since the last wipe began, of any generation
	unwiped    int64     // the bytes below it wait for the wipe
}

// New returns a closed journal. The disk must not have one; see Replay.
func New(o Options) *Journal {
	j := &Journal{Options: o, members: members{}, traces: map[string]bool{}}
	j.pumpFunc = func() { j.isWoken = false; j.pump() }
	j.sealFunc, j.writeFunc, j.onSync = j.frame.seal, j.write, j.onSynced
	return j
}

// Takes reports whether Append may be called in this turn, with up to so many bytes at a time. If
// not, the caller has to fsync its file. A closed journal begins to open.
func (j *Journal) Takes(bytes int64) bool {
	if int64(frameHeaderSize+labelSize+entryHeaderSize+2*longestName)+bytes > j.fileLimit() {
		return false
	}
	if j.state == closed && j.Loop.Now() >= j.opensAt {
		j.open()
	}
	return j.state == open
}

// Append makes bytes durable that the caller has written at pos of a file. The file's name must be
// durable, and lie in a directory of the root. The bytes are the journal's until done. Appends end
// in their order.
func (j *Journal) Append(
	name string, owner Owner, f disk.File, pos int64, bytes []byte, done func(error),
) {
	invariant.Check(j.state == open && len(name) <= longestName, "journal: Append without Takes")
	m := j.members.hold(name, owner, f)
	if m.end == 0 {
		j.trace(m)
	}
	invariant.Check(pos >= m.end, "journal: a file with entries was truncated")
	m.end = pos + int64(len(bytes))
	j.queue = append(j.queue, entry{member: m, pos: pos, bytes: bytes, done: done})
	j.wake()
}

func (j *Journal) fileLimit() int64 { return j.MaxBytes / 2 }

// wake pumps at the end of the turn, so that the turn's appends share a frame.
func (j *Journal) wake() {
	if !j.isWoken {
		j.isWoken = true
		j.Loop.Defer(j.pumpFunc)
	}
}

// pump begins what comes next, unless a frame is under way.
func (j *Journal) pump() {
	switch {
	case len(j.frame.entries) > 0:
	case j.state == failed:
		j.fail(j.failure)
	case j.state == closing && !j.isCheckpointing:
		j.close()
	case j.state == open:
		if !j.isCheckpointing {
			j.tendOther()
		}
		if n := j.fitting(); n > 0 {
			j.beginFrame(n)
		}
	}
}

// tendOther begins a checkpoint or a step of the wipe, if one is due. Appends go first.
func (j *Journal) tendOther() {
	isFull := len(j.queue) > 0 && j.fitting() == 0
	switch {
	case j.active.end > 0 && (isFull || len(j.waiting) > 0):
		j.checkpoint()
	case j.other.unwiped > 0:
		j.wipe()
	case j.active.unwiped > 0:
		j.checkpoint()
	}
}

// fitting returns how many of the queued entries the active file can take.
func (j *Journal) fitting() (n int) {
	room := j.fileLimit() - j.active.end - frameHeaderSize
	for ; n < len(j.queue); n++ {
		e := &j.queue[n]
		e.hasLabel = e.member.generation != j.active.generation // beginFrame drops repeated ones
		if room -= e.size(); room < 0 {
			break
		}
	}
	return n
}

func (j *Journal) beginFrame(n int) {
	f := &j.frame
	f.entries, f.size = append(f.entries, j.queue[:n]...), frameHeaderSize
	rest := copy(j.queue, j.queue[n:])
	clear(j.queue[rest:])
	j.queue = j.queue[:rest]
	for i := range f.entries {
		e := &f.entries[i]
		e.hasLabel = e.member.generation != j.active.generation
		f.size += e.size()
		e.member.enter(j.active)
	}
	if f.build(j.active.generation, j.serial); f.size > inlineBytes {
		j.Loop.Offload(j.sealFunc, j.writeFunc)
		return
	}
	f.seal()
	j.write()
}

// write adds zeros to a frame that extends the file, so that the next ones overwrite.
func (j *Journal) write() {
	a, f := j.active, &j.frame
	pos := a.end
	a.end += f.size
	a.used, j.hasFrames = max(a.used, a.end), true
	invariant.Check(a.end <= j.fileLimit(), "journal: a file grows to %d bytes", a.end)
	if a.end > a.size {
		ahead := min(a.end, mostGrowth, j.fileLimit()-a.end)
		f.bufs, a.size = append(f.bufs, j.zerosOf(ahead)), a.end+ahead
	}
	disk.WriteAndSync(a.File, f.bufs, pos, j.onSync)
}

func (j *Journal) zerosOf(size int64) []byte {
	if int64(len(j.zeros)) < size {
		j.zeros = make([]byte, size)
	}
	return j.zeros[:size]
}

func (j *Journal) onSynced(err error) {
	f := &j.frame
	if err != nil { // close or fail ends the entries
		j.queue, *f = append(f.entries, j.queue...), frame{}
		j.onError(err)
		return
	}
	j.finish(f.entries)
	clear(f.bufs)
	clear(f.entries)
	f.entries = f.entries[:0]
	j.pump()
}

// finish ends entries that are durable, unless the journal has failed.
func (j *Journal) finish(entries []entry) {
	for i := range entries {
		j.members.drop(entries[i].member)
		entries[i].done(j.failure)
	}
}

// onError closes the journal if the disk lacks space, or if its file was removed. The members
// then get their own fsyncs.
func (j *Journal) onError(err error) {
	mayClose := errors.Is(err, disk.ErrNoSpace) || errors.Is(err, disk.ErrNotExist) ||
		errors.Is(err, disk.ErrRemoved)
	if !mayClose || j.state == failed {
		j.fail(err)
		return
	}
	j.state, j.opensAt = closing, j.Loop.Now().Add(reopenDelay)
	j.pump()
}

// fail ends all that waits. The entries wait for a frame under way, and then pump calls it again.
func (j *Journal) fail(err error) {
	if j.state != failed {
		j.state, j.failure = failed, err
		j.OnFailure(err)
	}
	if len(j.frame.entries) == 0 { // else those end first
		queue := j.queue
		j.queue = nil
		j.finish(queue)
	}
	j.tellWaiting()
}
