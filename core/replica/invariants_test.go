package replica

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
)

// replicated returns the leader and a follower of a partition with one committed record.
func replicated(t *testing.T) (leader, follower *Partition) {
	c := newCluster(t, 3, nil)
	c.mustProduce(c.nodes[1], acksAll, "m1")
	return c.nodes[1].partition(), c.nodes[2].partition()
}

// The key of each case is a part of the text of the assertion that must fire.
func TestCorruptStateBreaksAnInvariant(t *testing.T) {
	shrink := func(l *Partition) { l.proposeISR([]int32{1, 2}, false) }
	for want, corrupt := range map[string]func(l, f *Partition){
		"leader epoch goes back":    func(l, _ *Partition) { l.leaderEpoch++; l.takeOn() },
		"partition epoch goes back": func(_, f *Partition) { f.partitionEpoch++; f.takeOn() },
		"another broker is elected": func(l, _ *Partition) { l.leaderID = 2; l.takeOn() },
		"the leader fetches":        func(l, _ *Partition) { l.m.follow(l, 2); l.takeOn() },
		"from a former leader":      func(_, f *Partition) { f.follow.fetcher.leader = 3; f.takeOn() },
		"leader's state does not":   func(_, f *Partition) { f.lead = &leader{}; f.takeOn() },
		"fetcher does not match":    func(_, f *Partition) { f.m.unfollow(f); f.takeOn() },
		"a produce waits":           func(_, f *Partition) { f.produces.add(&produceWait{}); f.takeOn() },
		"a DeleteRecords waits":     func(_, f *Partition) { f.deletions = []*deletion{{}}; f.takeOn() },

		"two ISR changes":     func(l, _ *Partition) { shrink(l); shrink(l) },
		"outlived its epochs": func(l, _ *Partition) { shrink(l); l.leaderEpoch++; l.m.alter.flush() },
		"neither adds":        func(l, _ *Partition) { l.proposeISR(l.ISR(), true) },
		"is not pending":      func(l, _ *Partition) { alterItem{l, &isrChange{}}.onAnswer(nil) },

		"passes a member of the ISR": func(l, _ *Partition) { l.checkReplicated(2) },
		"member of the proposed ISR": func(l, _ *Partition) {
			l.lead.isr.commit([]int32{1})
			l.proposeISR([]int32{1, 2}, true)
			l.checkReplicated(2)
		},
		"acks=all succeeds before": func(l, _ *Partition) {
			(&produceWait{op: &delayedProduce{acks: acksAll}, p: l, required: 2}).settle(nil)
		},
		"a produce is reused": func(l, _ *Partition) {
			(&produceWait{op: &delayedProduce{}, p: l}).written(nil)
		},

		"does not lead appends":   func(_, f *Partition) { _, _ = f.append(nil, nil, nil) },
		"does not follow appends": func(l, _ *Partition) { l.follow.append(batch("m2"), nil) },
		"another broker's high":   func(l, _ *Partition) { l.follow.onProgress(0) },
		"the leader truncates":    func(l, _ *Partition) { l.follow.truncateTo(0) },
		"handles a fetch error":   func(_, f *Partition) { f.follow.state = fenced; f.follow.onError(1) },

		"two fetchers":   func(_, f *Partition) { f.m.follow(f, 3) },
		"follows itself": func(l, _ *Partition) { l.m.follow(l, 1) },
		"append ends twice": func(l, _ *Partition) {
			f := newFetcher(l.m, 2)
			f.keep(nil)
			f.onWritten(0)
		},
		"has no request":  func(l, _ *Partition) { newFetcher(l.m, 2).onResponse(nil, nil) },
		"leaves an empty": func(_, f *Partition) { f.follow.fetcher.members = 0; f.onShutdown() },
		"has miscounted": func(_, f *Partition) {
			f.follow.fetcher.members++
			f.follow.fetcher.checkSession()
		},
	} {
		t.Run(want, func(t *testing.T) {
			l, f := replicated(t)
			defer func() {
				x := recover()
				if v, _ := x.(invariant.Violation); !strings.Contains(v.Text, want) {
					t.Errorf("got panic %v", x)
				}
			}()
			corrupt(l, f)
		})
	}
}

func TestAssertionsThatHoldAllocateNothing(t *testing.T) {
	l, f := replicated(t)
	l.proposeISR([]int32{1, 2}, false)
	allocations := testing.AllocsPerRun(10, func() {
		l.checkRole()
		l.checkReplicated(1)
		l.checkOffsets()
		f.checkRole()
		f.follow.fetcher.checkSession()
	})
	if allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}
