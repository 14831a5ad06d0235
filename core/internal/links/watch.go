// Package links finds the links on which a broker's requests to another node make no progress.
//
// There is one rule for all causes, such as a cut, loss, a lack of bandwidth, or an MTU that drops
// large packets. A link is bad while its probes fail or its fetches are late. It is stalled when it
// has been bad for a third of replica.lag.time.max.ms, and good time offsets half as much bad time.
// It has recovered when a run of probes has succeeded and no fetch is late.
//
// Probes begin with a request that fails or is overdue, so a healthy cluster sends none. They
// continue while a link is stalled, also without other traffic. The controller decides what follows
// from the stalled links of all brokers.
package links

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// looksPerPatience is how often the watch looks at the links within Config.Patience.
const looksPerPatience = 4

// Target is a node to which the broker may send requests.
type Target struct {
	handover.Link
	Epoch int64 // of the broker, so that a new process starts with a good link
	Addr  network.Addr
}

// Config is what a Watch must know of its broker.
type Config struct {
	Patience   time.Duration // a probe or a fetch that is overdue for longer is bad
	StallAfter time.Duration // the bad time after which a link is stalled
	// Targets appends the other active brokers and the active controller, in a stable order.
	Targets  func([]Target) []Target
	OnChange func() // runs when Stalled has changed
	// IsCatchingUp reports whether the broker copies a backlog from a leader. Its responses are then
	// as large as they can be, and late ones stall no link.
	IsCatchingUp func(leader int32) bool
}

// Watch follows the links of one broker.
type Watch struct {
	env   *env.Env
	cfg   Config
	peers *wire.Peers
	timer scheduler.Timer

	links      []*link // in the order of the targets
	targets    []Target
	stalled    []handover.Link
	nextSurvey scheduler.Instant
}

// link is the state of the way to one target.
type link struct {
	Target
	// bad is the bad time that good time has not offset. It counts looks, so that a stall of this
	// broker adds nothing. Invariant: 0 <= bad <= StallAfter.
	bad       time.Duration
	isLate    bool // a fetch was late at the last look
	isBusy    bool // a fetch of a backlog was late at the last look
	isStalled bool
	probes    probes
}

// Start watches the links until Stop.
func Start(e *env.Env, cfg Config, peers *wire.Peers) *Watch {
	w := &Watch{env: e, cfg: cfg, peers: peers}
	w.timer = e.Loop.AfterFunc(w.interval(), w.look)
	return w
}

// Stop ends the looks and the probes.
func (w *Watch) Stop() {
	w.timer.Stop()
	w.links = nil
}

// Stalled returns the stalled links. The caller must not change them.
func (w *Watch) Stalled() []handover.Link { return w.stalled }

// CannotFollow reports whether the link to a leader is stalled, or that to the controller. A broker
// without the latter would not learn of the next leader. Late fetches of a backlog count too: the
// writes to any other partition of that leader would wait for them.
func (w *Watch) CannotFollow(leader int32) bool {
	return slices.ContainsFunc(w.stalled, func(l handover.Link) bool {
		return l.IsController || l.To == leader
	}) || slices.ContainsFunc(w.links, func(l *link) bool { return l.isBusy && l.To == leader })
}

func (w *Watch) interval() time.Duration { return w.cfg.Patience / looksPerPatience }

func (w *Watch) look() {
	w.timer.Reset(w.interval())
	w.followTargets()
	for _, l := range w.links {
		w.lookAt(l)
	}
	w.publish()
}

// followTargets forgets the links to nodes that have left, and adds those to new ones.
func (w *Watch) followTargets() {
	w.targets = w.cfg.Targets(w.targets[:0])
	if slices.EqualFunc(w.links, w.targets, func(l *link, t Target) bool { return l.Target == t }) {
		return
	}
	known := w.links
	w.links = make([]*link, len(w.targets))
	for i, t := range w.targets {
		w.links[i] = &link{Target: t}
		if at := slices.IndexFunc(known, func(l *link) bool { return l.Target == t }); at >= 0 {
			w.links[i] = known[at]
		}
	}
}

func (w *Watch) lookAt(l *link) {
	isOverdue, isLate := w.peers.Overdue(l.Addr, w.cfg.Patience)
	l.isBusy = isLate && !l.isStalled && !l.IsController && w.cfg.IsCatchingUp(l.To)
	l.isLate = isLate && !l.isBusy
	if l.isLate || l.probes.haveFailed {
		w.onBad(l)
	} else {
		l.bad = max(l.bad-w.interval()/2, 0)
	}
	if isOverdue || l.probes.haveFailed || l.isStalled {
		w.probeIfDue(l)
	}
}

func (w *Watch) onBad(l *link) {
	l.bad = min(l.bad+w.interval(), w.cfg.StallAfter)
	if l.isStalled {
		return
	}
	if l.bad >= w.cfg.StallAfter/2 {
		w.survey()
	}
	if l.bad == w.cfg.StallAfter {
		l.isStalled = true
		w.emit(event.LinkStalled, l, l.symptom())
	}
}

// survey suspects all links when one is about to stall. The controller needs the state of the idle
// ones too, to tell a bad node from a bad link, and to choose leaders that this broker reaches.
func (w *Watch) survey() {
	now := w.env.Loop.Now()
	if now < w.nextSurvey {
		return
	}
	w.nextSurvey = now.Add(3 * w.cfg.StallAfter)
	for _, l := range w.links {
		l.bad = max(l.bad, w.cfg.StallAfter/2)
		w.probeIfDue(l)
	}
}

func (w *Watch) onRecovered(l *link) {
	l.isStalled, l.bad = false, 0
	w.emit(event.LinkRecovered, l, string(l.Addr))
	w.publish()
}

// publish updates Stalled.
func (w *Watch) publish() {
	var stalled []handover.Link
	for _, l := range w.links {
		if l.isStalled {
			stalled = append(stalled, l.Link)
		}
	}
	if !slices.Equal(stalled, w.stalled) {
		w.stalled = stalled
		w.cfg.OnChange()
	}
}

func (l *link) symptom() string {
	if l.probes.haveFailed {
		return "probes of 10 KiB to " + string(l.Addr) + " fail or are slow"
	}
	return "fetches from " + string(l.Addr) + " are late"
}

func (w *Watch) emit(kind event.Kind, l *link, note string) {
	w.env.Event.Emit(&event.Event{Kind: kind, Peer: l.To, Epoch: -1, Offset: -1, Note: note})
}
