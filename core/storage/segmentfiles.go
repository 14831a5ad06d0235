package storage

// Suffixes that the files of a replacement have after their own.
const (
	cleanedSuffix = ".cleaned" // recovery deletes the file
	swapSuffix    = ".swap"    // recovery completes the swap
)

// segmentSuffixes are of the files that a segment may have; the log itself is the last.
var segmentSuffixes = [...]string{txnIndexSuffix, timeIndexSuffix, indexSuffix, logSuffix}

// segmentFiles is the files of the segment at a base offset. Any of them may be missing.
type segmentFiles struct {
	log    *Log
	base   int64
	suffix string // after their own; empty for a segment of the log
}

func (f segmentFiles) remove(done func(error)) {
	sequence(len(segmentSuffixes), func(i int, next func(error)) {
		removeFile(f.log.env.Disk, f.log.pathOf(f.base, segmentSuffixes[i], f.suffix), next)
	}, done)
}

// rename gives the files another suffix, the log file last.
func (f segmentFiles) rename(suffix string, done func(error)) {
	l := f.log
	sequence(len(segmentSuffixes), func(i int, next func(error)) {
		own := segmentSuffixes[i]
		renameFile(l.env.Disk, l.pathOf(f.base, own, f.suffix), l.pathOf(f.base, own, suffix), next)
	}, done)
}
