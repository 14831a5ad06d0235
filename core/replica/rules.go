package replica

import (
	"github.com/lockstep/lockstep/core/rules"
	"github.com/lockstep/lockstep/core/wire"
)

// The calls of replaced rules. Only the simulator's labs run this file.

// commitByRule replaces maybeAdvanceHighWatermark.
func (p *Partition) commitByRule() {
	l, log := p.lead, p.ruleLog()
	// While the ISR is too small, the controller may elect a replica that has left it. A follower
	// that is only proposed does not end that state, so a rule must not count it.
	countsProposed := len(l.isr.committed) >= p.minISR
	followers := make([]rules.Follower, len(l.followers))
	for i := range l.followers {
		f := &l.followers[i]
		followers[i] = rules.Follower{
			ID: f.id, EndOffset: min(max(f.logEndOffset, 0), log.EndOffset),
			InISR: f.inMaximalISR && (countsProposed || contains(l.isr.committed, f.id)),
		}
		switch {
		case f.lastCaughtUp == never:
			followers[i].Lag = rules.MaxLag
		case f.logEndOffset < log.EndOffset:
			followers[i].Lag = min(p.m.loop.Now().Sub(f.lastCaughtUp), rules.MaxLag)
		}
	}
	hw := p.m.env.Rules.Commit(log, followers, p.minISR)
	if max(hw, log.HighWatermark) < log.EndOffset && !l.awaitsRule {
		l.awaitsRule = true
		p.m.loop.AfterFunc(rules.CommitInterval, func() {
			if l.awaitsRule = false; p.lead == l && p.isOnline() {
				p.commitByRule()
			}
		})
	}
	if hw > log.HighWatermark && !p.awaitsNews() {
		p.advanceHighWatermark(hw)
	}
}

// truncationByRule replaces truncationOffset.
func (p *Partition) truncationByRule(leader wire.EpochEnd) int64 {
	log := p.ruleLog()
	var epochs []rules.Epoch
	entries := p.log.Epochs()
	for i, e := range entries {
		end := log.EndOffset
		if i+1 < len(entries) {
			end = min(end, entries[i+1].Start)
		}
		if e.Start < end {
			epochs = append(epochs, rules.Epoch{Epoch: e.Epoch, StartOffset: e.Start, EndOffset: end})
		}
	}
	return p.m.env.Rules.Truncate(log, epochs, rules.End{Epoch: leader.Epoch, Offset: leader.EndOffset})
}

func (p *Partition) ruleLog() rules.Log {
	return rules.Log{
		Topic: p.id.Topic, Partition: p.id.Index,
		EndOffset: p.log.LogEndOffset(), HighWatermark: p.log.HighWatermark(),
	}
}
