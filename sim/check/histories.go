package check

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/checkers/admin"
	"github.com/lockstep/lockstep/sim/internal/checkers/backup"
	"github.com/lockstep/lockstep/sim/internal/checkers/coordinators"
	"github.com/lockstep/lockstep/sim/internal/checkers/derived"
	"github.com/lockstep/lockstep/sim/internal/checkers/groups"
	"github.com/lockstep/lockstep/sim/internal/checkers/history"
	"github.com/lockstep/lockstep/sim/internal/checkers/responses"
	"github.com/lockstep/lockstep/sim/internal/checkers/shares"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// NewHistory starts the history of a run's clients.
func NewHistory(
	state *State, partitions []event.Partition, producers []Producer, consumers int,
) *History {
	if state == nil {
		l := judge.New(func() scheduler.Instant { return 0 }, nil)
		return history.New(l, nil, partitions, producers, consumers)
	}
	return history.New(state.ledger, state.model, partitions, producers, consumers)
}

// NewGroups starts the history of groups that share some partitions.
func NewGroups(state *State, partitions []event.Partition) *Groups {
	return groups.New(state.ledger, state.coordinators, partitions)
}

// NewCauses starts the checks of why coordinators act, and why they reject requests.
func NewCauses(state *State, nodes coordinators.Nodes) *coordinators.Causes {
	return state.coordinators.NewCauses(nodes)
}

// NewShares starts the history of a share group.
func NewShares(state *State, partitions []event.Partition, limit int, letterTopic string) *Shares {
	return shares.New(state.ledger, state.coordinators, partitions, limit, letterTopic)
}

// NewBackups must be called after NewHistory and before any client writes.
func NewBackups(s *State, keepsForEver bool) *Backups {
	return backup.New(s.ledger, s.model, s.coordinators.IsWatched, keepsForEver)
}

// NewDerived starts the checkers.
func NewDerived(s *State) *Derived {
	return derived.New(s.ledger, &s.found, s.model)
}

// NewMetadataCopies starts the checker.
func NewMetadataCopies(s *State, files func(node int32) [][]byte) *MetadataCopies {
	return s.quorum.NewMetadataCopies(&s.found, files)
}

// NewStart begins to check a node that starts now.
func NewStart(node int32, before map[string][16]byte) *Start {
	return responses.NewStart(node, before)
}

// TopicIDs returns the ids of an image's topics, by name.
func TopicIDs(img *metadata.Image) map[string][16]byte { return responses.TopicIDs(img) }

// AppendValue appends what names a record: its producer, its partition's ordinal and its place
// among what that producer sent to that partition.
func AppendValue(dst []byte, producer, partition int, counter int64) []byte {
	return history.AppendValue(dst, producer, partition, counter)
}

// ValueOf is what names a record: its value or, of a tombstone, its first header's.
func ValueOf(r record.Record) []byte { return history.ValueOf(r) }

// ParseValue reads what AppendValue wrote, at the beginning of v.
func ParseValue(v []byte) (producer, partition int, counter int64, ok bool) {
	return history.ParseValue(v)
}

// ThrottleKey names a config of a topic, or of the cluster if the topic is empty.
func ThrottleKey(topic, key string) string { return admin.ThrottleKey(topic, key) }

// TokensIn are all tokens that an image has now.
func TokensIn(img *metadata.Image) (all []*metadata.DelegationTokenRecord) {
	return admin.TokensIn(img)
}

// SessionEnd is by when a session is over that a login by a token has opened; 0: that is not known.
func SessionEnd(before, after TokenSight) scheduler.Instant {
	return admin.SessionEnd(before, after)
}

// JudgeLifetime says what is wrong with how long a session lasts by the broker's last answer to a
// login; empty: nothing.
func JudgeLifetime(before, after TokenSight, lifetime time.Duration) string {
	return admin.JudgeLifetime(before, after, lifetime)
}

// JudgeList says what is wrong with a list of tokens, as owners by id, that a user was given;
// empty: nothing.
func JudgeList(
	user string, listed map[string]string, before []*metadata.DelegationTokenRecord,
	after *metadata.Image, maySee func(owner string) bool,
) string {
	return admin.JudgeList(user, listed, before, after, maySee)
}
