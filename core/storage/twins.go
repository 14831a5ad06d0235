package storage

import (
	"fmt"
	"path"
	"slices"

	"github.com/lockstep/lockstep/core/event"
)

// Two log directories may each have a log of one partition:
//
//   - The logs are of two topics of one name, and one was deleted while its directory was offline.
//     They stay rivals until the metadata names the topic.
//   - One log has no topic id, because its creation was interrupted or its files are stale. They
//     stay rivals too, and the log with the id comes first.
//   - They are twins, of one topic. No crash leaves those, but a copy of a broker that was moving
//     the log does. The start keeps the newer twin, and sets the other aside as a stray.

// adopt takes in a log that the start has found.
func (m *Manager) adopt(l *Log) {
	first := m.Get(l.partition)
	if first == nil || precedes(l, first) {
		m.logs.ReplaceOrInsert(l)
		l = first
	}
	if l != nil {
		m.rivals = append(m.rivals, l)
	}
}

// precedes reports whether a log is more likely than its rival to be the partition's.
func precedes(l, rival *Log) bool {
	if areTwins(l, rival) {
		return slices.Compare(rankOf(l), rankOf(rival)) > 0
	}
	return l.topicID != [16]byte{} && rival.topicID == [16]byte{}
}

// rankOf orders twins. Those with one end are from a copy by hand, which may be unfinished.
func rankOf(l *Log) []int64 {
	var whole, known int64
	if len(l.corruption.current()) == 0 && !l.IsStartInDoubt() {
		whole = 1
	}
	if _, isKnown := l.home.points[l.partition]; isKnown {
		known = 1 // its directory has its log start offset
	}
	return []int64{int64(l.EpochAt(l.next - 1)), l.next, whole, -l.segments.first().base, known}
}

func areTwins(l, rival *Log) bool {
	return l.topicID == rival.topicID && l.topicID != [16]byte{}
}

// settleTwins sets the older twins aside. Both logs may be outdated, so the broker counts as not
// cleanly shut down. So it does if a rival without a topic id has records.
func (m *Manager) settleTwins(done func(error)) {
	var older []*Log
	m.rivals = slices.DeleteFunc(m.rivals, func(l *Log) bool {
		isTwin := areTwins(l, m.Get(l.partition))
		if isTwin || l.topicID == [16]byte{} && l.next > 0 {
			l.home.distrustMark()
		}
		if isTwin {
			older = append(older, l)
		}
		return isTwin
	})
	m.hadTwins = len(older) > 0
	sequence(len(older), func(i int, next func(error)) {
		m.setTwinAside(older[i], func() { next(m.failBrokenDirs()) })
	}, done)
}

// setTwinAside makes a log a stray without a topic id, so that no partition takes it back.
//
// Counter-example with the id: the other twin's disk is missing at a later start. The stray leads
// in a new epoch, and so is the newer twin when that disk is back.
func (m *Manager) setTwinAside(l *Log, done func()) {
	d, kept := l.home, m.Get(l.partition)
	if kept == nil || !d.IsOnline() {
		done()
		return
	}
	if l.segments.first().base < kept.segments.first().base {
		kept.manifest.hasLostFirst = true
	}
	removeID := func(_ *stray, done func(error)) {
		steps(done,
			func(next func(error)) { removeFile(d.Disk(), l.path(partitionMetadataFile), next) },
			func(next func(error)) { d.Disk().SyncDir(l.dir, next) })
	}
	m.makeStray(l, [16]byte{}, removeID, func(s *stray, err error) {
		if err == nil {
			d.env.Event.Emit(&event.Event{
				Kind: event.FileCorrupt, Partition: l.partition, Peer: -1, Epoch: -1, Offset: -1,
				IsSetAside: true, Note: fmt.Sprintf(
					"%s: %s has this log too, up to offset %d. This one ends at %d, and is set aside as %s",
					path.Join(d.Path, l.dir), kept.home.Path, kept.next, l.next, s.name),
			})
			emitRecovered(kept, 0) // the last such event may be the other twin's
		}
		done()
	})
}
