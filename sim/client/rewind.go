package client

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// startRewinding has a consumer go back to old records now and then, until the faults end.
func (c *consumer) startRewinding() {
	if c.o.Rewind > 0 {
		c.rewindLater(c.all.world.Stream(c.all.schedule.Seed, "rewinds/"+c.Name))
	}
}

// rewindLater goes back in all partitions at once, so that one fetch has several old offsets.
func (c *consumer) rewindLater(r *rand.Rand) {
	c.Loop.After(1+time.Duration(r.Int64N(2*int64(c.o.Rewind))), func() {
		if c.all.isStopping {
			return
		}
		toStart := r.IntN(2) == 0
		for _, p := range c.Positions {
			switch {
			case p.phase != fetching:
				continue
			case toStart || len(p.Epochs) == 0 || p.Epochs[0].From >= p.Offset:
				p.seekToStart()
			default:
				p.seekBack(p.Epochs[0].From + r.Int64N(p.Offset-p.Epochs[0].From))
			}
			if c.o.Version >= firstFollowerFetch && r.IntN(4) == 0 {
				p.fetchFrom(p.drawFollower(r))
			}
		}
		c.rewindLater(r)
	})
}

// seekToStart has the position ask for the log start, and read from there.
func (p *Position) seekToStart() {
	p.lease++ // a request for the old position may be under way
	p.phase = needsOffset
	p.prepare()
}

// seekBack returns to an offset that the consumer has read. It may lie inside a batch.
func (p *Position) seekBack(offset int64) {
	p.consumer.all.moved(p.consumer, p, offset)
	p.Back(offset)
}

// ReadAgain has every consumer read all partitions from their log start.
func (a *Clients) ReadAgain() {
	for _, c := range a.Consumers {
		for _, p := range c.Positions {
			p.lease++
			p.phase = needsOffset
		}
		c.Loop.After(0, c.onLeaders)
	}
}

// Reread is ReadAgain, in which a consumer that sends ListOffsets also looks up the timestamp of
// each batch. isDone reports whether all consumers are back where they were.
func (a *Clients) Reread() (isDone func() bool) {
	var all []*Position
	for _, c := range a.Consumers {
		all = append(all, c.Positions...)
	}
	for _, p := range all {
		p.rereadTo = max(p.rereadTo, p.Offset)
	}
	a.ReadAgain()
	isBehind := func(p *Position) bool {
		log := a.cluster.Replica(p.part.Leader, p.part.ID) // an unclean election may shorten it
		return p.phase != fetching || log == nil || p.Offset < min(p.rereadTo, log.HighWatermark())
	}
	return func() bool { return !slices.ContainsFunc(all, isBehind) }
}

// Positions calls f for the position of each consumer in each partition that it is fetching from
// the leader that it knows.
func (a *Clients) Positions(f func(x Reading)) {
	for _, c := range a.Consumers {
		for _, p := range c.Positions {
			if p.phase == fetching && p.valid == p.part.leaderEpoch && p.source() == p.part.Leader {
				f(Reading{
					Consumer: c.index, Host: c.Name, Partition: p.part.ID, Leader: p.part.Leader,
					LeaderEpoch: p.valid, Offset: p.Offset,
				})
			}
		}
	}
}

// Reading is where a consumer is in a partition.
type Reading struct {
	Consumer            int
	Host                string
	Partition           event.Partition
	Leader, LeaderEpoch int32
	Offset              int64
}
