package simdisk

import (
	"bytes"
	"path"
	"strings"
)

// Lose deletes a file or a directory durably, as a repair of the file system does. Open handles
// keep the file, and report disk.ErrUnlinked after each change. It reports whether there was one.
func (d *Disk) Lose(name string) bool {
	p, err := d.locateExisting(name)
	if err != nil {
		return false
	}
	p.node().markLost()
	d.record(move{node: p.node(), from: p})
	d.history.renamed(name)
	d.journal.settlePrefix(len(d.journal.moves))
	return true
}

func (n *inode) markLost() {
	n.isLost = true
	for _, child := range n.entries { // order: each alone
		child.markLost()
	}
}

// Put gives the disk a durable file with these bytes, and the directories above it. A name that
// ends with a slash is a directory. A running process must not have the file open.
func (d *Disk) Put(name string, b []byte) error {
	if err := d.mkdir(path.Dir(name)); err != nil {
		return err
	}
	if strings.HasSuffix(name, "/") {
		d.journal.settlePrefix(len(d.journal.moves))
		return nil
	}
	if _, err := d.open(name); err != nil {
		return err
	}
	d.journal.settlePrefix(len(d.journal.moves))
	d.Overwrite(name, b)
	return nil
}

// Overwrite gives an existing file other bytes, on the device and in the page cache. The process
// may be running, and its open handles then read them.
func (d *Disk) Overwrite(name string, b []byte) {
	n := d.file(name)
	d.used += int64(len(b)) - n.size()
	n.data, n.lends, n.changes, n.forgotten = bytes.Clone(b), false, nil, nil
	d.history.written(n)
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
