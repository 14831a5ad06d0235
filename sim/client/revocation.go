package client

import (
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// revocation delays a member that must revoke partitions or tasks, as a slow rebalance listener
// does. Meanwhile the member reads, commits and sends heartbeats as their owner.
type revocation struct {
	group   *groupClient
	longest time.Duration // 0: the member revokes at once
	rand    *rand.Rand
	finish  func()          // revokes, and tells the coordinator
	timer   scheduler.Timer // nil: no revocation is under way
}

func newRevocation(g *groupClient, longest time.Duration, finish func()) revocation {
	r := revocation{group: g, longest: longest, finish: finish}
	if a := g.client.all; longest > 0 {
		r.rand = a.world.Stream(a.schedule.Seed, "revocation/"+g.client.Name)
	}
	return r
}

// postpone reports whether finish runs later. If not, the caller revokes at once.
func (r *revocation) postpone() bool {
	if r.timer == nil && r.longest > 0 {
		c, d := r.group.client, time.Duration(1+r.rand.Int64N(int64(r.longest)))
		c.all.Note(c.Loop.ID(), "member-revokes-late", d.Truncate(time.Millisecond).String())
		r.timer = c.Loop.AfterFunc(d, r.onTimer)
	}
	return r.isPending()
}

func (r *revocation) isPending() bool { return r.timer != nil }

func (r *revocation) onTimer() {
	if r.group.stalled {
		r.timer.Reset(RetryBackoff)
		return
	}
	r.timer = nil
	r.finish()
}

// cancel is for a member that has lost its whole assignment.
func (r *revocation) cancel() {
	if r.isPending() {
		r.timer.Stop()
		r.timer = nil
	}
}

// onError notes a member that the coordinator has removed before it had revoked.
func (r *revocation) onError(err error) {
	if c := r.group.client; r.isPending() && err == kerr.UnknownMemberID {
		c.all.Note(c.Loop.ID(), "member-revokes-too-late", r.group.id)
	}
}

// stop ends the delays together with the faults.
func (r *revocation) stop() {
	if r.longest = 0; r.isPending() {
		r.timer.Reset(0)
	}
}
