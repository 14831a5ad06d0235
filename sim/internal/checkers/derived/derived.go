// Package derived compares indexes (I25), producer state (I26) and the metadata image (I27) with
// independent rebuilds.
//
// If a comparison reads only a part of a log, or compaction has rewritten it, the checkers compare
// only what the remaining batches determine.
package derived

import (
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

const none = logmodel.None

// Derived compares the state that nodes derive from their logs with independent rebuilds: indexes
// (I25), producer state (I26) and the metadata image (I27). It reads the files of each node and
// does not use the model of the logs, so it continues after the metadata has forked.
//
// An event makes a log due. The comparison waits until the log is idle, because its files lag
// behind its memory until then. Each start and truncation is checked. Rolls, compactions and
// metadata changes are so frequent in some runs that they are sampled.
type Derived struct {
	model   *logmodel.Cluster
	ledger  *judge.Ledger
	found   *judge.Violations // where the ledger delivers
	nodes   []*derivedNode
	decoder oracle.Decoder
	sampled int64 // the offset of the last image that was sampled

	// Deprecated: HasCorruption has no effect. The run's record of harms has each corrupt log.
	HasCorruption bool
}

// The limits that keep the comparisons cheap.
const (
	firstChanges = 4  // so many rolls and compactions of a log are checked after each restart
	changeEvery  = 32 // and one in so many from then on
	mostSegments = 8  // one comparison reads so many of the last segments
	imageEvery   = 24 // offsets of the metadata log between two sampled images
)

// derivedNode is the rebuilds of one node.
type derivedNode struct {
	id   int32
	logs map[event.Partition]*derivedLog
	due  []*derivedLog
	derivedImage
}

// New starts the checkers. found is where the ledger delivers its violations.
func New(l *judge.Ledger, found *judge.Violations, c *logmodel.Cluster) *Derived {
	return &Derived{model: c, ledger: l, found: found, decoder: oracle.Decoder{}}
}

func (d *Derived) node(id int32) *derivedNode {
	for int(id) >= len(d.nodes) {
		d.nodes = append(d.nodes, nil)
	}
	if d.nodes[id] == nil {
		d.nodes[id] = &derivedNode{id: id, logs: map[event.Partition]*derivedLog{}}
	}
	return d.nodes[id]
}

// Observe takes an event.
func (d *Derived) Observe(o *inspect.Observation) {
	switch e := o.Event; e.Kind {
	case event.Recovered, event.Truncated, event.SegmentRolled, event.CleaningBegan,
		event.SegmentsReplaced, event.RecordsRepaired, event.BecameLeader, event.BecameFollower,
		event.RaftBecame:
		d.observeLog(d.node(o.Node), e, o.T)
	case event.NodeStarting, event.SnapshotLoaded:
		d.node(o.Node).derivedImage = derivedImage{}
	case event.MetadataApplied:
		n := d.node(o.Node)
		if e.Offset >= d.sampled+imageEvery {
			n.isImageDue, d.sampled = true, e.Offset
		}
		n.isImageDue = n.isImageDue || n.replay == nil
	case event.SnapshotWritten:
		d.model.Now, d.model.Seq = o.T, o.Seq
		d.checkMetadataSnapshot(d.node(o.Node), e.Offset, e.Epoch)
	}
}

func (d *Derived) observeLog(n *derivedNode, e *event.Event, now scheduler.Instant) {
	l := n.log(e.Partition)
	switch e.Kind {
	case event.Recovered:
		l.open, l.openedEnd = nil, e.Offset
		if l.restart("opened the log", now); e.Offset == 0 {
			l.dueFrom = notDue // a new log
		}
	case event.Truncated:
		l.restart("truncated the log", now)
	case event.SegmentRolled:
		l.sample(l.next, "rolled a segment", now)
	case event.CleaningBegan:
		l.compactedTo = max(l.compactedTo, e.Offset+e.Len)
	case event.RecordsRepaired: // the copy is as compacted as its source
		l.compactedTo = max(l.compactedTo, min(e.Offset+e.Len, d.model.Intern(l.id).Cleaned.To))
	case event.SegmentsReplaced:
		l.sample(e.Offset, "compacted the log", now)
	}
	if l.dueFrom != notDue && !slices.Contains(n.due, l) {
		n.due = append(n.due, l)
	}
}

func (n *derivedNode) log(id event.Partition) *derivedLog {
	l := n.logs[id]
	if l == nil {
		l = &derivedLog{node: n.id, id: id, dir: id.String() + "/", dueFrom: notDue}
		n.logs[id] = l
	}
	return l
}

// notDue is beyond all offsets.
const notDue = math.MaxInt64

// AfterTurn makes the comparisons that are due on the node whose turn has ended.
func (d *Derived) AfterTurn(node int32, now scheduler.Instant) {
	if node < 0 || int(node) >= len(d.nodes) || d.nodes[node] == nil {
		return
	}
	n := d.nodes[node]
	if n.isImageDue {
		d.model.Now = now
		d.checkImage(n)
	}
	if len(n.due) > 0 {
		d.model.Now = now
		n.due = slices.DeleteFunc(n.due, d.tryLog)
	}
}

// tryLog checks a log if it is idle. It returns false if the log is to be tried after the next
// turn. A log that no replica has opened yet waits for the event that gives the replica its role.
func (d *Derived) tryLog(l *derivedLog) (done bool) {
	if l.open != nil && !l.open.IsIdle() && l.open.IsOnline() {
		return false
	}
	open, _ := d.model.Inspector.Replica(l.node, l.id).(indexedLog)
	if open == nil || !open.IsOnline() {
		return true
	}
	if l.open != nil && l.open != open { // the log has moved, and no event tells of that
		l.restart("used a copy from another log directory", d.model.Now)
		// The copy may have batches below the log start that the source's producer state lacks.
		l.compactedTo = max(l.compactedTo, open.LogStartOffset())
	}
	if l.open = open; !open.IsIdle() {
		return false
	}
	d.checkLog(l)
	return true
}

// AtEnd checks the newest image, and what each log has appended since its last check.
func (d *Derived) AtEnd(now scheduler.Instant) []judge.Violation {
	c := d.model
	c.Now = now
	newest := c.NewestImage()
	for _, id := range c.Inspector.Nodes() {
		n := d.node(id)
		if c.Inspector.Image(id) == newest {
			d.checkImage(n)
		}
		for _, l := range n.sortedLogs() {
			l.await(l.next, "still had the log", now)
			if !d.tryLog(l) && !d.ledger.Waives(judge.I25, judge.FilesChanging, true) {
				d.checkLog(l)
			}
		}
	}
	return d.found.Take()
}

func (n *derivedNode) sortedLogs() []*derivedLog {
	all := make([]*derivedLog, 0, len(n.logs))
	for _, l := range n.logs { // order: sorted below
		all = append(all, l)
	}
	slices.SortFunc(all, func(a, b *derivedLog) int { return a.id.Compare(b.id) })
	return all
}
