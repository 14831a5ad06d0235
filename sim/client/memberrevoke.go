package client

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A member revokes partitions in one of three ways, each at once or late:
//
//   - Eager, in the classic protocol: it revokes all partitions, and then rejoins.
//   - Cooperative, in the classic protocol (KIP-429): it rejoins with its partitions, revokes those
//     that its new assignment lacks, and rejoins again. Only then does another member get them.
//   - In the consumer protocol: it revokes what its assignment lacks, and reports it by heartbeat.

// onRebalance handles REBALANCE_IN_PROGRESS in the response to a classic heartbeat.
func (m *member) onRebalance() {
	switch {
	case m.revocation.isPending(): // it rejoins when it has revoked
	case m.o.Cooperative:
		m.commit()
		m.join()
	case len(m.owned()) == 0 || !m.revocation.postpone():
		m.finishRevocation()
	}
}

// finishRevocation revokes, and tells the coordinator.
func (m *member) finishRevocation() {
	switch {
	case m.native:
		m.releaseRevoked()
		m.heartbeats.beatIn(time.Millisecond)
	case m.o.Cooperative:
		m.releaseRevoked()
		m.join()
	default:
		m.commit()
		m.disown()
		m.join()
	}
}

// markRevoked marks the partitions that a new assignment lacks, and reports whether there are any.
func (m *member) markRevoked(assigned []*share) (some bool) {
	for _, s := range m.shares {
		s.revoking = s.held && !slices.Contains(assigned, s)
		some = some || s.revoking
	}
	return some
}

// releaseRevoked commits how far the member has read, and releases the marked partitions.
func (m *member) releaseRevoked() {
	m.commit()
	for _, s := range m.shares {
		if s.revoking {
			s.release()
		}
	}
}

// isOwner reports whether the coordinator must regard the member as a partition's owner. A group
// that migrates to the consumer protocol takes over only the assignments of its classic members,
// not what they are still revoking. So does Kafka's.
func (m *member) isOwner(s *share) bool {
	return s.held && (!s.revoking || m.native || !m.o.HasNatives())
}

// ownedPartitions lists a cooperative member's partitions for its subscription.
func (m *member) ownedPartitions() (owned []kmsg.ConsumerMemberMetadataOwnedPartition) {
	for _, s := range m.shares {
		if !s.held {
			continue
		}
		if n := len(owned); n == 0 || owned[n-1].Topic != s.part.topic.name {
			owned = append(owned, kmsg.ConsumerMemberMetadataOwnedPartition{Topic: s.part.topic.name})
		}
		last := &owned[len(owned)-1]
		last.Partitions = append(last.Partitions, s.part.ID.Index)
	}
	return owned
}

// isOwnedByOther reports whether the subscription of a member other than id lists a partition.
func isOwnedByOther(members []kmsg.JoinGroupResponseMember, id string, s *share) bool {
	for i := range members {
		subscription := kmsg.NewConsumerMemberMetadata()
		if err := subscription.ReadFrom(members[i].ProtocolMetadata); err != nil {
			panic(cluster.HarnessError("a subscription that cannot be read: " + err.Error()))
		}
		for _, t := range subscription.OwnedPartitions {
			if members[i].MemberID != id && t.Topic == s.part.topic.name &&
				slices.Contains(t.Partitions, s.part.ID.Index) {
				return true
			}
		}
	}
	return false
}
