package schedule

import (
	"math/rand/v2"
	"time"
)

// Some losses need three or four faults in a certain order, which independent draws hardly ever give.

// drawChangedEligibility gives one seed in 16 a follower that stays eligible to lead while the
// operator changes the settings that make it so: min.insync.replicas goes up and down again, and
// eligible leader replicas are off for a part of that time.
func (p *plan) drawChangedEligibility(r *rand.Rand) []Fault {
	c := &p.options.Cluster
	leaves := min(c.Session, 3*c.ReplicaLag/2) + time.Second // until the follower is out of the ISR
	at, end := drawUpTo(r, time.Second), leaves+3*time.Second
	if r.IntN(16) > 0 || p.Count+p.groups == 0 || at+end > p.options.For {
		return nil
	}
	leader, follower := of(RoleLeader, p.partition), of(RoleFollower, p.partition)
	faults := []Fault{
		{Kind: AlterConfig, Target: leader, At: at, For: leaves + time.Second + drawUpTo(r, time.Second)},
		{Kind: pick(r, IsolateNodes, Pause), Target: follower, At: at + 300*time.Millisecond, For: end},
		{Kind: UpdateFeatures, Target: leader, At: at + leaves, For: span{time.Second, 3 * time.Second}.draw(r)},
	}
	for i := range faults {
		faults[i].Label = faults[i].Kind.String() + "/eligible"
	}
	return faults
}

// deposeBeforeOutage cuts a leader off from the other nodes shortly before an outage. It keeps
// appending, so its log may be longer than the committed one of its successor.
func deposeBeforeOutage(r *rand.Rand, o *Options, outage *Fault) []Fault {
	c := &o.Cluster
	lead := c.Session + drawUpTo(r, c.RequestTimeout+time.Second)
	at := max(outage.At-lead, 300*time.Millisecond)
	if at+lead > o.For*8/10 || ParsePlace(outage.Target).Role != RoleLeader {
		return nil
	}
	outage.At = at + lead
	return []Fault{{Kind: IsolateNodes, Target: outage.Target, At: at, For: lead + time.Millisecond}}
}
