package logmodel

import (
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Batch is one batch as the leader that made it wrote it. Replicas refer to it by its place in
// Partition.Batches.
type Batch struct {
	Base, Next    int64
	MaxTimestamp  int64
	Timestamps    []int64           // of its records; nil: all have MaxTimestamp
	AppendedAt    scheduler.Instant // by its leader
	CRC           uint32
	Size          int32
	Epoch         int32
	Parent        int32 // the batch before it in its leader's log; none if that is not known
	Producer      int32 // dense; -1: none
	Sequence      int32
	LastSequence  int32
	ProducerEpoch int16
	Control       bool
	Transactional bool
	Marker        Outcome // of a control batch that ends a transaction
	Txn           int32   // of the history, in which it was sent; none
	Gone          bool    // compaction took it from some replica
	forms         []Form  // what compaction left of it
	GivenUp       bool    // it was committed, and an election passed over a disk that held it
	Stranger      bool    // its leader knew nothing of its producer, as it may
	AfterExpiry   bool    // it is a Stranger because its producer had expired
	Repeats       bool    // a Stranger, or it follows one: and an older batch has its sequence
}

// IsRewritten reports whether compaction has removed records of the batch from some replica.
func (b *Batch) IsRewritten() bool { return b.Gone || len(b.forms) > 0 }

// None is no batch, no slot, no node.
const None = -1

// Partition is what is known of a partition, across all its replicas.
type Partition struct {
	ID     event.Partition
	Handle int
	Dir    string                 // of its files, with a slash
	Topic  Topic                  // as the newest committed metadata has it
	config []metadata.ConfigEntry // what Topic was taken from
	// the least min.insync.replicas that a leader may still act upon
	leastISR  int
	Retention Retention  // the shortest that any broker may have applied
	Start     int64      // where a log may begin: records below may be deleted
	TopicID   [16]byte   // zero until an event or an image has it
	Deleted   bool       // with its topic: nothing is promised any more
	Replicas  []*Replica // of all nodes that ever had one

	Batches      []Batch    // of all leaders
	epochs       []EpochLog // sorted
	Committed    CommittedLog
	Leaders      []Leadership // by epoch
	Removals     []Removal    // of batches from replicas, in order
	Unclean      []UncleanElection
	Vacancies    []Vacancy
	HasGivenUp   bool          // some batch has GivenUp set
	HasForgotten bool          // some batch has AfterExpiry set
	Repeated     []OffsetRange // of batches that repeat others
	Losses       []LossRange
	Registration Registration
	// OutdatedIn is the leader epoch in which `lockstepd recover` last continued from a registration
	// that contradicts the committed ISR; 0: none.
	OutdatedIn int32
	Cleaned    Cleaned
	// RepairedFrom is the highest offset below which a repair may have left a gap. A repair copies
	// no records from below the log start.
	RepairedFrom int64
	Tier         *Tier // nil unless it is tiered, or once was
	HasTxns      bool  // it has a transactional batch
	Txns         Txns
	// by batch, of __transaction_state: those that are not committed yet
	decided  map[int32][]Decision
	Proposed Proposal
}

// EpochLog is what the leader of one epoch wrote, by offset.
type EpochLog struct {
	epoch   int32
	Batches []int32
}

// OffsetRange is offsets from one up to another, which is exclusive.
type OffsetRange struct{ From, To int64 }

// Registration is the newest committed registration.
type Registration struct {
	Known                               bool
	Leader, LeaderEpoch, PartitionEpoch int32
	ISR                                 []int32
	Since                               scheduler.Instant
}

func newPartition(id event.Partition, handle int, t Topic) *Partition {
	return &Partition{
		ID: id, Handle: handle, Dir: id.String() + "/", Topic: t, leastISR: t.EffectiveMinISR(),
		Committed: CommittedLog{leaderEpoch: None},
	}
}

// EpochLog is the log of one epoch, made if need be.
func (p *Partition) EpochLog(epoch int32) *EpochLog {
	n := len(p.epochs)
	if n > 0 && p.epochs[n-1].epoch == epoch {
		return &p.epochs[n-1]
	}
	i := sort.Search(n, func(i int) bool { return p.epochs[i].epoch >= epoch })
	if i == n || p.epochs[i].epoch != epoch {
		p.epochs = append(p.epochs, EpochLog{})
		copy(p.epochs[i+1:], p.epochs[i:])
		p.epochs[i] = EpochLog{epoch: epoch}
	}
	return &p.epochs[i]
}

// Lookup finds the batch of an epoch at a base offset. after is the batch before it in some log:
// most often the one sought was written next.
func (p *Partition) Lookup(after int32, epoch int32, base int64) int32 {
	if k := after + 1; k >= 0 && int(k) < len(p.Batches) && p.Batches[k].Base == base &&
		p.Batches[k].Epoch == epoch {
		return k
	}
	e := p.EpochLog(epoch)
	n := len(e.Batches)
	if n == 0 || p.Batches[e.Batches[n-1]].Base < base {
		return None
	}
	i := sort.Search(n, func(i int) bool { return p.Batches[e.Batches[i]].Base >= base })
	if p.Batches[e.Batches[i]].Base != base {
		return None
	}
	return e.Batches[i]
}

// write takes a batch that its leader appended.
func (p *Partition) write(b Batch) int32 {
	id := int32(len(p.Batches))
	p.Batches = append(WithRoom(p.Batches), b)
	e := p.EpochLog(b.Epoch)
	n := len(e.Batches)
	for n > 0 && p.Batches[e.Batches[n-1]].Base >= b.Base {
		n-- // a leader that wrote again where it had written: I2 has reported that
	}
	e.Batches = append(e.Batches[:n], id)
	return id
}

// WithRoom makes room for one more element, and if it must for as many as there are: append adds
// only a quarter to a long slice, and copies it all the more often.
func WithRoom[T any](s []T) []T {
	if len(s) < cap(s) {
		return s
	}
	return slices.Grow(s, max(len(s), 16))
}

// batchOf is a batch's header as the model keeps it.
func (c *Cluster) batchOf(b record.Batch) Batch {
	return Batch{
		Base: b.BaseOffset(), Next: b.NextOffset(), MaxTimestamp: b.MaxTimestamp(), CRC: b.CRC(),
		Size: int32(len(b)), Epoch: b.LeaderEpoch(), Producer: c.dense(b.ProducerID()),
		ProducerEpoch: b.ProducerEpoch(),
		Sequence:      b.BaseSequence(), LastSequence: b.LastSequence(), Control: b.IsControl(),
		Transactional: b.IsTransactional(), Txn: None, Parent: None,
		Timestamps: timestampsOf(b), AppendedAt: c.Now,
	}
}

// noteTxn reads what a new batch of a transaction is about.
func (c *Cluster) noteTxn(p *Partition, id int32, b record.Batch) {
	p.HasTxns = true
	x := &p.Batches[id]
	switch {
	case x.Control:
		if m, ok := record.ParseMarker(b); ok {
			if x.Marker = Aborted; m.Commit {
				x.Marker = Committed
			}
		}
	case c.TxnOf != nil:
		x.Txn = c.TxnOf(b)
	}
}

// dense is a small number for a producer id.
func (c *Cluster) dense(id int64) int32 {
	if id < 0 {
		return None
	}
	if id == c.lastPID {
		return c.lastDense
	}
	n, ok := c.Producers[id]
	if !ok {
		n = int32(len(c.Producers))
		c.Producers[id] = n
		c.IDs = append(c.IDs, id)
	}
	c.lastPID, c.lastDense = id, n
	return n
}

// UncleanElection is a leader that was elected though it may miss committed records.
type UncleanElection struct {
	Epoch     int32
	LastKnown bool // KIP-966's last resort, without the topic asking for it
	Allowed   bool // the topic asked for it then
	Harmless  bool // a leader since then has had everything
}

// LossRange is offsets whose committed records were lost as the configuration allows.
type LossRange struct {
	from, To int64 // To is exclusive
	excuse   judge.Waiver
	t        scheduler.Instant
}

// extendLoss adds a range, to the last one if it continues or covers that for the same reason.
func extendLoss(all []LossRange, l LossRange) []LossRange {
	if n := len(all) - 1; n >= 0 && all[n].excuse == l.excuse && all[n].from <= l.from &&
		l.from <= all[n].To {
		all[n].To = max(all[n].To, l.To)
		return all
	}
	return append(all, l)
}

// ExpectedLoss is why a committed record may be gone; NoWaiver if it may not.
func (p *Partition) ExpectedLoss(offset int64) judge.Waiver {
	for _, l := range p.Losses {
		if l.from <= offset && offset < l.To {
			return l.excuse
		}
	}
	return judge.NoWaiver
}

// IsRepeated reports whether there is a duplicate at an offset that its leader could not detect.
func (p *Partition) IsRepeated(offset int64) bool {
	return slices.ContainsFunc(p.Repeated, func(r OffsetRange) bool {
		return r.From <= offset && offset < r.To
	})
}
