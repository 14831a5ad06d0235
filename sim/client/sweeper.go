package client

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/sweep"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	sweepNode    = StewardNode - 60       // and the one below it
	sweepTimeout = 600 * time.Millisecond // while faults last
	// sweepPatience is how long the next request waits for the response to this one.
	sweepPatience = 60 * time.Millisecond
	// A healthy cluster gets calmTries times calmTimeout for a response. A broker that has just
	// recovered may still wait for the timeout of its own request to another node.
	calmTimeout = 10 * time.Second
	calmTries   = 5
)

// sweeper is the client that sends every API in every version. Package sweep draws the
// requests and checks the responses (I32, I33). A fault may swallow a request, so the
// sweeper sends each one without a response again when the cluster is healthy.
type sweeper struct {
	*Client
	denied *Client // has no ACLs
	sweep  *sweep.Sweep
	idle   map[sweepRoute][]*Link // connections without a request

	active  bool
	pending int              // requests under way
	owed    []*sweep.Request // still without a proper response
	tries   int              // of owed[0] in a healthy cluster
}

type sweepRoute struct {
	node               int32
	controller, denied bool
}

// newSweeper returns nil for a run without a sweep.
func newSweeper(a *Clients) *sweeper {
	o := &a.schedule.Options
	if o.Cluster.Sweep+o.Cluster.ReadSweep == 0 {
		return nil
	}
	s := &sweeper{
		Client: newClient(a, sweep.ClientID, sweepNode), idle: map[sweepRoute][]*Link{},
		denied: newClient(a, cluster.DeniedHost, sweepNode-1),
	}
	s.asking, s.denied.asking = true, true // they need no metadata of their own
	s.sweep = sweep.New(s.rand)
	s.sweep.OnlyReads = o.Cluster.Sweep == 0
	s.sweep.HasAuthorizer = o.Cluster.Guests > 0 && !s.sweep.OnlyReads
	for i := range o.Groups {
		s.sweep.Groups = append(s.sweep.Groups, schedule.GroupID(i))
	}
	if o.HasShares() {
		s.sweep.Groups = append(s.sweep.Groups, schedule.ShareGroup)
	}
	if o.Cluster.Threads > 0 && s.sweep.OnlyReads {
		s.sweep.Groups = append(s.sweep.Groups, schedule.StreamsGroup)
	}
	for i := range o.TransactorCount() {
		s.sweep.TransactionalIDs = append(s.sweep.TransactionalIDs, schedule.TransactionalID(i))
	}
	return s
}

func (s *sweeper) start() {
	if s != nil {
		s.active = true
		s.Loop.After(0, s.next)
	}
}

func (s *sweeper) stop() {
	if s != nil {
		s.active = false
	}
}

func (s *sweeper) unsettled() string {
	switch {
	case s == nil:
	case len(s.owed) > 0:
		return "the sweep has no response to its " + s.owed[0].Name()
	case s.pending > 0:
		return "the sweep waits for a response"
	}
	return ""
}

// view returns nil while no node has metadata.
func (s *sweeper) view() *sweep.View {
	c := s.all.cluster
	v := &sweep.View{
		At: time.Duration(s.all.world.Now()), UnixMilli: s.Loop.UnixMilli(), Newest: c.NewestImage(),
	}
	active, hasLogins := c.Controller(), s.all.schedule.Options.Cluster.Login > 0
	if active != nil {
		_, v.QuorumEpoch = active.Broker.Raft().LeaderAndEpoch()
	}
	for _, n := range c.Machines {
		if img := c.Image(n.ID); img != nil && n.Up() {
			v.ClusterID = n.Broker.ClusterID()
			v.Nodes = append(v.Nodes, sweep.Node{
				ID: n.ID, Incarnation: n.Incarnation, Image: img, Offset: img.Offset(),
				Active: n == active, Broker: n.IsBroker(), Controller: n.IsController() && !hasLogins,
			})
		}
	}
	if v.Newest == nil {
		return nil
	}
	v.Offset = v.Newest.Offset()
	return v
}

func (s *sweeper) later() {
	c := &s.all.schedule.Options.Cluster
	pause := cmp.Or(c.Sweep, c.ReadSweep)
	s.Loop.After(time.Duration(s.rand.Int64N(2*int64(pause)+1)), s.next)
}

func (s *sweeper) next() {
	if !s.active {
		s.collect()
		return
	}
	var r *sweep.Request
	if v := s.view(); v != nil {
		r = s.sweep.Next(v)
	}
	if r == nil {
		s.later()
		return
	}
	waits := true
	s.send(r, sweepTimeout, func(problem string) {
		if problem != "" {
			s.owed = append(s.owed, r)
		}
		if waits {
			waits = false
			s.later()
		}
	})
	if !r.Prepares {
		s.Loop.After(sweepPatience, func() {
			if waits {
				waits = false
				s.sweep.Unanswered(r)
				s.later()
			}
		})
	}
}

// collect sends the owed requests again, each when the cluster is healthy.
func (s *sweeper) collect() {
	if len(s.owed) == 0 && s.pending == 0 {
		return
	}
	if s.pending > 0 || s.all.cluster.Ailment() != "" {
		s.Loop.After(RetryBackoff, s.collect)
		return
	}
	v := s.view()
	r := s.owed[0].Again(v)
	if !slices.ContainsFunc(v.Nodes, func(n sweep.Node) bool { return n.ID == r.Node }) {
		s.owed = s.owed[1:] // the operator has retired the node
		s.collect()
		return
	}
	s.send(r, calmTimeout, func(problem string) {
		if problem == "" {
			s.owed, s.tries = s.owed[1:], 0
			s.Loop.After(0, s.collect)
			return
		}
		if s.tries++; s.tries == calmTries {
			if s.all.state != nil {
				s.all.checks.Compare(judge.I32).Fail("P3", s.handled(r),
					"%s %s %d times in a healthy cluster", r.Name(), problem, s.tries)
			}
			s.owed, s.tries = nil, 0
			return
		}
		s.Loop.After(RetryBackoff<<(2*s.tries-2), s.collect)
	})
}

// send calls done with what a fault may have caused, or with "" after a proper response.
func (s *sweeper) send(r *sweep.Request, timeout time.Duration, done func(problem string)) {
	route := sweepRoute{r.Node, r.ToController, r.Denied}
	l := s.takeLink(route)
	s.pending++
	l.Client.SendOn(l, r.Body, timeout, AskerFunc(func(resp kmsg.Response, err error) {
		problem := ""
		if v := s.view(); err != nil || v == nil {
			s.sweep.Unanswered(r)
			problem = "got no response"
		} else if o := s.sweep.Check(r, resp, v); o.Retry {
			problem = "returned UNKNOWN_SERVER_ERROR"
		} else {
			s.report(r, o)
		}
		s.pending--
		s.idle[route] = append(s.idle[route], l)
		done(problem)
	}), false)
}

func (s *sweeper) report(r *sweep.Request, o sweep.Outcome) {
	isChecked := s.all.state != nil
	if c := s.all.checks.Compare(judge.I32); isChecked && o.Form != "" {
		c.Fail("P3", s.handled(r), "%s %s", r.Name(), o.Form)
		return
	}
	if o.ComparedState || o.State != "" {
		if c := s.all.checks.Compare(judge.I33); isChecked && o.State != "" {
			c.Fail("P3", s.handled(r), "%s %s", r.Name(), o.State)
		}
	}
}

// handled is the first cause of a wrong response that has come now.
func (s *sweeper) handled(r *sweep.Request) string {
	return fmt.Sprintf("node %d handled it before %s", r.Node, check.Seconds(s.all.world.Now()))
}

// takeLink returns a connection without a request, because a node responds to a connection in order.
func (s *sweeper) takeLink(route sweepRoute) *Link {
	if idle := s.idle[route]; len(idle) > 0 {
		l := idle[len(idle)-1]
		if s.idle[route] = idle[:len(idle)-1]; !s.active && s.tries > 0 {
			l.hangUp() // its other end may be an earlier incarnation
		}
		return l
	}
	l := &Link{Client: s.Client, Broker: route.node}
	if route.denied {
		l.Client = s.denied
	}
	l.adjust = func(addr *network.Addr, proto *network.Protocol) {
		if proto.Decode = s.decode; route.controller {
			port := s.all.cluster.ControllerPort()
			*addr = network.Addr(fmt.Sprintf("%s:%d", schedule.NodeName(route.node), port))
		}
	}
	return l
}

// decode is wire.DecodeResponse for a client that accepts no missing or extra byte.
func (s *sweeper) decode(frame []byte) (any, error) {
	if err := sweep.CheckFrame(frame); err != nil && s.all.state != nil {
		cause := "it arrived at " + check.Seconds(s.all.world.Now())
		s.all.checks.Compare(judge.I32).Fail("P3", cause, "%v", err)
	}
	return wire.DecodeResponse(frame)
}
