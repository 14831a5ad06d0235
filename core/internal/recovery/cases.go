package recovery

import "strings"

// question is what a row of the table answers.
type question uint8

const (
	finishSwaps    question = iota // once, if a segment's file has the suffix .swap
	keepUnlisted                   // once, for the segments before the manifest's last one
	whatToWalk                     // once for the log
	keepSegment                    // for each walked segment but the first
	keepRun                        // for each invalid run
	keepWhatIsLeft                 // once, when the end of the batches is known
	whatToRepair                   // for each segment that stays
	trustLog                       // once, at the end
	trustEnd                       // once, for the last segment that stays
	reportSnapshot                 // for each producer snapshot that the replay cannot parse
	trustReplay                    // once, after the replay of the producer states
)

// action is the answer to a question.
type action uint8

const (
	walkNothing           action = iota // trust the indexes and the tail
	walkLast                            // the last segment
	walkFromRecoveryPoint               // and the last segment in any case
	walkFromManifestEnd                 // or from the recovery point, if that is lower
	walkAll

	keepCorrupt // the run stays in the log until a repair replaces it
	cut         // the log ends before it. All that follows is set aside, unless it is only torn

	removeAll   // the log begins again at its log start
	setAllAside // likewise, and keeps a copy

	setAside    // the segments are no part of the log
	repairWhole // the repair also replaces the segment's valid batches, if it can
	fetchAgain  // see Plan.IsMixed
	askLeader   // see Plan.Unconfirmed

	removeQuietly // the log has all that the file was made from
)

// Proof is the evidence for the offset at which a log ends.
type Proof string

// The proofs.
const (
	ByShutdown   Proof = "shutdown"   // the files are as a clean shutdown left them
	ByBatches    Proof = "batches"    // the last valid batch ends there
	BySuccessor  Proof = "successor"  // a valid batch or a segment begins there
	BySnapshot   Proof = "snapshot"   // a producer snapshot has that offset
	ByCheckpoint Proof = "checkpoint" // the checkpoints have that offset
)

// row is one case. Of the rows for a question, the first one that applies decides. A segment or a
// log to which none applies is kept.
type row struct {
	name     string
	question question
	action   action
	proof    Proof
	applies  func(*facts) bool
}

// facts is all that the rows look at. Each question has its own group.
type facts struct {
	// finishSwaps
	isAsListed bool // the manifest is Complete, and each of its segments has a file

	// keepUnlisted
	hasReturned bool // see Returned

	// whatToWalk
	isNew          bool
	wasNeverClosed bool // it is empty, has no index, and a clean shutdown has not listed it
	hasLateEpochs  bool // the epochs begin after the first batch
	lacksEpochs    bool // the epoch checkpoint is missing or corrupt
	hasOtherEpochs bool // than the manifest
	lacksManifest  bool // see Findings.lacksManifest
	passesManifest bool // a segment follows the manifest's last one, and no walk would begin there
	isUnconfirmed  bool // see Findings.isUnconfirmed
	isClean        bool
	lacksActive    bool // the manifest has an unsettled segment whose file is missing
	hasOddTail     bool // see isAsClosed

	// keepSegment
	overlaps    bool // it begins before the end of its predecessor
	followsHole bool // see Scope.followsHole

	// keepRun
	isTorn, isMetadata bool
	precedesBatch      bool  // a valid batch follows in its segment
	endsLog            bool  // no valid batch and no segment of the log follows
	isShort            bool  // the file ends within its first batch
	knowsEpochs        bool  // see decision.knowsEpochs
	proof              Proof // that the log had durable offsets in it; empty if there is none

	// keepWhatIsLeft
	endsBeforeStart bool
	isTrusted       bool // the case is clean-shutdown

	// whatToRepair
	lacksEnd bool // the file is shorter than its description

	// trustLog
	wasMixed      bool
	isOutdated    bool // the manifest
	hasUnlisted   bool // a segment that the manifest lacks
	hasChanged    bool // a segment that it has is missing, or another file
	grewAfterStop bool // a segment follows the last one that a clean shutdown has listed
	hasMisfit     bool // see decision.isMisfit

	// trustEnd
	hasUnconfirmed bool // see decision.findUnconfirmed

	// reportSnapshot
	hasChecksum bool // in the manifest, or from a clean shutdown

	// trustReplay
	lacksRemoteState bool // it began after remote records, and the snapshot there is lost
}

// table has all cases. docs/architecture.md lists them.
var table = [...]row{
	// A log takes the old segments out of its manifest before a swap begins.
	{"returned-swap", finishSwaps, removeQuietly, "", func(f *facts) bool { return f.isAsListed }},

	// Its records were truncated, or a compaction has removed them and maybe their tombstones.
	{"returned-segment", keepUnlisted, setAside, "", func(f *facts) bool { return f.hasReturned }},

	{"new-log", whatToWalk, walkAll, ByBatches, func(f *facts) bool { return f.isNew }},
	// The shutdown did not wait for the log's creation, so it has not closed the log.
	{"created-at-shutdown", whatToWalk, walkAll, ByBatches,
		func(f *facts) bool { return f.wasNeverClosed }},
	// 1. The log start moves to 100, and the checkpoint drops the epochs before it. 2. The power
	// fails before the log start is checkpointed and the segments are deleted. 3. The log starts at
	// 0 again, with batches of no known epoch.
	{"late-epochs", whatToWalk, walkAll, ByBatches, func(f *facts) bool { return f.hasLateEpochs }},
	{"no-epochs", whatToWalk, walkAll, ByBatches, func(f *facts) bool { return f.lacksEpochs }},
	// Only the manifest confirms the epochs and the transaction indexes of closed segments.
	{"no-manifest", whatToWalk, walkAll, ByBatches, func(f *facts) bool { return f.lacksManifest }},
	{"other-epochs", whatToWalk, walkFromManifestEnd, ByBatches,
		func(f *facts) bool { return f.hasOtherEpochs }},
	{"past-manifest", whatToWalk, walkFromManifestEnd, ByBatches,
		func(f *facts) bool { return f.passesManifest }},
	{"unconfirmed-shutdown", whatToWalk, walkFromManifestEnd, ByBatches,
		func(f *facts) bool { return f.isUnconfirmed }},
	{"crash", whatToWalk, walkFromRecoveryPoint, ByBatches,
		func(f *facts) bool { return !f.isClean }},
	{"missing-active-segment", whatToWalk, walkFromRecoveryPoint, ByBatches,
		func(f *facts) bool { return f.lacksActive }},
	{"changed-after-shutdown", whatToWalk, walkLast, ByBatches,
		func(f *facts) bool { return f.hasOddTail }},
	{"clean-shutdown", whatToWalk, walkNothing, ByShutdown, func(*facts) bool { return true }},

	{"overlapping-segment", keepSegment, cut, ByBatches, func(f *facts) bool { return f.overlaps }},
	{"hole-before-segment", keepSegment, cut, ByBatches,
		func(f *facts) bool { return f.followsHole }},

	{"torn-write", keepRun, cut, ByBatches, func(f *facts) bool { return f.isTorn }},
	// The quorum sends the rest again.
	{"corrupt-metadata", keepRun, cut, ByBatches, func(f *facts) bool { return f.isMetadata }},
	// A guessed epoch could leave a follower diverged, or make the repair reject every copy.
	{"corrupt-unknown-epoch", keepRun, cut, ByBatches,
		func(f *facts) bool { return !f.knowsEpochs }},
	{"corrupt-range", keepRun, keepCorrupt, BySuccessor,
		func(f *facts) bool { return f.precedesBatch }},
	{"corrupt-segment-end", keepRun, keepCorrupt, BySuccessor,
		func(f *facts) bool { return !f.endsLog }},
	{"short-file", keepRun, cut, ByBatches, func(f *facts) bool { return f.isShort }},
	{"corrupt-end-by-snapshot", keepRun, keepCorrupt, BySnapshot,
		func(f *facts) bool { return f.proof == BySnapshot }},
	{"corrupt-end-by-checkpoint", keepRun, keepCorrupt, ByCheckpoint,
		func(f *facts) bool { return f.proof == ByCheckpoint }},
	{"corrupt-end-unproven", keepRun, cut, ByBatches, func(*facts) bool { return true }},

	// After a clean shutdown only a wrong checkpoint explains this.
	{"wrong-log-start", keepWhatIsLeft, setAllAside, ByCheckpoint,
		func(f *facts) bool { return f.endsBeforeStart && f.isTrusted }},
	// The log's end was not fsynced, or the log was being emptied.
	{"ends-before-log-start", keepWhatIsLeft, removeAll, ByCheckpoint,
		func(f *facts) bool { return f.endsBeforeStart }},

	// The file may be from before a truncation or a compaction, and its first batch the same.
	{"short-segment", whatToRepair, repairWhole, "", func(f *facts) bool { return f.lacksEnd }},

	// No crash leaves these, and nothing tells which of the files are current.
	{"mixed-before", trustLog, fetchAgain, "", func(f *facts) bool { return f.wasMixed }},
	{"mixed-manifest", trustLog, fetchAgain, "", func(f *facts) bool { return f.isOutdated }},
	{"mixed-segments", trustLog, fetchAgain, "",
		func(f *facts) bool { return f.hasUnlisted && f.hasChanged }},
	{"mixed-shutdown", trustLog, fetchAgain, "", func(f *facts) bool { return f.grewAfterStop }},
	{"mixed-batches", trustLog, fetchAgain, "", func(f *facts) bool { return f.hasMisfit }},

	{"unconfirmed-batch", trustEnd, askLeader, "", func(f *facts) bool { return f.hasUnconfirmed }},

	// A log writes a new snapshot in place, and records its checksum only after the fsync.
	{"torn-snapshot", reportSnapshot, removeQuietly, "",
		func(f *facts) bool { return !f.hasChecksum }},

	// The local batches do not show the producers and open transactions of the remote ones.
	{"lost-remote-producers", trustReplay, fetchAgain, "",
		func(f *facts) bool { return f.lacksRemoteState }},
}

// Cases is a set of rows of the table.
type Cases uint64

// match returns the row that answers a question, or nil. It adds that row to the set.
func (c *Cases) match(q question, f *facts) *row {
	for i := range table {
		if r := &table[i]; r.question == q && r.applies(f) {
			*c |= 1 << i
			return r
		}
	}
	return nil
}

// ExcusesSnapshot reports whether a crash explains a producer snapshot that does not parse. It is
// not a part of Decide, because a log reads only the snapshots that a replay needs, when it does.
func (c *Cases) ExcusesSnapshot(hasChecksum bool) bool {
	return c.match(reportSnapshot, &facts{hasChecksum: hasChecksum}) != nil
}

// DistrustsReplay reports whether the producer states that a start has derived may be wrong, so
// that the log counts as mixed. It is not a part of Decide, for the reason of ExcusesSnapshot.
func (c *Cases) DistrustsReplay(followsRemote, lostSnapshot bool) bool {
	return c.match(trustReplay, &facts{lacksRemoteState: followsRemote && lostSnapshot}) != nil
}

// DropsSwaps reports whether a log's .swap files are left from swaps that have ended. It is not a
// part of Decide, because a swap changes which segments the log has.
func (c *Cases) DropsSwaps(listing Listing, lacksListed bool) bool {
	return c.match(finishSwaps, &facts{isAsListed: listing == Complete && !lacksListed}) != nil
}

// String lists the names in the order of the table, such as "crash, torn-write".
func (c Cases) String() string {
	var names []string
	for i := range table {
		if c&(1<<i) != 0 {
			names = append(names, table[i].name)
		}
	}
	return strings.Join(names, ", ")
}
