package client

import "math/rand/v2"

// firstFollowerFetch is the first version of Fetch that followers serve to consumers (KIP-392).
const firstFollowerFetch = 11

// follower is a replica from which a consumer reads during one leader epoch. The consumer returns
// to the leader at the first error or empty response. The zero value is no replica.
type follower struct{ broker, leaderEpoch int32 }

// source is the broker from which the position is fetched.
func (p *Position) source() int32 {
	if f := p.follower; f.broker > 0 && f.leaderEpoch == p.part.leaderEpoch {
		return f.broker
	}
	return p.part.Leader
}

func (p *Position) isFollowing(broker int32) bool {
	return broker != p.part.Leader && broker == p.source()
}

// drawFollower draws a member of the ISR. Another replica could serve records that the leader lost.
func (p *Position) drawFollower(r *rand.Rand) follower {
	reg := p.consumer.all.cluster.Registration(p.part.ID)
	if reg == nil || reg.LeaderEpoch != p.part.leaderEpoch || len(reg.ISR) == 0 {
		return follower{}
	}
	return follower{reg.ISR[r.IntN(len(reg.ISR))], reg.LeaderEpoch}
}

// fetchFrom changes the position's source. A response of the old source is ignored from now on.
func (p *Position) fetchFrom(f follower) {
	p.follower, p.asked = f, -1
	p.consumer.Loop.After(0, p.consumer.pollAll)
}
