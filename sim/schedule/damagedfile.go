package schedule

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// The states of the node whose file a DamagedFile damages.
const (
	NodeRunning = "running"
	NodeStopped = "stopped" // by a controlled shutdown
	NodeKilled  = "killed"
)

// The damages of a DamagedFile.
const (
	FlippedBit   = "bit"
	WrongEpoch   = "epoch" // a bit of the leader epoch in a segment's last batch, which has no CRC
	Zeros        = "zeros"
	CutShort     = "cut"
	OlderVersion = "older"
	ForeignFile  = "foreign" // the corresponding file of another partition
	RemovedFile  = "removed"
	Purged       = "purged" // a closed segment goes, with all files but those of later segments
	Unreadable   = "unreadable"
	NoDamage     = "none" // a control: only the operator's steps happen
	// PurgedUnnoticed is Purged on a broker that keeps no manifests, as Apache Kafka. The records
	// count as deleted.
	PurgedUnnoticed = "purged-unnoticed"
)

// The damages that come from the history of the node's disks. A copy began Size microseconds ago,
// ends now, and replaces the files of a node that is down.
const (
	Returned        = "returned" // a removed or renamed file or directory is back
	Copied          = "copied"   // file by file in name order; it stalls before the fault's file
	CopiedBackwards = "copied-backwards"
	CopiedTwice     = "copied-twice" // the second pass deletes nothing
)

// StaleDamages lists those. A DamagedFile does not draw them: its line must name one.
var StaleDamages = []string{Returned, Copied, CopiedBackwards, CopiedTwice}

// AllFiles is the file of a copy that does not stall.
const AllFiles = "."

// AnySegment is the file of a DamagedFile that draws one of the partitions' segments.
const AnySegment = "N.log"

// NodeStates and Damages are what a DamagedFile draws from if its line names none.
var (
	NodeStates = []string{NodeRunning, NodeStopped, NodeKilled}
	Damages    = []string{
		FlippedBit, WrongEpoch, Zeros, CutShort, OlderVersion, ForeignFile, RemovedFile, Purged,
		Unreadable,
	}
)

// damage damages three files of a cluster in turn. Its logs have closed segments and aborted
// transactions, and its traits add compaction, retention and further log directories. In up to a
// third of the runs, all three damages are stale files.
func (w *smallWorld) damage() {
	o, c := w.o, &w.o.Cluster
	c.Combined, c.Voters, c.SnapshotBytes = true, 3, 3000
	c.SegmentBytes = pick[int64](w.Rand, 1<<10, 1<<20)
	w.isStaged, w.hasNoAmbush, o.For = true, true, 9*time.Second
	w.events = []event.Kind{event.Appended, event.HighWatermark, event.SegmentRolled}
	w.addTransactions()
	x := &o.Txns[0]
	x.IDs, x.Twins, x.Churn, x.Hold, x.Aborts, x.Interval = 1, 1, 0, 0, 2, 300*time.Millisecond
	o.Producers[0].Interval, o.Producers[0].Size = 300*time.Millisecond, 130
	w.topic().SegmentBytes, o.Consumers[0].Committed = 2<<10, true
	w.topic().FlushMessages = pick[int64](w.Rand, 0, 1)
	o.useScrubber(6000)
	o.checkpointOften()
	state := NodeStates[w.inTurn(3)]
	if state == NodeRunning {
		o.verifyFetches()
	}
	isStale := false
	for i := range 3 {
		f := Fault{
			Kind: DamagedFile, State: state, Size: w.Int64N(1 << 30),
			Target: of(pick(w.Rand, RoleLeader, RoleFollower), w.focus),
			At:     time.Duration(i+1) * 2500 * time.Millisecond,
			On:     w.drawStep(w.Rand), Delay: drawUpTo(w.Rand, 50*time.Millisecond),
			For: 100 * time.Millisecond,
		}
		if i == 0 && state != NodeRunning && w.IntN(3) == 0 {
			w.leaveValidBatches(&f)
		}
		if isStale = isStale || i == 0 && f.Damage == "" && f.Size%3 == 0; isStale {
			f.makeStale()
		}
		w.stage(f)
	}
}

// makeStale chooses a damage from the disks' history by the fault's size. A file returns in half of
// the faults, and in all on a running node.
func (f *Fault) makeStale() {
	f.Damage = Returned
	if n := f.Size / 3 % 6; n < 3 && f.State != NodeRunning {
		f.Damage = StaleDamages[1+n]
	}
}

// leaveValidBatches chooses one of the two damages that pass each CRC, in a form that nearly fits
// the log: an epoch that another leader may have, or another log's segment while all are young.
func (w *smallWorld) leaveValidBatches(f *Fault) {
	if f.State == NodeKilled || w.IntN(2) == 0 {
		f.Damage, f.Size = WrongEpoch, f.Size%2
		return
	}
	f.Damage, f.File, f.At = ForeignFile, AnySegment, 400*time.Millisecond
	if w.IntN(2) == 0 {
		w.fillWhileDown(f)
	}
}

// fillWhileDown leaves the first topic empty until a follower has stopped. That node then returns
// to a leader whose log is longer than the foreign segment, and has the same epoch.
func (w *smallWorld) fillWhileDown(f *Fault) {
	other := *w.topic()
	other.Name = "t1"
	w.o.Topics, w.o.Txns[0].Topics = append(w.o.Topics, other), other.Name
	w.o.Producers[0].Interval, w.o.Producers[0].Keep = 50*time.Millisecond, "36-80"
	w.o.Cluster.LogDirs, f.File = 0, w.topic().Name+"-0/00000000000000000000.log"
	f.Target, f.On, f.Delay, f.For = of(RoleFollower, w.focus), "", 0, 3*time.Second
	f.At = time.Second // the other logs have batches
}

func (f *Fault) isCopy() bool {
	return f.Damage != Returned && slices.Contains(StaleDamages, f.Damage)
}

func (f *Fault) checkDamage() error {
	all := slices.Concat(Damages, StaleDamages, []string{PurgedUnnoticed, NoDamage})
	switch {
	case f.Kind != DamagedFile && f.State+f.File+f.Damage != "":
		return fmt.Errorf("only %s has a state, a file and a damage", DamagedFile)
	case f.State != "" && !slices.Contains(NodeStates, f.State):
		return fmt.Errorf("state=%s is not one of %s", f.State, strings.Join(NodeStates, ", "))
	case f.Damage != "" && !slices.Contains(all, f.Damage):
		return fmt.Errorf("damage=%s is not one of %s", f.Damage, strings.Join(all, ", "))
	case f.isCopy() && f.State != NodeStopped && f.State != NodeKilled:
		return fmt.Errorf("damage=%s needs state=%s or state=%s", f.Damage, NodeStopped, NodeKilled)
	}
	return nil
}
