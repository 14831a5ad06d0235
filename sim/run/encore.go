package run

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// encore is the last part of a run that has one: nothing is wrong any more, no rare path is taken, and each producer writes a record to one partition after
// the other, each when the one before is answered. A core that sits on acknowledgements has no excuse then (P9).
type encore struct {
	run   *run
	on    bool
	left  []int             // by producer, the records that it has still to write
	taken [][]time.Duration // by producer and partition, how long its answers took
	ends  int64             // the sum of the log end offsets when it began
}

// encoreRounds is how often each partition's turn comes. One answer may wait for a new connection, and one for a leader that has just moved.
const encoreRounds = 4

// play has the producers write, and waits until all is settled again.
func (e *encore) play() bool {
	producers := e.run.clients.Producers
	e.run.phase("encore")
	e.on, e.ends = true, e.logEnds()
	e.left, e.taken = make([]int, len(producers)), make([][]time.Duration, len(producers)*len(producers[0].Lanes))
	for i, p := range producers {
		if e.run.schedule.Options.Producers[i].Acks != 0 {
			e.left[i] = encoreRounds * len(p.Lanes)
			e.next(i)
		}
	}
	settled := e.run.mustBecome(e.run.schedule.Options.Settle, "after more records", func() string {
		if i := slices.IndexFunc(e.left, func(n int) bool { return n > 0 }); i >= 0 {
			return producers[i].Name + " still writes"
		}
		return e.run.unsettled()
	})
	e.on = false
	if settled {
		e.judge()
	}
	return settled
}

func (e *encore) next(producer int) {
	p := e.run.clients.Producers[producer]
	p.Loop.After(time.Millisecond, func() {
		l := p.Lanes[e.left[producer]%len(p.Lanes)]
		l.Add(1)
		l.Pump()
	})
}

// onAnswered takes how long a batch was under way, and has its producer write the next one.
func (e *encore) onAnswered(b *client.Batch, took time.Duration) {
	if !e.on {
		return
	}
	i := b.Lane.Producer.Index()
	at := i*len(b.Lane.Producer.Lanes) + b.Lane.Ordinal
	if took != client.NeverAnswered {
		e.taken[at] = append(e.taken[at], took)
	}
	if e.left[i]--; e.left[i] > 0 {
		e.next(i)
	}
}

// logEnds adds up the log end offsets of all leaders.
func (e *encore) logEnds() (sum int64) {
	for _, l := range e.run.clients.Producers[0].Lanes {
		if n := e.run.cluster.Leader(l.Part.ID); n != nil {
			sum += n.Broker.Replicas().Partition(l.Part.ID).Log().LogEndOffset()
		}
	}
	return sum
}

// judge looks at the second fastest answer of each partition. It does not where brokers had to write
// other records, too: those of a producer that waits for no answer may come late.
func (e *encore) judge() {
	answered := 0
	for _, taken := range e.taken {
		answered += len(taken)
	}
	if e.run.judge.exempt(judge.OtherWrites, e.logEnds()-e.ends > int64(answered)) {
		return
	}
	for i, p := range e.run.clients.Producers {
		for _, l := range p.Lanes {
			taken := e.taken[i*len(p.Lanes)+l.Ordinal]
			slices.Sort(taken)
			e.run.clients.Compared(judge.LV)
			if most := promptness(&e.run.schedule.Options, l.Part.ID.Topic); len(taken) > 1 && taken[1] > most {
				e.run.Violate("P9", "LV", fmt.Sprintf("P9 broken: %d of %d records of %s for "+
					"%s took %s or longer to be acknowledged, though no fault is active; %s is enough",
					len(taken)-1, len(taken), p.Name, l.Part.ID, taken[1], most), "this was measured before "+check.Seconds(e.run.world.Now()))
				return
			}
		}
	}
}

const smallSegment = 64 << 10

// promptness is the time in which a record is acknowledged by a cluster that has nothing else to do: the request, two fetches of a follower and the answer are
// under way, and two disks write, and sync if the topic says so. In 1,300 seeds that took at most 16 ms with usual links and disks.
func promptness(o *schedule.Options, topic string) time.Duration {
	most := 40*time.Millisecond + 8*o.Cluster.MaxLinkDelay
	t := o.Topic(topic)
	if t.FlushMessages > 0 {
		most += 4 * o.Cluster.DiskSync
	}
	if t.SegmentBytes < smallSegment || t.SegmentTime > 0 { // new ones begin all the time, and wait for the old ones to be synced
		most += 8 * o.Cluster.DiskSync
	}
	return most
}
