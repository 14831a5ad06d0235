package check

import (
	"slices"
	"sort"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I20, dead-letter topics of share groups (P11, KIP-1191): each record that the group gives up has a dead
// letter, and only one; a record that a member accepted has none. A leader that takes over cannot know
// whether the last one has written a letter, so each change of the leader may bring one more. A letter
// may be missing if the leader could not write it for as long as Kafka's brokers try.

// Letter is a record of the dead-letter topic.
type Letter struct {
	Partition int
	Offset    int64
	Writer    int64 // its producer id
}

// lostLetters is that a leader gave up the letters of some records.
type lostLetters struct {
	partition event.Partition
	offsetRange
	t scheduler.Instant
}

// letterPatience is how long a leader tries at least.
const letterPatience = 30 * time.Second

func (s *State) onDeadLettersLost(e *event.Event) {
	lost := offsetRange{e.Offset, e.Offset + e.Len}
	s.lostLetters = append(s.lostLetters, lostLetters{e.Partition, lost, s.now})
}

// Wrote says that the dead-letter topic has a letter for a record.
func (s *Shares) Wrote(partition int, offset int64, l Letter, now scheduler.Instant) []Violation {
	r, name := s.at(partition, offset), recordName(s.partitions[partition], offset)
	if slices.Contains(r.letters, l) {
		return nil // it was read again
	}
	r.letters = append(r.letters, l)
	successors := s.leadersSince(partition, r.lastAskedOfLeader())
	s.state.compared(judge.I20)
	switch repeated := len(r.letters) - 1; {
	case r.accepted && !s.isDeleted(partition, offset):
		return s.letterViolation(partition, offset, now, "%s was accepted, and has a dead letter", name)
	case repeated > 0 && repeated <= successors && s.state.excuses.take(LetterRepeated):
	case repeated > 0 && !s.isAppendLost(r):
		return s.letterViolation(partition, offset, now, "%s has %d dead letters, and since its last delivery the leader "+
			"has changed %d times", name, len(r.letters), successors)
	}
	return nil
}

// lastAsked is when a member asked for what became the last delivery.
func (r *sharedRecord) lastAsked() scheduler.Instant {
	if n := len(r.deliveries); n > 0 {
		return r.deliveries[n-1].asked
	}
	return 0
}

// lastAskedOfLeader leaves out deliveries by a broker that did not know of its successor yet: both may
// write a letter.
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
	for _, l := range s.state.intern(s.partitions[partition]).leaders {
		if l.t > t {
			n++
		}
	}
	return n
}

// Unwritten is the first offset from start to end of a record that the group has given up, and that has
// no dead letter; -1 if there is none.
func (s *Shares) Unwritten(partition int, start, end int64) int64 {
	for offset := start; offset < end; offset++ {
		r := s.at(partition, offset)
		if r.accepts == 0 && len(r.letters) == 0 && s.isOver(partition, r) && s.isRecord(partition, offset) &&
			!s.isLetterLost(partition, offset, r.lastAsked()) && !s.isCompacted(partition, offset) &&
			!s.isLetterDeleted(r) && !s.isDeleted(partition, offset) &&
			!s.isAppendLost(r) && !s.IsLost(partition, offset) {
			return offset
		}
	}
	return -1
}

// onAppended notes where a leader of the dead-letter topic has put letters. A client does not
// read those that are lost or deleted first.
func (s *Shares) onAppended(r *replica, e *event.Event) {
	if r.role != leading || r.part.id.Topic != s.letterTopic {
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
			of.appended = append(of.appended, Letter{Partition: int(r.part.id.Index), Offset: at})
		}
		return nil
	})
}

// anyLetter reports whether a test holds for one of the letters that were appended for a record.
func (s *Shares) anyLetter(r *sharedRecord, test func(p *partition, offset int64) bool) bool {
	return slices.ContainsFunc(r.appended, func(l Letter) bool {
		id := event.Partition{Topic: s.letterTopic, Index: int32(l.Partition)}
		return test(s.state.intern(id), l.Offset)
	})
}

// isLetterDeleted reports whether retention has taken a record's letter before a client read it,
// as it does where the clocks of the brokers are days apart.
func (s *Shares) isLetterDeleted(r *sharedRecord) bool {
	deleted := s.anyLetter(r, func(p *partition, offset int64) bool { return offset < p.start })
	return s.state.excuses.takeIf(Retained, deleted)
}

// isAppendLost reports whether a record's letter is at an offset at which the dead-letter topic
// has lost a record. Then it is lost itself, or the client had read beyond it already.
func (s *Shares) isAppendLost(r *sharedRecord) bool {
	return s.state.excuses.takeIf(RecordsLost, s.anyLetter(r, func(p *partition, offset int64) bool {
		return p.committed.lost.has(offset)
	}))
}

// isRecord reports whether a client has written what is at an offset: not a coordinator, whose markers
// end transactions.
func (s *Shares) isRecord(partition int, offset int64) bool {
	p := s.state.intern(s.partitions[partition])
	c := &p.committed
	i := sort.Search(len(c.batches), func(i int) bool { return p.batches[c.batches[i]].next > offset })
	if i == len(c.batches) {
		return true
	}
	b := &p.batches[c.batches[i]]
	return b.base <= offset && !b.control && !b.gone && s.withheld(partition, offset) == none
}

// isCompacted reports whether the record may have been compacted before its letter was written.
func (s *Shares) isCompacted(partition int, offset int64) bool {
	p := s.state.intern(s.partitions[partition])
	return s.state.excuses.takeIf(Compacted, p.isSuperseded(offset) || p.areGone(offset, offset+1))
}

func (s *Shares) isLetterLost(partition int, offset int64, since scheduler.Instant) bool {
	return slices.ContainsFunc(s.state.lostLetters, func(l lostLetters) bool {
		covers := l.partition == s.partitions[partition] && l.from <= offset && offset < l.to
		return covers && l.t.Sub(since) >= letterPatience && s.state.excuses.take(LettersLost)
	})
}

func (s *Shares) letterViolation(
	partition int, offset int64, t scheduler.Instant, format string, args ...any,
) []Violation {
	return as("I20", s.violation(partition, offset, t, format, args...))
}
