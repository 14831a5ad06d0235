package storage

// Recovery changes the files that show that a log is mixed, and a crash may follow. So it creates
// an empty file for the next start as soon as it knows. The manifest cannot hold that mark, because
// a full disk withdraws it. Apache Kafka and older releases ignore the file and keep the log, so the
// mark is still valid after they have run.

const mixedFile = "mixed-files"

// mixedMark keeps the mixedFile up to date. A log without a Manager has none.
type mixedMark struct {
	is         bool // see Log.IsMixed
	isEmptying bool // it was mixed, and a truncation may have still to remove those files
	isSaved    bool
}

// IsMixed reports whether a start has found files of different moments in the log, and AcceptStart
// has not run since. Any of its records may then be missing or outdated.
func (l *Log) IsMixed() bool { return l.manifest.mixed.is }

// LooksCopied reports whether the start has found a mixed log or twins. A file-by-file copy of a
// running broker leaves those, and no crash does.
func (m *Manager) LooksCopied() bool {
	isCopied := m.hadTwins
	m.Each(func(l *Log) { isCopied = isCopied || l.IsMixed() })
	return isCopied
}

func (x *mixedMark) accept(l *Log) {
	x.is, x.isEmptying = false, x.is && len(l.segments.dropped) > 0
}

func (x *mixedMark) isNeeded(l *Log) bool {
	return l.home != nil && (x.is || x.isEmptying && isDroppingFiles(l))
}

func (x *mixedMark) isCurrent(l *Log) bool { return x.isSaved == x.isNeeded(l) }

// save creates the file durably if the log needs it.
func (x *mixedMark) save(l *Log, done func(error)) {
	if x.isSaved || !x.isNeeded(l) {
		done(nil)
		return
	}
	steps(done,
		func(next func(error)) { WriteFileAtomic(l.env.Disk, l.path(mixedFile), nil, next) },
		func(next func(error)) { x.isSaved = true; next(nil) })
}

// remove removes a file that the log does not need, after the removal of the segments is durable.
func (x *mixedMark) remove(l *Log, done func(error)) {
	if !x.isSaved || x.isNeeded(l) {
		done(nil)
		return
	}
	syncDir := func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) }
	steps(done,
		syncDir,
		func(next func(error)) { removeFile(l.env.Disk, l.path(mixedFile), next) },
		syncDir,
		func(next func(error)) { x.isSaved = false; next(nil) })
}
