package check

import (
	"errors"
	"math"
	"slices"

	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I40 for the transaction index and the producer snapshot of a remote segment. Both depend on the
// segments before it, so the oracle replays the remote log from the log start on.

// remoteReplay is the replay up to the end of the segment that was copied last.
type remoteReplay struct {
	producers *oracle.Producers // nil: there is no replay to continue
	last      int32             // the last batch that it has
}

// checkRemoteState continues the replay if it can. A replay that began long ago may know producers
// that the copier has rightly forgotten with the log start, so only a new replay shows a mistake.
func (s *State) checkRemoteState(g *remoteSegment, files *oracle.RemoteFiles) error {
	p := g.part
	replay := &p.tier.replay
	if len(g.batches) == 0 || g.Start < p.cleaned.to {
		replay.producers = nil
		log := oracle.Segment{BaseOffset: g.Start, Bytes: files.Log}
		return inFile("a transaction index", log.CheckCompactedTxnIndex(files.Transactions))
	}
	before, last := p.batches[g.batches[0]].parent, replay.last
	replay.last = g.batches[len(g.batches)-1]
	if replay.producers != nil && last == before && s.replaySegment(g, files) == nil {
		return nil
	}
	replay.producers = p.replayUpTo(before, g.Start)
	return s.replaySegment(g, files)
}

// replayUpTo replays the copied batches of the log that ends with a batch, at an offset.
func (p *partition) replayUpTo(id int32, end int64) *oracle.Producers {
	var batches []oracle.Batch
	from := end
	for ; id >= 0 && from > max(p.start, p.cleaned.to); id = p.batches[id].parent {
		b, c := &p.batches[id], p.tier.copyOf(id)
		if c.bytes == nil || b.next != from || b.base < max(p.start, p.cleaned.to) {
			break
		}
		batches, from = append(batches, c.bytes), b.base
	}
	producers := oracle.NewProducers(from)
	aborts := producers.NewAborts(from)
	for _, b := range slices.Backward(batches) {
		producers.Replay(oracle.Segment{Bytes: b}, from, end, &aborts)
	}
	return producers
}

func (s *State) replaySegment(g *remoteSegment, files *oracle.RemoteFiles) error {
	producers := g.part.tier.replay.producers
	aborts := producers.NewAborts(g.Start)
	producers.Replay(oracle.Segment{Bytes: files.Log}, g.Start, math.MaxInt64, &aborts)
	if err := aborts.CheckTxnIndex(files.Transactions); err != nil {
		return inFile("a transaction index", err)
	}
	got, ok := oracle.ParseProducerSnapshot(files.Producers)
	if !ok {
		return errors.New("has a corrupt producer snapshot")
	}
	return inFile("a producer snapshot", producers.Check(got, func(timestamp int64) bool {
		return s.isBeyondExpiry(g.Broker, timestamp)
	}))
}
