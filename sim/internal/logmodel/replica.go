package logmodel

import (
	"fmt"
	"sort"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// Role is what a replica is, by its last event.
type Role int8

const (
	Idle Role = iota
	Leading
	Following
)

// Replica is the model of one node's log of a partition.
//
// Invariant: Written <= End. Slots[:First] lie below the log start.
type Replica struct {
	Node      *Node
	Partition *Partition

	Slots         []Slot
	First         int // Slots[:First] lie below the log start
	LogStart      int64
	End           int64   // the next append goes here
	Written       int64   // the log end offset: what replication sees
	HighWatermark int64   // none: not heard since the start
	Trusted       int64   // the log's own high watermark, which outlasts leader epochs
	LastOf        []int32 // by producer: the place of its last batch in Slots; none

	LocalStart int64 // where the files of a tiered log begin; see Local
	restoredAt int64 // the end of the remote state that it restored last since it was opened
	copied     copiedBy

	Role     Role
	Epoch    int32 // leader epoch
	ISR      []int32
	ISRKnown bool // ISR is what the leader knows to be committed
	ISRSince scheduler.Instant
	Since    scheduler.Instant // of the role
	ledFrom  int64             // where the log ended when it began to lead
	Proposed []int32           // the ISR that the leader asked for and has no answer to
	diverged divergence

	repairedFrom int64 // Partition.RepairedFrom for the repairs of this replica
	wasRepaired  bool
	Reported     *harm.Harm // behind the broker's last report of corrupt records; nil: none

	// The log is known to be the committed one as far as Agreed slots, which are the committed
	// batches up to AgreedCommit.
	Agreed, AgreedCommit int
	// HadEnd is how far the log agreed, in leader epoch HadEpoch, before the node's last crash.
	HadEnd   int64
	HadEpoch int32

	Required    int64 // what the log must still hold after the crash: everything below
	RequiredWhy string
	Crashed     bool  // the node went down and the log was not opened since
	PowerLoss   bool  // so
	Opened      int32 // the node's incarnation that opened the log last
	OpenedAt    scheduler.Instant
	OpenedEnd   int64 // the log end offset then

	// the log on a volume that the node does not have at the moment; nil if there is none
	Away *Replica

	Cleaning Cleaning
	Txns     []OpenTxn // in order
	overTxns int       // Txns[:overTxns] have all ended

	dirty uint8
}

// Slot is a batch in a log.
type Slot struct {
	Batch    int32 // in Partition.Batches
	Previous int32 // place of the same producer's batch before it; none
	Form     Form  // what the files have of it
	Gone     bool  // compaction took it; it stays in the model
	Empty    bool  // compaction took its records
	Horizon  int64 // of its tombstones, in ms; 0: none
	Newest   int64 // the latest timestamp, in ms
}

// divergence is a leader's word that a follower's log is not its own.
type divergence struct {
	leader int32
	offset int64
	seq    uint64
}

func newReplica(n *Node, p *Partition) *Replica {
	return &Replica{Node: n, Partition: p, HighWatermark: None, Epoch: None, HadEpoch: None}
}

func (r *Replica) resetRole() {
	r.Role, r.Epoch, r.HighWatermark, r.ISRKnown = Idle, None, None, false
	r.Proposed = r.Proposed[:0]
	r.diverged, r.copied = divergence{}, copiedBy{}
}

// drop is the end of a replica that its node no longer hosts. A crash may bring back what is on the
// disk.
func (c *Cluster) drop(r *Replica) {
	c.SampleTier(r)
	c.remove(r, 0, Truncated, "no longer hosted it")
	r.resetRole()
	r.clear(0)
	r.Required, r.HadEpoch = 0, None
}

// clear empties the log; it goes on at offset.
func (r *Replica) clear(offset int64) {
	r.Slots, r.First = r.Slots[:0], 0
	r.LastOf = r.LastOf[:0]
	r.Txns, r.overTxns = r.Txns[:0], 0
	r.LogStart, r.LocalStart, r.End, r.Written = offset, offset, offset, offset
	r.Trusted = 0
	r.Agreed, r.AgreedCommit = 0, r.Partition.Committed.After(r.Partition, offset)
}

// At is the batch in a slot.
func (r *Replica) At(i int) *Batch { return &r.Partition.Batches[r.Slots[i].Batch] }

// Last is the last batch's number, or none.
func (r *Replica) Last() int32 {
	if len(r.Slots) == 0 {
		return None
	}
	return r.Slots[len(r.Slots)-1].Batch
}

// SlotAt is the place of the batch that holds offset, or of the first one after it.
func (r *Replica) SlotAt(offset int64) int {
	n := len(r.Slots)
	for range 4 { // it is most often one of the last
		if n == 0 || r.At(n-1).Next <= offset {
			return n
		}
		n--
	}
	return sort.Search(n, func(i int) bool { return r.At(i).Next > offset })
}

// Holds reports whether the log has a batch.
func (r *Replica) Holds(id int32) bool {
	i := r.SlotAt(r.Partition.Batches[id].Base)
	return i < len(r.Slots) && r.Slots[i].Batch == id
}

// push puts a batch at the log's end.
func (r *Replica) push(id int32) {
	b := &r.Partition.Batches[id]
	previous := int32(None)
	if b.Producer >= 0 {
		for int(b.Producer) >= len(r.LastOf) {
			r.LastOf = append(r.LastOf, None)
		}
		previous = r.LastOf[b.Producer]
		r.LastOf[b.Producer] = int32(len(r.Slots))
	}
	r.Slots = append(WithRoom(r.Slots), Slot{
		Batch: id, Previous: previous, Form: Form{b.CRC, b.Size}, Newest: b.MaxTimestamp,
	})
	r.End = b.Next
	if b.Transactional {
		r.noteTxn(b)
	}
}

// cut leaves the first n slots; the log ends at offset.
func (r *Replica) cut(n int, offset int64) {
	for i := len(r.Slots) - 1; i >= n; i-- {
		if p := r.At(i).Producer; p >= 0 {
			r.LastOf[p] = r.Slots[i].Previous
		}
	}
	r.Slots = r.Slots[:n]
	if r.Partition.HasTxns {
		r.recountTxns()
	}
	r.First, r.LocalStart = min(r.First, n), min(r.LocalStart, offset)
	r.End, r.Written = offset, min(r.Written, offset)
	r.realign() // it may have been compared with what comes behind what compaction took
	r.Trusted = min(r.Trusted, offset)
	if r.HighWatermark > offset {
		r.HighWatermark = offset
	}
}

// onTruncated takes a log's new end.
func (c *Cluster) onTruncated(r *Replica, e *event.Event) {
	c.mark(r, dirtyEpochs)
	if e.Offset > r.End { // everything goes: the next event says so
		r.End, r.Written = e.Offset, e.Offset
		return
	}
	n := sort.Search(len(r.Slots), func(i int) bool { return r.At(i).Next > e.Offset })
	c.remove(r, n, Truncated, c.TruncationStory(r, e))
	r.cut(n, e.Offset)
}

// onLogStartMoved takes a log's new start; with a note everything was truncated, and the log goes
// on there.
func (c *Cluster) onLogStartMoved(r *Replica, e *event.Event) {
	if e.Note != "" {
		c.SampleTier(r) // the log start may move back, while a deletion is still under way
		c.remove(r, 0, Truncated, fmt.Sprintf("dropped its log to start at %d", e.Offset))
		r.clear(e.Offset)
		r.HighWatermark = max(r.HighWatermark, e.Offset)
		if r.Partition == c.Metadata {
			r.Node.Voters.sets = nil // a snapshot has them
		}
	}
	// The share coordinator deletes what it has written again; I18 notices if it was more.
	if p := r.Partition; p.ID.Topic == config.ShareGroupState ||
		c.Outside.AllowsStart(p.ID, e.Offset) {
		p.Start = max(p.Start, e.Offset)
	}
	call(c.On.LogStartMoving, r, e.Offset)
	r.startAt(e.Offset)
	c.mark(r, dirtyLogStart|dirtyEpochs)
}

// startAt moves the log start, or takes it from an opened log, whose checkpoint may have an older
// one.
func (r *Replica) startAt(offset int64) {
	if offset < r.LogStart {
		r.First = 0
	}
	r.LogStart = offset
	for r.First < len(r.Slots) && r.At(r.First).Next <= offset {
		r.First++
	}
}

// realign compares the log with the committed one again, from its beginning: with gaps their places
// differ.
func (r *Replica) realign() {
	r.Agreed = 0
	r.Agree()
}

// relink makes the chains of the producers' batches again.
func (r *Replica) relink() {
	all := append([]Slot(nil), r.Slots...)
	end, written := r.End, r.Written
	r.Slots, r.LastOf, r.Txns, r.overTxns = r.Slots[:0], r.LastOf[:0], r.Txns[:0], 0
	for _, x := range all {
		r.push(x.Batch)
		last := &r.Slots[len(r.Slots)-1]
		last.Form, last.Gone, last.Empty, last.Horizon, last.Newest = x.Form, x.Gone, x.Empty,
			x.Horizon, x.Newest
	}
	r.End, r.Written = end, written
	r.First = 0
	for r.First < len(r.Slots) && r.At(r.First).Next <= r.LogStart {
		r.First++
	}
	r.realign()
}
