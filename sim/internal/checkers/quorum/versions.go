package quorum

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I15, what the cluster's features allow: a controller writes no record in a version that the
// cluster's metadata.version does not have, for an older Kafka could not read its own log again;
// and no feature is finalized that a registered broker does not support.

// onMetadataAppended judges a batch that the active controller appends.
func (c *Checker) onMetadataAppended(r *logmodel.Replica, e *event.Event) {
	b := record.Batch(e.Batch)
	if r.Partition != c.Metadata || b.IsControl() || r.Role != logmodel.Leading {
		return
	}
	img := c.Inspector.ControllerImage(r.Node.ID)
	if img == nil {
		return
	}
	v := img.MetadataVersion()
	err := b.Each(&c.Records, func(raw record.Record) error {
		key, version, err := metadata.KeyAndVersion(raw.Value)
		if err == nil && (!v.Has(key) || version > v.RecordVersion(key)) {
			return fmt.Errorf("a record of kind %d in version %d", key, version)
		}
		return err
	})
	if check := c.ledger.Compare(judge.I15); err != nil {
		check.Fail("P4", c.Did(r.Node.ID, "appended it"),
			"the controller of node %d wrote, at metadata.version %s, %s", r.Node.ID, v, err)
	}
}

// checkFeatures judges a committed image.
func (c *Checker) checkFeatures(img *metadata.Image) {
	img.Features(func(f metadata.Feature) bool {
		img.Brokers(func(b *metadata.Broker) bool {
			if check := c.ledger.Compare(judge.I15); !supports(b, f) {
				check.Fail("P4",
					c.Did(b.ID, fmt.Sprintf("was registered with other versions of %s", f.Name)),
					"%s %d is finalized, which broker %d does not support", f.Name, f.Level, b.ID)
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
