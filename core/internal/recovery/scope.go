package recovery

import "slices"

// Scope is what the first round of findings says: which files are trusted, and what to read next.
type Scope struct {
	Cases Cases

	// IsTrusted says that the log is as a clean shutdown left it. No segment is walked or fsynced.
	IsTrusted bool
	// First is the index of the first segment that is walked; of the last one if IsTrusted. The
	// indexes of earlier segments are trusted.
	First int
	// SyncFrom is an offset below which the segments need no fsync.
	SyncFrom Offset
	// Durable is an offset below which no crash has torn a batch.
	Durable Offset
	// Cached is the offset below which a walk may read the page cache. After a failed fsync Linux
	// keeps the unwritten pages as clean, so only the device can tell which later batches exist.
	Cached Offset
	// BatchEnds are the offsets at which a checkpoint or a producer snapshot shows a batch's end.
	BatchEnds []Offset

	// NeedsFirstBatch asks for Findings.BeginsWithoutEpoch, and then for another Survey.
	NeedsFirstBatch bool

	Checkpoint     Epochs // Findings.Checkpoint; nil if the manifest contradicts it
	HasWrongEpochs bool   // it does, and no crash explains that
	HasLateEpochs  bool   // the checkpoint begins after the log, and no crash explains that

	epochs        Epochs // that are trusted before any walk
	rewriteEpochs bool   // see Plan.RewritesEpochs
	proof         Proof
}

// Survey returns the scope for the findings of the first round.
func Survey(f *Findings) Scope {
	s := Scope{SyncFrom: f.Marks.RecoveryPoint, Durable: durable(f), Checkpoint: f.Checkpoint}
	s.Cached = max(s.Durable, f.lastSnapshot())
	s.BatchEnds = append(slices.Clone(f.Snapshots), f.Marks.HighWatermark)
	known := facts{
		isNew:       f.IsNew,
		isClean:     f.Marks.IsClean && !f.IgnoresShutdown,
		lacksEpochs: f.Checkpoint == nil || f.IgnoresEpochs,
		lacksActive: slices.ContainsFunc(f.Segments, func(g Segment) bool {
			return g.IsMissing && !g.IsDescribed
		}),
		hasOddTail: f.Tail != nil && !s.isAsClosed(f),
	}
	if len(f.Segments) == 1 && f.Marks.IsClean && !f.Marks.IsListed {
		g := &f.Segments[0]
		known.wasNeverClosed = g.Size == 0 && g.LacksIndex && !g.IsMissing
	}
	s.Cases.match(keepUnlisted, &facts{hasReturned: f.HasReturned})
	known.lacksManifest, known.isUnconfirmed = f.lacksManifest(), f.isUnconfirmed()
	known.passesManifest = f.passesManifest() &&
		(f.Marks.IsClean || f.Marks.RecoveryPoint >= f.Segments[f.lastListed()+1].Base)
	s.chooseEpochs(f, &known)
	r := s.Cases.match(whatToWalk, &known)
	switch s.proof = r.proof; r.action {
	case walkAll:
		s.SyncFrom = 0
	case walkFromManifestEnd:
		s.SyncFrom = min(s.SyncFrom, f.ManifestEnd)
	}
	s.IsTrusted, s.First = r.action == walkNothing, max(len(f.Segments)-1, 0)
	if r.action != walkNothing && r.action != walkLast {
		for s.First > 0 && (f.IgnoresRecoveryPoint || f.Segments[s.First].Base > s.SyncFrom) {
			s.First--
		}
	}
	return s
}

// durable counts the manifest's closed segments as fsynced, so no crash explains what they lack.
func durable(f *Findings) Offset {
	if f.Marks.IsClean {
		return Never
	}
	end := max(f.Marks.RecoveryPoint, f.Marks.Cleaned)
	for i := 1; i < len(f.Segments); i++ {
		if g := &f.Segments[i-1]; g.IsDescribed && (i == 1 || g.Base <= end) {
			end = max(end, f.Segments[i].Base)
		}
	}
	return end
}

// isAsClosed reports whether all files agree that the log ends with its tail. A snapshot after the
// tail shows a segment that was shortened exactly between two batches.
func (s *Scope) isAsClosed(f *Findings) bool {
	t := f.Tail
	isConfirmed := !t.FollowsGap || slices.Contains(s.BatchEnds, t.End)
	return t.IsValid && !t.HasChanged && isConfirmed && f.lastSnapshot() <= t.End
}

// chooseEpochs takes the epochs from the checkpoint, from the manifest, or from neither. A walk
// replaces those of its segments.
func (s *Scope) chooseEpochs(f *Findings, known *facts) {
	wasClosed := known.isClean && !known.lacksEpochs && !known.lacksActive
	// Only the checkpoint has the epochs of remote segments. In the metadata log a wrong entry
	// would outrank the batches.
	if f.MayBeTiered || !known.lacksEpochs && !f.IsMetadata {
		s.epochs = f.Checkpoint
	}
	if known.hasOtherEpochs = contradictsManifest(f); known.hasOtherEpochs {
		// A crash can take the log start back to epochs that a valid checkpoint has dropped.
		isLater := len(f.Checkpoint) > 0 && (f.Checkpoint[0].Start >= f.ManifestEnd ||
			slices.Contains(f.Manifest[1:], f.Checkpoint[0]))
		s.HasWrongEpochs = f.Checkpoint != nil && (!isLater || wasClosed)
		s.epochs, s.Checkpoint = f.Manifest, nil
	}
	s.NeedsFirstBatch = len(s.epochs) > 0 && len(f.Segments) > 0 &&
		s.epochs[0].Start > max(f.Marks.LogStart, f.Segments[0].Base)
	if known.hasLateEpochs = s.NeedsFirstBatch && !f.BeginsWithoutEpoch; known.hasLateEpochs {
		s.HasLateEpochs = wasClosed && !known.hasOtherEpochs && f.Marks.IsListed
		s.epochs = nil
	}
	s.rewriteEpochs = known.lacksEpochs || known.hasOtherEpochs || known.hasLateEpochs
}

// contradictsManifest compares the epochs of the closed segments.
func contradictsManifest(f *Findings) bool {
	if len(f.Manifest) == 0 {
		return false
	}
	start, end := max(f.Marks.LogStart, f.Manifest[0].Start+1), f.ManifestEnd
	if !f.MayBeTiered {
		start = max(start, f.Segments[0].Base)
	}
	return start <= end &&
		!slices.Equal(f.Checkpoint.within(start, end), f.Manifest.within(start, end))
}

// followsHole reports whether the batches before a segment, which end at an offset, have lost their
// end in a power loss.
//
// A gap alone does not say so. Compaction leaves gaps between segments, and Kafka's recovery point
// may be older than they are. But a segment's base has a producer snapshot once all before it is
// durable.
func (s *Scope) followsHole(f *Findings, base, end Offset) bool {
	_, hasSnapshot := slices.BinarySearch(f.Snapshots, base)
	return base > max(end, s.Durable) && !hasSnapshot
}

// NeedsWalk reports whether Decide may need the runs of a segment from First on, given those of
// the segments before it. If not, it needs no later ones either.
func (s *Scope) NeedsWalk(f *Findings, i int) bool {
	if s.IsTrusted || i == s.First {
		return !s.IsTrusted
	}
	before, end := &f.Segments[i-1], f.Segments[i-1].Base
	for _, r := range before.Runs {
		if end = r.To; r.Kind == Torn {
			return false
		}
	}
	return !s.followsHole(f, f.Segments[i].Base, end)
}

// EpochBefore returns the leader epoch below which a segment's batches must not be. highest is that
// of the valid batches in the walks so far, or -1.
func (s *Scope) EpochBefore(f *Findings, i int, highest int32) int32 {
	if i == s.First {
		return s.epochs.before(f.Segments[i].Base).latest()
	}
	if runs := f.Segments[i-1].Runs; len(runs) > 0 && runs[len(runs)-1].Kind == Corrupt {
		return max(highest, s.Checkpoint.at(f.Segments[i].Base-1))
	}
	return highest
}

// Reindex returns the base of the first of some segments whose transaction index is not trusted, or
// Never. Each index depends on those before it, so all later ones are made again too.
func (s *Scope) Reindex(f *Findings, segments []Segment) Offset {
	for i, g := range segments {
		isWalked := i >= s.First && !s.IsTrusted
		lacksIndex := i < s.First && g.LacksIndex && !g.IsDescribed
		isMarked := len(f.ReindexMarks) > 0 &&
			(i == len(segments)-1 || slices.Min(f.ReindexMarks) < segments[i+1].Base)
		if isWalked || lacksIndex || isMarked || g.HasBadTxnIndex {
			return g.Base
		}
	}
	return Never
}
