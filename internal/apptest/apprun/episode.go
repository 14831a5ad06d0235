package apprun

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

const (
	// pauseLimit is how long the input pauses for the records that a fault has delayed. It is far
	// from the round timeouts of clients, so that none of those passes for the effect of the next
	// record.
	pauseLimit = 23 * time.Second
	// wakeLimit is how soon after the next record such a record counts as woken by it.
	wakeLimit = 2 * time.Second
	// A recovery is slow if stalls of at least leastStall each add up to slowRecovery.
	leastStall, slowRecovery = 5 * time.Second, 30 * time.Second
	// longRebalance is a rebalance that waits for a member's timeout.
	longRebalance = 10 * time.Second
)

// episode is the time from the application's first record, or from the begin of a point, until it
// has caught up. It finds what deserves a warning after a fault that needs no timeout to end.
type episode struct {
	first         id  // of its records; 0 until the application has handled one
	starts, exits int // of all instances, at its begin

	clumps      int // of the input
	stalled     time.Duration
	rebalancing time.Duration // of any group, after the last fault
	// sleepers had no result when the pause ended. sincePause counts from then.
	sleepers   []*item
	sincePause time.Duration
	pausedFor  id // the records below this id; the application may have rejected them
}

func (p *pacer) beginEpisode() {
	p.episode = episode{
		first: id(len(p.ledger.items) + 1), starts: p.supervisor.starts(), exits: p.warnings.exits,
	}
}

// mayWaitForTimeout reports whether a correct application can be waiting for one: that of a
// request, of a former member's session, or of an abandoned transaction.
func (p *pacer) mayWaitForTimeout() bool {
	hasRestarted := p.supervisor.starts() > max(p.episode.starts, p.options.Instances)
	return !p.IsPrompt || hasRestarted || p.episode.rebalancing >= longRebalance
}

// unanswered returns the records of the episode that the application has not handled.
func (p *pacer) unanswered() []*item {
	if p.episode.first == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.ledger.items[p.episode.first-1:]), func(it *item) bool {
		return it == nil || p.ledger.isHandled(it)
	})
}

// pausesInput reports whether the probes must wait. They would wake a client that has forgotten a
// record, and so hide that bug.
func (p *pacer) pausesInput() bool {
	e := &p.episode
	if len(p.probed) > 0 || p.Begun == 0 || p.mayWaitForTimeout() || p.trial.Stalls {
		return false
	}
	waiting := slices.DeleteFunc(p.unanswered(), func(it *item) bool { return it.id < e.pausedFor })
	limit := p.pause()
	if len(waiting) > 0 && p.quiet >= limit {
		e.sleepers, e.sincePause, e.pausedFor = waiting, 0, p.calmFrom
		return false
	}
	if len(waiting) > 0 {
		p.waitFor(handling(waiting[0])+", while the input pauses", p.quiet, limit)
	}
	return len(waiting) > 0
}

func (p *pacer) pause() time.Duration { return p.withinTimeout(min(pauseLimit, p.patience()/2)) }

// watchSleepers runs once a tick.
func (p *pacer) watchSleepers(elapsed time.Duration) {
	e := &p.episode
	if e.sincePause += elapsed; e.sincePause > wakeLimit || p.mayWaitForTimeout() {
		e.sleepers = nil
	}
	if i := slices.IndexFunc(e.sleepers, p.ledger.isHandled); i >= 0 {
		p.warn(finding{"unanswered", fmt.Sprintf("%s stays unanswered while the input pauses for %s, "+
			"and the application handles it only when the next record comes", e.sleepers[i].id,
			p.pause()), e.sleepers[i]}, "")
		e.sleepers = nil
	}
}

// endEpisode runs when the application has caught up.
func (p *pacer) endEpisode() {
	if p.Begun == 0 || p.mayWaitForTimeout() {
		return
	}
	// The last probes may still be on their way.
	refused := slices.DeleteFunc(p.unanswered(), func(it *item) bool { return it.id >= p.calmFrom })
	if p.IsBrief && !p.options.readsTopic() && len(refused) > 0 && !p.trial.Stalls {
		p.warn(finding{"rejected", fmt.Sprintf("the application rejects %s%s after a fault that a "+
			"retry would overcome", refused[0].id, andOthers(len(refused))), refused[0]}, "")
	}
	if stalled := p.episode.stalled; stalled >= slowRecovery && !p.trial.Stalls {
		p.warn(finding{"slow", fmt.Sprintf("the application stalls for %s after a fault that needs no "+
			"timeout to end", stalled.Round(time.Second)), nil}, "")
	}
}

// judgeShutdown stops the instances, and checks the final output.
func (p *pacer) judgeShutdown(ctx context.Context) (*finding, error) {
	late := p.ledger.filter(p.ledger.isMissing)
	if err := p.settle(ctx); err != nil {
		return nil, err
	}
	found := p.ledger.judge()
	if found == nil && len(late) > 0 && p.Begun > 0 && !p.trial.Stalls {
		p.warn(finding{"unanswered", fmt.Sprintf("the application handles %s%s only at its "+
			"shutdown, long after later records", late[0].id, andOthers(len(late))), late[0]}, "shutdown")
	}
	return cmp.Or(found, p.failedWarning()), nil
}

func andOthers(all int) string {
	if all == 1 {
		return ""
	}
	return fmt.Sprintf(" and %d more", all-1)
}
