package schedule

import (
	"math/rand/v2"
	"time"
)

// degradedLink draws a link that works in part, with one of some sizes. It is most often a link
// that replicates, and in every other case the fault lasts long enough for timeouts to expire.
func degradedLink(sizes ...int64) *Beside {
	return &Beside{oneIn: 16, most: 2, draw: func(r *rand.Rand, o *Options, f *Fault) {
		p := drawPartition(r, o)
		leader, follower := of(RoleLeader, p), of(pick(r, RoleFollower, RoleLastFollower), p)
		f.Target, f.Peer, f.Size = leader, follower, pick(r, sizes...)
		switch clients, where := clientNames(o), r.IntN(4); {
		case where == 0:
			f.Target, f.Peer = RoleController, pick(r, leader, follower, RoleVoter)
		case where == 1 && len(clients) > 0:
			f.Peer = pick(r, clients...)
		}
		if r.IntN(4) == 0 {
			f.Target, f.Peer = f.Peer, f.Target
		}
		if r.IntN(2) == 0 {
			f.At = (f.At / 2).Truncate(10 * time.Microsecond)
			f.For = o.For / 2
		}
	}}
}

// usualSizes has an example for each kind that needs a size.
var usualSizes = map[Kind]int64{DropLargeFrames: 1500, LossyLink: 40, DelayedLink: 400_000}
