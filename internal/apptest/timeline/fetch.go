package timeline

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetches is the records that have reached clients.
type fetches struct {
	// sessions has the fetch offsets, which an incremental request repeats only when they change.
	sessions   map[session]map[event.Partition]int64
	deliveries []*delivery
	byBatch    map[*batch][]*delivery
}

type session struct{ broker, id int32 }

// delivery is one batch in one Fetch response.
type delivery struct {
	*batch
	from        int64 // the client drops the batch's records before its fetch offset
	to          string
	when        scheduler.Instant
	uncommitted bool // the isolation level
}

func newFetches() fetches {
	return fetches{sessions: map[session]map[event.Partition]int64{}, byBatch: map[*batch][]*delivery{}}
}

func (b *builder) onFetched(c *call, req *kmsg.FetchRequest) {
	resp, ok := c.response.(*kmsg.FetchResponse)
	if !ok || resp.ErrorCode != 0 {
		return
	}
	from := b.fetches.sessions[session{c.conn.broker, req.SessionID}]
	if from == nil || req.SessionEpoch <= 0 {
		from = map[event.Partition]int64{}
	}
	if resp.SessionID != 0 {
		b.fetches.sessions[session{c.conn.broker, resp.SessionID}] = from
	}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			from[b.logs.name(t.Topic, t.TopicID, p.Partition)] = p.FetchOffset
		}
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			name := b.logs.name(t.Topic, t.TopicID, p.Partition)
			if p.ErrorCode == kerr.OffsetOutOfRange.Code {
				b.onError(c, p.ErrorCode, offsets{span(name, from[name], from[name])}.String())
			}
			b.onRecords(name, p.RecordBatches, delivery{
				from: from[name], to: c.client, when: c.ended, uncommitted: req.IsolationLevel == 0,
			})
		}
	}
}

func (b *builder) onRecords(name event.Partition, records []byte, all delivery) {
	for len(records) > 0 {
		raw, rest, err := record.Parse(records)
		if err != nil {
			return // a response may end within a batch
		}
		records = rest
		t := b.logs.of(name).batches[batchID{raw.BaseOffset(), raw.LeaderEpoch()}]
		if t == nil || t.isMarker || t.last < all.from {
			continue
		}
		d := all
		d.batch, d.from = t, max(all.from, t.first)
		b.fetches.deliveries = append(b.fetches.deliveries, &d)
		b.fetches.byBatch[t] = append(b.fetches.byBatch[t], &d)
	}
}

// onShareFetched needs no history: the broker counts deliveries to a share group itself.
func (b *builder) onShareFetched(c *call) {
	resp, ok := c.response.(*kmsg.ShareFetchResponse)
	if !ok {
		return
	}
	var again offsets
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			for _, r := range p.AcquiredRecords {
				if r.DeliveryCount > 1 {
					name := b.logs.name("", t.TopicID, p.Partition)
					again = append(again, span(name, r.FirstOffset, r.LastOffset))
				}
			}
		}
	}
	if again != nil {
		b.add(entry{
			at: c.ended, client: c.client, kind: FetchedAgain, weight: notable, offsets: again,
			say: func(o offsets, _ int) string {
				return fmt.Sprintf("acquires %s, which its share group has had before", o)
			},
		})
	}
}

func (b *builder) describeFetches() {
	// One response is one event, however many batches it has.
	type response struct {
		when     scheduler.Instant
		to, text string
	}
	index := map[response]int{}
	for _, d := range b.fetches.deliveries {
		e, ok := b.describeDelivery(d)
		if !ok {
			continue
		}
		r := response{d.when, d.to, e.say(nil, 0)}
		if i, ok := index[r]; ok {
			b.entries[i].offsets = append(b.entries[i].offsets, e.offsets...)
			continue
		}
		index[r] = len(b.entries)
		b.add(e)
	}
}

func (b *builder) describeDelivery(d *delivery) (e entry, ok bool) {
	e = entry{at: d.when, client: d.to, offsets: offsets{span(d.partition, d.from, d.last)}}
	if d.isAborted() {
		e.kind, e.weight = FetchedAborted, harmful
		e.say = func(o offsets, _ int) string {
			return fmt.Sprintf("fetches %s with read_uncommitted: their transaction aborts", o)
		}
		return e, d.uncommitted
	}
	earlier := b.fetchedBefore(d)
	if earlier == nil {
		return e, false
	}
	e.kind, e.weight, e.offsets[0].First = FetchedAgain, notable, max(d.from, earlier.from)
	e.say = func(o offsets, _ int) string {
		if earlier.to == d.to {
			return fmt.Sprintf("fetches %s again", o)
		}
		return fmt.Sprintf("fetches %s, which %s of its group has fetched before", o,
			clientName(earlier.to))
	}
	return e, true
}

// fetchedBefore finds the earlier delivery to the same client id or group that began at the lowest
// offset of the batch.
func (b *builder) fetchedBefore(d *delivery) (found *delivery) {
	all := b.fetches.byBatch[d.batch]
	for _, earlier := range all[:slices.Index(all, d)] {
		isSame := earlier.to == d.to || b.groups.areTogether(earlier.to, d.to, d.partition.Topic)
		if isSame && (found == nil || earlier.from < found.from) {
			if found = earlier; found.from <= d.from {
				break
			}
		}
	}
	return found
}

// unfetched returns the records from one offset to below another that neither the client of a
// commit nor a member of its group has fetched since some time.
func (b *builder) unfetched(k *commit, name event.Partition, from, to int64,
	since scheduler.Instant) (missed offsets) {
	p := b.logs.of(name)
	if p.isCompacted {
		return nil // a record may have been superseded before the fetch
	}
	log := p.final()
	i, _ := slices.BinarySearchFunc(log, from, func(t *batch, offset int64) int {
		return int(min(max(t.last-offset, -1), 1))
	})
	for _, t := range log[i:] {
		if t.first >= to {
			break
		}
		end := min(t.last+1, to)
		for _, d := range b.fetches.byBatch[t] {
			if d.when >= since && (d.to == k.client || b.groups.mayFetchFor(k.group, d.to)) {
				end = min(end, d.from)
			}
		}
		if first := max(t.first, from); t.counts() && first < end {
			missed = append(missed, span(name, first, end-1))
		}
	}
	return missed
}
