package localstorage

import (
	"bytes"
	"fmt"

	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I13, recovery: a log that is opened is a prefix of what it was before the crash, it has
// everything that was written (after a kill) or synced (after a power loss), and no batch in it has
// a bad CRC. The log is read from the node's files, by the model's own walk.

// cleanMark is the file by which a log directory says that its logs were closed cleanly.
const cleanMark = ".kafka_cleanshutdown"

// checkCleanMark judges a broker that dies while it serves: the next start must not take its logs
// for closed, and trust what no sync has made durable.
func (c *Checker) checkCleanMark(n *logmodel.Node) {
	if n.Registered < 0 || !n.Serves || n.Stopping {
		return
	}
	if c.Harms.OfFile(harm.DamagedFile, n.ID, cleanMark) != nil { // a fault has put an old one back
		return
	}
	check := c.ledger.Compare(judge.I13)
	if c.Inspector.File(n.ID, [16]byte{}, cleanMark) != nil ||
		c.Inspector.Durable(n.ID, [16]byte{}, cleanMark) != nil {
		check.Fail("P8", c.Did(n.ID, "died"), "broker %d crashed, but its log directory "+
			"has the marker of a clean shutdown", n.ID)
	}
}

// checkFlushed takes the end of what a log has fsynced when its node loses power.
func (c *Checker) checkFlushed(r *logmodel.Replica, end int64) {
	check := c.ledger.Compare(judge.I13)
	if !r.Crashed && end < r.WrittenRecords() && r.Partition.Topic.FlushEveryAppend &&
		r.Partition != c.Metadata {
		check.Fail("P2", c.Did(r.Node.ID, "lost its power"), "record %s was acknowledged by "+
			"broker %d with flush.messages=1, but was not fsynced",
			logmodel.RecordName(r.Partition.ID, end), r.Node.ID)
	}
}

// checkRecovery compares an opened log with the model.
func (c *Checker) checkRecovery(r *logmodel.Replica, x *logmodel.Recovery) {
	c.checkOnDevice(r)
	check, n := c.ledger.Compare(judge.I13), len(x.Found)
	if c.HasTwins(r) { // only a copy of its disks explains that
		check.Fail(r.Safety("P8"), r.Node.LastEnd(), "broker %d has %s in two log directories",
			r.Node.ID, r.Partition.ID)
	}
	if n > 0 && x.Found[n-1].Next != x.End && x.Bad != "" {
		check.Fail(r.Safety("P8"), r.Node.LastEnd(), "broker %d opened %s with its end at %d, "+
			"but %s", r.Node.ID, r.Partition.ID, x.End, x.Bad)
	}
	for i, f := range x.Found {
		if check := c.ledger.Compare(judge.I13); i == len(x.IDs) {
			check.Fail(r.Safety("P8"), r.Node.LastEnd(), "broker %d recovered record %s of epoch "+
				"%d, which its log did not have before it %s",
				r.Node.ID, logmodel.RecordName(r.Partition.ID, f.Base), f.Epoch, howItDied(r))
			break
		}
	}
	for i, fate := range x.Fates {
		check, b := c.ledger.Compare(judge.I13), r.At(i)
		if fate.IsDropped && !r.Slots[i].Gone && b.Base >= r.UnderWay() {
			check.Fail(r.Safety("P8"), r.Node.LastEnd(),
				"broker %d opened %s without record %s, though it has later ones", r.Node.ID,
				r.Partition.ID, logmodel.RecordName(r.Partition.ID, b.Base))
		}
	}
	if check := c.ledger.Compare(judge.I13); r.Crashed && x.End < r.Required {
		check.Fail(r.Safety("P8"), r.Node.LastEnd(), "broker %d opened %s with its end at %d, "+
			"though everything below %d was %s before it %s",
			r.Node.ID, r.Partition.ID, x.End, r.Required, r.RequiredWhy, howItDied(r))
	}
}

// checkOnDevice requires the device to have the bytes of a log that was just opened. After a failed
// fsync the page cache has bytes that no later fsync writes, and all later records depend on them.
func (c *Checker) checkOnDevice(r *logmodel.Replica) {
	node, p := r.Node.ID, r.Partition
	for _, name := range c.Inspector.Files(node, p.TopicID, p.Dir) {
		if _, isSegment := logmodel.SegmentBase(name, p.Dir); !isSegment {
			continue
		}
		cached, stored := c.Inspector.File(node, p.TopicID, name), c.Inspector.Durable(node, p.TopicID, name)
		n := min(len(cached), len(stored))
		if check := c.ledger.Compare(judge.I13); !bytes.Equal(cached[:n], stored[:n]) {
			check.Fail("P8", c.Did(node, "restarted after a failed fsync"),
				"broker %d recovered records of %s that only its page cache has", node, name)
		}
	}
}

func howItDied(r *logmodel.Replica) string {
	if r.PowerLoss {
		return "lost its power"
	}
	return "was killed"
}

// causeInFiles is why a running node's files lack a record.
func (c *Checker) causeInFiles(r *logmodel.Replica, offset int64) string {
	if r.Node.Incarnation > 1 {
		return r.Node.LastEnd()
	}
	return c.Did(r.Node.ID, fmt.Sprintf("had none at %d in its files", offset))
}

// checkFiles compares the files of a running node with the model: all that is written is there.
func (c *Checker) checkFiles(r *logmodel.Replica) {
	found, bad := c.ReadLog(r, c.Inspector.File)
	if c.ledger.Waives(judge.I13, judge.FilesChanging, c.IsBeingReplaced(r)) {
		return
	}
	at := r.FirstLocal()
	for _, f := range found {
		if f.Next <= r.Local() {
			continue
		}
		for at < len(r.Slots) && r.Slots[at].Gone {
			at++
		}
		check := c.ledger.Compare(judge.I13)
		if at < len(r.Slots) && r.At(at).Same(f) &&
			r.Slots[at].Form == (logmodel.Form{CRC: f.CRC, Size: f.Size}) {
			at++
			continue
		}
		if f.Base < r.Written {
			check.Fail(r.Safety("P8"), c.causeInFiles(r, f.Base),
				"the files of %s on broker %d have another record at %d than its log",
				r.Partition.ID, r.Node.ID, f.Base)
		}
		return
	}
	for at < len(r.Slots) && r.Slots[at].Gone {
		at++
	}
	if check := c.ledger.Compare(judge.I13); at < len(r.Slots) && r.At(at).Next <= r.Written {
		check.Fail(r.Safety("P8"), c.causeInFiles(r, r.At(at).Base),
			"record %s is in the log of broker %d, but not in its files%s",
			logmodel.RecordName(r.Partition.ID, r.At(at).Base), r.Node.ID, because(bad))
	}
}

// because appends what ended a walk of the files, if anything did.
func because(bad string) string {
	if bad == "" {
		return ""
	}
	return ": " + bad
}
