package check

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// This file follows the committed records of __remote_log_metadata, for the checkers in
// tiercopy.go, tierdelete.go and tiersettled.go.

const remoteMetadataTopic = "__remote_log_metadata"

// remoteMetadataLog is one partition of that topic.
type remoteMetadataLog struct {
	part    *partition
	decoded map[int32][]oracle.RemoteRecord // by batch
	applied []int32                         // the committed batches that the model has
}

func (m *remote) logOf(p *partition) *remoteMetadataLog {
	for _, l := range m.logs {
		if l.part == p {
			return l
		}
	}
	l := &remoteMetadataLog{part: p, decoded: map[int32][]oracle.RemoteRecord{}}
	m.logs = append(m.logs, l)
	return l
}

// observeRemoteMetadata takes an event of a replica after the model of the replica has.
func (s *State) observeRemoteMetadata(r *replica, e *event.Event) {
	if s.remote == nil || r.role != leading || r.part.id.Topic != remoteMetadataTopic {
		return
	}
	switch e.Kind {
	case event.Appended:
		s.decodeRemoteRecords(r, oracle.Batch(e.Batch))
	case event.HighWatermark:
		s.followRemoteMetadata()
	}
}

func (s *State) decodeRemoteRecords(r *replica, b oracle.Batch) {
	l := s.remote.logOf(r.part)
	records, _ := b.Records() // I13 reports a corrupt batch
	for _, x := range records {
		decoded, err := oracle.ParseRemoteRecord(x.Value)
		s.compared(judge.I40)
		if err != nil {
			s.violate("P13", "I40", s.did(r.node.id, "appended it"), "record %s cannot be decoded: %v",
				recordName(r.part.id, x.Offset), err)
			return
		}
		l.decoded[r.last()] = append(l.decoded[r.last()], decoded)
	}
}

// followRemoteMetadata brings the model up to date. It keeps the effect of a record that was
// committed and then lost, because brokers may have read that record.
func (s *State) followRemoteMetadata() {
	for _, l := range s.remote.logs {
		committed := l.part.committed.batches
		n := min(len(l.applied), len(committed))
		for n > 0 && l.applied[n-1] != committed[n-1] {
			n--
		}
		l.applied = append(l.applied[:n], committed[n:]...)
		for _, id := range committed[n:] {
			for i := range l.decoded[id] {
				s.applyRemoteRecord(l, &l.decoded[id][i])
			}
		}
	}
}

// applyRemoteRecord ignores repeated and late records, as brokers do.
func (s *State) applyRemoteRecord(l *remoteMetadataLog, x *oracle.RemoteRecord) {
	g := s.remote.segments[x.ID]
	switch {
	case g == nil && !x.IsUpdate:
		s.onCopyStarted(s.addRemoteSegment(l, x))
	case g != nil && x.IsUpdate && g.State.MayBecome(x.State):
		was := g.State
		switch g.State = x.State; g.State {
		case oracle.CopyFinished:
			s.onCopyFinished(g)
		case oracle.DeleteStarted:
			g.deleter = x.Broker
			s.onDeleteStarted(g, was)
		}
	}
}

func (s *State) addRemoteSegment(l *remoteMetadataLog, x *oracle.RemoteRecord) *remoteSegment {
	p := s.incarnation(event.Partition{Topic: x.Topic, Index: x.Partition}, x.TopicID)
	g := &remoteSegment{RemoteRecord: *x, part: p, objects: map[string][]byte{}, deleter: none}
	t := s.tierOf(p)
	t.segments, t.home = append(t.segments, g), l.part
	s.remote.segments[g.ID] = g
	// The copier may not know yet that tiering was disabled, or was enabled again since.
	if img := s.in.Image(g.Broker); img != nil && img.Offset() <= t.disabledAt {
		t.forfeit(g)
	}
	return g
}
