package group

import (
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// A group whose offset has expired skips records without an error. With Config.KeepsOffsets, an
// offset therefore outlasts its retention until the node's state fills half of its limit.

// keptPart is the part of that limit which offsets may always fill. Otherwise a burst of producers
// would delete the few offsets of all idle groups, and gain nothing by it.
const keptPart = 32

// expirySteps is in how many parts the old offsets expire at most. Each walks all offsets.
const expirySteps = 8

// expireOldOffsets deletes offsets that have outlasted their retention while the node is short of
// memory, the oldest first. The first machine of a check interval does that for the whole node.
func (m *machine) expireOldOffsets() {
	c, now := m.coordinator, m.log.Loop().Now()
	isTight := func() bool {
		room := m.gauges.ledger.Room(statelimit.Offsets)
		return room.IsTight() && room.OfKind > room.Limit/keptPart
	}
	if !c.cfg.KeepsOffsets || !isTight() || now < c.nextExpiry {
		return
	}
	c.nextExpiry = now.Add(c.cfg.RetentionCheckInterval / 2)
	var times []int64
	var machines []*machine
	for _, loaded := range c.machines {
		of := loaded.(*machine)
		machines = append(machines, of)
		for _, g := range of.groups { // order: sorted below
			of.eachOld(g, func(_ offsetKey, since int64) { times = append(times, since) })
		}
	}
	slices.Sort(times)
	for part := range slices.Chunk(times, len(times)/expirySteps+1) {
		for _, of := range machines {
			of.expireUpTo(part[len(part)-1])
		}
		if !isTight() {
			return
		}
	}
}

// eachOld calls f for the offsets that have outlasted their retention, with the time of their last
// use in ms.
func (m *machine) eachOld(g *Group, f func(at offsetKey, since int64)) {
	for _, at := range g.offsets.sorted() {
		o := g.offsets[at]
		if since, _ := g.members.offsetsAge(o); !g.isPending(at) &&
			!g.members.isSubscribed(at.topic) && m.isExpired(g, o) {
			f(at, since)
		}
	}
}

// expireUpTo deletes the old offsets whose last use was no later than a time. The next cleanup
// deletes the groups that have none left.
func (m *machine) expireUpTo(latest int64) {
	for _, g := range m.sorted() {
		var records []coordinator.Record
		m.eachOld(g, func(at offsetKey, since int64) {
			if since <= latest {
				records = append(records, offsetTombstone(g.id, at))
			}
		})
		if records == nil {
			continue
		}
		had := len(g.offsets)
		m.appendInPieces(singly(records), func(error) {}) // the next check finds what is left
		if len(g.offsets) < had {
			m.reporter(g).emit(event.OffsetsExpired, "", 0, -1, had-len(g.offsets))
		}
	}
	m.gauges.offsets.Recount()
}
