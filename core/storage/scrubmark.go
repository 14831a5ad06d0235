package storage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
)

// scrubFile is the scrubber's checkpoint in the root of a log directory, where Apache Kafka
// ignores the files that it does not know.
const scrubFile = "scrub-checkpoint"

// scrubMark is how far the scrubber of a log directory has come. Times are Unix milliseconds.
type scrubMark struct {
	beganMs     int64 // the start of the latest pass; 0: there was none
	completedMs int64 // the end of the last complete pass, or the start of the first
	// The pass under way continues with the segment that has this offset.
	partition event.Partition
	offset    int64
}

func (m scrubMark) isInPass() bool { return m.partition.Topic != "" }

// marshal returns a checkpoint file: a line with the times and, during a pass, one with the offset.
func (m scrubMark) marshal() []byte {
	times := fmt.Sprintf("%d %d\n", m.beganMs, m.completedMs)
	if !m.isInPass() {
		return append(appendHead(nil, 1), times...)
	}
	p := m.partition
	return fmt.Appendf(appendHead(nil, 2), "%s%s %d %d\n", times, p.Topic, p.Index, m.offset)
}

// parseScrubMark returns the zero mark for a corrupt file: the scrubber then starts over.
func parseScrubMark(b []byte) (m scrubMark) {
	lines, _ := parseCheckpoint(b)
	n, _ := fmt.Sscan(strings.Join(lines, " "),
		&m.beganMs, &m.completedMs, &m.partition.Topic, &m.partition.Index, &m.offset)
	if n != 2 && n != 5 || min(m.beganMs, m.completedMs, int64(m.partition.Index), m.offset) < 0 {
		return scrubMark{}
	}
	return m
}

// readScrubMark reads the checkpoint, if it is among the names of the directory's files.
func (d *LogDir) readScrubMark(names []string, next func(error)) {
	if !slices.Contains(names, scrubFile) {
		next(nil)
		return
	}
	readExisting(d.Disk(), scrubFile, func(b []byte, _ error) {
		d.scrubbed = parseScrubMark(b) // an unreadable file is no reason to lose the directory
		d.scrubbedOnDisk = d.scrubbed
		next(nil)
	})
}

// writeScrubMark writes the checkpoint if it has changed. It takes no space from a full disk.
func (d *LogDir) writeScrubMark(next func(error)) {
	mark := d.scrubbed
	if mark == d.scrubbedOnDisk || d.IsFull() {
		next(nil)
		return
	}
	d.scrubbedOnDisk = mark // an error takes the directory offline
	WriteFileAtomic(d.Disk(), scrubFile, mark.marshal(), next)
}
