package standby

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/internal/admin/backup"
)

// The nodes of a standby agree on a cut without a quorum, by reading each other's status:
//
//  1. The lead finds a cut, and lists it.
//  2. Each other node copies its own replicas from the source, and lists the cut when it has it.
//  3. The lead sees the cut in all lists. It calls the cut common, and drops the older ones.
//  4. The other nodes drop the cuts that the lead has dropped.
//
// So all nodes have the lead's common cut, and no cut goes away while the lead's follower is down.

const (
	// mostPending is how many cuts after the common one the lead keeps.
	mostPending = 8
	// newestPending of them are the newest ones. The others are spread over time, for a slow node.
	newestPending = 4
)

func (f *follower) stepAsLead() error {
	isDue := f.isCycleDue()
	if isDue {
		if err := f.findCut(); err != nil {
			return err
		}
	}
	if isDue || f.next.Common != f.next.Newest() {
		if err := f.advanceCommon(); err != nil {
			return err
		}
	}
	if isDue {
		return f.saveAndTrim()
	}
	return f.save()
}

func (f *follower) findCut() error {
	var found *backup.Cut
	err := f.cycle(func() error {
		if f.Cutting != nil {
			f.Cutting()
		}
		c, err := f.source.Cut()
		if err == nil {
			f.next.Conflict, err = f.compare(c)
		}
		if err == nil && f.next.Conflict == "" {
			found = c
		}
		return err
	})
	if err != nil || found == nil {
		return err
	}
	found.Producer = max(found.Producer, f.next.Producer)
	f.next.thin()
	// The other nodes accept only ids above theirs, whatever this node's clock says.
	return f.keep(max(found.Taken.UnixMilli(), f.next.Newest()+1, f.peersNewest+1), found)
}

// thin makes room for a new cut. It drops the one whose neighbours are closest to each other.
func (s *State) thin() {
	first := slices.IndexFunc(s.Cuts, func(k Kept) bool { return k.ID > s.Common })
	if first < 0 || len(s.Cuts)-first < mostPending {
		return
	}
	id, least := int64(0), int64(math.MaxInt64)
	for i := max(first, 1); i <= len(s.Cuts)-newestPending; i++ {
		if span := s.Cuts[i+1].ID - s.Cuts[i-1].ID; span < least {
			id, least = s.Cuts[i].ID, span
		}
	}
	// Without a common cut the oldest one would hold back retention for ever.
	if s.Common == 0 && s.Cuts[1].ID-s.Cuts[0].ID > longestOffer {
		id = s.Cuts[0].ID
	}
	s.drop(func(other int64) bool { return other == id })
}

// longestOffer is about how long a node may take for a cut, in ms.
const longestOffer = 60_000

func (f *follower) advanceCommon() error {
	peers := f.Layout.without(f.Config.NodeID)
	if len(peers) > 0 && f.next.Newest() != f.saved.Newest() {
		if err := f.save(); err != nil { // offer it before a slow node delays this one
			return err
		}
	}
	all, errs := f.statusOf(peers, &f.next.Status)
	if f.next.PeerFailure = textOf(cmp.Or(errs...)); f.next.PeerFailure != "" {
		return nil
	}
	for _, s := range all {
		f.next.Producer = max(f.next.Producer, s.Producer)
		f.peersNewest = max(f.peersNewest, s.Newest())
	}
	if common := newestCommon(&f.next.Status, all); common > f.next.Common {
		f.next.Common = common
		f.next.drop(func(id int64) bool { return id < common })
	}
	return nil
}

// statusOf asks other nodes, which must belong to the same standby as this one.
func (n *Node) statusOf(peers Layout, own *Status) ([]*Status, []error) {
	all, errs := make([]*Status, len(peers)), make([]error, len(peers))
	n.Host.Parallel(len(peers), len(peers), func(i int) {
		m := peers[i]
		s, err := n.Peers.Status(m)
		switch {
		case err != nil:
			errs[i] = fmt.Errorf("node %d of the standby does not respond: %w", m.ID, err)
		case s.Node != m.ID:
			errs[i] = fmt.Errorf("%s is node %d of a standby, not node %d", m.Address, s.Node, m.ID)
		case s.Source != own.Source:
			errs[i] = fmt.Errorf("node %d follows cluster %s, not %s", m.ID, s.Source, own.Source)
		case !slices.Equal(s.Brokers, own.Brokers):
			errs[i] = fmt.Errorf("node %d has brokers %v, not %v", m.ID, s.Brokers, own.Brokers)
		default:
			all[i] = s
		}
	})
	return all, errs
}

// newestCommon is the id of the newest cut that a node and all others have, or 0.
func newestCommon(own *Status, others []*Status) int64 {
	for _, k := range slices.Backward(own.Cuts) {
		if !slices.ContainsFunc(others, func(s *Status) bool { return s.Find(k.ID) == nil }) {
			return k.ID
		}
	}
	return 0
}

// skipped are the cuts that may have begun before this follower: see backup.Follower.Has.
type skipped struct {
	hasAsked  bool
	upTo      int64 // the lead's newest cut at first, and then the next one
	isSettled bool  // upTo is that next one
}

func (s *skipped) note(lead *Status) {
	switch i := slices.IndexFunc(lead.Cuts, func(k Kept) bool { return k.ID > s.upTo }); {
	case !s.hasAsked:
		s.hasAsked, s.upTo = true, lead.Newest()
	case !s.isSettled && i >= 0:
		s.isSettled, s.upTo = true, lead.Cuts[i].ID
	}
}

func (s *skipped) has(id int64) bool { return !s.isSettled || id <= s.upTo }

func (f *follower) stepAsPeer() error {
	all, errs := f.statusOf(Layout{f.Layout.Lead()}, &f.next.Status)
	lead, isDue := all[0], f.Host.Now().Sub(f.cycled).Abs() >= 2*f.Pace
	if f.next.PeerFailure = textOf(errs[0]); lead != nil {
		f.skipped.note(lead)
		f.followLead(lead)
		isDue = isDue || lead.Newest() != f.offered
		f.offered = lead.Newest()
	}
	if !isDue {
		return f.save()
	}
	if err := f.cycle(f.source.CatchUp); err != nil {
		return err
	}
	if lead != nil {
		if err := f.accept(lead); err != nil {
			return err
		}
	}
	return f.saveAndTrim()
}

// followLead drops the cuts that the lead has dropped. A lead without a common cut has lost its
// disk or has been resumed: the older cuts stay then, for a promotion without it.
func (f *follower) followLead(lead *Status) {
	s := f.next
	if lead.Common != 0 {
		s.Listed = lead.Newest()
	}
	s.drop(func(id int64) bool { return lead.Find(id) == nil && (lead.Common != 0 || id > s.Listed) })
	if s.Find(lead.Common) != nil {
		s.Common = lead.Common
	}
}

// accept keeps the lead's new cuts, as far as this node has them.
func (f *follower) accept(lead *Status) error {
	for _, k := range lead.Cuts {
		if f.next.Conflict != "" || f.next.Find(k.ID) != nil || f.skipped.has(k.ID) ||
			k.ID < f.next.Newest() {
			continue
		}
		c, err := f.Peers.Cut(f.Layout.Lead(), k.ID)
		if err != nil || !f.source.Has(c) { // the lead may have dropped it meanwhile
			continue
		}
		// The lead has compared it with its own cuts, but may have lost those with its disk.
		own := *c
		if f.next.Conflict, err = f.compare(&own); err != nil {
			f.next.Failure = err.Error()
			return nil
		}
		if f.next.Conflict != "" {
			return nil
		}
		if err := f.keep(k.ID, &own); err != nil {
			return err
		}
	}
	return nil
}

// compare returns why a cut must not replace this node's newest one, or nothing.
func (f *follower) compare(c *backup.Cut) (conflict string, err error) {
	return f.source.Compare(f.next.Content[f.next.Newest()], c)
}
