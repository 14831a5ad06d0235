package tiered

import (
	"errors"
	"math"
	"slices"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I40 for the transaction index and the producer snapshot of a remote segment. Both depend on the
// segments before it, so the oracle replays the remote log from the log start on.

// checkRemoteState continues the replay if it can. A replay that began long ago may know producers
// that the copier has rightly forgotten with the log start, so only a new replay shows a mistake.
func (c *Checker) checkRemoteState(g *logmodel.RemoteSegment, files *oracle.RemoteFiles) error {
	p := g.Source
	replay := &p.Tier.Replay
	if len(g.Batches) == 0 || g.Start < p.GaplessFrom() {
		replay.Producers = nil
		log := oracle.Segment{BaseOffset: g.Start, Bytes: files.Log}
		return inFile("a transaction index",
			log.CheckCompactedTxnIndex(files.Transactions, min(p.RepairedFrom, p.Start)))
	}
	before, last := p.Batches[g.Batches[0]].Parent, replay.Last
	replay.Last = g.Batches[len(g.Batches)-1]
	if replay.Producers != nil && last == before && c.replaySegment(g, files) == nil {
		return nil
	}
	replay.Producers = replayUpTo(p, before, g.Start)
	return c.replaySegment(g, files)
}

// replayUpTo replays the copied batches of the log that ends with a batch, at an offset.
func replayUpTo(p *logmodel.Partition, id int32, end int64) *oracle.Producers {
	var batches []oracle.Batch
	from := end
	for ; id >= 0 && from > max(p.Start, p.Cleaned.To); id = p.Batches[id].Parent {
		b, c := &p.Batches[id], p.Tier.CopyOf(id)
		if c.Bytes == nil || b.Next != from || b.Base < max(p.Start, p.Cleaned.To) {
			break
		}
		batches, from = append(batches, c.Bytes), b.Base
	}
	producers := oracle.NewProducers(from)
	aborts := producers.NewAborts(from)
	for _, b := range slices.Backward(batches) {
		producers.Replay(oracle.Segment{Bytes: b}, from, end, &aborts)
	}
	return producers
}

func (c *Checker) replaySegment(g *logmodel.RemoteSegment, files *oracle.RemoteFiles) error {
	producers := g.Source.Tier.Replay.Producers
	aborts := producers.NewAborts(g.Start)
	producers.Replay(oracle.Segment{Bytes: files.Log}, g.Start, math.MaxInt64, &aborts)
	if err := aborts.CheckTxnIndex(files.Transactions); err != nil {
		return inFile("a transaction index", err)
	}
	got, ok := oracle.ParseProducerSnapshot(files.Producers)
	if !ok {
		return errors.New("has a corrupt producer snapshot")
	}
	return inFile("a producer snapshot", producers.Check(got, func(timestamp, at int64) bool {
		isOld := c.MayHaveExpired(g.Broker, timestamp, g.Source.FirstAppendAt(at))
		return c.ledger.Waives(judge.I40, judge.ProducerExpired, isOld)
	}))
}
