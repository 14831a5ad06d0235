package controller

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// Fencing a broker before its session expires, on the evidence of crashes.go or silence.go.
//
// A firewall or a stall can forge that evidence. acks=all records are safe all the same, as they
// are when a timeout fences a live broker: they rest on leader epochs and on ISR changes by the
// controller. The rules here bound what a mistake costs in availability.

// After a fenced broker has proved alive, the controller fences none early for firstPause. Each
// further mistake in its epoch doubles that, pauseDoublings times at most.
const (
	firstPause     = time.Minute
	pauseDoublings = 5
)

// failover is the state of fast fail-over. None of it is in the metadata log.
type failover struct {
	// Of this controller epoch.
	contacts []*contact // by broker id
	absences []absence
	pause    backoff
	watch    silenceWatch

	// Of this process: what the committed metadata has shown, also while it was not active.
	unfenced map[int32]int64 // broker epochs, by broker id
	fences   []absence

	counts EarlyFences
}

// absence is the rest of a session that Apache Kafka's controller would have waited for.
type absence struct {
	id    int32
	epoch int64
	until scheduler.Instant
	cause absenceCause
}

type absenceCause int8

const (
	crashed   absenceCause = iota // this controller acted on refused connections
	silent                        // this controller acted on missing fetches and heartbeats
	restarted                     // a new process registered
	inherited                     // another controller fenced the broker, early or not
)

// isOwn reports whether this controller fenced the broker early, and has had no heartbeat since.
func (a absence) isOwn() bool { return a.cause == crashed || a.cause == silent }

// EarlyFences counts what this node has decided before a broker's session expired.
type EarlyFences struct {
	Refused   int64 // the broker's address refused connections
	Restarted int64 // a new process of the broker registered
	Mistaken  int64 // of Refused and Silent: the broker proved alive
	Silent    int64 // the broker sent neither a metadata fetch nor a heartbeat
}

// EarlyFences returns the counts since this node started.
func (c *Controller) EarlyFences() EarlyFences { return c.failover.counts }

// OnBrokersChanged follows the committed metadata on every controller. A successor must know which
// brokers were fenced recently, or each change of controller could fence one more.
func (c *Controller) OnBrokersChanged(img *metadata.Image, ids []int32) {
	f, now := &c.failover, c.env.Loop.Now()
	if f.unfenced == nil {
		f.unfenced = map[int32]int64{}
	}
	for _, id := range ids {
		b := img.Broker(id)
		epoch, wasUnfenced := f.unfenced[id]
		if b != nil && b.Active() {
			f.unfenced[id] = b.Epoch
			continue
		}
		delete(f.unfenced, id)
		if b == nil {
			f.fences = absencesExcept(f.fences, id)
		}
		if wasUnfenced && b != nil && !b.InControlledShutdown {
			f.fences = with(f.fences, absence{id, epoch, now.Add(c.cfg.SessionTimeout), inherited})
		}
	}
}

// with returns the absences with a, in place of another one of the same broker.
func with(all []absence, a absence) []absence {
	return append(absencesExcept(all, a.id), a)
}

func absencesExcept(all []absence, id int32) []absence {
	return slices.DeleteFunc(all, func(x absence) bool { return x.id == id })
}

// beginFailover runs when the controller becomes active.
func (c *Controller) beginFailover() {
	for _, a := range c.failover.fences {
		if c.isAway(a) {
			c.beginAbsence(a)
		}
	}
	c.awaitBrokers()
}

// endFailover runs when the controller resigns.
func (c *Controller) endFailover() {
	f := &c.failover
	f.contacts, f.absences = nil, nil
	f.pause, f.watch = backoff{}, silenceWatch{}
}

// beginAbsence notes an absence. At its end the elections that waited for it take place.
func (c *Controller) beginAbsence(a absence) {
	c.failover.absences = with(c.failover.absences, a)
	epoch := c.epoch
	c.env.Loop.AfterFunc(a.until.Sub(c.env.Loop.Now()), func() {
		if c.epoch == epoch {
			c.recoverSoon()
			c.electLeaderless()
		}
	})
}

// isAway reports whether an absence lasts: the session would still run, and the broker is not back.
func (c *Controller) isAway(a absence) bool {
	b := c.img.Broker(a.id)
	return c.env.Loop.Now() < a.until && b != nil && (b.Fenced || a.isOwn() && b.Epoch == a.epoch)
}

// isPresumedDown reports whether this controller has acted on a broker's crash or silence. Such a
// broker is still active if it keeps a last in-sync replica.
func (c *Controller) isPresumedDown(id int32) bool {
	return slices.ContainsFunc(c.failover.absences, func(a absence) bool {
		return a.id == id && a.isOwn() && c.isAway(a)
	})
}

func (c *Controller) hasActedOn(k *contact) bool {
	return slices.ContainsFunc(c.failover.absences, func(a absence) bool {
		return a.id == k.id && a.epoch == k.epoch && a.isOwn()
	})
}

// awaitsSession reports whether a replica's broker was fenced early and its session would still
// run. That replica may have all records and be alive, so no election may lose records yet.
func (c *Controller) awaitsSession(p *metadata.Partition) bool {
	return slices.ContainsFunc(c.failover.absences, func(a absence) bool {
		return p.HasReplica(a.id) && c.isAway(a)
	})
}

// onCrash acts on complete evidence, unless a rule withholds that.
func (c *Controller) onCrash(k *contact, s *suspicion) {
	b := c.img.Broker(k.id)
	invariant.Check(b.Epoch == k.epoch && b.Active(), "broker %d is suspected in a past epoch", k.id)
	if why := cmp.Or(c.whyNotEarly(k), c.whyUnproven(k)); why != "" {
		if why != s.withheld {
			s.withheld = why
			c.emitAbout(event.EarlyFenceWithheld, b, 0, why)
		}
		return
	}
	records, kept := c.earlyFenceRecords(b)
	c.beginAbsence(absence{b.ID, b.Epoch, c.sessions.byID[b.ID].expires, crashed})
	c.failover.counts.Refused++
	c.emitAbout(event.BrokerFencedEarly, b, kept, fmt.Sprintf(
		"its connections ended %s ago, and %s rejects new ones",
		c.env.Loop.Now().Sub(s.since).Round(time.Millisecond), k.addr))
	c.writeInParts(records, func(error) {})
}

// whyNotEarly returns the reason to wait for a broker's session timeout, or "" if there is none.
func (c *Controller) whyNotEarly(k *contact) string {
	if c.env.Loop.Now() < c.failover.pause.until {
		return "a broker that was fenced early has recently proved alive"
	}
	for _, a := range c.failover.absences {
		if c.isAway(a) && !c.isOneFailure(a.id, k.id) {
			return fmt.Sprintf("broker %d was fenced recently and is not back", a.id)
		}
	}
	for _, other := range slices.Clone(c.failover.contacts) {
		isRefusing := c.isOpen(other, other.suspicion) && other.suspicion.refusing
		if isRefusing && !c.isOneFailure(other.id, k.id) {
			return fmt.Sprintf("broker %d rejects connections too, so the network may be at fault", other.id)
		}
	}
	return ""
}

// earlyFenceRecords take a broker out of every ISR that has another member fit to lead, and count
// the other ISRs. A fenced broker may lead nothing, so with such an ISR it stays unfenced until its
// session expires. One topic with a single replica thus does not hold up all others.
func (c *Controller) earlyFenceRecords(b *metadata.Broker) (records []metadata.Record, kept int) {
	u := leaderUpdate{remove: b.ID, add: none, uncleanShutdown: none}
	records = c.leaderUpdatesOf(nil, u, func(p *metadata.Partition) bool {
		if !slices.Contains(p.ISR, b.ID) {
			return false
		}
		isOther := func(id int32) bool { return id != b.ID && c.mayLead(p, id, false) }
		if !slices.ContainsFunc(p.ISR, isOther) {
			kept++
			return false
		}
		return true
	})
	if kept > 0 {
		c.bumpLeaderEpochs(records)
		return records, kept
	}
	return append(records, &metadata.BrokerRegistrationChangeRecord{
		BrokerID: b.ID, BrokerEpoch: b.Epoch, Fenced: metadata.Fence,
	}), 0
}

// bumpLeaderEpochs has each change begin a leader epoch, in which the leader forgets how far its
// followers were. Apache Kafka's leaders need that, Lockstep's do not: Kafka's high watermark also
// waits for a follower that has left the ISR, if that is unfenced and was caught up within
// replica.lag.time.max.ms.
func (c *Controller) bumpLeaderEpochs(changes []metadata.Record) {
	for _, change := range changes {
		if r := change.(*metadata.PartitionChangeRecord); r.Leader == metadata.NoLeaderChange {
			r.Leader = c.img.TopicByID(r.TopicID).Partition(r.PartitionID).Leader
		}
	}
}

// onProofOfLife takes a heartbeat. If its sender was fenced early, the evidence cannot be trusted
// on this network, for any broker.
func (c *Controller) onProofOfLife(id int32, epoch int64) {
	f := &c.failover
	at := slices.IndexFunc(f.absences, func(a absence) bool {
		return a.id == id && a.epoch == epoch && a.isOwn()
	})
	if at < 0 {
		return
	}
	was := f.absences[at]
	f.absences[at].cause = inherited // it is away until the heartbeat has unfenced it
	if was.cause == silent {
		c.onSilenceEnded(was)
		return
	}
	pause := f.pause.after(c.env.Loop.Now())
	f.counts.Mistaken++
	c.emitAbout(event.BrokerProvedAlive, c.img.Broker(id), int(pause/time.Second), "")
}

// isDuplicate reports whether a registration must wait, because the process that has the broker id
// may be alive.
func (c *Controller) isDuplicate(old *metadata.Broker, req *kmsg.BrokerRegistrationRequest) bool {
	return c.contests(old, req) && c.whyRestarted(old, req) == ""
}

// contests reports whether a registration claims the id of another process, whose session runs.
// An early fence does not end the session.
func (c *Controller) contests(old *metadata.Broker, req *kmsg.BrokerRegistrationRequest) bool {
	if old == nil || old.IncarnationID == req.IncarnationID || req.IncarnationID == c.cfg.Incarnation ||
		endedCleanly(old, req) {
		return false
	}
	return !old.Fenced && c.sessions.alive(old.ID, old.Epoch) || c.absenceOf(old) != nil
}

func (c *Controller) absenceOf(b *metadata.Broker) *absence {
	for i, a := range c.failover.absences {
		if a.id == b.ID && a.epoch == b.Epoch && c.isAway(a) {
			return &c.failover.absences[i]
		}
	}
	return nil
}

// whyRestarted returns the evidence that a registration comes from the successor of old's process,
// or "" if it may come from a second process. A process locks its log directories and binds its
// addresses, so the successor must have one of the two. Disks and configurations can be copied, so
// the old process must also have left a sign of its end.
func (c *Controller) whyRestarted(old *metadata.Broker, req *kmsg.BrokerRegistrationRequest) string {
	k := c.contactOf(old.ID)
	if k == nil || k.heartbeats != nil {
		return ""
	}
	sameDirs := slices.ContainsFunc(req.LogDirs, func(d [16]byte) bool { return slices.Contains(old.Dirs, d) })
	sameAddrs := len(old.Endpoints) > 0 && slices.Equal(old.Endpoints, endpoints(req.Listeners))
	away := c.absenceOf(old)
	isRefusing := k.suspicion != nil && k.suspicion.wasRefused && !k.isUntried
	wasRefused := away != nil && away.cause != silent || isRefusing
	switch {
	case wasRefused && sameDirs:
		return "the old process has closed its sockets, and the new one has its log directory"
	case wasRefused && sameAddrs:
		return "the old process has closed its sockets, and the new one has its listeners"
	case sameDirs && sameAddrs && c.missedHeartbeat(old):
		return "the old process is disconnected and missed a heartbeat, and the new one has its " +
			"log directory and listeners"
	}
	return ""
}

func (c *Controller) missedHeartbeat(b *metadata.Broker) bool {
	s := c.sessions.byID[b.ID]
	return s == nil || c.cfg.SessionTimeout-s.expires.Sub(c.env.Loop.Now()) > c.cfg.FastFailover.Heartbeat*5/4
}

// noteRestart runs before an accepted registration ends the incarnation old, which may be nil.
func (c *Controller) noteRestart(old *metadata.Broker, req *kmsg.BrokerRegistrationRequest) {
	if !c.contests(old, req) || c.absenceOf(old) != nil {
		return
	}
	c.beginAbsence(absence{old.ID, old.Epoch, c.sessions.byID[old.ID].expires, restarted})
	c.failover.counts.Restarted++
	c.emitAbout(event.BrokerRestartedEarly, old, 0, c.whyRestarted(old, req))
}

func (c *Controller) emitAbout(kind event.Kind, b *metadata.Broker, count int, note string) {
	c.env.Event.Emit(c.eventAbout(kind, b, count, note))
}

func (c *Controller) eventAbout(
	kind event.Kind, b *metadata.Broker, count int, note string,
) *event.Event {
	left := time.Duration(0)
	if s := c.sessions.byID[b.ID]; s != nil {
		left = max(s.expires.Sub(c.env.Loop.Now()), 0)
	}
	return &event.Event{
		Kind: kind, Peer: b.ID, Epoch: -1, Offset: left.Milliseconds(), Len: int64(count), Note: note,
	}
}
