package coordlog

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// The key versions of __share_group_state.
const (
	keyShareSnapshot = 0
	keyShareUpdate   = 1
)

// Delivery is the stored state of a record of a share-partition (KIP-932).
type Delivery struct {
	State int8
	Count int16
}

// The delivery states that are stored.
const (
	Available    = 0
	Acknowledged = 2
	Archiving    = 3
	Archived     = 4
)

// IsFinished reports whether the record needs nothing more.
func (d Delivery) IsFinished() bool { return d.State == Acknowledged || d.State == Archived }

func (d Delivery) String() string {
	names := map[int8]string{
		Available: "available", Acknowledged: "acknowledged", Archiving: "archiving",
		Archived: "archived",
	}
	return fmt.Sprintf("%s with delivery count %d", names[d.State], d.Count)
}

// span is the offsets [from, to) in one state.
type span struct {
	from, to int64
	Delivery
}

// ShareKey is a share-partition.
type ShareKey struct {
	Group     string
	TopicID   string // 16 bytes
	Partition int32
}

// ParseShareKey decodes a key of __share_group_state.
func ParseShareKey(key string) ShareKey {
	c := cursor{rest: []byte(key)}
	c.int16()
	return ShareKey{c.fixedString(), c.uuid(), c.int32()}
}

// ShareState is the stored state of a share-partition. It does not change.
type ShareState struct {
	StateEpoch  int32
	LeaderEpoch int32 // the highest so far
	Writer      int32 // the leader epoch of the last record
	Start       int64 // -1: not chosen yet
	spans       []span
}

// At returns the state of an offset. An offset below the start counts as archived.
func (s *ShareState) At(offset int64) Delivery {
	if offset < s.Start {
		return Delivery{State: Archived, Count: math.MaxInt16}
	}
	return lastAt(s.spans, offset)
}

// lastAt returns the state in the last span that has the offset.
func lastAt(spans []span, offset int64) Delivery {
	for _, x := range slices.Backward(spans) {
		if x.from <= offset && offset < x.to {
			return x.Delivery
		}
	}
	return Delivery{}
}

// End is the offset after the last one of which anything is stored.
func (s *ShareState) End() int64 {
	if n := len(s.spans); n > 0 {
		return max(s.spans[n-1].to, s.Start)
	}
	return max(s.Start, 0)
}

// Regression returns the first offset whose state in next is behind its state in s: it was
// finished and is not any more, or its delivery count has fallen.
func (s *ShareState) Regression(next *ShareState) (offset int64, found bool) {
	for _, at := range boundaries(slices.Concat(s.spans, next.spans), max(s.Start, next.Start)) {
		was, is := s.At(at), next.At(at)
		if was.IsFinished() && !is.IsFinished() || is.Count < was.Count && was.Count > 0 &&
			!is.IsFinished() {
			return at, true
		}
	}
	return 0, false
}

// boundaries are the offsets, from start on, at which a state may change.
func boundaries(spans []span, start int64) (all []int64) {
	for _, x := range spans {
		all = append(all, max(x.from, start), max(x.to, start))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// flatten returns sorted spans without overlaps, in which later spans have replaced earlier ones.
func flatten(spans []span, start int64) (flat []span) {
	cuts := boundaries(spans, start)
	for i := 1; i < len(cuts); i++ {
		x := span{cuts[i-1], cuts[i], lastAt(spans, cuts[i-1])}
		switch n := len(flat); {
		case x.Delivery == Delivery{}:
		case n > 0 && flat[n-1].to == x.from && flat[n-1].Delivery == x.Delivery:
			flat[n-1].to = x.to
		default:
			flat = append(flat, x)
		}
	}
	return flat
}

// readShare is read for a snapshot or an update. Both are stored under the snapshot's key.
func (s *Store) readShare(r *oracle.Record) (key string, entry *Entry, known bool) {
	version := (&cursor{rest: r.Key}).int16()
	if len(r.Key) < 2 || version != keyShareSnapshot && version != keyShareUpdate {
		return "", nil, false
	}
	key = "\x00\x00" + string(r.Key[2:])
	old := s.entries[key]
	switch {
	case version == keyShareSnapshot && r.Value == nil:
		return key, nil, true
	case version == keyShareUpdate && (r.Value == nil || old == nil):
		return "", nil, false // its snapshot was pruned: a later one follows
	}
	state := ReadShareRecord(r)
	if version == keyShareUpdate {
		was := old.Share
		state.StateEpoch, state.LeaderEpoch = was.StateEpoch, max(was.LeaderEpoch, state.Writer)
		if state.Start < 0 {
			state.Start = was.Start
		}
		state.spans = flatten(slices.Concat(was.spans, state.spans), state.Start)
	}
	return key, &Entry{Value: state.text(), Offset: r.Offset, Share: state}, true
}

// ReadShareRecord decodes a snapshot, or an update without the state that it changes.
func ReadShareRecord(r *oracle.Record) *ShareState {
	isSnapshot := (&cursor{rest: r.Key}).int16() == keyShareSnapshot
	c, state := &cursor{rest: r.Value}, &ShareState{}
	c.int16() // version
	c.int32() // snapshot epoch
	if isSnapshot {
		state.StateEpoch = c.int32()
	}
	state.Writer, state.Start = c.int32(), c.int64()
	state.LeaderEpoch = state.Writer
	if isSnapshot {
		c.take(16) // two timestamps
	}
	c.structs(func() {
		x := span{c.int64(), min(c.int64(), math.MaxInt64-1) + 1, Delivery{c.int8(), c.int16()}}
		state.spans = append(state.spans, x)
	})
	if isSnapshot { // an update keeps its spans of undelivered records, which replace older ones
		state.spans = flatten(state.spans, state.Start)
	}
	return state
}

func (s *ShareState) text() (b []byte) {
	add := func(label string, n int64) { b = strconv.AppendInt(append(b, label...), n, 10) }
	add("state epoch ", int64(s.StateEpoch))
	add(", leader epoch ", int64(s.LeaderEpoch))
	add(", start offset ", s.Start)
	for _, x := range s.spans {
		add(", ", x.from)
		add("-", x.to-1)
		add(" state ", int64(x.State))
		add(" count ", int64(x.Count))
	}
	return b
}
