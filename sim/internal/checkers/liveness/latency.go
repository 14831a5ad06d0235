package liveness

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Latency is the final latency check. No fault is active and no buggify site fires. Each producer
// writes one record at a time to its partitions in turn, and the brokers must acknowledge quickly.
type Latency struct {
	Setting
	on    bool
	left  []int             // by producer, the records that it has still to write
	taken [][]time.Duration // by producer and partition, how long the responses took
	ends  int64             // the sum of the log end offsets when the check began
}

// Rounds is how many records a producer writes to each partition. One response may wait for a new
// connection, and one for a leader that has just moved.
const Rounds = 4

// Begin has the producers write.
func (e *Latency) Begin() {
	producers := e.Clients.Producers
	e.on, e.ends = true, e.logEnds()
	e.left = make([]int, len(producers))
	e.taken = make([][]time.Duration, len(producers)*len(producers[0].Lanes))
	for i, p := range producers {
		if e.Schedule.Options.Producers[i].Acks != 0 {
			e.left[i] = Rounds * len(p.Lanes)
			e.next(i)
		}
	}
}

// Unfinished names a producer that still writes. It is empty if none does.
func (e *Latency) Unfinished() string {
	if i := slices.IndexFunc(e.left, func(n int) bool { return n > 0 }); i >= 0 {
		return e.Clients.Producers[i].Name + " still writes"
	}
	return ""
}

func (e *Latency) next(producer int) {
	p := e.Clients.Producers[producer]
	p.Loop.After(time.Millisecond, func() {
		l := p.Lanes[e.left[producer]%len(p.Lanes)]
		l.Add(1)
		l.Pump()
	})
}

// OnResponse takes how long a batch was under way, and has its producer write the next one.
func (e *Latency) OnResponse(b *client.Batch, took time.Duration) {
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
func (e *Latency) logEnds() (sum int64) {
	for _, l := range e.Clients.Producers[0].Lanes {
		if n := e.Cluster.Leader(l.Part.ID); n != nil {
			sum += n.Broker.Replicas().Partition(l.Part.ID).Log().LogEndOffset()
		}
	}
	return sum
}

// HadOtherWrites reports whether the brokers have also appended other records since Begin. Those
// of a producer with acks=0 may arrive late, and delay the acknowledgements.
func (e *Latency) HadOtherWrites() bool {
	answered := 0
	for _, taken := range e.taken {
		answered += len(taken)
	}
	return e.logEnds()-e.ends > int64(answered)
}

// Check compares the second fastest response of each partition with its bound. The bound does not
// hold next to other writes, so Check then records a gap.
func (e *Latency) Check() {
	e.on = false
	if e.HadOtherWrites() {
		e.Ledger.Exclude("the latency of a healthy cluster",
			"the brokers appended other records during the measurement", judge.LV)
		return
	}
	for i, p := range e.Clients.Producers {
		for _, l := range p.Lanes {
			taken := e.taken[i*len(p.Lanes)+l.Ordinal]
			slices.Sort(taken)
			check := e.Ledger.Compare(judge.LV)
			if most := Promptness(&e.Schedule.Options, l.Part.ID.Topic); len(taken) > 1 && taken[1] > most {
				check.Fail("P9", "this was measured before "+judge.Seconds(e.World.Now()),
					"%d of %d records of %s for %s took %s or longer to be acknowledged, though no "+
						"fault is active; %s is enough",
					len(taken)-1, len(taken), p.Name, l.Part.ID, taken[1], most)
				return
			}
		}
	}
}

const smallSegment = 64 << 10

// Promptness is the time in which a record is acknowledged by a cluster that has nothing else to do: the request, two fetches of a follower and the answer are
// under way, and two disks write, and sync if the topic says so. In 1,300 seeds that took at most 16 ms with usual links and disks.
func Promptness(o *schedule.Options, topic string) time.Duration {
	most := 40*time.Millisecond + 8*o.Cluster.LongestDelay()
	t := o.Topic(topic)
	if t.FlushMessages > 0 || o.FlushesEveryAppend(t) {
		most += 4 * o.Cluster.DiskSync
	}
	rollsByTime := t.SegmentTime > 0 || o.Property("log.roll.ms") != ""
	// New segments then begin all the time, and wait for the fsync of the old ones.
	if t.SegmentBytes < smallSegment || rollsByTime {
		most += 8 * o.Cluster.DiskSync
	}
	return most
}
