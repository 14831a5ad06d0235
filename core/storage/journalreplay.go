package storage

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/journal"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// journalEntry has the journal's LeastSerial in the generationFile. No topic can have its name.
var journalEntry = event.Partition{Topic: "#journal"}

// Why a replay leaves a segment as it is.
var (
	errSegmentMissing   = errors.New("it is missing")
	errSegmentOfOther   = errors.New("it belongs to another topic of that name")
	errSegmentSealed    = errors.New("its manifest says that it is complete")
	errSegmentRewritten = errors.New("it has other records in their place")
)

// chainBytes is how much of a segment findBatch reads at a time.
const chainBytes = 1 << 20

func (d *LogDir) withJournalSerial(entries []partitionOffset) []partitionOffset {
	serial := d.journalSerial
	if d.journal != nil {
		serial = d.journal.LeastSerial
	}
	if serial == 0 {
		return entries
	}
	return append(slices.Clip(entries), partitionOffset{journalEntry, serial})
}

// isGuarding reports whether a directory has to stay until the replay has ended.
func isGuarding(dir string, names []string) bool {
	return dir == journal.Guard && slices.Contains(names, JournalDir+"/")
}

func (d *LogDir) replayJournal(names []string, done func(error)) {
	if d.journalSerial = d.generations[journalEntry]; !slices.Contains(names, JournalDir+"/") {
		done(nil)
		return
	}
	r := &journal.Replay{
		Loop: d.env.Loop, Disk: d.Disk(), LeastSerial: d.journalSerial,
		Vet: d.vetReplay, OnMissing: d.restoreSegment, OnSkipped: d.reportSkipped,
		OnCorrupt: func(name string, why error) {
			reportFile(d.env, event.Partition{}, path.Join(d.Path, name), why)
		},
	}
	r.Run(func(err error) {
		if d.journalSerial = r.LeastSerial; err == nil && r.Entries > 0 {
			d.distrustMark()
			d.env.Event.Emit(&event.Event{
				Kind: event.JournalReplayed, Peer: -1, Epoch: -1, Offset: int64(r.Files),
				Len: int64(r.Entries), Note: d.Path,
			})
		}
		done(err)
	})
}

// distrustMark ignores the mark of a clean shutdown, which may be older than the journal. The
// controller then takes the broker for one that may have lost records.
func (d *LogDir) distrustMark() { d.clean, d.cleanEpoch = false, -1 }

func (d *LogDir) reportSkipped(t *journal.Target, why error) {
	d.distrustMark()
	p, _ := parseLogDir(path.Dir(t.Name))
	reportFile(d.env, p, path.Join(d.Path, JournalDir), fmt.Errorf("its records of %s are not "+
		"replayed, because %w. They are lost, unless the journal is older than that file", t.Name, why))
}

// vetReplay looks for evidence that a segment is newer than the journal.
func (d *LogDir) vetReplay(t *journal.Target, done func(objection, err error)) {
	var objection error
	check := func(why error, is func(*journal.Target, func(bool, error))) func(func(error)) {
		return func(next func(error)) {
			if objection != nil {
				next(nil)
				return
			}
			is(t, func(yes bool, err error) {
				if yes {
					objection = why
				}
				if errors.Is(err, disk.ErrNotExist) || isCorruption(err) {
					err = nil // no evidence; the log's recovery deals with that file
				}
				next(err)
			})
		}
	}
	steps(func(err error) { done(objection, err) },
		check(errSegmentOfOther, d.isOfOtherTopic),
		check(errSegmentSealed, d.isSealed),
		check(errSegmentRewritten, d.isRewritten))
}

// isOfOtherTopic asks the manifest first, because partition.metadata has no checksum.
func (d *LogDir) isOfOtherTopic(t *journal.Target, done func(bool, error)) {
	d.readManifestOf(t, func(m manifest, _ error) {
		if t.Owner == m.topicID || t.Owner == [16]byte{} {
			done(false, nil)
			return
		}
		ReadFile(d.Disk(), path.Dir(t.Name)+"/"+partitionMetadataFile, func(b []byte, err error) {
			id, bad := parsePartitionMetadata(b)
			done(err == nil && bad == nil && id != t.Owner && id != [16]byte{}, err)
		})
	})
}

// isSealed reports whether a segment was durable with a size that leaves no room for the entries.
func (d *LogDir) isSealed(t *journal.Target, done func(bool, error)) {
	base, _ := parseFileName(path.Base(t.Name), logSuffix)
	if t.End() <= t.Size {
		done(false, nil)
		return
	}
	d.readManifestOf(t, func(m manifest, err error) {
		described := m.find(base)
		done(described != nil && described.size == t.Size, err)
	})
}

func (d *LogDir) readManifestOf(t *journal.Target, done func(manifest, error)) {
	dir := path.Dir(t.Name)
	p, isLog := parseLogDir(dir)
	if !isLog {
		p, _ = parseFutureName(dir)
	}
	ReadFile(d.Disk(), dir+"/"+ManifestFile, func(b []byte, err error) {
		m, _ := parseManifest(b, p) // empty if it is corrupt
		done(m, err)
	})
}

func (d *LogDir) isRewritten(t *journal.Target, done func(bool, error)) {
	isRewritten(t, func(done func([]EpochEntry)) {
		ReadFile(d.Disk(), path.Dir(t.Name)+"/"+epochFile, func(content []byte, _ error) {
			epochs, _ := parseEpochs(content) // no evidence if it is missing or corrupt
			done(epochs)
		})
	}, done)
}

// isRewritten reports whether a segment differs from the journal in a way that corruption does not
// explain: in a valid batch that is no corrupt copy of the journal's, or in two valid batches.
func isRewritten(t *journal.Target, readEpochs func(func([]EpochEntry)), done func(bool, error)) {
	if t.Differs < 0 {
		done(false, nil)
		return
	}
	window := make([]byte, min(t.Size, chainBytes))
	findBatch(t, t.Differs, window, chainLink{}, func(b record.Batch, at chainLink, err error) {
		if b == nil || !b.CheckCRC() {
			done(false, err)
			return
		}
		readEpochs(func(epochs []EpochEntry) {
			journaled, end := t.At(at.pos), at.pos+int64(len(b))
			switch {
			case !isCorruptCopy(b, journaled, at.offset, epochs):
				done(true, nil)
			case t.LastDiffers >= end:
				findBatch(t, t.LastDiffers, window, at, func(b record.Batch, _ chainLink, err error) {
					done(b != nil && b.CheckCRC(), err)
				})
			case hasUnknownEpoch(b, journaled, epochs):
				// The checkpoint may be as old as the journal. The next batch then confirms the epoch.
				epoch := b.LeaderEpoch()
				findBatch(t, end, window, at, func(b record.Batch, _ chainLink, err error) {
					done(b != nil && b.CheckCRC() && b.LeaderEpoch() == epoch, err)
				})
			default:
				done(false, nil)
			}
		})
	})
}

// hasUnknownEpoch reports whether neither the first batch of journaled nor the checkpoint has a
// batch's leader epoch.
func hasUnknownEpoch(b record.Batch, journaled record.Batch, epochs []EpochEntry) bool {
	hasIt := func(e EpochEntry) bool { return e.Epoch == b.LeaderEpoch() }
	return b.LeaderEpoch() != journaled.LeaderEpoch() && !slices.ContainsFunc(epochs, hasIt)
}

// isCorruptCopy reports whether a segment's batch with a valid CRC is the first batch of journaled
// with a corrupt offset or leader epoch, which the CRC does not cover. The batches before it end
// at offset from, and epochs is the log's checkpoint.
//
// A producer's retry after a truncation is an equal batch too, but it begins a leader epoch.
func isCorruptCopy(b record.Batch, journaled []byte, from int64, epochs []EpochEntry) bool {
	want, _, err := record.Parse(journaled)
	if err != nil || len(want) != len(b) || want.CRC() != b.CRC() || want.BaseOffset() < from {
		return false
	}
	if b.BaseOffset() != want.BaseOffset() {
		return b.LeaderEpoch() == want.LeaderEpoch()
	}
	return !slices.Contains(epochs, EpochEntry{b.LeaderEpoch(), b.BaseOffset()})
}

// chainLink is the position of a batch, and the offset at which the batch before it ends.
type chainLink struct{ pos, offset int64 }

// findBatch follows the batches' lengths, and reads the batch that has position pos; nil if none.
func findBatch(
	t *journal.Target, pos int64, window []byte, from chainLink,
	done func(record.Batch, chainLink, error),
) {
	t.File.ReadAt(window, from.pos, func(n int, err error) {
		at := from
		for err == nil && at.pos-from.pos < int64(n) {
			h, bad := record.ParseHeader(window[at.pos-from.pos : n])
			if bad != nil || at.pos+int64(h.Size) > t.Size {
				break
			}
			if at.pos+int64(h.Size) > pos {
				b := make([]byte, h.Size)
				t.File.ReadAt(b, at.pos, func(n int, err error) {
					batch, _, _ := record.Parse(b[:n])
					done(batch, at, err)
				})
				return
			}
			at = chainLink{at.pos + int64(h.Size), h.NextOffset()}
		}
		if at == from {
			done(nil, at, err)
			return
		}
		findBatch(t, pos, window, at, done)
	})
}

// restoreSegment takes the journal's last batches of a missing segment.
//
// A release before 1.5.0 recovers logs before it fails on the journal. If a log's files end before
// its start offset, it replaces them with an empty segment at that offset. That gets the batches.
func (d *LogDir) restoreSegment(t *journal.Target, batches []byte, done func(error)) {
	dir := path.Dir(t.Name)
	d.findEmptyLog(dir, func(start int64, err error) {
		first, rest := batchesFrom(batches, start)
		if errors.Is(err, disk.ErrNotExist) || err == nil && rest == nil {
			d.reportSkipped(t, errSegmentMissing)
			done(nil)
			return
		} else if err != nil {
			done(err)
			return
		}
		d.isOfOtherTopic(t, func(isOther bool, _ error) {
			if isOther {
				d.reportSkipped(t, errSegmentOfOther)
				done(nil)
				return
			}
			d.distrustMark()
			name := dir + "/" + fileName(first, logSuffix)
			steps(done,
				func(next func(error)) {
					if first == start {
						next(nil)
						return
					}
					d.Disk().Rename(dir+"/"+fileName(start, logSuffix), name, next)
				},
				func(next func(error)) { WriteFileAtomic(d.Disk(), name, rest, next) })
		})
	})
}

// findEmptyLog returns the base offset of a directory's only segment if that is empty; else -1.
func (d *LogDir) findEmptyLog(dir string, done func(base int64, err error)) {
	d.Disk().List(dir, func(names []string, err error) {
		names = slices.DeleteFunc(names, func(name string) bool {
			_, isSegment := parseFileName(name, logSuffix)
			return !isSegment
		})
		if err != nil || len(names) != 1 {
			done(-1, err)
			return
		}
		d.Disk().Open(dir+"/"+names[0], func(f disk.File, size int64, err error) {
			base, _ := parseFileName(names[0], logSuffix)
			if err == nil {
				f.Close()
			}
			if size > 0 {
				base = -1
			}
			done(base, err)
		})
	})
}

// batchesFrom returns the batches from the one that has an offset on, and its base offset. It
// returns nil if none has the offset.
func batchesFrom(b []byte, offset int64) (base int64, _ []byte) {
	for {
		batch, rest, err := record.Parse(b)
		if err != nil || batch.BaseOffset() > offset {
			return 0, nil
		}
		if batch.LastOffset() >= offset {
			return batch.BaseOffset(), b
		}
		b = rest
	}
}
