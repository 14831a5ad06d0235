package coordinator

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// A round between the brokers for each heartbeat would cost more than the heartbeat. So a
// coordinator whose followers have confirmed it responds to heartbeats at once for a short time,
// and a new coordinator waits for that time. Both measure it with their monotonic clocks. The same
// holds for other requests that turn out to change nothing. A read has a round of its own.

const (
	leaseTime = 50 * time.Millisecond
	leaseWait = leaseTime + leaseTime/5 // clocks run at different rates
)

// lease is the time in which no other broker responds as the coordinator of a partition.
type lease struct {
	end            scheduler.Instant
	isPredecessors bool // the last coordinator's lease may not have ended
}

func (s *Shard) whenLeased(answer func(error)) {
	if s.Loop().Now() < s.lease.end {
		s.wait(deferred{answer: answer})
	} else {
		s.WhenCommitted(answer)
	}
}

// awaitPredecessor holds the responses of a new coordinator back. Its predecessor's lease began
// before this broker, or the leader that brought it into the ISR, stopped following.
func (s *Shard) awaitPredecessor() {
	if s.lease.isPredecessors = s.partition.IsCoordinated() && s.epoch > 0; s.lease.isPredecessors {
		s.Loop().AfterFunc(leaseWait, func() {
			s.lease.isPredecessors = false
			s.answerDue()
		})
	}
}

// WhenLoaded calls then when the loading shard of an id is ready, or with an error as Shard.Append
// does. It returns false and does nothing if the broker has Apache Kafka's rules.
func (r *Runtime) WhenLoaded(id string, then func(error)) bool {
	at, found := r.find(r.PartitionFor(id))
	if found = found && r.shards[at].partition.IsCoordinated(); found {
		r.shards[at].wait(deferred{answer: then})
	}
	return found
}
