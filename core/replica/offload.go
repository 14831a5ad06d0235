package replica

import "math"

// A replica deletes a copied segment from its disk only after a barrier, as for retention
// (stalesettings.go). So the segment was copied and due at a time when tiering was enabled.
//
// Counter-example:
//  1. An operator disables tiering. The metadata of leader A lags.
//  2. A takes new records, copies them and deletes its local segments.
//  3. A learns of the change, and moves its log start past those records.

// offloadable is the records that a barrier has allowed to leave the disk.
type offloadable struct {
	upTo      int64
	lastEpoch int32 // shows a truncation
}

// OffloadableUpTo returns up to where local retention may delete copied segments now. The records
// below due are copied and exceed local retention. If they need a barrier, raised runs after it,
// unless the settings have changed or a later call has replaced this one.
func (p *Partition) OffloadableUpTo(due int64, raised func()) int64 {
	if !p.confirmsRetention() {
		return math.MaxInt64
	}
	upTo := p.log.LocalStartOffset()
	if x := p.offloadable; x.upTo > upTo && p.log.EpochAt(x.upTo-1) == x.lastEpoch {
		upTo = x.upTo
	}
	if due > upTo && p.isTieredInImage() {
		x := offloadable{due, p.log.EpochAt(due - 1)}
		p.whenSettingsHold(offloads, func() {
			if p.isTieredInImage() {
				p.offloadable = x
				raised()
			}
		})
	}
	return upTo
}

// isTieredInImage does not trust the log, which stays tiered until a barrier; see confirmedConfig.
func (p *Partition) isTieredInImage() bool { return p.m.cfg.LogConfig(p.id).Tiered }
