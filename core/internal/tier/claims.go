package tier

import (
	"errors"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

// claims keeps a cluster and a copy of its disks from deleting each other's remote segments.
//
// Each broker process renews an object of its own in each round, and lists those of the others. A
// claim is foreign unless the cluster's metadata has its process unfenced. Its writer has ended,
// or belongs to another cluster. The latter shows in one of two ways:
//   - The claim keeps changing.
//   - It contradicts the metadata, and does so even after its writer has stopped.
//
// A broker deletes only after a whole wait without either sign. It then removes ended claims.
type claims struct {
	m *Manager

	renewals          int64
	renewing, looking bool
	confirming        bool // a report waits for a barrier
	wasListed         bool // the last listing had this process's claim
	foreign           map[string]*foreignClaim

	hasJoined   bool              // the image has had this process's registration
	doubtsUntil scheduler.Instant // no wait ends before; see apply

	waitsUntil scheduler.Instant // 0: the wait has not begun
	isQuiet    bool              // the last look began after the wait, and found no sign
	lookedAt   scheduler.Instant // when it began
	isShared   bool              // the broker has reported another cluster, and is not quiet since
}

// foreignClaim is what a broker has read of a foreign claim.
type foreignClaim struct {
	remotelog.Claim      // the last intact content
	isWaitedFor     bool // a wait has begun since its process is not registered
	signs           int  // looks that found it changed or contradicting
}

const (
	maxClaimInterval = 30 * time.Second
	// quietRounds is the length of the wait. A live broker may miss all renewals in it but one.
	quietRounds = 3
	// signsToReport covers a claim's first read, and the late uploads of an ended process.
	signsToReport = 3
	// maxClaimWait bounds the wait that a foreign claim can ask for.
	maxClaimWait = quietRounds * maxClaimInterval
)

var errUnclaimed = errors.New("another cluster may use the remote segments")

func (c *claims) interval() time.Duration { return min(c.m.cfg.TaskInterval, maxClaimInterval) }
func (c *claims) wait() time.Duration     { return quietRounds * c.interval() }

// heartbeatWait is the time within which an unfenced broker gets another response to a heartbeat.
func (c *claims) heartbeatWait() time.Duration { return 2 * c.m.cfg.HeartbeatInterval }

// apply lengthens the first wait of a process that joins running brokers. They may be those of the
// original cluster, whose claims are not foreign until their sessions have expired in this one.
func (c *claims) apply(img *metadata.Image) {
	if c.hasJoined || !isRegistered(img, c.own()) {
		return
	}
	c.hasJoined = true
	isAlone := true
	img.Brokers(func(b *metadata.Broker) bool {
		isAlone = b.Fenced || b.ID == c.m.cfg.NodeID
		return isAlone
	})
	if !isAlone && c.prefix() != "" {
		c.doubtsUntil = c.m.now().Add(c.m.cfg.SessionTimeout + c.heartbeatWait() + c.wait())
	}
}

// mayDelete reports whether a recent look has found no other cluster.
func (c *claims) mayDelete() bool {
	return c.isQuiet && c.m.now().Sub(c.lookedAt) <= c.wait()+c.m.grace()
}

// require precedes each deletion. done runs before require returns.
func (c *claims) require(done func(error)) {
	if !c.mayDelete() {
		done(errUnclaimed)
		return
	}
	done(nil)
}

// prefix begins the keys of the claims; it is empty without the metadata topic. Only clusters that
// share that topic's id know the same segments. A cluster restored from a backup does not.
func (c *claims) prefix() string {
	topic := c.m.needs.Image().Topic(c.m.needs.MetadataTopic)
	if topic == nil {
		return ""
	}
	return remotelog.ClaimPrefix(c.m.cfg.Layout, c.m.cfg.ClusterID, topic.ID)
}

func (c *claims) own() remotelog.Claimant {
	return remotelog.Claimant{Broker: c.m.cfg.NodeID, Incarnation: c.m.cfg.Incarnation}
}

func isRegistered(img *metadata.Image, who remotelog.Claimant) bool {
	b := img.Broker(who.Broker)
	return b != nil && b.IncarnationID == who.Incarnation
}

// isActive reports whether a process is registered and not fenced.
func isActive(img *metadata.Image, who remotelog.Claimant) bool {
	return isRegistered(img, who) && !img.Broker(who.Broker).Fenced
}

// isDue reports whether the broker takes part in the rounds.
func (c *claims) isDue() bool {
	return c.prefix() != "" && isRegistered(c.m.needs.Image(), c.own())
}

// onProbed begins a round after a read of the marker, so that a wrong store gets no claim.
func (c *claims) onProbed(err error) {
	switch {
	case c.m.stopped || !c.isDue():
	case err != nil:
		c.extendWait()
	default:
		c.renew()
		c.look()
	}
}

// renew writes this process's claim. Deletions do not depend on it: a full store needs them.
func (c *claims) renew() {
	img := c.m.needs.Image()
	if c.renewing || !isActive(img, c.own()) {
		return
	}
	c.renewing = true
	c.renewals++
	claim := remotelog.Claim{
		Offset: img.Offset(), Renewal: c.renewals, WaitMs: c.wait().Milliseconds(),
		Heartbeats: c.m.needs.Heartbeats(),
	}
	c.m.store.putClaim(c.own().Key(c.prefix()), claim.Marshal(), func(error) { c.renewing = false })
}

// look lists the claims and reads the foreign ones.
func (c *claims) look() {
	if c.looking {
		return
	}
	c.looking = true
	began, prefix := c.m.now(), c.prefix()
	c.m.store.listClaims(prefix, nil, func(objects []disk.Object, err error) {
		if err != nil {
			c.onLookFailed()
			return
		}
		found := map[string]*foreignClaim{}
		var reads []func(func(error))
		var keys []string
		img, isListed := c.m.needs.Image(), false
		for _, o := range objects {
			who, ok := remotelog.ParseClaimKey(prefix, o.Key)
			isListed = isListed || ok && who == c.own()
			if !ok || who == c.own() || isActive(img, who) {
				continue
			}
			reads = append(reads, func(next func(error)) { c.read(o.Key, who, found, next) })
			if !isRegistered(img, who) {
				keys = append(keys, o.Key)
			}
		}
		if c.waitsUntil == 0 || c.wasListed && !isListed { // other claims may be deleted too
			c.waitFor(c.wait())
		}
		c.wasListed = isListed
		async.InOrder(reads, func(err error) {
			if err != nil {
				c.onLookFailed()
				return
			}
			c.foreign = found
			c.onLooked(began, keys)
		})
	})
}

func (c *claims) onLookFailed() {
	c.looking = false
	c.extendWait()
}

// extendWait starts an unfinished wait again: the other cluster may have the same outage.
func (c *claims) extendWait() {
	if !c.isQuiet {
		c.waitFor(c.wait())
	}
}

func (c *claims) waitFor(d time.Duration) {
	c.isQuiet, c.waitsUntil = false, max(c.waitsUntil, c.doubtsUntil, c.m.now().Add(d))
}

// read compares a foreign claim with its last content and with the metadata. A claim that is
// corrupt or archived gives no sign, because a live writer would replace it.
func (c *claims) read(
	key string, who remotelog.Claimant, found map[string]*foreignClaim, done func(error),
) {
	content := make([]byte, remotelog.MaxClaimSize)
	c.m.store.get(key, 0, content, func(n int, _ int64, err error) {
		if err != nil && !isOfObject(err) {
			done(err)
			return
		}
		f := c.foreign[key]
		if f == nil {
			f = &foreignClaim{}
		}
		found[key] = f
		if !f.isWaitedFor && !isRegistered(c.m.needs.Image(), who) {
			f.isWaitedFor = true
			c.waitFor(c.wait())
		}
		if claim, ok := remotelog.ParseClaim(content[:n]); ok {
			if isSign(c.m.needs.Image(), who, f.Claim, claim) {
				c.onSign(key, who, f, claim)
			}
			f.Claim = claim
		}
		done(nil)
	})
}

// isSign reports whether a claim suggests another cluster. last is zero for its first read.
//
// A copy that does not start a broker has the original's process in its metadata, fenced. A fenced
// broker of this cluster renews its claim only while its image stays before the fencing, and no
// controller calls it unfenced. The offset alone would miss an original whose metadata is quiet.
func isSign(img *metadata.Image, who remotelog.Claimant, last, claim remotelog.Claim) bool {
	if isRegistered(img, who) {
		hasAdvanced := last.Renewal > 0 &&
			(claim.Offset != last.Offset || claim.Heartbeats != last.Heartbeats)
		return !isActive(img, who) && (hasAdvanced || claim.Offset > img.Offset())
	}
	return claim != last || contradicts(img, who, claim)
}

// contradicts reports whether the writer of a foreign claim cannot be an earlier process of this
// cluster. The claim says that it was registered at an offset, but the image has not reached that
// offset, or has had another process since before it. The history before a forced recovery of the
// quorum is unknown.
func contradicts(img *metadata.Image, who remotelog.Claimant, claim remotelog.Claim) bool {
	b := img.Broker(who.Broker)
	return claim.Offset > img.Offset() ||
		b != nil && claim.Offset > b.Epoch && img.Offset()-claim.Offset < raft.RecoveryOffsets
}

func (c *claims) onSign(
	key string, who remotelog.Claimant, f *foreignClaim, claim remotelog.Claim,
) {
	asked := time.Duration(min(claim.WaitMs, maxClaimWait.Milliseconds())) * time.Millisecond
	wait := max(c.wait(), asked)
	if isRegistered(c.m.needs.Image(), who) {
		wait += c.heartbeatWait() // its next sign needs a heartbeat
	}
	c.waitFor(wait)
	// Another broker's claim from a later offset may only show that this image lags.
	if claim.Offset > c.m.needs.Image().Offset() && who.Broker != c.m.cfg.NodeID {
		return
	}
	switch f.signs++; {
	case f.signs <= signsToReport:
	case !isRegistered(c.m.needs.Image(), who):
		c.report(key)
	case !c.confirming: // the controller may have unfenced it, and both images may lag
		c.confirming = true
		c.m.needs.Replicas.AwaitMetadata(func(isCurrent bool) {
			c.confirming = false
			if img := c.m.needs.Image(); isCurrent && !c.isQuiet && isRegistered(img, who) &&
				!isActive(img, who) {
				c.report(key)
			}
		})
	}
}

func (c *claims) report(key string) {
	c.isShared = true
	c.m.emit(event.RemoteStoreShared, key)
}

// onLooked ends a look. keys are the claims whose processes are not registered.
func (c *claims) onLooked(began scheduler.Instant, keys []string) {
	m, couldDelete := c.m, c.mayDelete()
	if c.isQuiet, c.lookedAt = began >= c.waitsUntil, began; !c.isQuiet {
		c.looking = false
		return
	}
	c.isShared = false
	var steps []func(func(error))
	for _, key := range keys {
		steps = append(steps, func(next func(error)) { m.store.delete(key, next) })
	}
	async.InOrder(steps, func(error) { c.looking = false })
	if !couldDelete {
		m.janitor.sweepSoon()
		for _, t := range m.partitions {
			t.refresh()
		}
	}
}
