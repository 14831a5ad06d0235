package storage

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/network"
)

// OnRegionError takes the error of a connection that could not read a region of a segment. The log
// inspects the segment, and hands out no more regions up to its end: see needsCopy.
func (m *Manager) OnRegionError(e *network.RegionError) {
	m.Each(func(l *Log) {
		for g := range l.segments.ends() {
			if g.file != nil && unwrapped(g.file) == e.Region.File {
				l.onUnsendable(g, e)
				return
			}
		}
	})
}

func (l *Log) onUnsendable(g *segment, e *network.RegionError) {
	l.Suspect(g.base)
	if l.needsCopy(g.base) {
		return
	}
	l.unsendable = g
	l.env.Event.Emit(&event.Event{
		Kind: event.SendFailed, Partition: l.partition, TopicID: l.topicID, Peer: -1, Epoch: -1,
		Offset: g.base, Note: fmt.Sprintf("%s, bytes %d to %d: %v",
			l.fullPath(l.pathOf(g.base, logSuffix)), e.Region.Pos,
			e.Region.Pos+int64(e.Region.Len)-1, e.Err),
	})
}

// needsCopy reports whether a read from an offset may reach a segment that could not be sent. Such
// a read is verified. Its error then fails one partition and not the connection, and it succeeds if
// only sendfile fails.
func (l *Log) needsCopy(offset int64) bool {
	g := l.unsendable
	return g != nil && !g.removed && offset < l.endOf(g)
}
