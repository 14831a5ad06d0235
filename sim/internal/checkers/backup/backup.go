// Package backup compares a restored cluster with the source of its backup (I23).
package backup

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// I23, backups (P12): a restored cluster has every record that was committed before the backup
// began, at its offset, also after retention has run. It has no record that the source had
// truncated. Transactions are whole or absent. No committed offset or share state is ahead of its
// records. This file notes what the source had; restored.go compares a restored cluster with it.

// Backups checks the backups of one run.
type Backups struct {
	model        *logmodel.Cluster
	ledger       *judge.Ledger
	isWatched    func(group string) bool // no other client writes the group's state
	keepsForEver bool                    // the source's file turns the default retention off
	// ordinals says for each transactional batch how many transactions of its producer had been
	// decided when it was written.
	ordinals map[batchKey]int
}

// batchKey identifies a batch without its partition.
type batchKey struct {
	base int64
	crc  uint32
}

// New must be called after the history has begun and before any client writes.
func New(
	l *judge.Ledger, c *logmodel.Cluster, isWatched func(group string) bool, keepsForEver bool,
) *Backups {
	all := &Backups{
		model: c, ledger: l, isWatched: isWatched, keepsForEver: keepsForEver,
		ordinals: map[batchKey]int{},
	}
	txnOf := c.TxnOf
	c.TxnOf = func(b record.Batch) int32 {
		all.ordinals[batchKey{b.BaseOffset(), b.CRC()}] = len(c.Decisions.Ends[b.ProducerID()])
		return txnOf(b)
	}
	return all
}

// Backup is what the source had while one backup was made.
type Backup struct {
	*Backups
	began, ended scheduler.Instant
	before       map[*logmodel.Partition][]int32 // the committed batches when it began
	// by producer: the transactions decided when it began
	decided []int
	// that had a state all the time; the end of their last deletion
	shares  map[shareKey]int64
	sources []*source

	isOfStandby bool
}

// source is a partition when a backup ended.
type source struct {
	*logmodel.Partition
	batchesThen []int32 // the committed ones
	required    int     // how many of them were committed before the backup began
	startThen   int64   // retention was allowed to delete what lies below
	validThen   int32   // leaders of earlier epochs may have had records that were lost since

	isCopied bool
	epoch    int32 // of the leader that was copied
	end      int64 // of the copy

	staysCompacted bool // in the restored cluster; the source may have changed its cleanup.policy
}

// Begin notes what is committed when a backup begins.
func (all *Backups) Begin(now scheduler.Instant) *Backup {
	c := all.model
	b := &Backup{
		Backups: all, began: now, before: map[*logmodel.Partition][]int32{},
		shares: all.shareKeys(),
	}
	for _, p := range c.Partitions {
		b.before[p] = slices.Clone(p.Committed.Batches)
	}
	for _, id := range c.IDs {
		b.decided = append(b.decided, len(c.Decisions.Ends[id]))
	}
	return b
}

// Finish notes what is committed when the backup ends.
func (b *Backup) Finish(now scheduler.Instant) {
	b.ended = now
	for _, p := range b.model.Partitions {
		isLeftOut := p == b.model.Metadata || p.ID.Topic == logmodel.RemoteMetadataTopic
		if isLeftOut || p.Deleted || b.model.Names[p.ID] != p {
			continue
		}
		before, now := b.before[p], slices.Clone(p.Committed.Batches)
		x := &source{
			Partition: p, batchesThen: now, startThen: p.Start, validThen: p.Committed.Valid,
		}
		for x.required < min(len(before), len(now)) && before[x.required] == now[x.required] {
			x.required++
		}
		b.sources = append(b.sources, x)
	}
	still := b.shareKeys()
	for key, before := range b.shares { // order: each for itself
		if deletedAt, exists := still[key]; !exists || deletedAt > before {
			delete(b.shares, key)
		}
	}
}

// Copied takes a partition of the backup's manifest, after Finish.
func (b *Backup) Copied(id event.Partition, leaderEpoch int32, end int64) {
	if x := b.source(id); x != nil {
		x.isCopied, x.epoch, x.end = true, leaderEpoch, end
	}
}

// OfStandby says, after Finish, that the copy is a standby's cut. It has no __transaction_state,
// and has compacted its logs itself.
func (b *Backup) OfStandby() {
	b.isOfStandby = true
	b.sources = slices.DeleteFunc(b.sources, func(x *source) bool {
		return x.ID.Topic == config.TransactionState
	})
}

// HasSourceLost reports whether a partition has lost committed records so far.
func (all *Backups) HasSourceLost() bool {
	return slices.ContainsFunc(all.model.Partitions, func(p *logmodel.Partition) bool {
		return len(p.Committed.Lost.Offsets) > 0
	})
}

func (b *Backup) source(id event.Partition) *source {
	for _, x := range b.sources {
		if x.ID == id {
			return x
		}
	}
	return nil
}

// shareKeys returns the share partitions that have a state in the source now.
func (all *Backups) shareKeys() map[shareKey]int64 {
	keys := map[shareKey]int64{}
	for _, p := range all.model.Partitions {
		if p.ID.Topic != config.ShareGroupState || !p.Registration.Known ||
			p.Registration.Leader < 0 {
			continue
		}
		if log := readLog(all.model.Inspector, p.Registration.Leader, p.ID); log != nil {
			states, deletedAt := log.shareStates()
			for key := range states { // order: into a map
				keys[key] = deletedAt[key]
			}
		}
	}
	return keys
}

// MayHang reports whether the source lost records of transactions, so that the restored cluster
// need not be able to end them all.
func (b *Backup) MayHang() bool {
	isLost := len(b.model.LostTxnRecords) > 0 || len(b.model.Decisions.Lost) > 0
	return b.ledger.Waives(judge.I23, judge.BackupSourceLost, isLost)
}

// Cause names the backup in a violation.
func (b *Backup) Cause(label string) string {
	return fmt.Sprintf("backup %s was made from %s to %s", label, judge.Seconds(b.began),
		judge.Seconds(b.ended))
}
