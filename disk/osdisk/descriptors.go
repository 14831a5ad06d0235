package osdisk

import (
	"fmt"
	"math"
	"os"
	"sync"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/invariant"
)

const (
	// defaultDescriptors is for a Disk that was given no Descriptors.
	defaultDescriptors = 1 << 10
	// syncBatch is how many files are synced together to make descriptors free: one commit of the file system's journal
	// does for all of them.
	syncBatch = 256
	// The pause after the system has no descriptor left doubles from min to max.
	minShortage = 5 * time.Millisecond
	maxShortage = time.Second
	// briefTries is after how many tries waitBriefly ends.
	briefTries = 8
)

// Descriptors bounds how many of the operating system's descriptors the files of some Disks hold. A
// File is open for its owner for as long as it is in use. Its descriptor is closed when other files
// need one more, the least recently used first, and opened again when the file is read or written.
//
// A descriptor through which something was written is closed only after a sync: the kernel tells of
// a lost page only through the descriptors that are open, so that a file without one might lose a
// write without a word.
type Descriptors struct {
	mu       sync.Mutex
	change   sync.Cond // a file has become idle, or a descriptor was closed or opened
	max      int
	open     int // held, or about to be
	pinned   int // of them, those that nothing but their file's end can close: they take no room from others
	synced   ring
	unsynced ring
	syncing  bool // the goroutine of syncOldest runs
	report   func(problem string)
	full     bool // it was reported that there is not room for all
}

// NewDescriptors is room for max descriptors. report, if not nil, is told from any goroutine what an operator should
// know: once that there are more files than that, and each time that the system gives no descriptor although there
// should be room. Nothing fails for either, it waits.
func NewDescriptors(max int, report func(problem string)) *Descriptors {
	invariant.Check(max > 0, "room for %d descriptors", max)
	if report == nil {
		report = func(string) {}
	}
	c := &Descriptors{max: max, report: report}
	c.change.L = &c.mu
	c.synced.init()
	c.unsynced.init()
	return c
}

// take gives the file's descriptor, opened again if it has none, until drop. It may wait until
// other files' descriptors are dropped, so only workers may call it.
func (f *File) take() (*os.File, error) {
	c := f.disk.descriptors
	c.mu.Lock()
	defer c.mu.Unlock()
	for f.handle == nil {
		switch {
		case f.lost != nil:
			return nil, f.lost
		case f.released:
			return nil, disk.ErrClosed
		case f.opening:
			c.change.Wait()
			continue
		}
		if err := c.openFor(f, 0); err != nil {
			return nil, err
		}
	}
	return f.hold()
}

// tryTake is take for the loop: nil if the file has no descriptor at the moment.
func (f *File) tryTake() *os.File {
	c := f.disk.descriptors
	c.mu.Lock()
	defer c.mu.Unlock()
	if f.handle == nil {
		return nil
	}
	h, _ := f.hold() // an error is found again by the worker that gets the call
	return h
}

// hold counts one more user. Holds mu.
func (f *File) hold() (*os.File, error) {
	if f.lost != nil {
		return nil, f.lost
	}
	if f.users == 0 {
		f.leaveRing()
	}
	f.users++
	return f.handle, nil
}

// drop ends the use of what take gave. wrote says that the file was changed, so that its descriptor stays until a sync.
func (f *File) drop(wrote bool) {
	c := f.disk.descriptors
	c.mu.Lock()
	f.unsynced = f.unsynced || wrote
	closing := c.release(f)
	c.mu.Unlock()
	if closing != nil {
		c.closeHandle(f, closing)
	}
}

// release counts one user less. It returns the descriptor if that was the last use of a closed file. Holds mu.
func (c *Descriptors) release(f *File) *os.File {
	f.users--
	if f.users < 0 { // the arguments of a check would be allocated each time
		invariant.Check(false, "the descriptor of %s was dropped twice", f.name)
	}
	switch {
	case f.users > 0:
		return nil
	case f.released:
		h := f.handle
		f.handle = nil
		return h
	case f.pinned:
		return nil
	case f.unsynced:
		c.unsynced.add(f)
	default:
		c.synced.add(f)
	}
	c.change.Broadcast()
	return nil
}

// closeHandle closes the descriptor that a closed file had. NFS reports a lost write to close,
// and then to no later fsync. So an error poisons a file that could be opened again.
func (c *Descriptors) closeHandle(f *File, h *os.File) {
	err := h.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil && f.unsynced && !f.pinned {
		f.disk.poison(f.id)
	}
	c.open--
	if f.pinned {
		c.pinned--
	}
	c.change.Broadcast()
}

// letGo closes the file's descriptor, at once or when the last user drops it.
func (f *File) letGo() {
	c := f.disk.descriptors
	c.mu.Lock()
	f.released = true
	var closing *os.File
	if f.users == 0 && f.handle != nil {
		f.leaveRing()
		closing, f.handle = f.handle, nil
	}
	c.mu.Unlock()
	if closing != nil {
		c.closeHandle(f, closing)
	}
}

// takeToSync is take for a sync: it covers all that was written until now.
func (f *File) takeToSync() (*os.File, error) {
	h, err := f.take()
	if err == nil {
		c := f.disk.descriptors
		c.mu.Lock()
		f.unsynced = false // a write that ends meanwhile says so again
		c.mu.Unlock()
	}
	return h, err
}

// pin keeps the file's descriptor until the file is closed: its name is about to go. If it is gone
// already, there is nothing left to keep.
func (f *File) pin() {
	if f.refs.Load() <= 0 { // closed, or about to be
		return
	}
	if _, err := f.take(); err != nil {
		return
	}
	c := f.disk.descriptors
	c.mu.Lock()
	if !f.pinned {
		f.pinned = true
		c.pinned++
		c.change.Broadcast()
	}
	c.mu.Unlock()
	f.drop(false)
}

// openFor opens a file's descriptor with flags beside O_RDWR. Holds mu, but for the time that it takes.
func (c *Descriptors) openFor(f *File, flags int) error {
	f.opening = true
	c.makeRoom()
	c.open++
	c.mu.Unlock()
	h, err := f.openHandle(flags)
	c.mu.Lock()
	f.opening = false
	c.change.Broadcast()
	if err != nil {
		c.open--
		return err
	}
	f.handle = h
	return nil
}

// makeRoom closes the least recently used descriptors until one more fits. When all are in use or wait for a sync, it
// waits too. Holds mu, but for the time that it takes.
func (c *Descriptors) makeRoom() {
	if c.open-c.pinned >= c.max && !c.full {
		c.full = true
		c.report(fmt.Sprintf("the logs have more files than the %d that may be open at once: "+
			"the least recently used are closed and reopened on demand, which adds latency", c.max))
	}
	for c.open-c.pinned >= c.max {
		if !c.closeOldest() {
			c.startSyncing()
			c.change.Wait()
		}
	}
	if c.open-c.pinned >= c.max-c.max/8 && c.synced.n < c.max/8 {
		c.startSyncing() // before a file must wait for it
	}
}

// closeOldest closes a descriptor that can go at once, if there is one. Holds mu, but for the time that it takes.
func (c *Descriptors) closeOldest() bool {
	f := c.synced.oldest()
	if f == nil {
		return false
	}
	f.leaveRing()
	h := f.handle
	f.handle = nil
	c.mu.Unlock()
	_ = h.Close() // nothing was written since the last sync
	c.mu.Lock()
	c.open--
	return true
}

// startSyncing has the files synced whose descriptors could then be closed. Holds mu.
func (c *Descriptors) startSyncing() {
	if !c.syncing && c.unsynced.n > 0 {
		c.syncing = true
		go c.syncOldest()
	}
}

// syncOldest syncs files that were not used for long until enough descriptors can be closed at once.
func (c *Descriptors) syncOldest() {
	var batch []*File
	for {
		batch = c.takeUnsynced(batch[:0])
		if len(batch) == 0 {
			return
		}
		for _, f := range batch {
			startWriting(f.handle)
		}
		for _, f := range batch {
			if err := f.sync(f.handle); err != nil {
				f.disk.condemn(f, err)
			}
			f.drop(false)
		}
	}
}

// takeUnsynced takes the files of one batch; none when that is enough.
func (c *Descriptors) takeUnsynced(batch []*File) []*File {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(batch) < syncBatch && c.unsynced.n > 0 && c.synced.n+len(batch) < max(1, c.max/4) {
		f := c.unsynced.oldest()
		f.leaveRing()
		f.users++
		f.unsynced = false // a write that comes meanwhile says so again
		batch = append(batch, f)
	}
	c.syncing = len(batch) > 0
	return batch
}

// waitOut runs an operation of the system again for as long as there are no descriptors for it: that says nothing of
// the disk, and they come back.
func (c *Descriptors) waitOut(op func() error) error { return c.waitFor(op, math.MaxInt) }

// waitBriefly is waitOut for an operation that its caller repeats: it ends after about a second, so that the worker can do
// something else.
func (c *Descriptors) waitBriefly(op func() error) error { return c.waitFor(op, briefTries) }

func (c *Descriptors) waitFor(op func() error, tries int) error {
	for pause := minShortage; ; pause = min(2*pause, maxShortage) {
		err := op()
		if !isShortage(err) {
			return err
		}
		c.report(err.Error() + ": retrying")
		if tries--; tries <= 0 {
			return err
		}
		c.mu.Lock()
		freed := c.closeOldest()
		c.mu.Unlock()
		if !freed {
			time.Sleep(pause)
		}
	}
}

// ring is files with an idle descriptor, the least recently used first.
type ring struct {
	head File // only its older and newer are used
	n    int
}

func (r *ring) init() { r.head.older, r.head.newer = &r.head, &r.head }

func (r *ring) add(f *File) {
	f.in, f.older, f.newer = r, r.head.older, &r.head
	f.older.newer, f.newer.older = f, f
	r.n++
}

func (r *ring) oldest() *File {
	if r.n == 0 {
		return nil
	}
	return r.head.newer
}

// leaveRing takes the file out of the ring that it is in, if any.
func (f *File) leaveRing() {
	if f.in == nil {
		return
	}
	f.older.newer, f.newer.older = f.newer, f.older
	f.in.n--
	f.in, f.older, f.newer = nil, nil, nil
}
