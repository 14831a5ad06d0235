package check

import (
	"fmt"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I15, what the cluster's features allow: a controller writes no record in a version that the cluster's metadata.version does not have,
// for an older Kafka could not read its own log again; and no feature is finalized that a registered broker does not support.

// onMetadataAppended judges a batch that the active controller appends.
func (s *State) onMetadataAppended(r *replica, b record.Batch) {
	if r.part != s.metadata || b.IsControl() || r.role != leading {
		return
	}
	img := s.in.ControllerImage(r.node.id)
	if img == nil {
		return
	}
	v := img.MetadataVersion()
	err := b.Each(&s.records, func(raw record.Record) error {
		key, version, err := metadata.KeyAndVersion(raw.Value)
		if err == nil && (!v.Has(key) || version > v.RecordVersion(key)) {
			return fmt.Errorf("a record of kind %d in version %d", key, version)
		}
		return err
	})
	s.compared(judge.I15)
	if err != nil {
		s.violate("P4", "I15", s.did(r.node.id, "appended it"), "the controller of node %d wrote, at metadata.version %s, %s", r.node.id, v, err)
	}
}

// checkFeatures judges a committed image.
func (s *State) checkFeatures(img *metadata.Image) {
	img.Features(func(f metadata.Feature) bool {
		img.Brokers(func(b *metadata.Broker) bool {
			s.compared(judge.I15)
			if !supports(b, f) {
				s.violate("P4", "I15", s.did(b.ID, fmt.Sprintf("was registered with other versions of %s", f.Name)), "%s %d is finalized, which broker %d does not support", f.Name, f.Level, b.ID)
			}
			return true
		})
		return true
	})
}

func supports(b *metadata.Broker, f metadata.Feature) bool {
	for _, s := range b.Features {
		if s.Name == f.Name {
			return s.Min <= f.Level && f.Level <= s.Max
		}
	}
	return false
}
