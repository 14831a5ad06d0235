package backup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// Cut says where the logs of a Follower end in a consistent state of the source. It is immutable.
type Cut struct {
	// Taken is a time before which every acknowledged record is in the cut.
	Taken    time.Time  `json:"taken"`
	Producer int64      `json:"producerId"` // the highest one
	Topics   []CutTopic `json:"topics"`
	// MetadataEnd is an offset that the source's metadata log had with these topics; 0: unknown.
	MetadataEnd int64 `json:"metadataEnd,omitempty"`
	// Moving names some of the topics that have grown after the previous cut. If there is none, no
	// log has grown from QuietSince until Taken.
	Moving     []string  `json:"moving,omitempty"`
	QuietSince time.Time `json:"quietSince"`
}

// CutTopic is a topic of a Cut.
type CutTopic struct {
	Name       string         `json:"name"`
	ID         string         `json:"id"`
	Partitions []CutPartition `json:"partitions"`
}

// CutPartition is the offsets from Start to End of a log, and what a promotion appends to them.
type CutPartition struct {
	LeaderEpoch int32 `json:"epoch,omitempty"`
	Start       int64 `json:"start,omitempty"`
	End         int64 `json:"end,omitempty"`
	// Stable is an offset below which all transactions have ended before End.
	Stable int64 `json:"stable,omitempty"`
	// Tail has batches of __consumer_offsets after End: see truncateOffsets.
	Tail []record.Batch `json:"tail,omitempty"`
	// Markers end the open transactions, as the coordinators of a restored cluster would. So a
	// standby needs no copy of __transaction_state, and no producer of the source is known to it.
	Markers []Marker `json:"markers,omitempty"`
}

// Marker ends a producer's transaction.
type Marker struct {
	Producer int64 `json:"producerId"`
	Epoch    int16 `json:"epoch"`
	IsCommit bool  `json:"commit,omitempty"`
}

// Each visits all partitions.
func (c *Cut) Each(visit func(p event.Partition, topicID [16]byte, at *CutPartition)) {
	for _, t := range c.Topics {
		id := topicID(t.ID)
		for i := range t.Partitions {
			visit(event.Partition{Topic: t.Name, Index: int32(i)}, id, &t.Partitions[i])
		}
	}
}

// TailEnd is the offset of the first marker.
func (p *CutPartition) TailEnd() int64 {
	if len(p.Tail) == 0 {
		return p.End
	}
	return p.Tail[len(p.Tail)-1].NextOffset()
}

// Cut catches up, and returns a cut of which the store has all that it hosts. Settings has its
// topics.
func (f *Follower) Cut() (*Cut, error) {
	taken := f.o.Host.Now()
	v, err := f.catchUpWith()
	if err != nil {
		return nil, err
	}
	w, err := f.beginWindow(v, f.startTimestamp())
	if err != nil {
		return nil, err
	}
	found, err := f.findCut(w)
	if err != nil {
		return nil, err
	}
	for _, l := range f.logs {
		// A consumer may have deleted what it has processed, while its results are after the cut.
		if keptOf(l).overtakenTo > l.tail.begin.next {
			return nil, fmt.Errorf("%w: the source deleted new records of %s before they were copied",
				errAgain, l.partition)
		}
	}
	c := f.describeCut(w, found)
	c.Taken = taken.UTC().Truncate(time.Millisecond)
	if !f.settings.covers(c) {
		return nil, fmt.Errorf("%w: a topic was created again", errAgain)
	}
	f.noteMotion(c)
	return c, nil
}

func (f *Follower) describeCut(w *window, found *cut) *Cut {
	c, endings := &Cut{}, found.endings()
	for _, l := range f.logs {
		if l.partition.Index == 0 {
			c.Topics = append(c.Topics, CutTopic{Name: l.partition.Topic, ID: idText(l.topicID)})
		}
		var p CutPartition
		if l.partition.Topic != config.TransactionState {
			p = cutLog(l, w, found, endings[l.partition])
		}
		p.LeaderEpoch = l.verifiedIn
		t := &c.Topics[len(c.Topics)-1]
		t.Partitions = append(t.Partitions, p)
		f.producer = max(f.producer, l.producer)
	}
	c.Producer = f.producer
	return c
}

// cutLog chooses the ends that apply truncates a backup to.
func cutLog(l *logCopy, w *window, c *cut, endings map[int64]Marker) CutPartition {
	end, isCut := c.ends[l]
	if !isCut {
		end = l.next
	}
	p := CutPartition{End: end}
	if l.partition.Topic == config.ConsumerOffsets || l.partition.Topic == config.ShareGroupState {
		p.End = w.progress(l, c)
		p.Tail = l.tail.contentWithin(p.End, end)
	}
	p.Start, p.Stable = min(w.starts[l.partition].at, p.End), p.End
	for _, r := range l.tail.openAt(p.End) { // order: a minimum
		p.Stable = min(p.Stable, r.first)
	}
	markers := map[int64]Marker{}
	maps.Copy(markers, endings)
	for producer, r := range l.tail.openAt(end) { // order: into a map
		known := markers[producer] // without a coordinator's record the transaction hangs: abort it
		markers[producer] = Marker{producer, max(known.Epoch, r.epoch), known.IsCommit}
	}
	p.Markers = slices.SortedFunc(maps.Values(markers), func(a, b Marker) int {
		return cmp.Compare(a.Producer, b.Producer)
	})
	return p
}

// endings returns the markers of the transactions that are not complete at the cut, by partition
// and producer id. A transaction commits if the cut has that decision.
func (c *cut) endings() map[event.Partition]map[int64]Marker {
	all := map[event.Partition]map[int64]Marker{}
	for producer, txns := range c.from.txns { // order: into a map
		end := c.ends[c.from.coordinator[producer]]
		for _, x := range txns {
			for p, joined := range x.added { // order: into a map
				if joined >= end || x.completed < end {
					continue
				}
				if all[p] == nil {
					all[p] = map[int64]Marker{}
				}
				all[p][producer] = Marker{producer, x.epoch, x.isCommit && x.prepared < end}
			}
		}
	}
	return all
}

// mostMoving is the length of Cut.Moving.
const mostMoving = 5

func (f *Follower) noteMotion(c *Cut) {
	for _, l := range f.logs {
		k, name := keptOf(l), l.partition.Topic
		if k.endAtCut != l.next && len(c.Moving) < mostMoving && !slices.Contains(c.Moving, name) {
			c.Moving = append(c.Moving, name)
		}
		k.endAtCut = l.next
	}
	if c.Moving != nil || f.quietSince.IsZero() {
		f.quietSince = f.o.Host.Now().UTC().Truncate(time.Millisecond)
	}
	c.QuietSince = f.quietSince
}

// Has reports whether the store has all that it hosts of another follower's cut, and Settings has
// its topics.
//
// The cut must have begun after this follower: the stored logs do not show which of their gaps
// were in the source at the time of an earlier cut.
func (f *Follower) Has(c *Cut) bool {
	has := f.settings.covers(c) && f.producer <= c.Producer+unusedProducerIDs/2
	logs := f.byPartition()
	c.Each(func(p event.Partition, topicID [16]byte, at *CutPartition) {
		if has = has && at.isValid(); p.Topic == config.TransactionState || !f.store.Hosts(p, topicID) {
			return
		}
		l := logs[p]
		has = has && l != nil && l.topicID == topicID && l.verifiedIn == at.LeaderEpoch &&
			l.next >= at.End && l.successorsEnd <= at.End && keptOf(l).overtakenTo <= at.Start
	})
	return has
}

// isValid checks a partition that came over the network.
func (p *CutPartition) isValid() bool {
	next := p.End
	for _, content := range p.Tail {
		b, rest, err := record.Parse(content)
		if err != nil || len(rest) > 0 || b.IsLegacy() || !b.CheckCRC() || b.BaseOffset() < next {
			return false
		}
		next = b.NextOffset()
	}
	return 0 <= p.Start && p.Start <= p.End && p.Stable <= p.End && p.LeaderEpoch >= 0
}
