package storage

import "slices"

// While a log's producer states are incomplete, its transaction indexes may be wrong from some
// offset on. An empty file with that offset in its name tells the next start. Apache Kafka and older
// releases ignore the file.
//
// Counter-example without it: 1. An abort marker is corrupt, and recovery writes the index without
// that transaction. 2. The broker restarts before the repair, and trusts the index. 3. After the
// repair, read_committed consumers get the aborted records.

const reindexSuffix = ".reindex"

// saveMark makes a mark durable if the states are incomplete. It precedes any write of an index.
func (x *incomplete) saveMark(l *Log, done func(error)) {
	if !x.is || len(x.marks) > 0 && slices.Min(x.marks) <= x.from {
		done(nil)
		return
	}
	x.marks = append(x.marks, x.from)
	WriteFileAtomic(l.env.Disk, l.pathOf(x.from, reindexSuffix), nil, done)
}

// removeMarks follows the fsyncs of the corrected indexes. A mark that a power loss brings back only
// costs time.
func (x *incomplete) removeMarks(l *Log, done func(error)) {
	if x.is || len(x.marks) == 0 {
		done(nil)
		return
	}
	all := x.marks
	x.marks = nil
	remove := func(i int, next func(error)) {
		removeFile(l.env.Disk, l.pathOf(all[i], reindexSuffix), next)
	}
	steps(done,
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
		func(next func(error)) { sequence(len(all), remove, next) })
}
