package shares

import (
	"slices"
	"sort"
	"strconv"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I20, dead-letter topics of share groups (P11, KIP-1191): each record that the group gives up has
// a dead letter, and only one; a record that a member accepted has none. A leader that takes over
// cannot know whether the last one has written a letter, so each change of the leader may bring one
// more.

// Letter is a record of the dead-letter topic.
type Letter struct {
	Partition int
	Offset    int64
	Writer    int64 // its producer id
}

// Wrote says that the dead-letter topic has a letter for a record.
func (s *Shares) Wrote(
	partition int, offset int64, l Letter, now scheduler.Instant,
) []judge.Violation {
	r, name := s.at(partition, offset), logmodel.RecordName(s.partitions[partition], offset)
	if slices.Contains(r.letters, l) {
		return nil // it was read again
	}
	r.letters = append(r.letters, l)
	successors := s.leadersSince(partition, r.lastAskedOfLeader())
	check := s.ledger.Compare(judge.I20)
	switch repeated := len(r.letters) - 1; {
	case r.accepted && !s.isDeleted(partition, offset):
		return s.violation(check, partition, offset, now, "%s was accepted, and has a dead letter",
			name)
	case repeated > 0 && repeated <= successors && check.Waives(judge.LetterRepeated, true):
	case repeated > 0 && check.Waives(judge.ProducerExpired, s.mayHaveExpired(partition, r, now)):
	case repeated > 0 && !s.isAppendLost(r):
		return s.violation(check, partition, offset, now,
			"%s has %d dead letters, and since its last delivery the leader has changed %d times",
			name, len(r.letters), successors)
	}
	return nil
}

// mayHaveExpired reports whether the writer of a record's letter may have expired before its retry.
func (s *Shares) mayHaveExpired(partition int, r *sharedRecord, now scheduler.Instant) bool {
	leaders := s.state.Intern(s.partitions[partition]).Leaders
	if len(leaders) == 0 {
		return false
	}
	node := leaders[len(leaders)-1].Node
	written := s.state.Inspector.UnixMilli(node) - now.Sub(r.lastAsked()).Milliseconds()
	return s.state.MayHaveExpired(node, written, r.lastAsked())
}

// lastAsked is when a member asked for what became the last delivery.
func (r *sharedRecord) lastAsked() scheduler.Instant {
	if n := len(r.deliveries); n > 0 {
		return r.deliveries[n-1].asked
	}
	return 0
}

// lastAskedOfLeader leaves out deliveries by a broker that did not know of its successor yet: both
// may write a letter.
func (r *sharedRecord) lastAskedOfLeader() scheduler.Instant {
	for i := len(r.deliveries) - 1; i >= 0; i-- {
		if d := &r.deliveries[i]; !d.isByDeposed {
			return d.asked
		}
	}
	return 0
}

// leadersSince counts the leaders that took over a partition since then.
func (s *Shares) leadersSince(partition int, t scheduler.Instant) (n int) {
	for _, l := range s.state.Intern(s.partitions[partition]).Leaders {
		if l.T > t {
			n++
		}
	}
	return n
}

// Unwritten is the first offset from start to end of a record that the group has given up, and that
// has no dead letter; -1 if there is none.
func (s *Shares) Unwritten(partition int, start, end int64) int64 {
	for offset := start; offset < end; offset++ {
		r := s.at(partition, offset)
		if r.accepts == 0 && len(r.letters) == 0 && s.isOver(partition, r) &&
			s.isRecord(partition, offset) &&
			!s.isCompacted(partition, offset) && !s.isLetterDeleted(r) &&
			!s.isDeleted(partition, offset) && !s.isAppendLost(r) && !s.IsLost(partition, offset) {
			return offset
		}
	}
	return -1
}

// onAppended notes where a leader of the dead-letter topic has put letters. A client does not
// read those that are lost or deleted first.
func (s *Shares) onAppended(r *logmodel.Replica, e *event.Event) {
	if r.Role != logmodel.Leading || r.Partition.ID.Topic != s.letterTopic {
		return
	}
	_ = record.Batch(e.Batch).Each(nil, func(x record.Record) error {
		partition, offset := -1, -1
		for _, h := range x.Headers {
			switch n, err := strconv.Atoi(string(h.Value)); {
			case err != nil:
			case string(h.Key) == "__dlq.errors.partition":
				partition = n
			case string(h.Key) == "__dlq.errors.offset":
				offset = n
			}
		}
		if offset >= 0 && partition >= 0 && partition < len(s.partitions) {
			of := s.at(partition, int64(offset))
			at := e.Offset + int64(x.OffsetDelta)
			of.appended = append(of.appended, Letter{
				Partition: int(r.Partition.ID.Index), Offset: at,
			})
		}
		return nil
	})
}

// anyLetter reports whether a test holds for one of the letters that were appended for a record.
func (s *Shares) anyLetter(
	r *sharedRecord, test func(p *logmodel.Partition, offset int64) bool,
) bool {
	return slices.ContainsFunc(r.appended, func(l Letter) bool {
		id := event.Partition{Topic: s.letterTopic, Index: int32(l.Partition)}
		return test(s.state.Intern(id), l.Offset)
	})
}

// isLetterDeleted reports whether retention has taken a record's letter before a client read it,
// as it does where the clocks of the brokers are days apart.
func (s *Shares) isLetterDeleted(r *sharedRecord) bool {
	deleted := s.anyLetter(r, func(p *logmodel.Partition, offset int64) bool {
		return offset < p.Start
	})
	return s.ledger.Waives(judge.I20, judge.Retained, deleted)
}

// isAppendLost reports whether a record's letter is at an offset at which the dead-letter topic
// has lost a record. Then it is lost itself, or the client had read beyond it already.
func (s *Shares) isAppendLost(r *sharedRecord) bool {
	return s.ledger.Waives(judge.I20, judge.RecordsLost,
		s.anyLetter(r, func(p *logmodel.Partition, offset int64) bool {
			return p.Committed.Lost.Has(offset)
		}))
}

// isRecord reports whether a client has written what is at an offset: not a coordinator, whose
// markers end transactions.
func (s *Shares) isRecord(partition int, offset int64) bool {
	p := s.state.Intern(s.partitions[partition])
	c := &p.Committed
	i := sort.Search(len(c.Batches), func(i int) bool {
		return p.Batches[c.Batches[i]].Next > offset
	})
	if i == len(c.Batches) {
		return true
	}
	b := &p.Batches[c.Batches[i]]
	return b.Base <= offset && !b.Control && !b.Gone && s.withheld(partition, offset) == none
}

// isCompacted reports whether the record may have been compacted before its letter was written.
func (s *Shares) isCompacted(partition int, offset int64) bool {
	p := s.state.Intern(s.partitions[partition])
	return s.ledger.Waives(judge.I20, judge.Compacted,
		p.IsSuperseded(offset) || p.AreGone(offset, offset+1))
}
