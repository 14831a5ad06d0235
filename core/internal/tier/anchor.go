package tier

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/event"
)

var errWrongStore = errors.New("the store lacks the partition's earlier segments")

// checkStore verifies, before a broker's first copy of a partition, that its store is the one with
// the partition's earlier segments: it must have a segment that is only remote. done may run
// before checkStore returns.
//
// The marker alone does not tell: two brokers with different stores may both have written one for
// the cluster's first copies.
func (c *copier) checkStore(done func(error)) {
	t := c.t
	v := t.view()
	if v == nil || !c.isCurrent() {
		done(errRoleChanged)
		return
	}
	local := t.log().LocalStartOffset()
	newest := v.find(local - 1)
	if c.knowsStore || local == t.log().LogStartOffset() || newest < 0 {
		done(nil)
		return
	}
	anchors := anchorsOf(v.chain[:newest+1])
	t.m.store.findAny(anchors, func(found bool, err error) {
		if c.knowsStore = found; !found && err == nil {
			c.reportWrongStore(t.m.cfg.Layout.LogKey(&anchors[0].Segment), local)
			err = errWrongStore
		}
		done(err)
	})
}

// anchorsOf returns up to maxWitnesses segments, evenly spread from the newest to the oldest.
func anchorsOf(chain []span) (anchors []*segment) {
	count, last := min(len(chain), maxWitnesses), len(chain)-1
	for i := range count {
		anchors = append(anchors, chain[last-i*last/max(count-1, 1)].segment)
	}
	return anchors
}

func (c *copier) reportWrongStore(key string, localStart int64) {
	t := c.t
	t.m.env.Event.Emit(&event.Event{
		Kind: event.RemoteStoreMismatch, Partition: t.replica.ID(), TopicID: t.id.TopicID,
		Peer: -1, Epoch: c.role.epoch, Offset: localStart, Note: fmt.Sprintf("%q", key),
	})
}
