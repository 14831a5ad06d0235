// Package disk is the seam of durable bytes.
//
// All names are slash-separated paths relative to the disk's root. All calls return at once; their
// done runs on the loop in a later turn. Operations in flight may complete in any order, so a
// caller that needs an order waits for done. What has not been synced may vanish, tear or land
// out of order on power loss; after a mere process kill it survives as far as done had run.
//
// disk/simdisk keeps the bytes in memory under seeded faults; disk/osdisk is the operating system's.
package disk

import "errors"

// Errors that a Disk reports. Implementations wrap them; compare with errors.Is.
var (
	ErrNotExist = errors.New("disk: no such file")
	ErrNoSpace  = errors.New("disk: no space left")
	// ErrIO means that the device or the file system failed the call. After a read it may concern
	// one sector, or the whole disk.
	ErrIO = errors.New("disk: input/output error")
	// ErrTooManyFiles is what Open, List and SyncDir answer while the process has as many files open as it may
	// (EMFILE, ENFILE). Nothing has happened to the disk: the same call may succeed when a file is closed.
	ErrTooManyFiles = errors.New("disk: too many open files")
	// ErrPoisoned is what every call on a file answers after one of its Syncs failed: what is
	// durable is unknown from then on, so nothing may be retried.
	ErrPoisoned = errors.New("disk: file unusable after a failed fsync")
	ErrClosed   = errors.New("disk: file closed")
	// ErrRemoved means that another process has removed or replaced an open file, while the root of
	// the disk is in place.
	ErrRemoved = errors.New("disk: file removed while in use")
	// ErrUnlinked comes with ErrRemoved from a write, Sync or Truncate that has taken effect
	// nevertheless. The file can be read until it is closed.
	ErrUnlinked = errors.New("disk: changed a file that has no name")
)

// Disk is one log directory's file system.
type Disk interface {
	// Open opens the file, creating it if absent. Creation is durable after SyncDir of its directory.
	Open(name string, done func(f File, size int64, err error))
	// Mkdir makes the directory and its parents; existing ones are no error.
	Mkdir(dir string, done func(err error))
	// Remove deletes a file, or a directory with everything in it. ErrNotExist if absent.
	Remove(name string, done func(err error))
	// Rename moves a file or directory, replacing a file at the target. Atomic for readers; durable after SyncDir.
	Rename(from, to string, done func(err error))
	// List returns the sorted base names in dir; a directory's name ends in "/". ErrNotExist if absent.
	// The caller owns the names.
	List(dir string, done func(names []string, err error))
	// SyncDir makes creations, renames and removals in dir durable.
	SyncDir(dir string, done func(err error))
	// Space tells how many bytes the volume has, and how many of them may still be written. Other files may be on it; -1 if nobody knows.
	Space(done func(total, usable int64, err error))
}

// Finder is a Disk that finds out about one file without a list of its whole directory.
type Finder interface {
	// Find reports whether there is a file of that name; a directory is none.
	Find(name string, done func(found bool, err error))
}

// Watched is a Disk that knows its unfinished operations, so that a node can notice one that hangs.
type Watched interface {
	// OldestCall describes the operation that began first among those whose done has not run, such
	// as "fsync" and the name of a file. number identifies it, and is 0 if there is none.
	OldestCall() (number uint64, verb, name string)
}

// File is an open file. It is reference counted: Open gives one reference, Retain adds one, Close
// drops one and the last closes it, so that a region still on its way to a socket stays readable
// (also after Remove).
type File interface {
	Name() string
	// ReadAt reads up to len(p) bytes; n < len(p) with a nil error only at the end of the file. p is the disk's until done.
	ReadAt(p []byte, pos int64, done func(n int, err error))
	// WriteAt writes all bufs in order at pos, extending the file. bufs are the disk's until done.
	WriteAt(bufs [][]byte, pos int64, done func(err error))
	// Sync makes durable all writes and truncations whose done has run before this call. A failure poisons the file.
	Sync(done func(err error))
	Truncate(size int64, done func(err error))
	Retain()
	Close()
}

// UncachedReader is a File that can read what the device holds.
type UncachedReader interface {
	// ReadUncached is ReadAt past the page cache, also after a Rename or Remove. It first writes
	// the dirty pages of its range to the device, which does not make them durable. It sees
	// corruption that a cached copy hides, and not the bytes that a failed Sync has lost. A bad
	// sector fails only the reads of its block, whereas ReadAt may fail for megabytes around it.
	//
	// Where the file system has no direct reads, it evicts the range and is ReadAt.
	ReadUncached(p []byte, pos int64, done func(n int, err error))
}

// CheckingReader is a File that can look at the bytes of a read without a turn in between, while
// the CPU's cache still has them.
type CheckingReader interface {
	// ReadAndCheck is ReadAt. If the read has filled p, check runs before done. It runs off the
	// loop, under the rules for the work of scheduler.Loop.Offload.
	ReadAndCheck(p []byte, pos int64, check func(), done func(n int, err error))
}

// SyncWriter is a File that can follow a write with a Sync without a turn in between.
type SyncWriter interface {
	WriteAndSync(bufs [][]byte, pos int64, done func(err error))
}

// WriteAndSync is WriteAt, and then Sync unless the write has failed.
func WriteAndSync(f File, bufs [][]byte, pos int64, done func(err error)) {
	if w, ok := f.(SyncWriter); ok {
		w.WriteAndSync(bufs, pos, done)
		return
	}
	f.WriteAt(bufs, pos, func(err error) {
		if err != nil {
			done(err)
			return
		}
		f.Sync(done)
	})
}

// Region is a promise: Len bytes at Pos of File are written and will not change while it is in
// use. Only what lies below a partition's high watermark may be promised.
type Region struct {
	File File
	Pos  int64
	Len  int
}
