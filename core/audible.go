package core

// stayAudible sends additional heartbeats while the broker's metadata fetches pause.
//
// A fetch leaves only when the records of the previous one are on disk. Without these heartbeats a
// single slow fsync would make the controller take the broker for silent.
func (l *lifecycle) stayAudible() {
	b := l.broker
	// With the default that is 750 ms: longer than an idle fetch waits, and shorter than the time
	// after which the controller counts a broker as quiet.
	gap := b.cfg.Silence() * 3 / 8
	if gap == 0 {
		return
	}
	var look func()
	look = func() {
		if l.stopped {
			return
		}
		wait := gap - b.env.Loop.Now().Sub(max(l.askedAt, b.quorum.LastFetch()))
		if leader, _ := b.quorum.LeaderAndEpoch(); leader == b.cfg.NodeID || !l.unfenced {
			wait = gap
		} else if wait <= 0 {
			l.again(0)
			wait = gap / 4 // an earlier request may still be under way
		}
		l.audibleTimer = b.env.Loop.AfterFunc(wait, look)
	}
	look()
}
