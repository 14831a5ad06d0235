package links

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// rig is a broker that fetches from node 2 all the time, and sends nothing to node 3.
type rig struct {
	t       *testing.T
	world   *virtual.World
	net     *simnet.Net
	watch   *Watch
	probes  int
	reports []event.Kind

	isCatchingUp bool
	loginTime    time.Duration // delays the first probe of a connection
	// drops reports whether a server ignores a request, which blocks its connection.
	drops func(server string, isProbe bool) bool
}

func (r *rig) Emit(e *event.Event) {
	if e.Kind == event.LinkStalled || e.Kind == event.LinkRecovered {
		r.reports = append(r.reports, e.Kind)
	}
}

type server struct {
	*rig
	name      string
	node      *virtual.Node
	isBlocked bool
	isClosed  bool
	isKnown   bool
}

func (s *server) Closed(network.Conn, error) { s.isClosed = true }

func (s *server) Receive(c network.Conn, msg any, f *network.Frame) {
	defer f.Release()
	req := msg.(*wire.Request)
	resp := req.Body.ResponseKind()
	probe, isProbe := req.Body.(*kmsg.ApiVersionsRequest)
	if isProbe {
		s.probes++
		Echo(probe, resp.(*kmsg.ApiVersionsResponse))
	}
	if s.isBlocked = s.isBlocked || s.drops(s.name, isProbe); s.isBlocked {
		return
	}
	b := wire.AppendResponse(nil, req, resp)
	if isProbe && min(len(b), len(f.Bytes)) < paddingSize {
		s.t.Errorf("a probe has %d bytes, and its response %d", len(f.Bytes), len(b))
	}
	delay := time.Duration(0)
	if isProbe && !s.isKnown {
		delay, s.isKnown = s.loginTime, true
	}
	s.node.AfterFunc(delay, func() {
		if !s.isClosed {
			c.Send([]network.Chunk{{Bytes: b}}, nil)
		}
	})
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, world: virtual.New(1), drops: func(string, bool) bool { return false }}
	r.net = simnet.New(r.world, 1, simnet.Options{})
	for i, name := range []string{"n2", "n3"} {
		proto := network.Protocol{Decode: wire.DecodeRequest, MaxFrame: 1 << 20}
		node := r.world.Node(int32(i + 2))
		accept := func(network.Conn) network.Handler { return &server{rig: r, name: name, node: node} }
		host := r.net.Host(name, node)
		if _, err := host.Listen(network.Addr(name+":1"), proto, accept); err != nil {
			t.Fatal(err)
		}
	}
	node := r.world.Node(1)
	e := &env.Env{Loop: node, Net: r.net.Host("n1", node), Event: r,
		Rand: func(string) *rand.Rand { return rand.New(rand.NewPCG(1, 1)) }}
	peers := wire.NewPeers(e, "node-1", 1<<20)
	lane := peers.Lane("fetch")
	lane.SetOptions(wire.LaneOptions{Patience: time.Second, IsPrompt: true})
	var fetch func()
	fetch = func() {
		req := kmsg.NewPtrVoteRequest()
		req.Version = -1
		lane.Send("n2:1", req, 4*time.Second, func(resp *wire.Response, _ error) {
			resp.Release()
			node.AfterFunc(100*time.Millisecond, fetch)
		})
	}
	node.AfterFunc(0, fetch)
	r.watch = Start(e, Config{
		Patience: 2 * time.Second, StallAfter: 10 * time.Second, OnChange: func() {},
		IsCatchingUp: func(int32) bool { return r.isCatchingUp },
		Targets: func(all []Target) []Target {
			return append(all, Target{Link: handover.Link{To: 2}, Addr: "n2:1"},
				Target{Link: handover.Link{To: 3}, Addr: "n3:1"})
		},
	}, peers)
	return r
}

func (r *rig) expectAfter(d time.Duration, want ...int32) {
	r.t.Helper()
	r.world.RunUntil(r.world.Now().Add(d))
	var got []int32
	for _, l := range r.watch.Stalled() {
		got = append(got, l.To)
	}
	if !slices.Equal(got, want) {
		r.t.Fatalf("at %s the links to %v are stalled, want %v", time.Duration(r.world.Now()), got, want)
	}
}

func (r *rig) drop(f func(server string, isProbe bool) bool) { r.drops = f }

func nothing(string, bool) bool { return false }

func TestHealthyLinksGetNoProbes(t *testing.T) {
	r := newRig(t)
	if r.expectAfter(time.Minute); r.probes != 0 {
		t.Errorf("%d probes", r.probes)
	}
}

func TestALinkStallsAfterItsTimeAndRecoversAtOnce(t *testing.T) {
	r := newRig(t)
	r.net.Cut("n2", "n1")
	r.expectAfter(10 * time.Second)
	r.expectAfter(2*time.Second, 2)
	r.expectAfter(time.Minute, 2)
	r.net.Heal("n2", "n1")
	r.expectAfter(8 * time.Second)
	if want := []event.Kind{event.LinkStalled, event.LinkRecovered}; !slices.Equal(r.reports, want) {
		t.Errorf("the events are %v, want %v", r.reports, want)
	}
}

func TestALinkStaysStalledWhileOnlySmallRequestsPass(t *testing.T) {
	r := newRig(t)
	r.drop(func(server string, _ bool) bool { return server == "n2" })
	r.expectAfter(12*time.Second, 2)
	r.drop(func(server string, isProbe bool) bool { return server == "n2" && isProbe })
	r.expectAfter(time.Minute, 2)
	r.drop(nothing)
	r.expectAfter(7 * time.Second)
}

func TestALinkThatLosesHalfOfItsProbesDoesNotFlap(t *testing.T) {
	r := newRig(t)
	r.drop(func(server string, _ bool) bool { return server == "n2" })
	r.expectAfter(12*time.Second, 2)
	r.drop(func(server string, isProbe bool) bool { return server == "n2" && isProbe && r.probes%2 == 0 })
	for range 120 {
		r.expectAfter(time.Second/2, 2)
	}
}

func TestSlowProbesKeepALinkStalled(t *testing.T) {
	r := newRig(t)
	r.drop(func(server string, _ bool) bool { return server == "n2" })
	r.expectAfter(12*time.Second, 2)
	r.drop(nothing)
	r.net.SetBandwidth("n1", "n2", 8<<10)
	r.expectAfter(time.Minute, 2)
	r.net.SetBandwidth("n1", "n2", 16<<10)
	r.expectAfter(15 * time.Second)
}

func TestLateFetchesStallALinkWhoseProbesPass(t *testing.T) {
	r := newRig(t)
	r.drop(func(_ string, isProbe bool) bool { return !isProbe })
	r.expectAfter(12*time.Second, 2)
	r.expectAfter(time.Minute, 2)
}

func TestLateFetchesOfABacklogNeitherStallALinkNorEndItsStall(t *testing.T) {
	r := newRig(t)
	r.drop(func(_ string, isProbe bool) bool { return !isProbe })
	r.isCatchingUp = true
	r.expectAfter(time.Minute)
	if !r.watch.CannotFollow(2) || r.watch.CannotFollow(3) {
		t.Error("the broker must stay out of the ISRs of node 2, and only of those")
	}
	r.isCatchingUp = false
	r.expectAfter(12*time.Second, 2)
	r.isCatchingUp = true
	r.expectAfter(time.Minute, 2)
}

func TestADistantLinkRecoversAlthoughItsFirstProbeIsLate(t *testing.T) {
	r := newRig(t)
	r.drop(func(string, bool) bool { return true })
	r.expectAfter(20*time.Second, 2, 3)
	r.drop(nothing)
	r.loginTime = 3 * time.Second
	r.expectAfter(20 * time.Second)
}

func TestShortOutagesStallNoLink(t *testing.T) {
	r := newRig(t)
	for range 10 {
		r.net.LoseConnections("n1", "n2")
		r.expectAfter(10 * time.Second)
	}
}

func TestABadLinkHasTheIdleOnesProbed(t *testing.T) {
	r := newRig(t)
	r.drop(func(string, bool) bool { return true })
	r.expectAfter(15*time.Second, 2, 3)
}

func TestAStoppedWatchSendsNoProbeAndReportsNoChange(t *testing.T) {
	r := newRig(t)
	r.expectAfter(time.Second)
	r.watch.Stop()
	r.drop(func(_ string, isProbe bool) bool { return !isProbe })
	if r.expectAfter(time.Minute); r.probes != 0 {
		t.Errorf("%d probes", r.probes)
	}
}
