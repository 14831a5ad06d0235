package replica

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// Each replica keeps an entry for each producer, and a follower cannot reject one. So a follower
// whose room for producers is tight says so in its fetches, and its leaders take that into account.

// AdmitProducer decides whether the present client may add a producer to the local replica of a
// partition, and reports whether the producer is new there. The error is THROTTLING_QUOTA_EXCEEDED.
func (m *Manager) AdmitProducer(id event.Partition, producer int64) (isNew bool, err error) {
	ledger := m.env.State
	if ledger == nil || producer < 0 {
		return false, nil
	}
	p := m.Partition(id)
	if p == nil || !p.isOnline() || p.log.KnowsProducer(producer) || !ledger.IsServing() {
		return false, nil
	}
	node, room := int32(statelimit.ThisNode), ledger.Room(statelimit.Producers)
	if p.IsLeader() {
		for _, follower := range p.ISR() {
			if theirs := m.rooms[follower]; theirs.Fill(0) > room.Fill(0) {
				node, room = follower, theirs
			}
		}
	}
	r := ledger.AdmitOn(node, room, statelimit.Producers, statelimit.New, statelimit.ProducerBytes)
	if r != nil {
		return true, r.As(kerr.ThrottlingQuotaExceeded)
	}
	return true, nil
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
