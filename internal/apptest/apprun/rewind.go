package apprun

import (
	"fmt"
	"sync/atomic"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	simrun "github.com/lockstep/lockstep/sim/run"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rewindWatch finds a consumer that fetches below its group's committed offset. The application
// must start at the earliest offset, so a needless reset only repeats records here. With the default
// auto.offset.reset it loses them. The watch belongs to the simulation's loop.
type rewindWatch struct {
	// floors are the committed offsets at the last moment at which no fault had an effect.
	floors map[event.Partition]int64
	// isShared: several instances have run. One may then be behind, until it learns of a rebalance.
	isShared bool
	members  map[string]bool // the client ids that have fetched committed offsets

	found atomic.Pointer[string]
}

func (w *rewindWatch) onRequest(l *simrun.Live, h errorreply.Header, frame []byte) {
	if h.API == kmsg.OffsetFetch {
		w.members[h.Client] = true
	}
	if h.API != kmsg.Fetch || len(w.floors) == 0 || !w.members[h.Client] {
		return
	}
	if req, ok := errorreply.ReadRequest(frame).(*kmsg.FetchRequest); ok {
		for _, t := range req.Topics {
			w.onTopic(l, h.Client, &t)
		}
	}
}

func (w *rewindWatch) onTopic(l *simrun.Live, client string, t *kmsg.FetchRequestTopic) {
	name := t.Topic
	if image := l.Cluster().NewestImage(); image != nil && image.TopicByID(t.TopicID) != nil {
		name = image.TopicByID(t.TopicID).Name
	}
	for _, p := range t.Partitions {
		at := place{event.Partition{Topic: name, Index: p.Partition}, p.FetchOffset}
		if floor := w.floors[at.Partition]; at.offset < floor && (at.offset == 0 || !w.isShared) {
			text := fmt.Sprintf("client %q fetches %s, although its group has committed offset %d; "+
				"if that is a reset, auto.offset.reset=latest loses records", client, at, floor)
			w.found.Store(&text)
			delete(w.floors, at.Partition)
		}
	}
}

// floors returns the least of the latest commits on each input partition.
func (g *groups) floors(inputs []*topicReader) map[event.Partition]int64 {
	all := map[event.Partition]int64{}
	for _, t := range inputs {
		readers := g.of(t.name)
		for index := range t.next {
			p := event.Partition{Topic: t.name, Index: int32(index)}
			for i, group := range readers {
				if latest := g.latest(group, p); i == 0 || latest < all[p] {
					all[p] = latest
				}
			}
		}
	}
	return all
}
