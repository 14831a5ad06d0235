// Package shares checks the deliveries of share groups (I18) and their dead letters (I20).
package shares

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/checkers/coordinators"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// I18, share groups (P11): a record is with one member at a time; what a member was told is done is
// never delivered again, nor more often than the limit allows; and a delivery that was given back
// counts, whoever leads the partition by then. It compares what members were told. An offset is
// excused if its record, or its state, was lost as the configuration allows.

// Shares is what the members of a share group saw.
type Shares struct {
	state      *coordinators.Checker
	ledger     *judge.Ledger
	violations judge.Violations
	partitions []event.Partition
	records    [][]sharedRecord      // by partition, then offset
	unheard    [][]scheduler.Instant // by partition: when members gave up to wait for a fetch
	limit      int16
	// letterTopic is the group's dead-letter topic; empty if it has none.
	letterTopic string
	group       string // its id; empty: the history is not compared with committed records
	committed   bool   // it reads only records of committed transactions
}

// sharedRecord is what is known of an offset.
type sharedRecord struct {
	deliveries []delivery
	done       scheduler.Instant // when it was known that nobody gets it any more; 0: not known
	least      int16             // deliveries that are stored since then
	since      scheduler.Instant
	open       int // times that a member said it was done, and has not been answered
	accepts    int // times that a member may have accepted it
	accepted   bool
	letters    []Letter
	appended   []Letter // that any leader of the dead-letter topic has appended, read or not
}

// delivery is that of a record to a member, which asked and was answered then.
type delivery struct {
	member    string
	count     int16
	asked, at scheduler.Instant
	// isByDeposed: the broker had a successor as the leader. Without a witness it may not know that,
	// and the successor may give the same record to another member.
	isByDeposed bool
}

// isDeposed reports whether another broker leads a partition in a later epoch.
func (s *Shares) isDeposed(partition int, broker int32) bool {
	leaders := s.state.Intern(s.partitions[partition]).Leaders
	return len(leaders) > 0 && leaders[len(leaders)-1].Node != broker
}

// Acknowledgement is what a member said of a record.
type Acknowledgement uint8

// The acknowledgements. Renewals are told by none: a member that may go on says later what became
// of the record.
const (
	Accepted Acknowledgement = iota
	Rejected                 // the group has given it up
	GaveBack                 // another delivery may follow
)

// ends reports whether a record that was acknowledged so is done.
func (a Acknowledgement) ends() bool { return a != GaveBack }

// New starts the history of a share group.
func New(
	l *judge.Ledger, c *coordinators.Checker, partitions []event.Partition, limit int,
	letterTopic string,
) *Shares {
	s := &Shares{
		state: c, partitions: partitions, limit: int16(limit), letterTopic: letterTopic,
		records: make([][]sharedRecord, len(partitions)),
		unheard: make([][]scheduler.Instant, len(partitions)),
	}
	s.ledger = l.To(s.violations.Add)
	logmodel.Add(&c.On.After[event.Appended], s.onAppended)
	return s
}

// Follow has the history be compared with the committed records of the group with that id, and
// says whether its share.isolation.level is read_committed.
func (s *Shares) Follow(group string, readCommitted bool) {
	s.group, s.committed = group, readCommitted
}

// withheld returns the batch at an offset if the group must not get it: the group reads committed
// records, and the batch's transaction is aborted or open. Otherwise it returns none.
func (s *Shares) withheld(partition int, offset int64) int32 {
	if !s.committed {
		return none
	}
	p := s.state.Intern(s.partitions[partition])
	id := p.Committed.At(p, offset)
	if id == none || !p.Batches[id].Transactional || p.Batches[id].Control {
		return none
	}
	if p.Txns.OutcomeAt(offset) == logmodel.Committed &&
		!s.ledger.Waives(judge.I18, judge.RecordsLost, p.Committed.Lost.Batches[id]) {
		return none
	}
	return id
}

// isUncommitted reports whether a record that was delivered should have been withheld. A range of
// acquired offsets also covers the records that compaction has removed.
func (s *Shares) isUncommitted(partition int, offset int64) bool {
	p, id := s.state.Intern(s.partitions[partition]), s.withheld(partition, offset)
	return id != none &&
		!s.ledger.Waives(judge.I18, judge.RecordsLost, p.Committed.Lost.Batches[id]) &&
		!s.ledger.Waives(judge.I18, judge.Compacted,
			p.IsSuperseded(offset) || p.Batches[id].Gone) &&
		!s.ledger.Waives(judge.I18, judge.AbortMarkerCompacted, p.IsMarkerCleaned(id)) &&
		!s.isDeleted(partition, offset)
}

func (s *Shares) at(partition int, offset int64) *sharedRecord {
	for int64(len(s.records[partition])) <= offset {
		s.records[partition] = append(logmodel.WithRoom(s.records[partition]), sharedRecord{})
	}
	return &s.records[partition][offset]
}

// Delivered says that a broker gave a member a record, for the count-th time.
func (s *Shares) Delivered(
	member string, broker int32, partition int, offset int64, count int16, asked,
	now scheduler.Instant,
) []judge.Violation {
	r, name := s.at(partition, offset), logmodel.RecordName(s.partitions[partition], offset)
	d := delivery{member, count, asked, now, s.isDeposed(partition, broker)}
	r.deliveries = append(r.deliveries, d)
	wasDone, wasGivenBack := r.done > 0 && r.done < asked,
		r.since > 0 && r.since < asked && count <= r.least
	check := s.ledger.Compare(judge.I18)
	switch {
	case (wasDone || wasGivenBack) && check.Waives(judge.LeaderDeposed, d.isByDeposed):
	case wasDone:
		return s.violation(check, partition, offset, now,
			"%s acquired %s, which was finished at %s", member, name, judge.Seconds(r.done))
	case s.isUncommitted(partition, offset):
		return s.violation(check, partition, offset, now,
			"%s acquired %s, whose transaction is not committed", member, name)
	case count > s.limit:
		return s.violation(check, partition, offset, now,
			"%s was delivered %d times, and the limit is %d", name, count, s.limit)
	case wasGivenBack:
		return s.violation(check, partition, offset, now,
			"%s was released after delivery %d, and the next delivery has the count %d", name,
			r.least, count)
	}
	return nil
}

// Unheard says that a member got no answer to a fetch. The leader may have given it any record.
func (s *Shares) Unheard(partition int, now scheduler.Instant) {
	s.unheard[partition] = append(s.unheard[partition], now)
}

// Said says that a member sends an acknowledgement. Unless the answer is a refusal, it may have
// been taken.
func (s *Shares) Said(partition int, offset int64, a Acknowledgement) {
	r := s.at(partition, offset)
	if a.ends() {
		r.open++
	}
	if a == Accepted {
		r.accepts++
	}
}

// Refused says that an acknowledgement was not taken.
func (s *Shares) Refused(partition int, offset int64, a Acknowledgement) {
	r := s.at(partition, offset)
	if a.ends() {
		r.open--
	}
	if a == Accepted {
		r.accepts--
	}
}

// Acknowledged says that what a member said of a record was taken; it had asked for that then.
func (s *Shares) Acknowledged(
	member string, partition int, offset int64, a Acknowledgement, asked, now scheduler.Instant,
) []judge.Violation {
	r := s.at(partition, offset)
	var mine *delivery
	least := s.limit // the acknowledgement may be of any of the member's deliveries
	for i := range r.deliveries {
		if r.deliveries[i].member == member {
			mine, least = &r.deliveries[i], min(least, r.deliveries[i].count)
		}
	}
	if mine == nil {
		panic(fmt.Sprintf("check: %s acknowledged offset %d, which it never had", member, offset))
	}
	r.accepted = r.accepted || a == Accepted
	if a.ends() || mine.count >= s.limit {
		r.done = now
	} else {
		r.least, r.since = mine.count, now
	}
	if s.group != "" {
		if found := s.checkStored(member, partition, offset, a, least, now); found != nil {
			return found
		}
	}
	check := s.ledger.Compare(judge.I18)
	for i := range r.deliveries {
		if d := &r.deliveries[i]; d.member != member && d.asked > mine.at && d.at < asked &&
			!s.isDeleted(partition, offset) &&
			!check.Waives(judge.LeaderDeposed, d.isByDeposed || mine.isByDeposed) {
			return s.violation(check, partition, offset, now,
				"%s was held by %s since %s, and was delivered to %s at %s",
				logmodel.RecordName(s.partitions[partition], offset), member,
				judge.Seconds(mine.at), d.member, judge.Seconds(d.at))
		}
	}
	if r.accepted && len(r.letters) > 0 && !s.isDeleted(partition, offset) {
		return s.violation(check.As(judge.I20), partition, offset, now,
			"%s was accepted, and has a dead letter",
			logmodel.RecordName(s.partitions[partition], offset))
	}
	return nil
}

// isDeleted reports whether retention may have taken a record. Leaders take any word on such a one.
func (s *Shares) isDeleted(partition int, offset int64) bool {
	return s.ledger.Waives(judge.I18, judge.Retained,
		offset < s.state.Intern(s.partitions[partition]).Start)
}

// Missing is the first offset from start to end that still has to be given to somebody; -1 if there
// is none.
func (s *Shares) Missing(partition int, start, end int64) int64 {
	for offset := start; offset < end; offset++ {
		if r := s.at(partition, offset); !s.isOver(partition, r) &&
			!s.isDeleted(partition, offset) && s.withheld(partition, offset) == none &&
			!s.IsLost(partition, offset) {
			return offset
		}
	}
	return -1
}

// isOver reports whether a record may be done, as far as members know.
func (s *Shares) isOver(partition int, r *sharedRecord) bool {
	if r.done > 0 || r.open > 0 || len(r.letters) > 0 {
		return true
	}
	if len(r.deliveries) == 0 {
		return s.mayReachLimit(partition, delivery{})
	}
	// Responses can overtake each other. A delivery may be the leader's last one, unless a fetch
	// that was sent after its arrival has got the record too.
	var lastAsked scheduler.Instant
	for _, d := range r.deliveries {
		lastAsked = max(lastAsked, d.asked)
	}
	return slices.ContainsFunc(r.deliveries, func(d delivery) bool {
		return d.at >= lastAsked && s.mayReachLimit(partition, d)
	})
}

// mayReachLimit reports whether a delivery may have used up the limit. Each response that was lost
// since then may have been one more.
func (s *Shares) mayReachLimit(partition int, d delivery) bool {
	count := int(d.count)
	if count >= int(s.limit) {
		return true
	}
	for _, t := range s.unheard[partition] {
		if t >= d.asked {
			count++
		}
	}
	return s.ledger.Waives(judge.I18, judge.FetchUnanswered, count >= int(s.limit))
}

// violation reports what is wrong with a record, unless it was lost as the configuration allows.
func (s *Shares) violation(
	check judge.Comparison, partition int, offset int64, t scheduler.Instant, format string,
	args ...any,
) []judge.Violation {
	if !s.IsLost(partition, offset) {
		cause := "a client received the response at " + judge.Seconds(t)
		check.At(t).Fail("P11", cause, format, args...)
	}
	return s.violations.Take()
}

// IsLost reports whether the record at an offset, or the group's state of it, was lost as the
// configuration allows. Another record may be at that offset now.
func (s *Shares) IsLost(partition int, offset int64) bool {
	p := s.state.Intern(s.partitions[partition])
	lost := p.Committed.Lost.Has(offset) || s.stored(partition).IsLost(offset)
	return s.ledger.Waives(judge.I18, judge.RecordsLost, lost)
}

// IsExcused reports whether a partition has lost its whole state as the configuration allows, and
// the group has not initialized it again.
func (s *Shares) IsExcused(partition int) bool {
	return s.ledger.Waives(judge.I18, judge.RecordsLost,
		s.stored(partition).IsLost(coordinators.Unbounded-1))
}

// stored returns the committed state of a partition of the share group.
func (s *Shares) stored(partition int) *coordinators.ShareLog {
	p := s.state.Intern(s.partitions[partition])
	return s.state.ShareLog(coordlog.ShareKey{
		Group: s.group, TopicID: string(p.TopicID[:]), Partition: p.ID.Index,
	})
}

// checkStored reports a violation unless the committed state has an acknowledgement of a delivery.
func (s *Shares) checkStored(
	member string, partition int, offset int64, a Acknowledgement, count int16,
	now scheduler.Instant,
) []judge.Violation {
	s.state.FollowCoordinators()
	check, wrong := s.ledger.Compare(judge.I29), ""
	if state := s.stored(partition).State; state == nil {
		wrong = fmt.Sprintf("%s has no committed state", s.partitions[partition])
	} else if d := state.At(offset); !isStored(a, count, d) {
		wrong = fmt.Sprintf("the committed state has it as %s", d)
	}
	if wrong == "" || s.isDeleted(partition, offset) {
		return nil
	}
	return s.violation(check, partition, offset, now, "%s has acknowledged %s, but %s",
		member, logmodel.RecordName(s.partitions[partition], offset), wrong)
}

func isStored(a Acknowledgement, count int16, d coordlog.Delivery) bool {
	return d.IsFinished() || a != Accepted && d.State == coordlog.Archiving ||
		a == GaveBack && d.Count >= count
}
