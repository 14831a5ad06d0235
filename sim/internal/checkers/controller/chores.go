package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// This file is the part of I46 about the controller's periodic tasks. It looks at what the
// controller has written, so neither the quorum nor any other node can delay a task.

const lookEvery = 200 * time.Millisecond

// chore is work that a periodic task has to do. It is the same value only while it has been due all
// the time.
type chore struct {
	partition      event.Partition
	topicID        [16]byte
	partitionEpoch int32

	token     string
	expires   int64
	clockSets uint64
}

// wait is how long a chore has been due.
type wait struct {
	since scheduler.Instant
	// lateLooks counts the looks after the deadline. Two are allowed: a node that resumes from a
	// pause has turns before its timers have run.
	lateLooks int
}

// checkChores looks for the overdue tasks of an active controller.
func (t *Takeover) checkChores(node int32, p *process) {
	if !p.isActive {
		return
	}
	clock, img := t.nodes.Clock(node), t.nodes.ControllerImage(node)
	if img == nil || clock.Now.Sub(p.looked) < lookEvery {
		return
	}
	rules, earlier := t.rulesOf(node, p), p.chores
	p.looked, p.chores = clock.Now, map[chore]*wait{}
	due := func(c chore, interval, rounds time.Duration) {
		w := earlier[c]
		if w == nil {
			w = &wait{since: clock.Now}
		}
		if clock.Now.Sub(w.since) > rounds*interval {
			w.lateLooks++
		}
		p.chores[c] = w
		if check := t.ledger.Compare(judge.I46); w.lateLooks > 2 {
			check.Fail("P9", p.cause, "controller %d has not %s for %s, though it checks every %s",
				node, c, clock.Now.Sub(w.since).Round(time.Millisecond), interval)
		}
	}
	img.Partitions(func(part *metadata.Partition) bool {
		if rules.LeaderRebalance > 0 && mayReturn(img, part) &&
			!slices.Contains(p.held, part.Replicas[0]) {
			c := chore{partition: part.Key(), topicID: part.TopicID}
			c.partitionEpoch = part.PartitionEpoch
			due(c, rules.LeaderRebalance, 1)
		}
		return true
	})
	img.DelegationTokens(func(token *metadata.DelegationTokenRecord) bool {
		isDue := rules.TokenSweep > 0 && token.Expires < clock.UnixMilli
		if isDue {
			due(chore{token: token.ID, expires: token.Expires, clockSets: clock.Sets},
				rules.TokenSweep, 2) // a token that has just expired may take the first sweep
		}
		return !isDue // a sweep goes in this order, and waits for a commit between two batches
	})
}

// mayReturn reports whether a partition's preferred replica could lead it, and another one does.
func mayReturn(img *metadata.Image, p *metadata.Partition) bool {
	preferred := p.Replicas[0]
	b := img.Broker(preferred)
	return p.Leader != preferred && p.Leader != metadata.NoLeader &&
		len(p.Adding)+len(p.Removing) == 0 && slices.Contains(p.ISR, preferred) &&
		b != nil && !b.Fenced && !b.InControlledShutdown && b.HasOnlineDir(p.Dir(preferred))
}

func (c chore) String() string {
	if c.token != "" {
		return fmt.Sprintf("removed the expired delegation token %s", c.token)
	}
	return fmt.Sprintf("returned %s to its preferred leader", c.partition)
}
