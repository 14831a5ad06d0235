package client

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupClient is what every client of a group has, whatever its protocol: a connection to the
// coordinator, and an identity in the group.
type groupClient struct {
	client  *Client
	groupID string
	history *check.Groups // nil: no checker compares the members' views
	group   int           // its place in history

	coordinator  *Link   // nil: not known
	coordinators []*Link // connections to those that were, by broker id
	state        memberState
	turn         int  // rises when responses under way and timers become obsolete
	stalled      bool // it sends nothing and hears nothing, as in a long pause

	id         string
	instance   *string // of a static member
	generation int32   // or member epoch
	newcomer   bool    // it has asked to join as a new member, and has no response
}

type memberState uint8

const (
	out memberState = iota
	joining
	syncing
	starting // asks from where to read
	steady
)

var memberStates = [...]string{"out", "joining", "syncing", "starting", "steady"}

// become enters a state. Responses to earlier requests are ignored.
func (g *groupClient) become(s memberState) {
	g.state = s
	g.turn++
}

// ask sends a request to the coordinator, and calls back unless the state has changed meanwhile.
func (g *groupClient) ask(req kmsg.Request, d time.Duration, answered AskerFunc) {
	turn := g.turn
	g.client.SendOn(g.coordinator, req, d, AskerFunc(func(resp kmsg.Response, err error) {
		if g.turn == turn {
			answered(resp, err)
		}
	}), false)
}

// call finds the coordinator if necessary, and sends it a request. The callback gets the error
// whose code is in the response.
func (g *groupClient) call(
	req kmsg.Request, code func(kmsg.Response) int16, done func(exchange, kmsg.Response, error),
) {
	if g.coordinator == nil {
		g.seek(func() { g.call(req, code, done) })
		return
	}
	x := g.exchange()
	g.ask(req, g.client.Timeout, func(resp kmsg.Response, err error) {
		if err == nil {
			err = kerr.ErrorForCode(code(resp))
		}
		if isCoordinatorLost(err) {
			g.coordinator = nil
		}
		done(x, resp, err)
	})
}

// after calls f after d, unless the state has changed meanwhile.
func (g *groupClient) after(d time.Duration, f func()) {
	turn := g.turn
	g.client.Loop.After(d, func() {
		if g.turn == turn {
			f()
		}
	})
}

// later is after the retry backoff.
func (g *groupClient) later(f func()) { g.after(RetryBackoff, f) }

// seek calls found when it knows the coordinator.
func (g *groupClient) seek(found func()) {
	turn := g.turn
	g.client.find(groupCoordinator(g.groupID), func(broker int32, err error) {
		switch {
		case g.turn != turn:
		case err != nil:
			g.later(func() { g.seek(found) })
		default:
			g.coordinator = g.coordinatorLink(broker)
			found()
		}
	})
}

// coordinatorLink is a connection apart from that for fetches: a JoinGroup may take long, and
// blocks the requests after it.
func (g *groupClient) coordinatorLink(broker int32) *Link {
	for len(g.coordinators) <= int(broker) {
		g.coordinators = append(g.coordinators, nil)
	}
	if g.coordinators[broker] == nil {
		g.coordinators[broker] = &Link{Client: g.client, Broker: broker}
	}
	return g.coordinators[broker]
}

// loseCoordinator looks for the new one. Until then the member keeps its assignment.
func (g *groupClient) loseCoordinator() {
	if g.coordinator == nil {
		return
	}
	g.coordinator = nil
	g.later(func() { g.seek(func() {}) })
}

// isCoordinatorLost reports whether the coordinator is another broker, or cannot be reached.
func isCoordinatorLost(err error) bool {
	return isSilence(err) || err == kerr.NotCoordinator || err == kerr.CoordinatorNotAvailable
}

// owner is the member's name for the checkers.
func (g *groupClient) owner() string {
	if g.instance != nil {
		return *g.instance
	}
	return g.id
}

// home is the group's partition of __consumer_offsets.
func (g *groupClient) home() event.Partition {
	return g.client.all.schedule.Options.HomeOf(g.groupID)
}

// exchange is a request to a coordinator.
type exchange struct {
	broker int32
	sent   scheduler.Instant
}

// exchange describes a request that is sent now.
func (g *groupClient) exchange() exchange {
	return exchange{g.coordinator.Broker, g.client.all.world.Now()}
}

// response begins to check a successful response that has come now. It is called before the
// response is reported to the history.
func (g *groupClient) response(x exchange) *check.GroupResponse {
	a := g.client.all
	if a.state == nil {
		return nil
	}
	r := a.state.GroupResponse(g.groupID, g.home(), x.broker, x.sent, a.world.Now())
	if g.history != nil && r.IsDeposed() {
		g.history.Doubtful(g.group, a.world.Now())
	}
	return r
}

// asksTheLeader reports whether the member's coordinator has no successor. If it has one, the
// caller skips a comparison.
func (g *groupClient) asksTheLeader() bool {
	leader := g.client.all.cluster.Leader(g.home())
	deposed := leader == nil || g.coordinator == nil || g.coordinator.Broker != leader.ID
	return !g.client.all.checks.Waives(judge.I12, judge.CoordinatorDeposed, deposed)
}

// reportJoining notes that the member asks to join as a new one.
func (g *groupClient) reportJoining() {
	if g.newcomer = true; g.history != nil && g.instance != nil {
		g.history.Joining(g.group, *g.instance)
	}
}

// reportJoined notes that the coordinator has responded to that.
func (g *groupClient) reportJoined(err error) {
	if !g.newcomer || isCoordinatorLost(err) {
		return
	}
	if g.newcomer = false; g.history != nil && g.instance != nil {
		g.history.Joined(g.group, *g.instance)
	}
}

// reportFenced checks that another member has taken a static member's place. A coordinator that
// does not know of its successor yet may say so wrongly.
func (g *groupClient) reportFenced() {
	if a := g.client.all; g.history != nil && (g.coordinator == nil || g.asksTheLeader()) {
		a.reportAll(g.history.Fenced(g.group, *g.instance, g.id, a.world.Now()))
	}
}

// reportOwned notes the partitions, by ordinal, that a response has assigned to the member.
func (g *groupClient) reportOwned(partitions []int, sent scheduler.Instant) {
	if g.history == nil {
		return
	}
	if g.instance != nil {
		g.history.Synced(g.group, *g.instance, g.id)
	}
	a := g.client.all
	a.reportAll(g.history.Owns(g.group, g.generation, g.owner(), partitions, sent, a.world.Now()))
}

// reportKept notes that a heartbeat has succeeded, and the member still has a partition that it
// got earlier. A coordinator that does not know of its successor yet proves nothing by that.
func (g *groupClient) reportKept(partition int, since, sent scheduler.Instant) {
	if a := g.client.all; g.history != nil && since < sent && g.asksTheLeader() {
		a.reportAll(g.history.Has(g.group, partition, g.owner(), since, sent, a.world.Now()))
	}
}

// checkError reports an error that the protocol does not allow in the member's state.
func (g *groupClient) checkError(err error, allowed bool) {
	c := g.client.all.checks.Compare(judge.Client)
	if allowed {
		return
	}
	broker := int32(-1)
	if g.coordinator != nil {
		broker = g.coordinator.Broker
	}
	c.Fail("P7", g.client.answeredBy(broker),
		"%s received %v while it was %s", g.client.Name, err, memberStates[g.state])
}
