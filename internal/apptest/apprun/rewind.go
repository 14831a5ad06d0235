package apprun

import (
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	simrun "github.com/lockstep/lockstep/sim/run"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rewindWatch finds a consumer that fetches below its group's committed offset. The application
// must start at the earliest offset, so a needless reset only repeats records here. With the
// default auto.offset.reset it loses them. The watch belongs to the simulation's loop.
type rewindWatch struct {
	// floors are the committed offsets at the last moment at which no fault had an effect.
	floors map[groupPartition]int64
	// isShared: several instances have run. One may then be behind, until it learns of a rebalance.
	isShared bool
	groups   map[string][]string // by client id, those whose offsets it has fetched

	found atomic.Pointer[rewind]
}

// rewind is a fetch below a committed offset.
type rewind struct {
	text     string
	at       place
	isShared bool
	outputs  int // of the record at that place, before the fetch
}

// isConfirmed reports whether the fetch has had an effect. One of several instances may still fetch
// a partition that it has lost, and drop the records. So its output must show them.
func (w *rewind) isConfirmed(l *ledger) bool {
	return !w.isShared || l.options.Outputs == nil || l.outputsOf(w.at) > w.outputs
}

// outputsOf counts the outputs of the input record at a place, also the aborted ones.
func (l *ledger) outputsOf(at place) (n int) {
	for _, it := range l.filter(func(it *item) bool { return slices.Contains(it.places, at) }) {
		for _, out := range l.outputs {
			if slices.Contains(out.ids, it.id) {
				n++
			}
		}
	}
	return n
}

func (w *rewindWatch) onRequest(l *simrun.Live, h errorreply.Header, frame []byte) {
	if h.API != kmsg.OffsetFetch && (h.API != kmsg.Fetch || w.groups[h.Client] == nil) {
		return
	}
	switch req := errorreply.ReadRequest(frame).(type) {
	case *kmsg.OffsetFetchRequest:
		w.addGroup(h.Client, req.Group)
		for _, g := range req.Groups {
			w.addGroup(h.Client, g.Group)
		}
	case *kmsg.FetchRequest:
		for _, t := range req.Topics {
			w.onTopic(l, h.Client, &t)
		}
	}
}

func (w *rewindWatch) addGroup(client, group string) {
	if group != "" && !slices.Contains(w.groups[client], group) {
		w.groups[client] = append(w.groups[client], group)
	}
}

func (w *rewindWatch) onTopic(l *simrun.Live, client string, t *kmsg.FetchRequestTopic) {
	name := t.Topic
	if image := l.Cluster().NewestImage(); image != nil && image.TopicByID(t.TopicID) != nil {
		name = image.TopicByID(t.TopicID).Name
	}
	for _, p := range t.Partitions {
		at := place{event.Partition{Topic: name, Index: p.Partition}, p.FetchOffset}
		floor := int64(math.MaxInt64)
		for _, group := range w.groups[client] { // consumers of several groups may share a client id
			floor = min(floor, w.floors[groupPartition{group, at.Partition}])
		}
		if at.offset < floor && (at.offset == 0 || !w.isShared) {
			text := fmt.Sprintf("client %q fetches %s, although its group has committed offset %d; "+
				"if that is a reset, auto.offset.reset=latest loses records", client, at, floor)
			w.found.Store(&rewind{text: text, at: at, isShared: w.isShared})
			delete(w.floors, groupPartition{w.groups[client][0], at.Partition})
		}
	}
}

// latestCommits returns each group's highest commit on the partitions of some topics.
func (g *groups) latestCommits(topics []string) map[groupPartition]int64 {
	all := map[groupPartition]int64{}
	for key := range g.commits { // order: each alone
		if slices.Contains(topics, key.Topic) {
			all[key] = g.latest(key.group, key.Partition)
		}
	}
	return all
}
