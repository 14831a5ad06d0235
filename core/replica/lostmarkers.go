package replica

import (
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
)

// MarkerRepeater knows the outcomes of transactions whose markers were lost with a partition's last
// disk. Both methods do nothing on a replica that does not lead.
type MarkerRepeater interface {
	// RepeatMarkers calls RepeatMarker for each such transaction that is open in the log.
	RepeatMarkers()
	// MayLackMarker does the same, and reports whether a producer's open transaction may still lack
	// its marker. The producer's next transaction must not join that one.
	MayLackMarker(producerID int64) bool
}

// SetMarkerRepeater sets what the replica calls when its disk has space again, and before it
// appends a producer's batch or marker; nil: none.
func (p *Partition) SetMarkerRepeater(r MarkerRepeater) { p.markers = r }

// RepeatMarker ends a producer's open transaction on a leader, as a lost marker had. It ignores
// min.insync.replicas, because a resumed leader is alone in the ISR.
func (p *Partition) RepeatMarker(s storage.ProducerState, isCommit bool) error {
	if err := p.serving(noEpoch); err != nil {
		return err
	}
	marker := record.Marker{Commit: isCommit, CoordinatorEpoch: max(s.CoordinatorEpoch, 0)}
	b := record.BuildMarker(s.ProducerID, s.Epoch, marker, p.m.loop.UnixMilli())
	_, err := p.log.AppendMarker(b, p.leaderEpoch, 0, func(error) { p.onAppended() })
	return err
}
