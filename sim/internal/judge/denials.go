package judge

import "github.com/lockstep/lockstep/scheduler"

// denial is a forbidden waiver whose condition held when a checker asked for it.
type denial struct {
	waiver Waiver
	at     scheduler.Instant
}

func (l *Ledger) deny(w Waiver, ids []ID) {
	for _, id := range ids {
		l.denied[id] = denial{w, l.now()}
	}
}

// deniedTo names the forbidden waiver that would have applied before a checker's violation. It is
// empty if there is none. The checker's own denial may be old, because a denied exemption can start
// a deadline. That of another checker counts only in the same instant: checkers share comparisons.
func (l *Ledger) deniedTo(id ID) string {
	found, now := l.denied[id], l.now()
	for _, d := range l.denied {
		if d.waiver != NoWaiver && d.at == now && (found.waiver == NoWaiver || found.at != now) {
			found = d
		}
	}
	return found.waiver.String()
}
