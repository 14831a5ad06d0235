// Package coordlog replays the logs of the coordinators: __consumer_offsets, __transaction_state
// and __share_group_state. It is written from the record schemas and shares no code with the core
// or its Kafka library, so that a bug there cannot hide itself.
package coordlog

import (
	"bytes"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// Kind is the coordinator that writes a log.
type Kind uint8

// The coordinators.
const (
	Groups Kind = iota
	Transactions
	Shares
)

// NoProducer is the producer id of a record outside of transactions.
const NoProducer = -1

// Batch is a decoded record batch. The offsets of its records are absolute.
type Batch struct {
	Records  []oracle.Record
	Producer int64 // of the transaction; NoProducer
	Control  bool  // it ends the producer's transaction
	Commit   bool  // false also if compaction has emptied the marker
}

// Decode copies and decodes a record batch.
func Decode(raw []byte) (*Batch, error) {
	b := oracle.Batch(bytes.Clone(raw))
	decoded := &Batch{Producer: NoProducer, Control: b.IsControl()}
	if b.IsTransactional() || b.IsControl() {
		decoded.Producer = b.ProducerID()
	}
	if b.IsControl() {
		marker, ok := b.Marker()
		decoded.Commit = ok && marker.Commit
		return decoded, nil
	}
	var err error
	decoded.Records, err = b.Records()
	return decoded, err
}

// Entry is the latest value of a key.
type Entry struct {
	// Value is the record's value. For transactions and share state it is a canonical text.
	Value         []byte
	Offset        int64
	Transactional bool
	Share         *ShareState  // of share state
	Txn           *Transaction // of a transactional id
	Timestamp     int64        // of the record, in ms; only of groups
}

// Change is a key whose value was written. Old or New is nil if the key had or has no value.
type Change struct {
	Key       string
	Old, New  *Entry
	Timestamp int64 // of the record, in ms
}

// Store is the state that a sequence of batches leaves.
type Store struct {
	kind    Kind
	entries map[string]*Entry
	pending map[int64]map[string]*Entry // offsets of open transactions, by producer id
}

// NewStore returns the state of an empty log.
func NewStore(kind Kind) *Store {
	return &Store{kind: kind, entries: map[string]*Entry{}, pending: map[int64]map[string]*Entry{}}
}

// Apply replays a batch, and returns its effects in order.
func (s *Store) Apply(b *Batch) (changes []Change) {
	if b.Control {
		return s.endTransaction(b.Producer, b.Commit)
	}
	for i := range b.Records {
		r := &b.Records[i]
		key, entry, known := s.read(r)
		switch {
		case !known:
		case entry != nil && b.Producer != NoProducer:
			if s.pending[b.Producer] == nil {
				s.pending[b.Producer] = map[string]*Entry{}
			}
			entry.Transactional = true
			s.pending[b.Producer][key] = entry
		default:
			changes = append(changes, s.set(key, entry, r.Timestamp))
		}
	}
	return changes
}

// read returns a record's key and the entry that it leaves, nil for a tombstone.
func (s *Store) read(r *oracle.Record) (key string, entry *Entry, known bool) {
	switch {
	case s.kind == Shares:
		return s.readShare(r)
	case r.Value == nil:
		return string(r.Key), nil, true
	case s.kind == Transactions:
		t := ReadTransaction(r.Value)
		return string(r.Key), &Entry{Value: []byte(t.String()), Offset: r.Offset, Txn: &t}, true
	}
	return string(r.Key), &Entry{Value: r.Value, Offset: r.Offset, Timestamp: r.Timestamp}, true
}

// set replaces a key's entry. A tombstone also deletes the key from open transactions.
func (s *Store) set(key string, entry *Entry, timestamp int64) Change {
	change := Change{key, s.entries[key], entry, timestamp}
	if entry != nil {
		s.entries[key] = entry
		return change
	}
	delete(s.entries, key)
	for _, pending := range s.pending { // order: each on its own
		delete(pending, key)
	}
	return change
}

// endTransaction applies the offsets of a transaction, except where a later record has the key.
func (s *Store) endTransaction(producer int64, commit bool) (changes []Change) {
	pending := s.pending[producer]
	delete(s.pending, producer)
	for _, key := range sortedKeys(pending) {
		if old := s.entries[key]; commit && (old == nil || old.Offset < pending[key].Offset) {
			changes = append(changes, s.set(key, pending[key], 0))
		}
	}
	return changes
}

// HasPending reports whether an open transaction has an offset of a group.
func (s *Store) HasPending(group string) bool {
	for _, pending := range s.pending { // order: any will do
		for key := range pending { // order: likewise
			if Owner(key) == group {
				return true
			}
		}
	}
	return false
}

// PendingGroups returns the group of each offset in an open transaction, in no order.
func (s *Store) PendingGroups() (groups []string) {
	for _, pending := range s.pending { // order: the caller's concern
		for key := range pending { // order: likewise
			groups = append(groups, Owner(key))
		}
	}
	return groups
}

// Diff returns the changes that turn s into other: deletions first, then by key.
func (s *Store) Diff(other *Store) []Change { return diff(s.entries, other.entries) }

// DiffPending is Diff for the offsets of open transactions.
func (s *Store) DiffPending(other *Store) (changes []Change) {
	producers := slices.AppendSeq(slices.Collect(maps.Keys(s.pending)), maps.Keys(other.pending))
	slices.Sort(producers)
	for _, producer := range slices.Compact(producers) {
		changes = append(changes, diff(s.pending[producer], other.pending[producer])...)
	}
	return changes
}

func diff(from, to map[string]*Entry) (changes []Change) {
	for _, key := range sortedKeys(from) {
		if to[key] == nil {
			changes = append(changes, Change{Key: key, Old: from[key]})
		}
	}
	for _, key := range sortedKeys(to) {
		if old := from[key]; old == nil || !bytes.Equal(old.Value, to[key].Value) {
			changes = append(changes, Change{Key: key, Old: old, New: to[key]})
		}
	}
	return changes
}

// Owner returns the group or transactional id that a key belongs to.
func Owner(key string) string {
	c := cursor{rest: []byte(key)}
	c.int16()
	return c.fixedString()
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
