package logmodel

import (
	"cmp"
	"hash/crc32"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/inspect"
)

// The model of a log keeps the batches as they were written. What compaction takes from a replica,
// and what it leaves of a batch, is noted besides: see Slot and Batch. A follower that fetches from
// a compacted log has gaps in its own.

// Cleaned is what is known of a partition's compaction.
type Cleaned struct {
	To int64 // some replica's log was compacted up to there
	// by batch: its records, if the topic was compacted when it was written
	Records    map[int32][]Keyed
	Keys       map[string]int32 // numbers for them
	Superseded OffsetSet        // of records that a cleaner rightly removed
}

// Keyed is a record of a compacted topic.
type Keyed struct {
	Offset    int64
	Key       int32 // its number; none: it has no key
	Tombstone bool
	Digest    uint64 // see DigestOf
}

// OffsetSet is a set of offsets, 64 neighbours in a word.
type OffsetSet map[int64]uint64

func (s OffsetSet) Has(offset int64) bool { return s[offset>>6]>>(offset&63)&1 == 1 }

func (s OffsetSet) Add(offset int64) { s[offset>>6] |= 1 << (offset & 63) }

// Form is what a cleaner left of a batch.
type Form struct {
	CRC  uint32
	Size int32
}

// Retained is a batch that a cleaner wrote.
type Retained struct {
	Base, Next int64
	epoch      int32
	Form       Form
	Horizon    int64 // record.NoDeleteHorizon: none
	newest     int64
	Offsets    []int64 // of its records, sorted
}

func (k *Retained) Has(offset int64) bool {
	_, found := slices.BinarySearch(k.Offsets, offset)
	return found
}

// noteKeys remembers the records of a batch as its leader wrote it.
func (p *Partition) noteKeys(id int32, b record.Batch) {
	// A broker compacts until it learns that cleanup.policy has changed.
	if !p.Topic.Compact && p.Cleaned.Keys == nil || b.IsControl() {
		return
	}
	c := &p.Cleaned
	if c.Records == nil {
		c.Records, c.Keys, c.Superseded = map[int32][]Keyed{}, map[string]int32{}, OffsetSet{}
	}
	all := make([]Keyed, 0, b.Count())
	_ = b.Each(nil, func(r record.Record) error {
		all = append(all, Keyed{
			b.BaseOffset() + int64(r.OffsetDelta), c.number(r.Key), r.Value == nil, DigestOf(b, r),
		})
		return nil
	})
	c.Records[id] = all
}

// number is a key's own.
func (c *Cleaned) number(key []byte) int32 {
	if key == nil {
		return None
	}
	n, known := c.Keys[string(key)]
	if !known {
		n = int32(len(c.Keys))
		c.Keys[string(key)] = n
	}
	return n
}

// HasForm reports whether a batch, found in some log, is what its leader wrote or what a cleaner
// left of that.
func (b *Batch) HasForm(f Form) bool {
	if b.CRC == f.CRC && b.Size == f.Size {
		return true
	}
	for _, x := range b.forms {
		if x == f {
			return true
		}
	}
	return false
}

// onCleaningBegan takes the start of a compaction: what it drops for its age it judges by this
// moment.
func (c *Cluster) onCleaningBegan(r *Replica, e *event.Event) {
	r.Cleaning = Cleaning{From: e.Offset, Began: inspect.RetentionTime(c.Inspector, r.Node.ID)}
}

// Cleaning is a compaction under way.
type Cleaning struct {
	From     int64 // what lies below was compacted before
	Began    int64 // ms
	Retained []Retained

	// by key: its last committed record, among the first seen batches of the log; none: it has none
	// there
	Latest []int64
	Seen   int
}

// Took notes in which form a batch was appended: a follower gets what the leader has.
func (x *Slot) Took(b record.Batch) {
	x.Form, x.Newest, x.Empty = Form{b.CRC(), int32(len(b))}, b.MaxTimestamp(), b.Count() == 0
	if h := b.DeleteHorizon(); h != record.NoDeleteHorizon {
		x.Horizon = h
	}
}

// take makes what a cleaner left of a batch that of the slot.
func (x *Slot) take(left *Retained) {
	if left == nil {
		x.Gone = true
		return
	}
	x.Form, x.Horizon, x.Newest, x.Empty = left.Form, 0, left.newest, len(left.Offsets) == 0
	if left.Horizon != record.NoDeleteHorizon {
		x.Horizon = left.Horizon
	}
}

// FirstAt is the place of the first batch that begins at or after offset, also among those that
// compaction took.
func (r *Replica) FirstAt(offset int64) int {
	i := r.SlotAt(offset)
	if i < len(r.Slots) && r.At(i).Base < offset {
		i++
	}
	return i
}

// noteGone marks the batches that some replica does not have any more.
func (r *Replica) noteGone(from int, to int64) {
	for i := from; i < len(r.Slots) && r.At(i).Base < to; i++ {
		if r.Slots[i].Gone {
			r.At(i).Gone = true
		}
	}
}

// IsSuperseded reports whether a record may be gone because compaction took it.
func (p *Partition) IsSuperseded(offset int64) bool { return p.Cleaned.Superseded.Has(offset) }

// AreGone reports whether compaction took all batches that were committed in [from, to).
func (p *Partition) AreGone(from, to int64) bool {
	c := &p.Committed
	for i := c.After(p, from); i < len(c.Batches) && p.Batches[c.Batches[i]].Base < to; i++ {
		if !p.Batches[c.Batches[i]].Gone {
			return false
		}
	}
	return to <= p.Cleaned.To
}

// EndsWithGap reports whether compaction has left a node's log no batch from an offset on. The
// cleaner keeps a log's last batch, so only the truncation after an unclean election does that.
func (c *Cluster) EndsWithGap(node int32, id event.Partition, from int64) bool {
	p := c.Intern(id)
	r := c.Find(node, p)
	return r != nil && len(p.Unclean) > 0 && from < p.Cleaned.To &&
		!slices.ContainsFunc(r.Slots[r.SlotAt(from):], func(s Slot) bool { return !s.Gone })
}

// copiesGap reports whether the leader that a replica follows has nothing between the replica's end
// and an offset. An unclean election may have made a leader of a log that was compacted, in place
// of one that had other records there.
func (r *Replica) copiesGap(to int64) bool {
	for _, o := range r.Partition.Replicas {
		if o.Role != Leading || o.Epoch != r.Epoch || r.Partition.Cleaned.To == 0 {
			continue
		}
		i := o.FirstAt(r.End)
		for i < len(o.Slots) && o.Slots[i].Gone {
			i++
		}
		return i < len(o.Slots) && o.At(i).Base == to
	}
	return false
}

// UnderWay is up to where a compaction that a crash interrupted may have replaced the log.
func (r *Replica) UnderWay() int64 {
	if n := len(r.Cleaning.Retained); n > 0 {
		return r.Cleaning.Retained[n-1].Next
	}
	return 0
}

// Left is what a cleaner has written of a batch that begins at base; nil: nothing.
func (c *Cleaning) Left(base int64) *Retained {
	i, ok := slices.BinarySearchFunc(c.Retained, base, func(k Retained, base int64) int {
		return cmp.Compare(k.Base, base)
	})
	if !ok {
		return nil
	}
	return &c.Retained[i]
}

// DigestOf sums up the timestamp, key, value and headers of a batch's record.
func DigestOf(b record.Batch, r record.Record) uint64 {
	sum := uint64(b.BaseTimestamp() + r.TimestampDelta)
	if b.IsLogAppendTime() {
		sum = ^uint64(b.MaxTimestamp())
	}
	add := func(p []byte) {
		if sum = sum*1_000_003 + uint64(crc32.ChecksumIEEE(p)); p == nil {
			sum++
		}
	}
	add(r.Key)
	add(r.Value)
	for _, h := range r.Headers {
		add(h.Key)
		add(h.Value)
	}
	return sum
}

// onBatchRetained takes a batch that a cleaner wrote. It is not in the log before the next
// SegmentsReplaced, but may be there after a crash.
func (r *Replica) onBatchRetained(e *event.Event) {
	b := record.Batch(e.Batch)
	k := Retained{
		Base: b.BaseOffset(), Next: b.NextOffset(), epoch: b.LeaderEpoch(),
		Form: Form{b.CRC(), int32(len(b))}, Horizon: b.DeleteHorizon(), newest: b.MaxTimestamp(),
		Offsets: make([]int64, 0, b.Count()),
	}
	_ = b.Each(nil, func(x record.Record) error {
		k.Offsets = append(k.Offsets, b.BaseOffset()+int64(x.OffsetDelta))
		return nil
	})
	if all := r.Cleaning.Retained; len(all) > 0 && k.Base <= all[len(all)-1].Base {
		r.Cleaning.Retained = all[:0] // the cleaner has abandoned its previous pass
	}
	r.Cleaning.Retained = append(r.Cleaning.Retained, k)
	if i := r.SlotOf(&k); i != None && !r.At(i).HasForm(k.Form) {
		r.At(i).forms = append(r.At(i).forms, k.Form)
	}
}

// SlotOf returns the slot of the batch from which a cleaner made k, or none.
func (r *Replica) SlotOf(k *Retained) int {
	i := r.SlotAt(k.Base)
	if i == len(r.Slots) || r.At(i).Base != k.Base || r.At(i).Next != k.Next ||
		r.At(i).Epoch != k.epoch {
		return None
	}
	return i
}

// Replacement is what a cleaner puts in the place of the segments below To.
type Replacement struct {
	Batches []Retained
	To      int64
}

// CleanedSlot is what a cleaner leaves of the batch in a slot.
type CleanedSlot struct {
	Slot int
	Left *Retained // nil: nothing
}

func (c *Cluster) onSegmentsReplaced(r *Replica, e *event.Event) {
	from, to := e.Offset, e.Offset+e.Len
	var all []Retained
	for _, k := range r.Cleaning.Retained {
		if k.Base >= from && k.Next <= to {
			all = append(all, k)
		}
	}
	call(c.On.Replacing, r, Replacement{all, to})
	for i := r.FirstAt(from); i < len(r.Slots) && r.At(i).Base < to; i++ {
		var left *Retained
		if len(all) > 0 && all[0].Base == r.At(i).Base {
			left, all = &all[0], all[1:]
		}
		call(c.On.Cleaning, r, CleanedSlot{i, left})
		r.Slots[i].take(left)
	}
	r.Partition.Cleaned.To = max(r.Partition.Cleaned.To, to)
	r.noteGone(r.FirstAt(from), to)
}

// GaplessFrom is the offset from which on every replica has every batch.
func (p *Partition) GaplessFrom() int64 { return max(p.Cleaned.To, p.RepairedFrom) }

// Continues reports whether a log that has reached one offset may continue at another.
func (p *Partition) Continues(reached, at int64) bool {
	return at == reached || at > reached && at <= p.GaplessFrom()
}
