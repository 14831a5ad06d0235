package client

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// pastAssignments are what a member had in its last epochs or generations. An application that
// processes records on other threads commits for them when the member has long moved on.
type pastAssignments struct {
	rand *rand.Rand       // nil: the member sends no stale commits
	all  []pastAssignment // oldest first, one for each epoch
}

// pastAssignment is the last state of a member in an epoch or generation.
type pastAssignment struct {
	generation int32
	partitions []pastPartition
}

type pastPartition struct {
	ordinal int // of a member's partition, or of a thread's task
	offset  int64
	since   scheduler.Instant // when the member got it
}

// keptAssignments is how many epochs back a stale commit may go.
const keptAssignments = 6

// anyOwner is the since of a commit that the coordinator may accept whichever member owns the
// partition. Kafka checks the owner only if the commit has an earlier epoch than the member.
const anyOwner = scheduler.Instant(math.MaxInt64)

func newPastAssignments(c *Client, sendsStale bool) (p pastAssignments) {
	if sendsStale {
		p.rand = c.all.world.Stream(c.all.schedule.Seed, "stale/"+c.Name)
	}
	return p
}

func (p *pastAssignments) isKept() bool { return p.rand != nil }

// remember notes what the member has in its current epoch.
func (p *pastAssignments) remember(now pastAssignment) {
	if len(now.partitions) == 0 {
		return
	}
	p.all = slices.DeleteFunc(p.all, func(a pastAssignment) bool {
		return a.generation >= now.generation
	})
	p.all = append(p.all[max(len(p.all)+1-keptAssignments, 0):], now)
}

// forget is for a member whose session has ended. Its group may be deleted and use the same epochs
// again.
func (p *pastAssignments) forget() { p.all = nil }

// draw returns a stale commit for about every other call. It has the partitions of an earlier epoch,
// and mostly that epoch too; otherwise it has the current one.
func (p *pastAssignments) draw(g *groupClient) (stale pastAssignment, ok bool) {
	earlier := len(p.all)
	for earlier > 0 && p.all[earlier-1].generation >= g.generation {
		earlier--
	}
	if earlier == 0 || g.coordinator == nil || p.rand.IntN(2) > 0 {
		return stale, false
	}
	stale = p.all[p.rand.IntN(earlier)]
	c := g.client
	if p.rand.IntN(4) > 0 {
		c.all.Note(c.Loop.ID(), "commit-of-earlier-epoch", g.id)
		return stale, true
	}
	c.all.Note(c.Loop.ID(), "commit-of-earlier-partitions", g.id)
	stale = pastAssignment{g.generation, slices.Clone(stale.partitions)}
	for i := range stale.partitions {
		stale.partitions[i].since = anyOwner
	}
	return stale, true
}

// rememberAssignment notes the partitions that the member reads.
func (m *member) rememberAssignment() {
	if !m.past.isKept() {
		return
	}
	now := pastAssignment{generation: m.generation}
	for _, s := range m.shares {
		if s.phase != parked && m.isOwner(s) {
			now.partitions = append(now.partitions, pastPartition{s.Ordinal, max(s.Offset, 0), s.since})
		}
	}
	m.past.remember(now)
}

// maybeCommitStale sends a stale commit now and then. The member only reports the response.
func (m *member) maybeCommitStale() {
	if !m.active || m.state != steady {
		return
	}
	m.rememberAssignment()
	stale, ok := m.past.draw(&m.groupClient)
	if !ok {
		return
	}
	req := m.commitRequest(stale.generation)
	var all []saved
	for _, p := range stale.partitions {
		const noLease = -1
		c := saved{share: m.shares[p.ordinal], lease: noLease, offset: p.offset, epoch: -1}
		c.commit = m.all.committing(m, p.ordinal, p.offset, stale.generation, p.since)
		all = append(all, c)
		addCommit(req, &c)
	}
	x := m.exchange()
	m.SendOn(m.coordinator, req, m.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		_ = m.onCommitted(x, all, resp, err)
	}), false)
}
