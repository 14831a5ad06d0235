package controller

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/probe"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// The active controller's evidence that a broker's process has ended. It has three parts, and the
// controller sees each of them itself:
//
//  1. The connections of the broker's heartbeats and metadata fetches have ended.
//  2. An address of the broker, which accepted a connection in this broker epoch, refuses new ones.
//  3. That lasts for crashGrace, in which a live broker would have connected again.
//
// A reset alone proves nothing: proxies and idle limits close connections. A refusal alone proves
// nothing: the address may be wrong. earlyfence.go decides what follows from the evidence.

const (
	crashGrace    = 150 * time.Millisecond // three times a broker's first reconnect backoff
	probeInterval = 25 * time.Millisecond  // during crashGrace
	probeAgain    = 250 * time.Millisecond // while the controller withholds a fence
	// The time between attempts to reach a live broker doubles from firstReach to longestReach.
	firstReach   = time.Second
	longestReach = time.Minute
	// probeMisses is how many probes in a row may not be refused. A dying process closes its
	// sockets one by one, so its listener can outlast its connections for a moment.
	probeMisses = 4
	// explainAfter is how long a broker stays disconnected before the controller logs that its
	// probes prove nothing. After a mere reset the broker is back sooner.
	explainAfter = time.Second
)

// FastFailover configures the reaction to crashes. The zero value is Apache Kafka's: none.
type FastFailover struct {
	Enabled   bool          // broker.fast.failover.enable
	Listener  string        // inter.broker.listener.name: the listener to probe, if a broker has it
	Heartbeat time.Duration // broker.heartbeat.interval.ms
	Silence   time.Duration // broker.silence.timeout.ms; 0: a silent broker keeps its session

	ReplicaLag time.Duration // replica.lag.time.max.ms
}

// Connection identifies a connection to this node. The controller only compares it.
type Connection any

// contact is what the active controller has seen of one broker epoch on the network.
type contact struct {
	id    int32
	epoch int64
	// The latest connections of the broker's heartbeats and metadata fetches; nil if they ended.
	heartbeats, fetches Connection

	addr          network.Addr      // accepted a connection of this node; empty if none did
	isUntried     bool              // addr is only what the broker has registered; see suspectAll
	hasAccepted   bool              // one of the broker's own listeners did
	reachAt       scheduler.Instant // no attempt to find addr before
	reachWait     time.Duration     // from the last attempt to reachAt
	isUnreachable bool              // the last attempt failed
	suspicion     *suspicion        // nil: the connections have not ended since the last heartbeat

	hearing hearing // see silence.go
}

// suspicion is the result of the probes since a broker's connections ended.
type suspicion struct {
	since      scheduler.Instant
	wasRefused bool              // at least once
	refusing   bool              // the latest probe was refused
	refusedAt  scheduler.Instant // when the current run of refusals began
	accepting  bool              // the latest probe was accepted
	misses     int
	withheld   string // why the controller has not acted, as last logged
}

// contactOf returns the contact of a broker's current epoch, or nil if crashes are not detected.
func (c *Controller) contactOf(id int32) *contact {
	if !c.cfg.FastFailover.Enabled || !c.Active() || id == c.cfg.NodeID {
		return nil
	}
	b := c.img.Broker(id)
	if b == nil {
		return nil
	}
	all := &c.failover.contacts
	at, found := slices.BinarySearchFunc(*all, id, func(k *contact, id int32) int {
		return cmp.Compare(k.id, id)
	})
	if !found {
		*all = slices.Insert(*all, at, &contact{id: id, epoch: b.Epoch})
	} else if (*all)[at].epoch != b.Epoch {
		(*all)[at] = &contact{id: id, epoch: b.Epoch}
	}
	return (*all)[at]
}

// activeContacts returns the contacts of the active brokers.
func (c *Controller) activeContacts() (all []*contact) {
	c.img.Brokers(func(b *metadata.Broker) bool {
		if k := c.contactOf(b.ID); k != nil && b.Active() {
			all = append(all, k)
		}
		return true
	})
	return all
}

// OnHeartbeatConnection notes the connection of a broker's heartbeat. Call it before
// BrokerHeartbeat.
func (c *Controller) OnHeartbeatConnection(id int32, epoch int64, conn Connection) {
	k := c.contactOf(id)
	if k == nil || k.epoch != epoch {
		return
	}
	k.heartbeats, k.suspicion = conn, nil
	c.hear(k, c.env.Loop.Now())
	c.onProofOfLife(id, epoch)
	if k.isUntried {
		k.addr, k.isUntried = "", false
	}
	if k.addr == "" {
		c.reach(k)
	}
}

// OnFetchConnection notes the connection on which a broker's registered process fetches the
// metadata log. Every broker has such a fetch under way, and repeats it at once after a reset. Its
// next heartbeat may be seconds away.
func (c *Controller) OnFetchConnection(id int32, conn Connection) {
	if k := c.contactOf(id); k != nil {
		k.fetches = conn
		c.hear(k, c.env.Loop.Now())
	}
}

// OnConnectionClosed is called when a connection to the controller's listener has ended.
func (c *Controller) OnConnectionClosed(conn Connection) {
	for _, k := range c.failover.contacts {
		if k.heartbeats != conn && k.fetches != conn {
			continue
		}
		if k.heartbeats == conn {
			k.heartbeats = nil
		}
		if k.fetches == conn {
			k.fetches = nil
		}
		switch b := c.img.Broker(k.id); {
		case k.isConnected():
		case k.addr != "":
			c.suspect(k)
		case k.isUnreachable && b != nil && b.Epoch == k.epoch && b.Active():
			k.isUnreachable = false // logged once for each attempt to reach it
			c.emitUnproven(b, "this controller cannot connect to its listener")
		}
	}
}

// OnPredecessorRefused tells a controller that has just become active that this node fetched from
// the previous leader at addr, and was refused there later. If that node was a broker too, the
// broker's process has probably ended, and no heartbeat connection will show it.
func (c *Controller) OnPredecessorRefused(id int32, addr network.Addr) {
	if k := c.contactOf(id); k != nil && k.addr == "" && !k.isConnected() {
		k.addr = addr
		c.reach(k) // if the broker's own listener accepts, the probes go there and find it alive
		c.suspect(k)
		k.suspicion.wasRefused = true
	}
	if c.Active() {
		c.suspectAll()
	}
}

// suspectAll probes the brokers that have not found this new controller yet: they may have crashed
// together with its predecessor. Their addresses have never accepted a connection of this node, so
// a refusal counts only if the listener of another broker accepts one.
func (c *Controller) suspectAll() {
	for _, k := range c.activeContacts() {
		candidates := c.listenersOf(k)
		if k.addr == "" && !k.isConnected() && len(candidates) > 0 {
			k.addr, k.isUntried = network.Addr(candidates[0].Addr()), true
			c.suspect(k)
		}
	}
}

// whyUnproven returns why the refusals at a broker's address prove nothing, or "" if they do.
func (c *Controller) whyUnproven(k *contact) string {
	hasAccepted := func(other *contact) bool { return other.hasAccepted }
	if k.isUntried && !slices.ContainsFunc(c.failover.contacts, hasAccepted) {
		return "no broker's listener has accepted a connection of this new controller"
	}
	return ""
}

func (k *contact) isConnected() bool { return k.heartbeats != nil || k.fetches != nil }

// reach looks for an address at which this node can connect to a broker.
func (c *Controller) reach(k *contact) {
	now := c.env.Loop.Now()
	if now < k.reachAt {
		return
	}
	b := c.img.Broker(k.id)
	if b.Fenced { // Apache Kafka opens its listeners only when it is unfenced
		k.reachWait = 0
	}
	k.reachWait = min(max(2*k.reachWait, firstReach), longestReach)
	k.reachAt = now.Add(k.reachWait)
	c.reachFirst(k, c.listenersOf(k))
}

// listenersOf returns a broker's inter-broker listener, or else all of its listeners.
func (c *Controller) listenersOf(k *contact) []metadata.Endpoint {
	b := c.img.Broker(k.id)
	if own, ok := b.Endpoint(c.cfg.FastFailover.Listener); ok {
		return []metadata.Endpoint{own}
	}
	return b.Endpoints
}

func (c *Controller) reachFirst(k *contact, candidates []metadata.Endpoint) {
	if k.isUnreachable = len(candidates) == 0; k.isUnreachable {
		return
	}
	addr := network.Addr(candidates[0].Addr())
	probe.Dial(c.env.Net, addr, func(r probe.Result) {
		switch {
		case c.contactOf(k.id) != k:
		case r == probe.Listening:
			k.addr, k.isUntried, k.hasAccepted = addr, false, true
		default:
			c.reachFirst(k, candidates[1:])
		}
	})
}

// suspect starts to probe a broker whose connections have ended.
func (c *Controller) suspect(k *contact) {
	s := &suspicion{since: c.env.Loop.Now()}
	if k.suspicion != nil { // no heartbeat came in between
		s.wasRefused, s.withheld = k.suspicion.wasRefused, k.suspicion.withheld
	}
	k.suspicion = s
	c.probe(k, s)
	c.env.Loop.AfterFunc(explainAfter, func() { c.explainWait(k, s) })
}

// explainWait logs why a broker that stays disconnected does not count as crashed.
func (c *Controller) explainWait(k *contact, s *suspicion) {
	if !c.isOpen(k, s) || s.refusing {
		return
	}
	why := string(k.addr) + " neither accepts nor rejects connections"
	if s.accepting {
		why = string(k.addr) + " accepts connections: a proxy, sidecar or restart hides a crash"
	}
	if why != s.withheld {
		s.withheld = why
		c.emitUnproven(c.img.Broker(k.id), why)
	}
}

// emitUnproven logs that the controller lacks evidence of a crash. Silence can still be evidence.
func (c *Controller) emitUnproven(b *metadata.Broker, why string) {
	c.emitAbout(event.EarlyFenceWithheld, b, int(c.cfg.FastFailover.Silence.Milliseconds()), why)
}

// isOpen reports whether a suspicion can still lead to a fence.
func (c *Controller) isOpen(k *contact, s *suspicion) bool {
	return c.contactOf(k.id) == k && s != nil && k.suspicion == s && !k.isConnected() &&
		c.img.Broker(k.id).Active() && c.sessions.alive(k.id, k.epoch) && !c.hasActedOn(k)
}

func (c *Controller) probe(k *contact, s *suspicion) {
	if !c.isOpen(k, s) {
		return
	}
	probe.Dial(c.env.Net, k.addr, func(r probe.Result) {
		if !c.isOpen(k, s) {
			return
		}
		s.accepting = r == probe.Listening
		if s.accepting && k.isUntried {
			k.isUntried, k.hasAccepted = false, true
		}
		if wait, again := c.onProbe(k, s, r); again {
			c.env.Loop.AfterFunc(wait, func() { c.probe(k, s) })
		}
	})
}

// onProbe takes the result of a probe, and returns whether and when to send the next.
func (c *Controller) onProbe(k *contact, s *suspicion, r probe.Result) (time.Duration, bool) {
	now := c.env.Loop.Now()
	if r != probe.Refused {
		s.refusing = false
		s.misses++
		return probeInterval, s.misses < probeMisses
	}
	if !s.refusing {
		s.wasRefused, s.refusing, s.refusedAt, s.misses = true, true, now, 0
	}
	if left := crashGrace - now.Sub(s.refusedAt); left > 0 {
		return min(left, probeInterval), true
	}
	c.onCrash(k, s)
	return probeAgain, true
}
