package schedule

import (
	"slices"

	"github.com/lockstep/lockstep/scheduler/virtual"
)

// A seed's number determines its slot, and the slot its kind. A new kind takes free slots, so all
// other seeds stay as they are.
const (
	numSlots = 1000
	// slotStride spreads the seeds of neighboring slots evenly. It is coprime to numSlots, and no
	// small multiple of it is near a multiple of numSlots.
	slotStride = 703
)

// slotRange has the slots from its first one up to end, exclusive.
type slotRange struct{ first, end uint64 }

func slotOf(seed uint64) uint64 { return seed % numSlots * slotStride % numSlots }

func (r slotRange) has(seed uint64) bool { return r.first <= slotOf(seed) && slotOf(seed) < r.end }

// defaultKind returns the kind of a seed without flags.
func defaultKind(seed uint64) *SeedKind {
	at := slices.IndexFunc(seedKinds, func(k SeedKind) bool { return k.slots.has(seed) })
	return &seedKinds[max(at, 0)]
}

// seeds is the number of the kind's seeds in each thousand.
func (k *SeedKind) seeds() uint64 {
	if k.Name != largeKind {
		return k.slots.end - k.slots.first
	}
	free := uint64(numSlots)
	for _, other := range seedKinds {
		free -= other.slots.end - other.slots.first
	}
	return free
}

// KindOf returns the kind of a seed. A seed whose own kind the variant does not admit draws one of
// the admitted kinds.
func (v Variant) KindOf(seed uint64) SeedKind {
	own, kinds, sum := defaultKind(seed), v.SeedKinds(), uint64(0)
	for _, k := range kinds {
		if k.Name == own.Name {
			return k
		}
		sum += k.seeds()
	}
	at := virtual.Rand(seed, "kind").Uint64N(sum)
	for at >= kinds[0].seeds() {
		at, kinds = at-kinds[0].seeds(), kinds[1:]
	}
	return kinds[0]
}

// turnIn numbers the default seeds of a kind, so that they can take its scenarios in turn. A seed
// that has the kind only by a variant draws its number.
func turnIn(kind string, seed uint64) uint64 {
	k := defaultKind(seed)
	if k.Name != kind {
		return virtual.Rand(seed, "turn").Uint64()
	}
	turn := seed / numSlots * k.seeds()
	for lower := range seed % numSlots {
		if k.slots.has(lower) {
			turn++
		}
	}
	return turn
}
