package replica

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// Each replica keeps an entry for each producer, and a follower cannot reject one. So a follower
// whose room for producers is tight says so in its fetches, and its leaders take that into account.

// AdmitProducer decides whether the present client may have a producer write to the local replica
// of a partition, and reports whether the producer is new there.
// The error is THROTTLING_QUOTA_EXCEEDED.
func (m *Manager) AdmitProducer(id event.Partition, producer int64) (isNew bool, err error) {
	ledger := m.env.State
	if ledger == nil || producer < 0 {
		return false, nil
	}
	p := m.Partition(id)
	if p == nil || !p.isOnline() {
		return false, nil
	}
	if p.log.KnowsProducer(producer) {
		return false, p.log.SettleAbort(producer, func() error {
			return p.admit(statelimit.Transactions, statelimit.Growth, statelimit.AbortBytes)
		})
	}
	return true, p.admit(statelimit.Producers, statelimit.New, statelimit.ProducerBytes)
}

// admit asks for the room of the fullest in-sync replica. It always admits what a node asks for.
func (p *Partition) admit(kind statelimit.Kind, want statelimit.Want, bytes int64) error {
	ledger := p.m.env.State
	if !ledger.IsServing() {
		return nil
	}
	node, room := p.tightestRoom()
	if r := ledger.AdmitOn(node, room, kind, want, bytes); r != nil {
		return r.As(kerr.ThrottlingQuotaExceeded)
	}
	return nil
}

func (p *Partition) tightestRoom() (node int32, room statelimit.Room) {
	node, room = statelimit.ThisNode, p.m.env.State.Room(statelimit.Producers)
	if p.IsLeader() {
		for _, follower := range p.ISR() {
			if theirs := p.m.rooms[follower]; theirs.Fill(0) > room.Fill(0) {
				node, room = follower, theirs
			}
		}
	}
	return node, room
}

// IsTightFor reports whether a producer is new in a partition that has an in-sync replica with
// little room.
func (m *Manager) IsTightFor(id event.Partition, producer int64) bool {
	p := m.Partition(id)
	if p == nil || !p.isOnline() || p.log.KnowsProducer(producer) {
		return false
	}
	_, room := p.tightestRoom()
	return room.IsTight()
}

// reportRoom adds this broker's room to the next fetch, if it is tight.
func (f *fetcher) reportRoom() {
	if room := f.m.env.State.Room(statelimit.Producers); room.IsTight() {
		statelimit.SetRoom(&f.req.UnknownTags, room)
	}
}

// noteRoom takes the report in a fetch.
func (m *Manager) noteRoom(follower int32, room statelimit.Room) {
	switch {
	case room.IsTight() && m.broker(follower) != nil:
		m.rooms[follower] = room
	case len(m.rooms) > 0:
		delete(m.rooms, follower)
	}
}
