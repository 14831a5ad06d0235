package simdisk

import (
	"bytes"
	"path"
)

// Lose deletes a file or a directory durably, as a repair of the file system does. Open handles
// keep the file. It reports whether there was one.
func (d *Disk) Lose(name string) bool {
	p, err := d.locateExisting(name)
	if err != nil {
		return false
	}
	d.record(move{node: p.node(), from: p})
	d.journal.settlePrefix(len(d.journal.moves))
	return true
}

// Put gives the disk a file with these bytes, all of it durable, in a directory that is there; the process must be dead.
func (d *Disk) Put(name string, b []byte) error {
	if err := d.mkdir(path.Dir(name)); err != nil {
		return err
	}
	n, err := d.open(name)
	if err != nil {
		return err
	}
	d.journal.settlePrefix(len(d.journal.moves))
	n.data, n.lends, n.changes = bytes.Clone(b), false, nil
	d.recount()
	return nil
}

// Overwrite gives an existing file other bytes, on the device and in the page cache. The process
// may be running, and its open handles then read them.
func (d *Disk) Overwrite(name string, b []byte) {
	n := d.file(name)
	d.used += int64(len(b)) - n.size()
	n.data, n.lends, n.changes, n.forgotten = bytes.Clone(b), false, nil, nil
}

// WatchReads returns a function that reports whether the node has read a file since this call,
// while the file had the content that it has now.
func (d *Disk) WatchReads(name string) func() bool {
	n, wasRead := d.file(name), false
	content := bytes.Clone(n.data)
	n.onRead = func() { wasRead = wasRead || bytes.Equal(n.data, content) }
	return func() bool { return wasRead }
}

// Dir is a directory, whatever its name becomes.
type Dir struct{ node *inode }

// Dir finds a directory; ok is false if there is none.
func (d *Disk) Dir(name string) (dir Dir, ok bool) {
	n := d.find(name)
	return Dir{n}, n != nil && n.isDir()
}

// IsLinked reports whether any name still leads to the directory.
func (d Dir) IsLinked() bool { return d.node.linked }
