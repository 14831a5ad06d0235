package check

import (
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// checkIdentities requires that acknowledgements, consumers and disks agree: each record was sent
// with that content and has one offset, and each offset has one record.
func (c *checker) checkIdentities() {
	places, ids := map[string]place{}, map[place]string{}
	observe := func(rule, id string, sum uint32, at place) {
		if s := c.sent[id]; s == nil || s.Sum != sum || s.Partition != at.Partition {
			c.fail("invented", "no client sent %q as it is at %v", id, at)
		}
		if other, ok := places[id]; ok && other != at {
			c.fail(rule, "%s is at %v and at %v", id, other, at)
		}
		if other, ok := ids[at]; ok && other != id {
			c.fail("moved", "%v has both %s and %s", at, other, id)
		}
		places[id], ids[at] = at, id
	}
	for _, r := range c.stored() {
		observe("duplicated", r.id, r.sum, r.place)
	}
	for _, e := range c.all(history.Ack, history.Read) {
		observe("moved", e.ID, e.Sum, placeOf(e))
	}
}

// stream is the traffic of one client or group in one partition.
type stream struct {
	name string
	history.Partition
}

// checkOrder requires rising offsets of each producer, and of each consumer without a group.
func (c *checker) checkOrder() {
	acks := map[string]*history.Event{}
	for _, e := range c.all(history.Ack) {
		acks[e.ID] = e
	}
	next := map[stream]int64{}
	for _, e := range c.all(history.Send, history.Read) {
		s := stream{e.Client, e.Partition}
		if e.Kind == history.Send {
			e = acks[e.ID]
		}
		if e == nil || e.Group != "" {
			continue
		}
		if e.Offset < next[s] {
			c.fail("reordered", "%s got %v after offset %d", s.name, placeOf(e), next[s]-1)
		}
		next[s] = e.Offset + 1
	}
}

// checkDurability requires that each record which was acknowledged or consumed is still stored.
func (c *checker) checkDurability() {
	committed, seen := c.committedTransactions(), map[string]bool{}
	for _, e := range c.all(history.Ack, history.Read) {
		l, s := c.byName[e.Partition], c.sent[e.ID]
		if s == nil || seen[e.ID] {
			continue
		}
		seen[e.ID] = true
		switch {
		case l == nil || e.Offset >= l.end:
			c.fail("lost", "%s was at %v, after the log's end", e.ID, placeOf(e))
		case l.records[e.Offset].id == e.ID:
		case l.superseded(s.Key, e.Offset), l.compacted() && s.Txn != "" && !committed[s.Txn]:
			c.Counts[recordsCompacted]++
		default:
			c.fail("lost", "%s was at %v", e.ID, placeOf(e))
		}
	}
}
