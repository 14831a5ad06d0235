package tier

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

var errWrongStore = errors.New("the store lacks the partition's earlier segments")

// checkStore verifies, before a broker's first copy of a partition, that its store is the one with
// the partition's earlier segments: it must have the newest or the oldest of those that are only
// remote. done may run before checkStore returns.
//
// Counter-example: a broker starts before the store's volume is mounted. It copies segments into
// the empty mount point and deletes its own. Then the volume is mounted and hides the copies.
func (c *copier) checkStore(done func(error)) {
	t := c.t
	v, local := t.view(), t.log().LocalStartOffset()
	newest := v.find(local - 1)
	if c.knowsStore || local == t.log().LogStartOffset() || newest < 0 {
		done(nil)
		return
	}
	anchors := []*segment{v.chain[newest].segment, v.chain[0].segment}
	var try func(i int)
	try = func(i int) {
		key := t.m.cfg.Layout.LogKey(&anchors[i].Segment)
		t.m.store.get(key, 0, nil, func(_ int, _ int64, err error) {
			switch {
			case !errors.Is(err, disk.ErrNotExist):
				c.knowsStore = err == nil
				done(err)
			case i+1 < len(anchors):
				try(i + 1)
			default:
				c.reportWrongStore(key, local)
				done(errWrongStore)
			}
		})
	}
	try(0)
}

func (c *copier) reportWrongStore(key string, localStart int64) {
	t := c.t
	t.m.meter(t.id.Topic).CopyErrors++
	t.m.env.Event.Emit(&event.Event{
		Kind: event.RemoteStoreMismatch, Partition: t.replica.ID(), TopicID: t.id.TopicID,
		Peer: -1, Epoch: c.role.epoch, Offset: localStart, Note: fmt.Sprintf("%q", key),
	})
}
