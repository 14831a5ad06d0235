package check

import (
	"cmp"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I21, copies of truncated records (P12): before a replica truncates below its own high watermark, or
// records that an election gave up, it has a durable copy of them.
// The copies stay within log.truncated.max.bytes.

const (
	truncatedDir             = "truncated/"
	defaultTruncatedMaxBytes = 1 << 30
)

// checkTruncatedCopy runs when a replica truncates to offset, before the model follows.
func (s *State) checkTruncatedCopy(r *replica, offset int64) {
	mayMatter := offset < r.trusted || r.part.hasGivenUp || s.promises.TruncatedMaxBytes > 0
	if r.part == s.metadata || r.part.deleted || !mayMatter {
		return
	}
	copied, size := s.readTruncatedCopies(r)
	limit := cmp.Or(s.promises.TruncatedMaxBytes, defaultTruncatedMaxBytes)
	cause := s.did(r.node.id, "truncated its log")
	s.compared(judge.I21)
	if limit > 0 && size > limit {
		s.violate("P12", "I21", cause, "broker %d keeps %d bytes of truncated records of %s, "+
			"and log.truncated.max.bytes is %d", r.node.id, size, r.part.id, limit)
		return
	}
	for i := r.slotAt(max(offset, r.local())); i < len(r.slots) && r.at(i).next <= r.written; i++ {
		b := r.at(i)
		if b.next > r.trusted && !b.givenUp {
			return
		}
		if b.gone && limit >= 0 && size+int64(b.size) > limit {
			return // the copy may have ended at this batch before the cleaner removed it
		}
		if b.gone || copied[batchName{b.base, b.epoch}] {
			continue
		}
		s.compared(judge.I21)
		if limit < 0 || size+int64(b.size) <= limit {
			s.violate("P12", "I21", cause, "broker %d truncated record %s, which was committed, "+
				"and has no copy; its high watermark was %d", r.node.id, recordName(r.part.id, b.base), r.trusted)
		}
		return
	}
}

// batchName identifies a batch within a partition.
type batchName struct {
	base  int64
	epoch int32
}

// readTruncatedCopies returns the batches in a replica's durable copies, and their bytes.
func (s *State) readTruncatedCopies(r *replica) (copied map[batchName]bool, size int64) {
	copied = map[batchName]bool{}
	for _, name := range s.in.Files(r.node.id, r.part.topicID, r.part.dir+truncatedDir) {
		file := s.in.Durable(r.node.id, r.part.topicID, name)
		size += int64(len(file))
		w := walk{expect: none, visit: func(b record.Batch) {
			copied[batchName{b.BaseOffset(), b.LeaderEpoch()}] = true
		}}
		w.segment(name, file)
	}
	return copied, size
}
