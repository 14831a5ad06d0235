package client

import (
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// commitBesides has every other transaction of the member meet a commit outside of it, of the same offsets, when the coordinator has the transaction's and
// it is still open: what was committed last counts, whenever the transaction ends.
func (m *member) commitBesides(txn int32, x *offsetsOfTxn) {
	if m.besides++; m.besides%2 == 0 || !m.active || m.state != steady || m.coordinator == nil || m.id != x.id || m.generation != x.generation {
		return
	}
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.Generation, req.MemberID, req.InstanceID = m.commitVersion(), schedule.GroupID(m.group), m.generation, m.id, m.instance
	var all []saved
	for _, c := range x.all {
		if c.share.lease != c.lease {
			continue
		}
		c.commit = m.all.committing(m, c.share.Ordinal, c.offset, m.generation, c.share.since)
		if h := m.all.history; h != nil {
			h.CommittedLoosely(txn, req.Group, c.share.Ordinal, c.commit.Metadata)
		}
		c.epoch = c.share.Epoch()
		addCommit(req, &c)
		all = append(all, c)
	}
	if len(all) > 0 {
		sent := m.exchange()
		m.SendOn(m.coordinator, req, m.Timeout, AskerFunc(func(resp kmsg.Response, err error) { _ = m.onCommitted(sent, all, resp, err) }), false)
	}
}
