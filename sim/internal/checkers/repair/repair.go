// Package repair checks I47 (P8, P14): while another replica has a good copy of a corrupt batch or
// file, its broker finds the corruption and repairs it. A broker reports corruption only in a log
// that has had some.
package repair

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// repairWithin is the time after the last fault in which a scrubber makes a pass, and the repair
// follows.
const repairWithin = 45 * time.Second

// Checker compares what brokers report and repair with the harms of their disks.
type Checker struct {
	Ledger   *judge.Ledger
	Cluster  *cluster.Cluster
	Harms    *harm.Record
	Options  *schedule.Options
	IsHealed func() bool // whether the faults have ended
}

// deadline returns a function that a caller polls. It reports whether some time has passed since
// its last call before the heal.
func (c *Checker) deadline(d time.Duration) (hasPassed func() bool) {
	since := c.Cluster.World.Now()
	return func() bool {
		now := c.Cluster.World.Now()
		if !c.IsHealed() {
			since = now
		}
		return now.Sub(since) > d
	}
}

// Follow returns a check for corrupt records, which the caller repeats at an interval while they
// last and another replica has a good copy. The check returns false when it has failed.
func (c *Checker) Follow(h *harm.Harm, every time.Duration) func(judge.Comparison) bool {
	hasPassed := c.deadline(every + repairWithin)
	return func(check judge.Comparison) bool {
		if !hasPassed() || c.Unrepaired(h) == "" {
			return true
		}
		check.Fail("P8", corruptedAt(h), "%s passed without a fault, and %s, though another "+
			"replica has a good copy", repairWithin, c.Unrepaired(h))
		return false
	}
}

// Unrepaired names corrupt records if their broker knows of them or will find them, or returns "".
func (c *Checker) Unrepaired(h *harm.Harm) string {
	n := c.Cluster.ByID(h.Node)
	if !c.Scrubs() && (!n.Up() || h.FoundIn != n.Incarnation) {
		return ""
	}
	return fmt.Sprintf("broker %d has not repaired %s@%d", h.Node, strings.TrimSuffix(h.Dir, "/"),
		h.From)
}

// Scrubs reports whether the nodes look for corruption in files that nothing else reads.
func (c *Checker) Scrubs() bool { return c.Options.Property(config.KeyScrubRate) != "" }

// OnReport notes that a node has reported a corrupt file or corrupt records.
func (c *Checker) OnReport(node int32) {
	c.found(c.Harms.Covering(harm.DamagedFile, harm.Node(node), harm.Now))
}

func (c *Checker) found(h *harm.Harm) {
	if h != nil {
		h.FoundIn = c.Cluster.ByID(h.Node).Incarnation
	}
}

// OnRecordsCorrupt checks that a broker has a reason for its report. A lost disk counts for all
// logs, because a run without the model does not record which of them it had.
func (c *Checker) OnRecordsCorrupt(node int32, e *event.Event) {
	log := harm.Log(node, e.Partition)
	c.found(c.Harms.Covering(harm.Corrupt, log.Offsets(e.Offset, e.Offset+1), harm.Now))
	check := c.Ledger.Compare(judge.I47)
	if c.Harms.Covering(harm.Corrupts|harm.DiskLost, log, harm.Ever) == nil {
		check.Fail("P8", fmt.Sprintf("broker %d inspected the segment", node),
			"broker %d does not serve %s@%d, which is not corrupt: %s", node, e.Partition, e.Offset,
			e.Note)
	}
}

// OnFetchRejected checks that a leader has not sent its corrupt batch to a follower. The caller
// knows that the follower has no other reason to reject a response.
func (c *Checker) OnFetchRejected(node int32, e *event.Event) {
	ahead := harm.Log(e.Peer, e.Partition)
	ahead.From = e.Offset
	if h := c.Harms.Covering(harm.Corrupt, ahead, harm.Now); h != nil {
		c.Ledger.Compare(judge.I47).Fail("P8", corruptedAt(h),
			"broker %d has sent corrupt records of %s to its follower %d: %s", e.Peer, e.Partition,
			node, e.Note)
	}
}

func corruptedAt(h *harm.Harm) string {
	return "the disk was corrupted at " + judge.Seconds(h.Began)
}
