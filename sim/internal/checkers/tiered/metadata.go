package tiered

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// This file follows the committed records of __remote_log_metadata, for the checkers in
// copies.go, deletions.go and settled.go.

// remoteMetadataLog is one partition of that topic.
type remoteMetadataLog struct {
	part    *logmodel.Partition
	decoded map[int32][]oracle.RemoteRecord // by batch
	applied []int32                         // the committed batches that the model has
}

func (m *remote) logOf(p *logmodel.Partition) *remoteMetadataLog {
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
func (c *Checker) observeRemoteMetadata(r *logmodel.Replica, e *event.Event) {
	if c.remote == nil || r.Role != logmodel.Leading ||
		r.Partition.ID.Topic != logmodel.RemoteMetadataTopic {
		return
	}
	switch e.Kind {
	case event.Appended:
		c.decodeRemoteRecords(r, oracle.Batch(e.Batch))
	case event.HighWatermark:
		c.followRemoteMetadata()
	}
}

func (c *Checker) decodeRemoteRecords(r *logmodel.Replica, b oracle.Batch) {
	l := c.remote.logOf(r.Partition)
	records, _ := b.Records() // I13 reports a corrupt batch
	for _, x := range records {
		decoded, err := oracle.ParseRemoteRecord(x.Value)
		if check := c.ledger.Compare(judge.I40); err != nil {
			check.Fail("P13", c.Did(r.Node.ID, "appended it"), "record %s cannot be decoded: %v",
				logmodel.RecordName(r.Partition.ID, x.Offset), err)
			return
		}
		l.decoded[r.Last()] = append(l.decoded[r.Last()], decoded)
	}
}

// followRemoteMetadata brings the model up to date. It keeps the effect of a record that was
// committed and then lost, because brokers may have read that record.
func (c *Checker) followRemoteMetadata() {
	for _, l := range c.remote.logs {
		committed := l.part.Committed.Batches
		n := min(len(l.applied), len(committed))
		for n > 0 && l.applied[n-1] != committed[n-1] {
			n--
		}
		l.applied = append(l.applied[:n], committed[n:]...)
		for _, id := range committed[n:] {
			for i := range l.decoded[id] {
				c.applyRemoteRecord(l, &l.decoded[id][i])
			}
		}
	}
}

// applyRemoteRecord ignores repeated and late records, as brokers do.
func (c *Checker) applyRemoteRecord(l *remoteMetadataLog, x *oracle.RemoteRecord) {
	g := c.remote.segments[x.ID]
	switch {
	case g == nil && !x.IsUpdate:
		c.onCopyStarted(c.addRemoteSegment(l, x))
	case g != nil && x.IsUpdate && g.State.MayBecome(x.State):
		was := g.State
		switch g.State = x.State; g.State {
		case oracle.CopyFinished:
			c.onCopyFinished(g)
		case oracle.DeleteStarted:
			g.Deleter = x.Broker
			c.onDeleteStarted(g, was)
		}
	}
}

func (c *Checker) addRemoteSegment(
	l *remoteMetadataLog, x *oracle.RemoteRecord,
) *logmodel.RemoteSegment {
	p := c.Incarnation(event.Partition{Topic: x.Topic, Index: x.Partition}, x.TopicID)
	g := &logmodel.RemoteSegment{
		RemoteRecord: *x, Source: p, Objects: map[string][]byte{}, Deleter: none,
	}
	t := c.TierOf(p)
	t.Segments, t.Home = append(t.Segments, g), l.part
	c.remote.segments[g.ID] = g
	// The copier may not know yet that tiering was disabled, or was enabled again since.
	if img := c.Inspector.Image(g.Broker); img != nil && img.Offset() <= t.DisabledAt {
		t.Forfeit(g)
	}
	return g
}
