package storage

import "github.com/google/btree"

// logTree holds logs by partition, and counts them in their directories' LogDir.logs.
type logTree struct{ *btree.BTreeG[*Log] }

func newLogTree() logTree {
	less := func(a, b *Log) bool { return a.partition.Compare(b.partition) < 0 }
	return logTree{btree.NewG(16, less)}
}

// ReplaceOrInsert makes l the log of its partition.
func (t logTree) ReplaceOrInsert(l *Log) {
	if old, found := t.BTreeG.ReplaceOrInsert(l); found {
		old.home.logs--
	}
	l.home.logs++
}

// Delete removes the log of l's partition, if there is one.
func (t logTree) Delete(l *Log) {
	if old, found := t.BTreeG.Delete(l); found {
		old.home.logs--
	}
}
