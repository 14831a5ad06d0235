package schedule

import (
	"math/rand/v2"
	"time"
)

// The sizes of a CorruptSegment. CorruptTwoReplicas and CorruptUnderCache are added to one of the
// first three.
const (
	CorruptAnyBit int64 = iota
	CorruptOffsetOrEpoch
	CorruptSector
	CorruptTwoReplicas
	CorruptUnderCache = 2 * CorruptTwoReplicas
)

// corruptSegment draws corruption in the old records of a running broker. The brokers scrub, and
// validate what they serve: otherwise clients get corrupt bytes until a broker finds them.
func corruptSegment() *Beside {
	return &Beside{
		oneIn: 8,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target = of(pick(r, RoleLeader, RoleLeader, RoleFollower), drawPartition(r, o))
			f.At += 500 * time.Millisecond
			f.Size = r.Int64N(CorruptTwoReplicas) + pick(r, 0, 0, CorruptTwoReplicas)
			f.Size += pick(r, 0, 0, CorruptUnderCache)
			if f.Size%CorruptTwoReplicas != CorruptSector { // a sector fails the connection
				o.verifyFetches()
			}
		},
		story: newReplicaMeetsCorruption,
		shape: func(r *rand.Rand, o *Options) {
			o.useScrubber(pick(r, 2000, 5000, 10000))
			if r.IntN(2) == 0 {
				o.Cluster.CleanerBackoff = time.Hour // so that compacted logs can be struck too
			}
		},
	}
}

// newReplicaMeetsCorruption has a new replica copy the log, or a restarted broker read it, soon
// after the corruption.
func newReplicaMeetsCorruption(r *rand.Rand, _ *Options, f *Fault) []Fault {
	next := Fault{Kind: pick(r, Reassign, Reassign, Kill, PowerLoss, CleanRestart), Target: f.Target}
	next.At, next.For = f.At+drawUpTo(r, 100*time.Millisecond), 500*time.Millisecond
	if next.Kind == Reassign {
		next.Size = r.Int64N(WaysToReassign)
	}
	return []Fault{next}
}

const corruptScenarios = 7

// drawCorruption corrupts one batch, and lets one kind of reader meet it first. Only the last
// scenario scrubs.
func (s *Schedule) drawCorruption(r *rand.Rand, scenario int) {
	const second, moment = time.Second, 100 * time.Millisecond
	o := &s.Options
	c, t := &o.Cluster, &o.Topics[0]
	c.CleanerBackoff, t.Partitions = time.Hour, 1
	o.drawFailover(r)
	leader, at := of(RoleLeader, drawPartition(r, o)), span{4 * second, 7 * second}.draw(r)
	f := Fault{Kind: CorruptSegment, Target: leader, Size: r.Int64N(CorruptTwoReplicas)}
	switch scenario {
	case 0: // a consumer, for which the broker validates
		f.Size, o.Consumers[0].Rewind = r.Int64N(CorruptSector), 2*second
	case 1: // a consumer, whose connection fails
		f.Size, o.Consumers[0].Rewind = CorruptSector, 2*second
	case 2: // a new replica
		c.Brokers, f.Size = max(c.Brokers, 4), CorruptOffsetOrEpoch
		move := Fault{Kind: Reassign, Target: leader, Size: r.Int64N(WaysToReassign)}
		s.addFault(move, at+time.Millisecond, second)
	case 3: // the coordinator's successor
		home, _ := o.drawCoordinatedClients(r)
		for _, t := range []*TopicOptions{&o.Offsets, &o.Transactions.Log} {
			t.RF, t.MinISR = min(t.RF, 2), min(t.MinISR, 1)
		}
		f.Target, at = of(RoleFollower, home), at+4*second
		s.addFault(Fault{Kind: CleanRestart, Target: of(RoleLeader, home)}, at+second, second)
	case 4: // the rebuild of producer states after a truncation
		c.Session, c.Heartbeat, o.Producers[0].Idempotent = 3*second, second/2, true
		s.addFault(Fault{Kind: IsolateNodes, Target: leader}, at+2*moment, 8*second)
	case 5: // log recovery, often of a last batch
		f.Size, t.Compact = pick(r, CorruptOffsetOrEpoch, f.Size), false
		s.addFault(Fault{Kind: Kill, Target: leader}, at+10*time.Microsecond, second)
	default: // the scrubber, which is the only reader of a follower's log
		o.useScrubber(pick(r, 2000, 5000))
		f.Target = pick(r, leader, of(RoleFollower, drawPartition(r, o)))
		f.Size = pick(r, f.Size, CorruptOffsetOrEpoch) + pick(r, 0, CorruptUnderCache)
	}
	if f.Size%CorruptTwoReplicas != CorruptSector {
		o.verifyFetches()
	}
	s.addFault(f, at, moment)
}
