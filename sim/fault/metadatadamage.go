package fault

import (
	"bytes"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// damageMetadata kills a node, damages its metadata and starts it again.
func (c *Chaos) damageMetadata(s *Strike, n *cluster.Node) {
	if !n.Up() || n.Broker.Raft() == nil || n.Broker.Raft().Log() == nil || c.claims["process "+n.Name] != nil || !c.mayBeDamaged(s, n) {
		return
	}
	damage := c.planDamage(s, n)
	if damage == nil || !c.claim(s, "process "+n.Name) || !c.claim(s, "disk "+n.Name) {
		return
	}
	if !c.claim(s, "shutdown "+n.Name) { // a node that is stopped cannot refuse to start
		return
	}
	s.logs = n.OwnLogs()
	n.Crash(false)
	dir := event.MetadataPartition.String() + "/"
	before := map[string][]byte{}
	for _, name := range n.Disk.NamesIn(dir) {
		before[name] = bytes.Clone(n.Disk.Peek(name))
	}
	offset := damage()
	c.witness.Damaged(n.ID, event.MetadataPartition, offset)
	n.IsNew = false
	n.Start()
	s.did = happened
	s.undo = func() {
		// A node that has not opened its log yet has not used the damaged files.
		refused := n.Failed != nil || n.Up() && (n.Broker.Raft() == nil || n.Broker.Raft().Log() == nil)
		if refused {
			n.Crash(false)
			n.Restore(dir, before)
		}
		c.witness.Restored(n.ID, refused)
		if refused {
			n.Start()
		}
	}
}

// mayBeDamaged reports whether a node may forget what it knows. Most voters never do, see
// mayForget. An only voter may have a bit flipped, which it can notice. It may not lose its files:
// it could not tell that from being new.
func (c *Chaos) mayBeDamaged(s *Strike, n *cluster.Node) bool {
	return c.mayForget(s, n) || c.procedure == nil && len(c.cluster.QuorumVoters()) == 1 && s.Fault.Size <= schedule.FlippedInQuorumState
}

// planDamage finds what there is to damage while the node still knows what is committed. The damage returns the offset up to which the log is whole. Nil: there
// is nothing of the kind.
func (c *Chaos) planDamage(s *Strike, n *cluster.Node) func() (whole int64) {
	dir, random := event.MetadataPartition.String()+"/", c.rand(s.Fault)
	names, log, snapshot := n.Disk.NamesIn(dir), "", ""
	for _, name := range names {
		switch {
		case cluster.IsSegment(name) && log == "":
			log = name
		case strings.HasSuffix(name, ".checkpoint"):
			snapshot = name
		}
	}
	lose := func(name string) func() int64 {
		return func() int64 { n.Disk.Lose(name); return 0 }
	}
	switch size := s.Fault.Size; {
	case size == schedule.FlippedInLog && log != "":
		return n.Flip(random, log, n.Broker.Raft().Log().HighWatermark())
	case size == schedule.FlippedInSnapshot && snapshot != "":
		return n.Flip(random, snapshot, 1<<62)
	case size == schedule.FlippedInQuorumState && slices.Contains(names, dir+"quorum-state"):
		return func() int64 { n.Disk.CorruptBit(dir+"quorum-state", 0, uint(random.IntN(7))); return 1 << 62 } // a digit could not be told from another
	case size == schedule.LostLog && log != "":
		return lose(log)
	case size == schedule.LostSnapshot && snapshot != "":
		return lose(snapshot)
	case size == schedule.LostQuorumState && slices.Contains(names, dir+"quorum-state"):
		return func() int64 { n.Disk.Lose(dir + "quorum-state"); return 1 << 62 }
	case size == schedule.LostMetadata && len(names) > 0:
		return lose(strings.TrimSuffix(dir, "/"))
	}
	return nil
}

// watchLogs judges that a node has deleted no log that is its own. One that was given another name, to
// be looked at, is there. A log whose partition got other replicas may go, also if the node gets a new
// replica later.
func (c *Chaos) watchLogs(s *Strike, n *cluster.Node, now scheduler.Instant) {
	img := c.cluster.NewestImage()
	if img == nil {
		return
	}
	s.logs = slices.DeleteFunc(s.logs, func(l cluster.OwnLog) bool {
		reg := img.Partition(l.Partition)
		return reg == nil || reg.TopicID != l.TopicID || !slices.Equal(reg.Replicas, l.Replicas)
	})
	for _, l := range s.logs {
		compared := c.checks.Compare(judge.I13)
		if l.Dir.IsLinked() {
			continue
		}
		compared.Fail("P1", "its own metadata was corrupted before "+check.Seconds(now),
			"broker %d deleted its log of %s, which the cluster's metadata still has there",
			n.ID, l.Partition)
	}
}
