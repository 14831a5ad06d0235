package api

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/quota"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// tellEvery is how often an operator is told of connections that wait or are refused, for each reason.
const tellEvery = time.Minute

// admission decides which connections are served, by Kafka's rules. A connection that comes while
// max.connections are open, or faster than max.connection.creation.rate, waits in its listener's
// line and is not read. A connection from an address that has too many is closed. Brokers that have
// a listener of their own are let in when clients are not: the connection that was used least
// recently makes place.
type admission struct {
	server    *Server
	limits    config.ConnectionLimits
	listeners []*listener
	open      [2]int // connections that are served: on brokers' listeners, on controllers'
	byIP      map[string]*address
	ipRate    map[string]int // connection_creation_rate of single addresses
	anyIPRate int            // of all others, each; quota.Unbounded: none
	rate      quota.Rate     // of new connections on all listeners that are not protected
	told      map[string]*notice
	swept     scheduler.Instant // byIP, of those that are idle
	parting   *conn             // was closed by makeRoom, and has not left
	looking   bool              // makeRoom will run again
}

// listener is a listener of this node, with the connections that wait there.
type listener struct {
	name           string
	controllerSide bool
	protected      bool // brokers have it for themselves
	guard          guard
	limits         config.ListenerLimits
	open           int
	rate           quota.Rate
	line           []*conn
	nextAt         scheduler.Instant // before that the first in line is not served; 0: not known yet
	net            network.Listener
	pausing        bool  // the network leaves new connections with the operating system
	early          bool  // clients can authenticate while the node starts
	failedAuth     int64 // connections that failed to authenticate, by TLS or SASL
}

// address counts the connections of a client's address.
type address struct {
	open int
	rate quota.Rate
}

// notice is when the operator was last told of something, and how often it has happened since.
type notice struct {
	at    scheduler.Instant
	since int
}

// isDue reports whether the operator is to be told now, and how many notices were held back since
// the last one. If not, it counts this one among them.
func (n *notice) isDue(now scheduler.Instant) (missed int, due bool) {
	if now.Sub(n.at) < tellEvery {
		n.since++
		return 0, false
	}
	missed = n.since
	n.at, n.since = now, 0
	return missed, true
}

func (a *admission) init(s *Server) {
	a.server, a.byIP, a.told = s, map[string]*address{}, map[string]*notice{}
	own := 0
	for _, l := range s.Config.Listeners {
		if !s.Config.IsControllerListener(l.Name) {
			own++
		}
	}
	for _, l := range s.Config.Listeners {
		isControllers := s.Config.IsControllerListener(l.Name)
		a.listeners = append(a.listeners, &listener{
			name: l.Name, controllerSide: isControllers, protected: own > 1 && l.Name == s.Config.InterBrokerListener,
			early: isControllers || s.Config.Authorizer != nil && slices.Contains(s.Config.Authorizer.EarlyListeners, l.Name),
			guard: newGuard(s.Config, l.Name, s.secrets),
		})
	}
	a.configure()
}

// configure reads the limits, which may change while the node runs.
func (a *admission) configure() {
	c, image := a.server.Config, a.server.Image()
	dynamic := DynamicConfig(c, image)
	a.limits = c.ConnectionLimits(dynamic)
	for _, l := range a.listeners {
		l.limits = c.ListenerLimits(l.name, dynamic)
	}
	a.ipRate, a.anyIPRate = quota.ConnectionRates(image, config.AddressName)
	a.serveLines()
}

// listener returns the listener of a configured name.
func (a *admission) listener(name string) *listener {
	for _, l := range a.listeners {
		if l.name == name {
			return l
		}
	}
	invariant.Check(false, "there is no listener %s", name)
	return nil
}

// arrive takes in a new connection, which may have to wait.
func (a *admission) arrive(c *conn) {
	l := c.arrivedOn
	l.line = append(l.line, c)
	c.inLine = true
	a.serveLine(l)
	c.updateReading()
}

// leave is for a connection that has ended.
func (a *admission) leave(c *conn) {
	if !c.served {
		if c.inLine {
			a.serveLine(c.arrivedOn)
		}
		return
	}
	if c.served = false; c == a.parting {
		a.parting = nil
	}
	c.arrivedOn.open--
	a.open[c.arrivedOn.side()]--
	c.from.open--
	invariant.Check(c.arrivedOn.open >= 0 && c.from.open >= 0, "a connection on %s left twice", c.arrivedOn.name)
	a.serveLines()
}

func (a *admission) serveLines() {
	for _, l := range a.listeners {
		a.serveLine(l)
	}
}

// serveLine serves the connections that wait in a listener's line, as long as there is place. While
// one waits, the network accepts no more.
func (a *admission) serveLine(l *listener) {
	for len(l.line) > 0 {
		c := l.line[0]
		if !c.closed && !a.isTurn(l) {
			break
		}
		l.line[0] = nil
		l.line, l.nextAt = l.line[1:], 0
		c.inLine = false
		if !c.closed {
			a.serve(c)
		}
	}
	if p, ok := l.net.(network.Pausable); ok && l.pausing != (len(l.line) > 0) {
		l.pausing = !l.pausing
		p.SetAccepting(!l.pausing)
	}
}

// isTurn reports whether the first in line may be served now. If only time is missing, serveLine runs again.
func (a *admission) isTurn(l *listener) bool {
	now := a.server.Env.Loop.Now()
	if l.nextAt == 0 {
		wait := a.slowDown(l, now)
		l.nextAt = max(now.Add(wait), 1)
		if wait > 0 {
			a.tell(maxRateNotice, fmt.Sprintf("delaying new connections: the rate exceeds "+
				"max.connection.creation.rate (%d per second)", min(a.limits.Rate, l.limits.Rate)))
			a.server.Env.Loop.AfterFunc(wait, func() { a.serveLine(l) })
		}
	}
	return now >= l.nextAt && a.hasPlace(l)
}

// Reasons to tell an operator of.
const (
	maxRateNotice  = "rate"
	maxNotice      = "connections"
	capacityNotice = "capacity"
	perIPNotice    = "address"
	ipRateNotice   = "address's rate"
	silentNotice   = "silent"
)

// slowDown counts a new connection and answers how long it must wait for the rates to be kept.
func (a *admission) slowDown(l *listener, now scheduler.Instant) time.Duration {
	wait := l.rate.Begin(a.window(), now, l.limits.Rate)
	if !l.protected {
		wait = max(wait, a.rate.Begin(a.window(), now, a.limits.Rate))
	}
	return wait
}

func (a *admission) window() quota.Window {
	return quota.Window{Samples: a.server.Config.QuotaWindows, Length: a.server.Config.QuotaWindow}
}

// hasPlace reports whether a listener may have one more connection.
func (a *admission) hasPlace(l *listener) bool {
	side := l.side()
	switch {
	case l.open >= l.limits.Max:
		a.tell(maxNotice, fmt.Sprintf("delaying new connections: listener %s has reached "+
			"max.connections (%d)", l.name, l.limits.Max))
		return false
	case l.protected:
		return true
	case a.open[side] >= a.limits.Max:
		a.tell(maxNotice, fmt.Sprintf("delaying new connections: the node has reached "+
			"max.connections (%d)", a.limits.Max))
		return false
	case a.open[0]+a.open[1] >= a.capacity(side):
		a.tell(capacityNotice, fmt.Sprintf("delaying new connections: %d are open, the most "+
			"that %s allows",
			a.open[0]+a.open[1], a.server.connectionLimit()))
		a.makeRoom()
		return a.parting == nil && a.hasPlaceForBroker(l)
	}
	return true
}

// capacity is how many connections the node can carry before those of a side must wait. Some places are the
// controllers' alone.
func (a *admission) capacity(side int) int {
	most := a.server.Env.MaxConnections
	switch {
	case most == 0:
		return math.MaxInt
	case side == 0 && most > 8:
		return most - most/8
	}
	return most
}

// serve begins to read a connection, unless its address has too many.
func (a *admission) serve(c *conn) {
	now := a.server.Env.Loop.Now()
	from := config.AddressName(hostOf(c.net.Remote()))
	c.from = a.address(from, now)
	if wait := a.slowAddress(from, c.from, now); wait > 0 {
		a.tell(ipRateNotice, fmt.Sprintf("rejected a connection: %s exceeds its "+
			"connection_creation_rate quota", from))
		c.inLine = true // as far as the client can tell; one that is closed at once comes again at once
		c.updateReading()
		a.server.Env.Loop.AfterFunc(wait, c.close)
		return
	}
	most, own := a.limits.ByIP[from]
	if !own {
		most = a.limits.PerIP
	}
	if c.from.open >= most {
		a.tell(perIPNotice, fmt.Sprintf("rejected a connection: %s has reached "+
			"max.connections.per.ip (%d)", from, most))
		c.close()
		return
	}
	l := c.arrivedOn
	c.served, c.lastUsed = true, now
	c.mustBeNode = !l.protected && a.open[0]+a.open[1] >= a.capacity(l.side())
	l.open++
	a.open[l.side()]++
	c.from.open++
	if l.protected && a.open[0] > a.limits.Max {
		a.makePlace()
	}
	c.updateReading()
	c.receiveEarly()
}

// maxAddresses bounds the addresses that are remembered without having a connection.
const maxAddresses = 10_000

// address finds what is known of a client's address.
func (a *admission) address(name string, now scheduler.Instant) *address {
	if from := a.byIP[name]; from != nil {
		return from
	}
	if len(a.byIP) >= maxAddresses && now.Sub(a.swept) > a.window().Length {
		a.swept = now
		for name, from := range a.byIP { // order: all idle addresses go
			if from.open == 0 && from.rate.IsIdle(a.window(), now) {
				delete(a.byIP, name)
			}
		}
	}
	from := &address{}
	a.byIP[name] = from
	return from
}

// slowAddress counts a connection of an address and answers how much too early it comes.
func (a *admission) slowAddress(ip string, from *address, now scheduler.Instant) time.Duration {
	limit, own := a.ipRate[ip]
	if !own {
		limit = a.anyIPRate
	}
	wait := from.rate.Begin(a.window(), now, limit)
	if wait > 0 {
		from.rate.Undo(a.window(), now) // it is not served, so it does not count
	}
	return wait
}

// makePlace closes the client's connection that was used least recently. Connections of controllers
// stay, and so do those on listeners that brokers have for themselves.
func (a *admission) makePlace() {
	var oldest *conn
	for _, c := range a.server.conns {
		mayGo := c.served && !c.closed && !c.controllerSide && !c.arrivedOn.protected
		if mayGo && (oldest == nil || c.lastUsed < oldest.lastUsed) {
			oldest = c
		}
	}
	if oldest != nil {
		oldest.close()
	}
}

func hostOf(a network.Addr) string {
	host := string(a)
	if colon := strings.LastIndexByte(host, ':'); colon >= 0 {
		host = host[:colon]
	}
	return strings.Trim(host, "[]")
}

func (l *listener) side() int {
	if l.controllerSide {
		return 1
	}
	return 0
}

// tell has an operator told of connections that wait or are refused: at once, and then once in a while how many more.
func (a *admission) tell(reason, note string) {
	now := a.server.Env.Loop.Now()
	n := a.told[reason]
	if n == nil {
		n = &notice{at: now - scheduler.Instant(tellEvery)}
		a.told[reason] = n
	}
	missed, due := n.isDue(now)
	if !due {
		return
	}
	if missed > 0 {
		note += fmt.Sprintf(" (%d more since the last such line)", missed)
	}
	a.server.Env.Event.Emit(&event.Event{Kind: event.ConnectionsLimited, Peer: -1, Epoch: -1, Offset: -1, Note: note})
}
