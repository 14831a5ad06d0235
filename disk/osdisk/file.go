package osdisk

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lockstep/lockstep/disk"
)

// inlineSize is the largest read or write, in bytes, that needs no worker when the page cache
// can take it: a copy of some microseconds, where a goroutine hop costs as much.
const inlineSize = 64 << 10

// File is an open file. It may have no descriptor at the moment: see Descriptors.
//
// The owner of the loop makes all calls; only Retain, Close, Borrow and Return may come from elsewhere.
type File struct {
	disk *Disk
	name string // it was opened by
	id   fileID
	refs atomic.Int32

	// The loop's own.
	pending  int // writes, truncations and syncs under way
	poisoned bool

	// Guarded by disk.names.mu: where it is now.
	folder *folder // nil: nowhere
	base   string
	slot   int // in folder.files

	// Guarded by disk.descriptors.mu.
	handle       *os.File // nil if it has none
	users        int      // of handle
	opening      bool
	unsynced     bool  // written to through handle since the last sync
	pinned       bool  // handle must stay: there is no name to open it by
	released     bool  // the owner has closed it
	lost         error // a write did not reach the disk
	in           *ring // with an idle handle that may be closed
	older, newer *File

	checked atomic.Int64 // see watch

	syncing sync.Mutex // held during an fsync; guards syncErr
	syncErr error      // of the first fsync that failed
}

var _ disk.File = (*File)(nil)

// open opens a file, or creates it. On a worker.
func (d *Disk) open(name string) (*File, int64, error) {
	f := &File{disk: d, name: name}
	f.refs.Store(1)
	d.names.mu.Lock()
	d.names.add(f, name) // first: it follows a renaming that overtakes it
	d.names.mu.Unlock()
	d.count(1)
	c := d.descriptors
	c.mu.Lock()
	err := c.openFor(f, os.O_CREATE)
	if err == nil {
		f.users++
	}
	c.mu.Unlock()
	if err != nil {
		f.close()
		return nil, 0, err
	}
	defer f.drop(false)
	id, size, err := identify(f.handle)
	if err != nil {
		f.close()
		return nil, 0, err
	}
	f.id = id
	f.poisoned = d.isPoisoned(f.id)
	return f, size, nil
}

// openHandle opens the file by its present name. With O_CREAT it is the first time; else it must be the same file still.
func (f *File) openHandle(flags int) (*os.File, error) {
	d := f.disk
	d.names.mu.RLock()
	defer d.names.mu.RUnlock()
	name := f.path()
	if name == "" {
		return nil, &os.PathError{Op: "open", Path: f.name, Err: fs.ErrNotExist}
	}
	if flags&os.O_CREATE != 0 {
		return d.root.open(name, os.O_RDWR|flags) // its caller tries again
	}
	var h *os.File
	err := d.descriptors.waitOut(func() (err error) {
		h, err = d.root.open(name, os.O_RDWR)
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, d.vanished(name)
	}
	if err == nil && !f.isSame(h) {
		h.Close()
		return nil, d.vanished(name)
	}
	return h, err
}

// isSame reports whether a file opened by our name is still ours.
func (f *File) isSame(h *os.File) bool {
	id, _, err := identify(h)
	if err != nil {
		return true // it will fail by itself
	}
	return id == f.id || f.disk.root.hasLooseIDs()
}

// Name implements disk.File: the name it was opened by.
func (f *File) Name() string { return f.name }

// Borrow gives the operating system's file, for sendfile, until Return. Keep it for no longer than a system call takes:
// other files may wait for its descriptor.
func (f *File) Borrow() (*os.File, error) { return f.take() }

// Return ends a Borrow.
func (f *File) Return() { f.drop(false) }

// Handle is the operating system's file. It is valid while a reference is held, and keeps its descriptor for as long:
// Borrow does not.
func (f *File) Handle() *os.File {
	f.pin()
	return f.handle
}

// Retain implements disk.File.
func (f *File) Retain() {
	if f.refs.Add(1) <= 1 {
		panic("osdisk: " + f.name + " retained after its last Close")
	}
}

// Close implements disk.File. The last one of a removed file gives its blocks free, which takes a
// while: a worker does it.
func (f *File) Close() {
	switch refs := f.refs.Add(-1); {
	case refs < 0:
		panic("osdisk: " + f.name + " closed twice")
	case refs == 0 && !f.disk.workers.submit(f.close):
		f.close()
	}
}

func (f *File) close() {
	d := f.disk
	d.names.mu.Lock()
	d.names.remove(f)
	d.names.mu.Unlock()
	f.letGo()
	d.count(-1)
}

// ReadAt implements disk.File.
func (f *File) ReadAt(p []byte, pos int64, done func(n int, err error)) {
	f.ReadAndCheck(p, pos, nil, done)
}

// ReadAndCheck implements disk.CheckingReader.
func (f *File) ReadAndCheck(p []byte, pos int64, check func(), done func(n int, err error)) {
	o := f.begin(opRead)
	o.p, o.pos, o.check, o.readDone = p, pos, check, done
	switch {
	case o.err != nil:
		o.post()
	case len(p) <= inlineSize:
		o.submitShort()
	default:
		o.submit()
	}
}

// WriteAt implements disk.File.
func (f *File) WriteAt(bufs [][]byte, pos int64, done func(err error)) {
	o := f.begin(opWrite)
	o.bufs, o.pos, o.done = bufs, pos, done
	switch {
	case o.err != nil:
		o.post()
	case f.pending == 0 && size(bufs) <= inlineSize:
		o.submitShort()
	default:
		o.submit()
	}
}

// WriteAndSync implements disk.SyncWriter. It does not queue behind other files' syncs.
func (f *File) WriteAndSync(bufs [][]byte, pos int64, done func(err error)) {
	o := f.begin(opWrite)
	o.bufs, o.pos, o.done, o.thenSyncs = bufs, pos, done, true
	o.submit()
}

// Sync implements disk.File.
func (f *File) Sync(done func(err error)) {
	o := f.begin(opSync)
	o.done = done
	o.submit()
}

// Truncate implements disk.File.
func (f *File) Truncate(size int64, done func(err error)) {
	o := f.begin(opTruncate)
	o.pos, o.done = size, done
	o.submit()
}

// sync runs one fsync of the file at a time, and none after a failure. The kernel reports a lost
// page to only one of two calls that overlap, and the other one could complete first.
func (f *File) sync(h *os.File) error {
	f.syncing.Lock()
	defer f.syncing.Unlock()
	if f.syncErr == nil {
		f.syncErr = syncData(h)
	}
	return f.syncErr
}

// judgeSync makes a failed Sync final, for this and every later opening of the file: the kernel
// reports a lost page once and then takes it for clean, so a Sync that ends after the failed one lies.
func (f *File) judgeSync(err error) error {
	switch {
	case f.poisoned:
		return disk.ErrPoisoned
	case err != nil && !errors.Is(err, disk.ErrUnlinked):
		f.poisoned = true
		f.disk.poison(f.id)
	}
	return err
}

func (d *Disk) poison(id fileID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.poisoned = append(d.poisoned, id)
}

func (d *Disk) isPoisoned(id fileID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Contains(d.poisoned, id)
}

// condemn makes every later call on a file fail: a sync that its owner did not ask for has failed.
func (d *Disk) condemn(f *File, err error) {
	d.poison(f.id)
	c := d.descriptors
	c.mu.Lock()
	defer c.mu.Unlock()
	f.lost = err
}

// addPending counts the calls under way. A write may block behind them, so it needs a worker.
func (f *File) addPending(kind opKind, n int) {
	if kind != opRead {
		f.pending += n
	}
}

func size(bufs [][]byte) int {
	n := 0
	for _, b := range bufs {
		n += len(b)
	}
	return n
}
