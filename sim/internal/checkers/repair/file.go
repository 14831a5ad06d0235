package repair

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// File checks what a node makes of a damaged file. After the heal, the node has half the time to
// settle for each repair.
type File struct {
	*Checker
	Node     *cluster.Node
	WrongLog func() string // describes a log whose files lack records or have wrong ones, or is ""

	Harm    *harm.Harm // empty if the fault has changed no file
	Disk    *simdisk.Disk
	Path    string
	Sectors []*simdisk.Rot // of an unreadable file
	MayStop bool           // the file has the node's identity or its votes

	isSilent func() bool // the node has read the file, and has not reported it; may be nil
}

// ExpectReport requires a node that reads a replaced content to report corruption. That holds only
// after a clean shutdown, because a crash can leave older or partial files, and only for the first
// process that starts.
func (f *File) ExpectReport(damage string, was []byte) {
	// A checkpoint is valid as an older version, as that of another log directory, without its last
	// newline, and without a checksum, as Apache Kafka writes it.
	content := f.Disk.Peek(f.Path)
	isOther := damage == schedule.OlderVersion || damage == schedule.ForeignFile ||
		string(content)+"\n" == string(was)
	isValid := path.Dir(f.Path) == "." &&
		(isOther || !bytes.Contains(content, []byte("\n#checksum 0 ")))
	// The metadata log does not use its epoch checkpoint, nor the offsets in a snapshot's batches.
	// The checksum of quorum-state covers only the election state.
	isIgnored := path.Base(f.Path) == "quorum-state" && damage == schedule.FlippedBit ||
		f.Path == raft.MetadataDir+"/leader-epoch-checkpoint" ||
		path.Ext(f.Path) == ".checkpoint" && damage == schedule.FlippedBit
	if path.Base(f.Path) == "quorum-state" && damage == schedule.OlderVersion {
		isValid = !f.isBehindTheLog(content)
	}
	skipsChecks := func(a buggify.Armed) bool {
		return a.Site == buggify.DistrustClean || a.Site == buggify.DistrustEpochs
	}
	if f.Disk.Peek(cluster.CleanShutdownMark) == nil || f.MayStop || cluster.IsSegment(f.Path) ||
		isValid || isIgnored || slices.ContainsFunc(f.Options.Buggify, skipsChecks) {
		return
	}
	wasRead, next := f.Disk.WatchReads(f.Path), f.Node.Incarnation+1
	f.isSilent = func() bool {
		return f.Node.Incarnation == next && wasRead() && f.Harm.FoundIn == 0
	}
}

// isBehindTheLog reports whether the metadata log has a later epoch than a quorum-state. Nothing
// else shows a node that the file is outdated.
func (f *File) isBehindTheLog(quorumState []byte) bool {
	var state struct{ LeaderEpoch int32 }
	epochs, _ := storage.ParseEpochs(f.Disk.Peek(raft.MetadataDir + "/" + storage.EpochFile))
	return json.Unmarshal(quorumState, &state) != nil ||
		len(epochs) > 0 && epochs[len(epochs)-1].Epoch > state.LeaderEpoch
}

// LogsRepaired returns a condition that holds when the node's logs are whole, or the check failed.
func (f *File) LogsRepaired() func() bool {
	hasPassed := f.deadline(f.Options.Settle / 2)
	return func() bool {
		wrong := f.WrongLog()
		if cluster.IsSegment(f.Path) && f.isUnreadable() {
			wrong = "the unreadable segment" // the checkers read past a bad sector
		}
		switch isLate := hasPassed(); {
		case wrong != "" && !isLate:
			return false
		case wrong != "":
			f.fail("has not repaired " + wrong)
		case f.isSilent != nil && f.isSilent():
			f.fail("has read the corrupt file, and has not reported it")
		}
		return true
	}
}

// MetadataRepaired is LogsRepaired for a segment or snapshot of a running node's metadata log. A
// restart would hide that the node does not repair them, because it then fetches the metadata.
func (f *File) MetadataRepaired() func() bool {
	hasPassed := f.deadline(f.Options.Settle / 2)
	return func() bool {
		isLate, isCorrupt := hasPassed(), f.hasCorruptMetadata()
		if isCorrupt && isLate {
			f.fail("has not repaired its metadata log")
		}
		return !isCorrupt || isLate
	}
}

func (f *File) hasCorruptMetadata() bool {
	n := f.Node
	if path.Dir(f.Path) != raft.MetadataDir || !n.Up() || n.Broker.Raft() == nil || !f.Scrubs() {
		return false
	}
	if id, isSnapshot := raft.ParseSnapshotName(path.Base(f.Path)); isSnapshot {
		_, err := raft.ParseSnapshot(f.Disk.Peek(f.Path))
		return id == n.Broker.Raft().LatestSnapshot() && (f.isUnreadable() || err != nil)
	}
	return cluster.IsSegment(f.Path) && (f.isUnreadable() || f.WrongLog() != "")
}

func (f *File) isUnreadable() bool { return slices.ContainsFunc(f.Sectors, (*simdisk.Rot).Lasts) }

// AllowsStop checks why the node has stopped: only for its identity or its votes, and it must name
// the file.
func (f *File) AllowsStop(why string) bool {
	switch {
	case !f.MayStop:
		f.fail("stopped: " + why)
	case !strings.Contains(why, path.Base(f.Path)):
		f.fail("stopped without naming the file: " + why)
	default:
		return true
	}
	return false
}

func (f *File) fail(what string) {
	cause := fmt.Sprintf("the fault hit %s at %s", f.Harm.File, judge.Seconds(f.Harm.Began))
	f.Ledger.Compare(judge.I47).Fail("P14", cause, "node %d %s", f.Node.ID, what)
}
