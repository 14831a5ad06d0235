package replica

import (
	"cmp"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/wire"
)

// SessionFetch is one request of a session, from Begin to End. It may then serve another request.
type SessionFetch struct {
	// Entries are the active partitions, in the order of the response. While the fetch waits, the
	// partitions that become active join them.
	Entries []FetchEntry

	members  []*member // of the entries
	session  *Session
	op       *delayedFetch
	unsorted bool

	isPipelined bool
}

// reader is the part of a request on which the result of each partition depends.
type reader struct {
	replicaID                 int32
	replicaEpoch              int64
	readCommitted, anyReplica bool
	rack                      string
}

// Begin lists the active partitions of a session. nameOf returns the name of a topic whose id was
// unknown so far, or "".
func (f *SessionFetch) Begin(s *Session, p *FetchParams, nameOf func([16]byte) string) {
	invariant.Check(f.session == nil, "replica: a fetch begins twice")
	s.supersede()
	r := reader{p.ReplicaID, p.ReplicaEpoch, p.ReadCommitted, p.AnyReplica, p.Rack}
	if r != s.reader {
		s.ActivateAll()
		s.reader = r
	}
	f.session, s.current, p.session = s, f, f
	f.members = append(f.members[:0], s.members[:s.active]...)
	f.isPipelined = p.IsPipelined
	if f.isPipelined {
		f.members = slices.DeleteFunc(f.members, func(x *member) bool { return x.sent.isSuspended })
	}
	slices.SortFunc(f.members, func(a, b *member) int { return cmp.Compare(a.rank, b.rank) })
	clear(f.Entries)
	f.Entries = f.Entries[:0]
	for _, x := range f.members {
		if p.ByID && x.entry.Partition.Topic == "" {
			x.entry.Partition.Topic = nameOf(x.entry.TopicID)
		}
		f.Entries = append(f.Entries, x.entryFor(f.isPipelined))
	}
}

// Respond notes that the client gets the result of entry i, and reports whether an incremental
// response must carry it. A partition with records goes to the end of the order, so that it does
// not starve the others.
func (f *SessionFetch) Respond(i int, r *wire.FetchPartition) (hasNews bool) {
	x, s := f.members[i], f.session
	// A follower that has diverged ignores the high watermark, and needs it after its truncation.
	isValid := r.ErrorCode == 0 && r.DivergingEpoch.Epoch < 0
	isPlain := isValid && r.RecordsLen == 0 && r.PreferredReadReplica < 0 && !r.Coordination.IsSet
	hasNews = !isPlain || !x.isKnown ||
		r.HighWatermark != x.highWatermark || r.LogStartOffset != x.logStartOffset
	x.isKnown, x.highWatermark, x.logStartOffset = isValid, r.HighWatermark, r.LogStartOffset
	if f.isPipelined {
		f.noteSent(i, r, isValid)
	}
	switch {
	case s.current != f:
		x.activate() // this result may overwrite that of a later request
	case r.RecordsLen > 0:
		x.rank = s.nextRank()
	case isPlain:
		if p := f.op.restingPlace(x); p != nil {
			x.becomeIdle(p)
		}
	}
	return hasNews
}

// End forgets the request. It precedes the release of the results, and needs no Begin.
func (f *SessionFetch) End() {
	if s := f.session; s != nil && s.current == f {
		s.current = nil
	}
	clear(f.members)
	clear(f.Entries)
	*f = SessionFetch{Entries: f.Entries[:0], members: f.members[:0]}
}

// join adds a partition that has just become active to the fetch, unless its response is already
// decided. Then the next request has the partition.
func (f *SessionFetch) join(x *member, p *Partition) {
	op := f.op
	if op == nil || !op.parked && !op.isArriving {
		return
	}
	e := x.entryFor(f.isPipelined)
	f.members, f.Entries, f.unsorted = append(f.members, x), append(f.Entries, e), true
	if op.params.Entries = f.Entries; op.parked {
		op.waitAt(p, e.readsFrom())
	}
}

// sortJoined restores the order of the entries before a parked fetch reads them.
func (f *SessionFetch) sortJoined() {
	if f != nil && f.unsorted {
		sort.Sort((*byRank)(f))
		f.unsorted = false
	}
}

type byRank SessionFetch

func (f *byRank) Len() int           { return len(f.members) }
func (f *byRank) Less(i, j int) bool { return f.members[i].rank < f.members[j].rank }

func (f *byRank) Swap(i, j int) {
	f.members[i], f.members[j] = f.members[j], f.members[i]
	f.Entries[i], f.Entries[j] = f.Entries[j], f.Entries[i]
	f.op.waits[i], f.op.waits[j] = f.op.waits[j], f.op.waits[i]
}
