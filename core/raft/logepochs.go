package raft

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// epochTag is a tagged field of a LeaderChange record. It repeats the batch's epoch where the CRC
// covers it. Apache Kafka and older releases skip it, and do not write it.
const epochTag = 10858

func encodeEpoch(epoch int32) []byte { return binary.BigEndian.AppendUint32(nil, uint32(epoch)) }

// mayBegin reports whether a LeaderChange record can be that of an epoch.
func mayBegin(leaderChange []byte, epoch int32) bool {
	var m kmsg.LeaderChangeMessage
	if m.ReadFrom(leaderChange) != nil {
		return true // of a newer version
	}
	own := tagged.Find(&m.UnknownTags, epochTag)
	return own == nil || bytes.Equal(own, encodeEpoch(epoch))
}

// epochRun follows the leader epochs of a log from its snapshot on. The CRC does not cover them,
// but each epoch begins with a LeaderChange record, and has no second one.
type epochRun struct {
	last      int32
	isChecked bool // an only voter has no other copy, and is better off with a wrong epoch
}

// add checks valid batches.
//
// Counter-example without it: a bit raises the epoch of a segment's last batch to the leader's. The
// log seems not to diverge, and the node rejects the next batch, of the older epoch, for ever.
func (r *epochRun) add(batches []byte) error {
	for len(batches) > 0 && r.isChecked {
		b, rest, _ := record.Parse(batches)
		epoch, begins, isOwn := b.LeaderEpoch(), false, true
		_ = eachControl(b, func(_ int64, kind int16, value []byte) error { // findControls validates it
			if kind == controlLeaderChange {
				begins, isOwn = true, mayBegin(value, epoch)
			}
			return nil
		})
		if epoch < r.last || begins != (epoch > r.last) || !isOwn {
			return fmt.Errorf("%w: the batch at offset %d has leader epoch %d, which cannot follow "+
				"epoch %d there", storage.ErrCorrupt, b.BaseOffset(), epoch, r.last)
		}
		r.last, batches = epoch, rest
	}
	return nil
}

// checkLastEpoch compares the log with quorum-state, which has each epoch before the log has. With
// an epoch that is too high the node would win elections, and not every record has epochTag.
func (o *opening) checkLastEpoch() error {
	snapshot, e := o.found.id.Epoch, o.election
	last := max(o.log.LatestEpoch(), snapshot)
	if last <= e.epoch || last == snapshot && o.cfg.mayPrecedeQuorumState(snapshot) ||
		e.memory != remembers || o.fileVersion < 0 || !hasOtherVoters(&o.cfg, o.votersThen) {
		return nil
	}
	return fmt.Errorf("%w: the log ends with epoch %d, and quorum-state has epoch %d",
		storage.ErrCorrupt, last, e.epoch)
}

// mayPrecedeQuorumState reports whether a node starts from a snapshot whose epoch quorum-state
// lacks. A forced recovery writes its snapshot first, and a broker has no votes to forget.
func (c *Config) mayPrecedeQuorumState(snapshotEpoch int32) bool {
	return snapshotEpoch%recoveryEpochs == 0 || !c.CanBecomeVoter
}
