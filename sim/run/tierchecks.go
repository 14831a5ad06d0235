package run

import (
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/checkers/tiered"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// checkTier shows the checkers each change of the bucket, if the cluster has one.
func (j *monitor) checkTier(c *Check) {
	bucket := j.run.cluster.Bucket
	if bucket == nil {
		return
	}
	j.state.ExpectTiering()
	j.state.WatchStore(bucket, j.run.schedule.Options.Tier.CopyQuota)
	c.onObservation(func(o *check.Observation) {
		if o.Event.Kind == event.RemoteStoreShared && !j.run.cluster.WasCopied() && !j.isForked() {
			j.ledger.Compare(judge.I43).Fail("P13", "no copy of the cluster was started",
				"broker %d stops deleting because of the claim %s", o.Node, o.Event.Note)
		}
	})
	bucket.Observe(func(c simstore.Change) {
		switch now := j.run.world.Now(); {
		case j.isForked():
		case cluster.IsOfCopy(c.Node):
			if c.Deleted && c.Existed {
				j.state.ObjectDeleted(tiered.CopyOfCluster, c.Key, now)
			}
		case !c.Deleted:
			j.state.ObjectWritten(c.Node, c.Key, c.Content, now)
		case c.Existed:
			j.state.ObjectDeleted(c.Node, c.Key, now)
		}
	})
}

// checkTransfers gives each broker process a checker of its calls of the store.
func (j *monitor) checkTransfers(c *Check) {
	bucket := j.run.cluster.Bucket
	if bucket == nil {
		return
	}
	byNode := map[int32]*tiered.Transfers{}
	c.onObservation(func(o *check.Observation) {
		if o.Event.Kind == event.NodeStarting {
			delete(byNode, o.Node)
		}
	})
	bucket.ObserveCalls(func(call simstore.Call) {
		if cluster.IsOfCopy(call.Node) {
			return
		}
		if byNode[call.Node] == nil {
			byNode[call.Node] = tiered.NewTransfers(j.ledger)
		}
		byNode[call.Node].Observe(call, j.run.world.Now())
	})
}

// tierLook is the time between two looks at the work of tiered storage. A look reads whole logs.
const tierLook = 250 * time.Millisecond

// backlogRounds is how many times to settle a cluster gets while its oldest open work keeps
// changing. One copier may have thousands of small segments before it.
const backlogRounds = 20

// settleTier gives a healthy cluster time to copy segments and to apply retention (I43). It expects
// nothing of a task whose interval is too long for that time.
func (r *run) settleTier() bool {
	o, state := &r.schedule.Options, r.judge.state
	if state == nil {
		return true
	}
	r.phase("tier")
	work, since, nextLook := "", r.world.Now(), r.world.Now()
	isSettled := func() bool {
		if r.world.Now() < nextLook {
			return false
		}
		nextLook = r.world.Now().Add(tierLook)
		now := r.cluster.Ailment()
		if now == "" {
			now = state.TierUnsettled(r.isFrequent(o.Cluster.RetentionCheck))
		}
		if now != work {
			work, since = now, r.world.Now()
		}
		return work == ""
	}
	began := since
	outcome := r.until(began.Add(o.Settle), isSettled)
	hasProgress := func() bool { return r.world.Now().Sub(since) < o.Settle/10 }
	for n := 1; outcome == outOfTime && hasProgress() && n < backlogRounds; n++ {
		outcome = r.until(r.world.Now().Add(o.Settle), isSettled)
	}
	if outcome == outOfTime {
		r.judge.ledger.Compare(judge.I43).Fail("P13", work+", first at "+judge.Seconds(since),
			"%s passed without a fault, and %s", r.world.Now().Sub(began), work)
	}
	return outcome == reached
}

// isFrequent reports whether a periodic task runs often enough within the time to settle.
func (r *run) isFrequent(interval time.Duration) bool {
	return interval > 0 && interval <= r.schedule.Options.Settle/8
}

// mayLackRemoteRecords reports whether consumers and followers may wait for ever for records whose
// remote metadata is lost.
func (r *run) mayLackRemoteRecords() bool {
	j := &r.judge
	return j.state != nil && (j.state.HasLostRemoteMetadata() ||
		j.ledger.Waives(judge.LV, judge.RemoteMetadataLost, j.isForked() && r.remoteMetadata.hasShrunk))
}

// remoteMetadataEnds notices a leader of __remote_log_metadata whose log ends below an earlier high
// watermark. It needs no leader epochs, so it also works after a fork, unlike check.State.
type remoteMetadataEnds struct {
	committed map[int32]int64 // by partition
	hasShrunk bool
}

func (m *remoteMetadataEnds) observe(e *event.Event) {
	switch p := e.Partition; {
	case p.Topic != config.RemoteLogMetadata:
	case e.Kind == event.HighWatermark:
		m.committed[p.Index] = max(m.committed[p.Index], e.Offset)
	case e.Kind == event.BecameLeader && e.Offset < m.committed[p.Index]:
		m.hasShrunk = true
	}
}
