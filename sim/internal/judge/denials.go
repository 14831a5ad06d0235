package judge

import (
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// denial is a forbidden waiver whose condition held when a checker asked for it.
type denial struct {
	waiver Waiver
	harm   *harm.Harm // behind it; may be nil
	at     scheduler.Instant
}

func (l *Ledger) deny(w Waiver, h *harm.Harm, ids []ID) {
	for _, id := range ids {
		l.denied[id] = denial{w, h, l.now()}
	}
}

// deniedTo returns the forbidden waiver that would have applied before a checker's violation. It is
// empty if there is none. The checker's own denial may be old, because a denied exemption can start
// a deadline. That of another checker counts only in the same instant: checkers share comparisons.
func (l *Ledger) deniedTo(id ID) denial {
	found, now := l.denied[id], l.now()
	for _, d := range l.denied {
		if d.waiver != NoWaiver && d.at == now && (found.waiver == NoWaiver || found.at != now) {
			found = d
		}
	}
	return found
}
