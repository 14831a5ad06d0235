package quota

import (
	"encoding/binary"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// Client is who uses something: a user, and what it calls its client.
type Client struct {
	User string
	ID   []byte
}

const (
	maxMeters = 8192 // clients that are told apart; those beyond share one meter
	maxUsers  = 8192 // whose limits are remembered; beyond that they are gathered anew
)

// meter is what uses up a limit: a user, a client id, or both.
type meter struct{ user, client string }

// maxMeterID bounds the client id that a meter keeps, in bytes. An id may have 32 KiB.
const maxMeterID = 256

// meterID returns id, or its beginning and a hash (FNV-1a) of the whole if it is too long.
func meterID(id []byte) []byte {
	if len(id) <= maxMeterID {
		return id
	}
	hash := uint64(14695981039346656037)
	for _, b := range id {
		hash = (hash ^ uint64(b)) * 1099511628211
	}
	return binary.BigEndian.AppendUint64(id[:maxMeterID:maxMeterID], hash)
}

// Manager knows the limits of this node's clients and what they have used.
type Manager struct {
	window    Window
	mutations Window
	image     *metadata.Image           // has the limits
	isLimited [kinds]bool               // anybody is
	limits    map[string]*[kinds]limits // by user; gathered when one comes
	rates     [kinds]map[meter]*Rate
	swept     [kinds]scheduler.Instant
	buckets   map[meter]*tokenBucket
}

// NewManager makes a manager without limits.
func NewManager(window, mutations Window) *Manager {
	m := &Manager{window: window.bounded(), mutations: mutations.bounded(), limits: map[string]*[kinds]limits{}, buckets: map[meter]*tokenBucket{}}
	for kind := range m.rates {
		m.rates[kind] = map[meter]*Rate{}
	}
	return m
}

// SetLimits takes the limits from the metadata; what was used stays.
func (m *Manager) SetLimits(image *metadata.Image) {
	m.image = image
	clear(m.limits)
	for kind := range kinds {
		m.isLimited[kind] = hasLimits(image, kind)
	}
}

// find is the limit of a client, 0 if it has none, and what uses it up.
func (m *Manager) find(kind Kind, c Client) (int64, scope) {
	of := m.limits[c.User]
	if of == nil {
		if len(m.limits) >= maxUsers {
			clear(m.limits)
		}
		of = new([kinds]limits)
		for kind := range kinds {
			of[kind] = limitsOf(m.image, kind, c.User)
		}
		m.limits[c.User] = of
	}
	return of[kind].find(c.ID)
}

// IsLimited reports whether anybody has a limit of a kind: if not, nothing needs to be recorded.
func (m *Manager) IsLimited(kind Kind) bool { return m.isLimited[kind] }

// Record counts what a client used and answers for how many milliseconds it shall be throttled.
func (m *Manager) Record(kind Kind, c Client, now scheduler.Instant, amount int64) int64 {
	if !m.IsLimited(kind) {
		return 0
	}
	limit, used := m.find(kind, c)
	if limit == 0 {
		return 0
	}
	rate := m.rate(kind, c, used, now)
	rate.Record(m.window, now, amount)
	throttleMs := rate.Throttle(m.window, now, limit)
	if kind == Request {
		throttleMs = min(throttleMs, m.window.Length.Milliseconds()) // Kafka's bound: one slow request is not made up for by a long silence
	}
	return throttleMs
}

// Unrecord takes back what Record counted in this turn.
func (m *Manager) Unrecord(kind Kind, c Client, now scheduler.Instant, amount int64) {
	if limit, used := m.find(kind, c); limit > 0 {
		m.rate(kind, c, used, now).Record(m.window, now, -amount)
	}
}

// Most is what a client that has used nothing may use at once without being throttled.
func (m *Manager) Most(kind Kind, c Client) int64 {
	if !m.IsLimited(kind) {
		return unlimited
	}
	limit, _ := m.find(kind, c)
	if limit == 0 {
		return unlimited
	}
	return scaled(limit, (m.window.Length * timeOf(m.window.Samples-1)).Milliseconds(), 1000)
}

func (m *Manager) rate(kind Kind, c Client, used scope, now scheduler.Instant) *Rate {
	rates := m.rates[kind]
	if used == ofClient {
		c.User = ""
	} else if used == ofUser {
		c.ID = nil
	}
	c.ID = meterID(c.ID)
	if r := rates[meter{c.User, string(c.ID)}]; r != nil {
		return r
	}
	if len(rates) >= maxMeters {
		m.sweep(kind, now)
	}
	of := meter{c.User, string(c.ID)}
	if len(rates) >= maxMeters {
		of = overflow
	}
	if rates[of] == nil {
		rates[of] = &Rate{}
	}
	return rates[of]
}

// sweep forgets who is idle. It walks all, so not for every new client id.
func (m *Manager) sweep(kind Kind, now scheduler.Instant) {
	if m.swept[kind] > 0 && now.Sub(m.swept[kind]) < m.window.Length {
		return
	}
	m.swept[kind] = max(now, 1)
	for id, r := range m.rates[kind] { // order: all that are idle go, whoever is met first
		if r.isIdle(m.window, now) {
			delete(m.rates[kind], id)
		}
	}
}

// overflow is no client: their ids are UTF-8.
var overflow = meter{client: "\xff"}

// Mutate takes partitions that are to be created or deleted from what a client may, and answers for how many milliseconds it shall be
// throttled. A strict taking takes nothing from who has used up all; else who has something left may use more than that.
func (m *Manager) Mutate(c Client, now scheduler.Instant, partitions int, strict bool) (throttleMs int64) {
	if !m.IsLimited(Mutation) {
		return 0
	}
	limit, used := m.find(Mutation, c)
	if limit == 0 || limit >= unlimited {
		return 0
	}
	b := m.bucket(c, used)
	if throttleMs = b.overdrawnMs(m.mutations, now, limit); strict && throttleMs > 0 {
		return throttleMs
	}
	b.tokens = max(b.tokens-int64(partitions)*partition, -unlimited)
	if strict {
		return 0
	}
	return b.overdrawnMs(m.mutations, now, limit)
}

func (m *Manager) bucket(c Client, used scope) *tokenBucket {
	of := meter{c.User, string(meterID(c.ID))}
	switch {
	case used == ofUser:
		of.client = ""
	case used == ofClient:
		of.user = ""
	}
	if used != ofUser && len(m.buckets) >= maxMeters && m.buckets[of] == nil {
		of = overflow
	}
	if m.buckets[of] == nil {
		m.buckets[of] = &tokenBucket{}
	}
	return m.buckets[of]
}
